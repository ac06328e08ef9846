//! Makes an order READY without cooking it, because the backend knows that the kitchen had made it before a restore. Since rules version 12.
//!
//! The steps of its pizzas are lost, so their food-safety records have none. The holding limit counts from the start of the order.

use super::holding::{self, Packed};
use crate::message::Denial;
use crate::orders::cooking::lifecycle;
use crate::orders::intake::{closing, placing};
use crate::orders::pizza::Custody;
use crate::{Kitchen, Millis, NewOrder, OrderId, OrderStatus, PizzaState, Refusal};

/// Refuses an order whose allergens and holding limits the menu does not state.
pub(crate) fn check_recoverable(kitchen: &Kitchen, new: &NewOrder) -> Result<(), Denial> {
    placing::check_item_count(kitchen, &new.items)?;
    new.ticket.validate()?;
    crate::item::validate_note(&new.note)?;
    for item in &new.items {
        if kitchen.recipe(&item.recipe).is_none_or(|recipe| recipe.find_unknown_option(item).is_some()) {
            return Err(Refusal::UnknownRecipe { recipe: item.recipe.clone() }.into());
        }
    }
    Ok(())
}

/// Closes an order that has just been added. Its food is at most `age_ms` old.
pub(crate) fn put_on_counter(kitchen: &mut Kitchen, id: &OrderId, age_ms: Millis) {
    let Some(order) = kitchen.orders.get_mut(id) else { return };
    // The forecasts must not learn from an order that takes no time.
    order.quoted_p95_at = None;
    let (order, now, wall) = (order.clone(), kitchen.now(), kitchen.wall());
    for id in &order.pizzas {
        let Some(pizza) = kitchen.pizzas.get_mut(id) else { continue };
        let was_open = pizza.is_open();
        (pizza.state, pizza.custody, pizza.is_scheduled) = (PizzaState::Packed, Custody::Counter, false);
        pizza.since = now.saturating_sub(age_ms);
        let pizza = pizza.clone();
        lifecycle::index_pizza(kitchen, *id);
        kitchen.pizzas.open -= u32::from(was_open);
        kitchen.pizzas.packed += 1;
        // The kitchen's time may not go back far enough. The rest of the age then shortens the limit.
        let watched = holding::describe_packed(kitchen, &order, &pizza).map(|(id, packed)| {
            let limit_ms = packed.limit_ms.saturating_sub(age_ms.saturating_sub(now));
            (id, Packed { wall: wall.saturating_sub(age_ms.min(now)), limit_ms, ..packed })
        });
        holding::watch_pizzas(kitchen, watched);
    }
    closing::end_order(kitchen, id, OrderStatus::Ready, None);
}
