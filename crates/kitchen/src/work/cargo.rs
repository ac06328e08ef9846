//! Tells a robot what it carries, so that it can choose its grip and its speed.

use crate::menu::Details;
use crate::{Action, Item, Kitchen, Params, PizzaId};

/// Adds the recipe, the size and the recipe's parameters to a transfer. The guest's notes don't concern a transfer, and the kitchen no
/// longer knows a pizza that it has discarded. A person sees the whole ticket instead.
pub(super) fn describe_cargo(kitchen: &Kitchen, id: PizzaId, start: &super::Start, params: Params) -> Params {
    let is_transfer = matches!(start.job.action(), Action::Load | Action::Unload | Action::Shelve)
        && kitchen.devices.get(&start.device).is_some_and(|device| device.facts.kind.is_robot());
    let Some(pizza) = kitchen.pizzas.get(&id).filter(|_| is_transfer) else {
        return params;
    };
    let item = Item { size: pizza.item().size, ..pizza.recipe.clone().into() };
    let recipe_params = kitchen.recipes.get(&pizza.recipe).map(|recipe| recipe.params.clone()).unwrap_or_default();
    let has_details = item.size.is_some() || !recipe_params.is_empty();
    Params {
        recipe: Some(pizza.recipe.to_string()),
        details: has_details.then(|| Box::new(Details { item, order_note: String::new(), recipe_params })),
        ..params
    }
}
