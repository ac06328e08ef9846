//! Handles order assignments from the main backend.
//!
//! An order must never be made in two kitchens. A lease alone can't ensure that. A kitchen could start an order within the lease
//! and lose its connection before it reports the start. The lease would then expire, and the backend would assign the order to
//! another kitchen. The kitchen therefore announces each start, and waits until the backend has acknowledged the announcement.
//! The backend does not assign an announced order to another kitchen.
//!
//! Orders are announced a little in advance, so the devices do not have to wait for each acknowledgement, and can continue for a
//! while without the backend. Once the lease has expired, no more backend orders are started, but those already started are
//! finished.

use brigade_types::sale::Sale;

use super::assignment::{AssignedOrder, Assignment, BackendAnswer};
use super::feed::News;
use crate::command::{NewOrder, PROMISE_MS_MAX, Reply, Source};
use crate::ids::{Millis, OrderId};
use crate::message::{Denial, Message, OrderReason};
use crate::orders::order::archived_order;
use crate::orders::order::{Order, OrderStatus};
use crate::state::rows::Archive;
use crate::{Kitchen, Pizza, PizzaId, menu, orders};

/// Number of upcoming pizzas to announce for each before-oven robot.
const AHEAD_PER_ROBOT: usize = 2;

pub(crate) fn follow_backend(
    kitchen: &mut Kitchen,
    answer: &BackendAnswer,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    kitchen.feed.note_answer(answer);
    if let Some(news) = &answer.since_backup {
        news.collected.iter().for_each(|(order, number)| orders::repeat_hand_out(kitchen, order, *number, archive));
        orders::numbering::skip_beyond(kitchen, news.highest_number);
    }
    // Process revocations before acknowledgements. Otherwise, an acknowledgement could allow an order to start even though it now
    // belongs to another kitchen.
    for (order, assignment) in &answer.revoked {
        let cancellation = answer.cancelled.iter().find(|(id, number, _)| (id, number) == (order, assignment));
        let is_unstarted =
            kitchen.orders.get(order).is_some_and(|it| it.is_assigned(*assignment) && it.is_returnable());
        if let Some((_, _, reason)) = cancellation.filter(|_| is_unstarted && kitchen.rules().keeps_books()) {
            // If this is refused, the revocation closes the order.
            drop(orders::cancel_order(kitchen, order, reason, archive));
        }
        revoke(kitchen, order, *assignment);
    }
    acknowledge_upto(kitchen, answer.acknowledged);
    for (order, assignment, reason) in &answer.cancelled {
        if kitchen.orders.get(order).is_some_and(|o| o.is_assigned(*assignment)) {
            orders::cancel_order(kitchen, order, reason, archive)?;
        }
    }
    Ok(Reply::Done)
}

/// Removes the outcomes that the backend has acknowledged. Once a start announcement is acknowledged, its order may be started.
fn acknowledge_upto(kitchen: &mut Kitchen, upto: u64) {
    for outcome in kitchen.feed.acknowledge_upto(upto) {
        if let News::Starting { order, assignment } = outcome.news {
            clear(kitchen, &order, assignment);
        }
    }
}

fn clear(kitchen: &mut Kitchen, id: &OrderId, number: u64) {
    if kitchen.orders.get(id).is_some_and(|o| o.is_assigned(number)) {
        assign(kitchen, id, Assignment { cleared: true, ..Assignment::new(number) });
    }
}

/// Closes an order that the backend revoked. Pizzas that have already been started are thrown away.
fn revoke(kitchen: &mut Kitchen, id: &OrderId, number: u64) {
    // A backend that does not know of a remake revokes the order, because it has it as closed.
    let ours = |o: &&Order| o.is_assigned(number) && o.reopened.is_none();
    let Some(order) = kitchen.orders.get(id).filter(ours) else { return };
    let end = if order.status == OrderStatus::Accepted { OrderStatus::Returned } else { OrderStatus::Cancelled };
    orders::abandon_order(kitchen, id, end, OrderReason::Revoked);
}

