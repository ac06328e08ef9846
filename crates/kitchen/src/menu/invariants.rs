//! Checks the menu's invariants, which are listed in `state::invariants`.

use super::demand::add_amounts;
use super::{refills, stock};
use crate::dish::Amounts;
use crate::{Kitchen, Millis, PizzaState};

pub(crate) fn pizzas_match_items(k: &Kitchen) -> Result<(), String> {
    for pizza in k.pizzas.values() {
        let ordered = k.orders.get(&pizza.order).and_then(|order| order.find_item(pizza.id));
        let item = pizza.item();
        let uses = k.recipes.sum_uses(pizza);
        let allergens =
            k.recipes.get(&pizza.recipe).map(|recipe| recipe.state_item_allergens(&item).allergens).unwrap_or_default();
        let is_known = k.recipes.get(&pizza.recipe).is_some_and(|recipe| recipe.find_unknown_option(&item).is_none());
        if !is_known || ordered != Some(&item) || pizza.uses != uses || !pizza.allergens.is_superset(&allergens) {
            return Err(format!("{} is {item:?} with {:?}, but the order has {ordered:?}", pizza.id, pizza.allergens));
        }
    }
    Ok(())
}

pub(crate) fn demand_matches_pizzas(k: &Kitchen) -> Result<(), String> {
    let (mut needed, reserved) = (Amounts::new(), k.pizzas.demand().sum_until(Millis::MAX));
    k.pizzas.values().filter(|p| p.state == PizzaState::Queued).for_each(|p| add_amounts(&mut needed, &p.uses));
    if needed == reserved { Ok(()) } else { Err(format!("{needed:?} is needed, but {reserved:?} is reserved")) }
}

pub(crate) fn shortages_are_reported(k: &Kitchen) -> Result<(), String> {
    for (id, needed) in stock::sum_queued(k) {
        let is_short = stock::find_level(k, &id).is_some_and(|level| level < needed);
        if is_short && k.in_charge().is_some() && refills::list_shortages(k).all(|(reported, _)| *reported != id) {
            return Err(format!("the queued pizzas lack {id}"));
        }
    }
    Ok(())
}
