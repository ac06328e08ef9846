//! Cancels an order that the kitchen knows. `identity` remembers a cancellation that arrives before its order.

use super::closing::end_order;
use crate::message::{Denial, Message};
use crate::orders::cooking::lifecycle;
use crate::orders::order::archived_order;
use crate::{Archive, DiscardReason, Kitchen, OrderId, OrderStatus, PizzaState, Refusal, Reply};

pub(crate) fn cancel_order(
    kitchen: &mut Kitchen,
    id: &OrderId,
    reason: &str,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    cancel_with_reason(kitchen, id, Message::Verbatim(reason.chars().take(200).collect()), archive)
}

pub(super) fn cancel_with_reason(
    kitchen: &mut Kitchen,
    id: &OrderId,
    reason: Message,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let Some(order) = kitchen.orders.get(id) else {
        return match archived_order(archive, id).map(|a| a.order.status) {
            None => Err(Refusal::UnknownOrder { order: id.clone() }.into()),
            Some(OrderStatus::Cancelled) => Ok(Reply::Unchanged),
            Some(status) => {
                Err(Refusal::PointOfNoReturn { order: id.clone(), status: status.as_str().to_owned() }.into())
            }
        };
    };
    for pizza in order.pizzas.clone() {
        if kitchen.pizzas.get(&pizza).is_some_and(|p| p.state != PizzaState::Packed) {
            lifecycle::discard(kitchen, pizza, DiscardReason::Cancelled, false);
        }
    }

    end_order(kitchen, id, OrderStatus::Cancelled, Some(reason));
    Ok(Reply::Done)
}