/// Accepts an order from the backend, or tells the backend why it was refused.
pub(crate) fn take_assignment(
    kitchen: &mut Kitchen,
    assigned: &AssignedOrder,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    kitchen.feed.standing.known = true;
    if let Some(age_ms) = assigned.ready_age_ms {
        return take_ready_order(kitchen, assigned, age_ms, archive);
    }
    if let Some((status, reason)) = known_assignment(kitchen, assigned, archive) {
        report_assignment_status(kitchen, &assigned.id, assigned.assignment, status, &reason);
        return Ok(Reply::Unchanged);
    }
    if kitchen.orders.contains(&assigned.id) {
        return Ok(Reply::Unchanged);
    }
    let (promise_ms, late_ms) =
        orders::time_assignment(kitchen, assigned.ready_wall, assigned.promise_ms, assigned.late_ms);
    let new = describe_order(assigned, promise_ms);
    match orders::admit(kitchen, &new, Source::Backend) {
        Ok(()) => {
            add_assigned_order(kitchen, assigned, &new, archive);
            orders::note_late_arrival(kitchen, &new.id, late_ms);
            Ok(Reply::Placed { number: kitchen.index(), created: true })
        }
        Err(denial) => {
            let reason = kitchen.store_text(Message::Refusal(denial.clone()));
            report_assignment_status(kitchen, &new.id, assigned.assignment, OrderStatus::Returned, &reason);
            Err(denial)
        }
    }
}

fn describe_order(assigned: &AssignedOrder, promise_ms: Millis) -> NewOrder {
    NewOrder {
        note: assigned.note.clone(),
        priority: assigned.priority,
        promise_ms: Some(promise_ms),
        ticket: assigned.ticket.clone(),
        ready_wall: assigned.ready_wall,
        allergy: assigned.allergy.clone(),
        handover: assigned.handover.clone(),
        ..NewOrder::new(assigned.id.clone(), assigned.items.clone())
    }
}

fn add_assigned_order(kitchen: &mut Kitchen, assigned: &AssignedOrder, new: &NewOrder, archive: &dyn Archive) {
    let find_old_number = || orders::numbering::find_kept_number(kitchen, &archived_order(archive, &new.id)?.order);
    let sale = Sale { daily_number: assigned.sale.daily_number.or_else(find_old_number), ..assigned.sale.clone() };
    orders::add_order(kitchen, new, Some(Assignment::new(assigned.assignment)), None, &sale);
    kitchen.orders.keep_receipt(&new.id, &assigned.receipt);
    if assigned.is_restored || assigned.ready_age_ms.is_some() {
        kitchen.orders.note_restored(&new.id);
    }
    orders::allergies::follow_notes(kitchen, &new.id, archive);
}

/// Puts an order back on the counter that this kitchen has made after its backup.
fn take_ready_order(
    kitchen: &mut Kitchen,
    assigned: &AssignedOrder,
    age_ms: Millis,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    // The backup may have the order as open, with older items, or as returned under an earlier assignment.
    let is_outdated = |known: &Order| {
        let is_unfinished = known.status.is_open() || known.status == OrderStatus::Returned;
        is_unfinished && known.assignment.is_some() && known.reopened.is_none() && !known.is_erased
    };
    if kitchen.orders.find_known(&assigned.id, archive).is_some_and(|known| !is_outdated(&known)) {
        return Ok(Reply::Unchanged);
    }
    let new = describe_order(assigned, assigned.promise_ms.min(PROMISE_MS_MAX));
    orders::check_recoverable(kitchen, &new)?;
    orders::abandon_order(kitchen, &new.id, OrderStatus::Returned, OrderReason::Revoked);
    add_assigned_order(kitchen, assigned, &new, archive);
    orders::put_on_counter(kitchen, &new.id, age_ms);
    Ok(Reply::Placed { number: kitchen.index(), created: true })
}

/// If the kitchen already has an order with this ID, returns the status to report to the backend. If the existing order is a local one,
/// the status is RETURNED, which hands the assigned order back to the backend.
fn known_assignment(
    kitchen: &mut Kitchen,
    assigned: &AssignedOrder,
    archive: &dyn Archive,
) -> Option<(OrderStatus, String)> {
    let local = || (OrderStatus::Returned, kitchen.store_text(OrderReason::IdUsedLocally));
    if let Some(order) = kitchen.orders.get(&assigned.id) {
        let Some(present) = order.assignment else { return Some(local()) };
        if present.number >= assigned.assignment {
            return None;
        }
        // While the order was still open here, the backend reassigned it to another kitchen and then back to this one.
        let status = order.status;
        assign(kitchen, &assigned.id, Assignment::new(assigned.assignment));
        kitchen.orders.keep_receipt(&assigned.id, &assigned.receipt);
        orders::allergies::add_allergy(kitchen, &assigned.id, &assigned.allergy, archive);
        return Some((status, String::new()));
    }
    let known = archived_order(archive, &assigned.id)?.order;
    let Some(present) = known.assignment else { return Some(local()) };
    let again = known.status == OrderStatus::Returned && present.number < assigned.assignment;
    (!again).then(|| (known.status, known.reason.unwrap_or_default()))
}

