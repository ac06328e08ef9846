//! Converts the backend's requests to edit an order into commands.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::ticket::are_same_items;
use brigade_kitchen::{Command, Edit, Kitchen, Order, OrderChange, OrderId, Timing};
use brigade_protocol::exchange::ItemChange;
use brigade_protocol::guests::OrderAllergy;

use super::answer::order_id;

/// Returns None if the request has been answered, or is not for this kitchen.
pub(super) fn plan_change(kitchen: &Kitchen, change: &ItemChange, allergies: &[OrderAllergy]) -> Option<Command> {
    let id = order_id(&change.order).filter(|id| is_unanswered(kitchen, id, change))?;
    let revision = find_revision(kitchen.order(&id), change);
    let ItemChange { order, assignment, number, items, previous, details } = change.clone();
    let mut edit = Edit { items: Some(items), ..Edit::default() };
    if let Some(details) = details {
        edit.time = Some(Timing { ready_wall: details.ready_wall, promise_ms: Some(details.promise_ms) });
        edit.note = Some(details.note);
        edit.ticket = Some(details.ticket);
    }
    edit.allergy = OrderAllergy::find(allergies, &order, assignment);
    // A note must arrive even if staff have just changed the items.
    edit.items.take_if(|items| previous == std::slice::from_ref(items));
    Some(Command::ChangeOrder { order: id, change: OrderChange::BackendEdit { assignment, number, edit, revision } })
}

/// A READY order is in the archive, so the state machine decides about its request, unless the answer is already on its way.
fn is_unanswered(kitchen: &Kitchen, id: &OrderId, change: &ItemChange) -> bool {
    let is_answer =
        |news: &News| matches!(news, News::Items { order, answered, .. } if order == id && *answered >= change.number);
    match kitchen.order(id) {
        Some(order) => order.is_assigned(change.assignment) && order.changes.answered < change.number,
        None => !kitchen.feed().any(|outcome| is_answer(&outcome.news)),
    }
}

/// The items may change only if they match one of the lists in `previous`. Those lists may be too large for a log entry, so the command has
/// the order's revision instead. If no list matches, it has 0, which no order has.
fn find_revision(order: Option<&Order>, change: &ItemChange) -> Option<u64> {
    let current = order.filter(|order| change.previous.iter().any(|list| are_same_items(list, &order.list_items())));
    current.map(Order::count_edits).or((!change.previous.is_empty()).then_some(0))
}