fn report_assignment_status(kitchen: &mut Kitchen, id: &OrderId, assignment: u64, status: OrderStatus, reason: &str) {
    let reason = (!reason.is_empty()).then(|| reason.to_owned());
    let daily_number = kitchen.orders.get(id).map_or(0, |order| order.daily_number);
    kitchen.feed.push(
        News::Order { order: id.clone(), assignment, status, reason, daily_number, is_reopened: false },
        &kitchen.clock,
    );
}

/// Records an order's assignment and reindexes its pizzas.
fn assign(kitchen: &mut Kitchen, id: &OrderId, assignment: Assignment) {
    kitchen.orders.assign(id, assignment);
    for pizza in kitchen.orders.get(id).map(|o| o.pizzas.clone()).unwrap_or_default() {
        orders::index_pizza(kitchen, pizza);
    }
}

/// Announces the next few backend orders, so that the backend has acknowledged them by the time they are due to start.
pub(crate) fn announce_starts(kitchen: &mut Kitchen) {
    if kitchen.pizzas.unannounced().is_empty() || lease_is_over(kitchen) {
        return;
    }
    let ahead_max = AHEAD_PER_ROBOT * kitchen.status().prep.up as usize;
    let mut ahead: usize = announced_ahead(kitchen);
    // A scheduled order enters the queue only when it is due to start, so announce it regardless of how many pizzas are ahead of it.
    while let Some(order) = next_to_announce(kitchen).filter(|order| ahead < ahead_max || order.ready_wall.is_some()) {
        ahead += order.pizzas.len();
        announce_start(kitchen, &order.id.clone());
    }
}

pub(crate) fn announce_start(kitchen: &mut Kitchen, id: &OrderId) {
    let number = kitchen.orders.get(id).and_then(|order| order.assignment).map_or(0, |a| a.number);
    kitchen.feed.push(News::Starting { order: id.clone(), assignment: number }, &kitchen.clock);
    let announced = Some(kitchen.feed.last);
    assign(kitchen, id, Assignment { announced, ..Assignment::new(number) });
}

/// Returns the number of pizzas in orders that have been announced but not started. The count includes announcements that the backend
/// has not acknowledged yet. Pizzas with a missing ingredient are excluded, because they would otherwise hold up all other backend
/// orders.
fn announced_ahead(kitchen: &Kitchen) -> usize {
    let cleared = kitchen
        .pizzas
        .queue()
        .iter()
        .filter_map(|(_, _, id)| kitchen.pizzas.get(id))
        .filter(|pizza| kitchen.orders.get(&pizza.order).is_some_and(Order::is_returnable))
        .filter(|pizza| menu::has_ingredients(kitchen, pizza))
        .count();
    kitchen.pizzas.announced().len() + cleared
}

fn next_to_announce(kitchen: &Kitchen) -> Option<&Order> {
    kitchen.pizzas.unannounced().first().and_then(|key| order_of(kitchen, key.2))
}

fn order_of(kitchen: &Kitchen, pizza: PizzaId) -> Option<&Order> {
    kitchen.pizzas.get(&pizza).and_then(|p| kitchen.orders.get(&p.order))
}

/// Returns true if the assignment lease has expired. In that case, no more backend orders are started.
pub(crate) fn lease_is_over(kitchen: &Kitchen) -> bool {
    kitchen.now() >= kitchen.feed.standing.lease_until
}

/// Returns true if the assignment lease allows this pizza to be started. No lease is needed for a local order, or for an order that has
/// already been started.
pub(crate) fn lease_allows(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    !lease_is_over(kitchen) || !kitchen.orders.is_returnable(&pizza.order)
}
