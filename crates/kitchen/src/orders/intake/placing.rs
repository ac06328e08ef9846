//! Places, cancels and closes orders, and records that they have been collected. Also starts and ends draining.

use super::{identity, later, numbering, opening, shops};
use crate::assignment::Assignment;
use crate::command::{NewOrder, PROMISE_MS_MAX, Reply, Source};
use crate::event::Event;
use crate::feed::News;
use crate::ids::{Millis, OrderId};
use crate::message::{Denial, Ending, Message, OrderReason, Violation};
use crate::order::{ArchivedOrder, Order, OrderStatus, archive_key, archive_number_key};
use crate::orders::archive::{retention, status_index};
use crate::orders::cooking::{lifecycle, overdue};
use crate::orders::counter::{self, holding, sides};
use crate::orders::{Orders, allergies, doubts, food_safety};
use crate::pizza::{DiscardReason, Pizza, PizzaState};
use crate::refusal::Refusal;
use crate::rows::{Archive, Row, decode, encode};
use crate::{Entry, Kitchen, PizzaId, journal, menu, people, schedule, work};

impl Orders {
    pub(in crate::orders) fn find_known(&self, id: &OrderId, archive: &dyn Archive) -> Option<Order> {
        self.get(id).cloned().or_else(|| archived_order(archive, id).map(|a| a.order))
    }
}

pub(crate) fn place_order(
    kitchen: &mut Kitchen,
    new: &NewOrder,
    placed_by: Option<String>,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    if let Some(known) = kitchen.orders.find_known(&new.id, archive) {
        return identity::check_retry(kitchen, &known, new)
            .map(|()| Reply::Placed { number: known.number, created: false });
    }
    admit(kitchen, new, Source::Local)?;
    allergies::check_new_order(kitchen, new)?;
    accept_order(kitchen, new, placed_by, archive)
}

/// Accepts an order that `place_order` has refused, and lets a person decide whether it is made. Returns None if no release would have
/// accepted it, because it is empty, names an unknown dish, or has the ID of another order.
pub(crate) fn import_order(
    kitchen: &mut Kitchen,
    entry: &Entry,
    new: &NewOrder,
    archive: &dyn Archive,
) -> Option<Reply> {
    let is_on_menu = new.items.iter().all(|item| kitchen.recipe(&item.recipe).is_some());
    if !is_on_menu
        || check_item_count(kitchen, &new.items).is_err()
        || kitchen.orders.find_known(&new.id, archive).is_some()
    {
        return None;
    }
    // The time limits of `admit` keep later arithmetic from overflowing.
    let new = NewOrder { promise_ms: new.promise_ms.map(|ms| ms.min(PROMISE_MS_MAX)), ..new.clone() };
    let reply = accept_order(kitchen, &new, shops::find_order_owner(entry), archive).ok()?;
    overdue::ask_once_about_order(kitchen, &new.id);
    Some(reply)
}

fn accept_order(
    kitchen: &mut Kitchen,
    new: &NewOrder,
    placed_by: Option<String>,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    add_order(kitchen, new, None, placed_by.clone());
    if let Some(word) = &new.consent {
        allergies::record_consent(kitchen, &new.id, (word, &new.shown_conflicts), archive);
    }
    allergies::follow_notes(kitchen, &new.id, archive);
    if let Some(reason) = identity::take_early_cancellation(kitchen, &new.id, placed_by) {
        cancel_order(kitchen, &new.id, &reason, archive)?;
    }
    Ok(Reply::Placed { number: kitchen.index(), created: true })
}

/// Adds an order and its pizzas to the state.
pub(crate) fn add_order(
    kitchen: &mut Kitchen,
    new: &NewOrder,
    assignment: Option<Assignment>,
    placed_by: Option<String>,
) {
    let now = kitchen.now();
    let mut order = new_order(kitchen, new, assignment, placed_by);
    order.daily_number = numbering::draw_number(kitchen);
    order.prices = kitchen.list_prices(&order);
    order.quoted_p95_at = schedule::sample_quote(kitchen, &order);
    let mut pizzas = Vec::with_capacity(order.items.len());
    for (n, item) in order.items.clone().iter().enumerate() {
        let id = PizzaId { order: order.number, item: n as u16, generation: 0 };
        order.pizzas.push(id);
        pizzas.push(Pizza::new(id, &order, item.clone(), now));
    }
    let count = pizzas.len() as u32;
    kitchen.event(Event::OrderAccepted { order: order.id.clone(), pizzas: count, source: order.source });
    report_order_status(kitchen, &order);
    if order.is_scheduled {
        kitchen.orders.review_at = Some(now);
    }
    overdue::watch_order(kitchen, &order);
    kitchen.scratch.allergies.request_review(&order);
    // Insert the order first, because indexing a pizza requires the `Waiting` state of its order.
    kitchen.orders.insert(order);
    for pizza in pizzas {
        lifecycle::add_pizza(kitchen, pizza);
    }
}

fn new_order(kitchen: &Kitchen, new: &NewOrder, assignment: Option<Assignment>, placed_by: Option<String>) -> Order {
    let now = kitchen.now();
    Order {
        id: new.id.clone(),
        number: kitchen.index(),
        source: if assignment.is_some() { Source::Backend } else { Source::Local },
        placed_by,
        assignment,
        items: new.items.iter().filter(|item| !kitchen.recipes.is_side(item)).cloned().collect(),
        note: new.note.clone(),
        priority: new.priority,
        promise_ms: new.promise_ms,
        status: OrderStatus::Accepted,
        pizzas: Vec::with_capacity(new.items.len()),
        placed_at: now,
        placed_wall: kitchen.wall(),
        promised_at: now + later::compute_due_in_ms(kitchen, new),
        quoted_p95_at: None,
        ended_at: None,
        ended_wall: None,
        reason: None,
        discarded: Vec::new(),
        ticket: new.ticket.clone(),
        // If this time came from the backend, it has not been validated against the kitchen's clock. Clamp it to prevent overflow in
        // later arithmetic.
        ready_wall: new.ready_wall.map(|wall| wall.min(u64::MAX / 2)),
        is_scheduled: new.ready_wall.is_some(),
        changes: Default::default(),
        collected: None,
        delay: Default::default(),
        receipt: String::new(),
        daily_number: 0,
        sides: new.items.iter().filter_map(|item| sides::build_side(kitchen, item)).collect(),
        reopened: None,
        allergy: new.allergy.clone(),
        prices: Vec::new(),
        handover: new.handover.clone(),
        is_erased: false,
        confirmed: Default::default(),
    }
}

/// Starts or ends draining. A draining kitchen accepts no new orders.
pub(crate) fn drain(kitchen: &mut Kitchen, draining: bool) -> Result<Reply, Denial> {
    if kitchen.orders.is_draining == draining {
        return Ok(Reply::Unchanged);
    }
    kitchen.orders.is_draining = draining;
    Ok(Reply::Done)
}

/// Checks that the kitchen can accept this order.
pub(crate) fn admit(kitchen: &Kitchen, new: &NewOrder, source: Source) -> Result<(), Denial> {
    kitchen.check_new_id(new.id.as_str())?;
    check_item_count(kitchen, &new.items)?;
    new.ticket.validate()?;
    if new.promise_ms.is_some_and(|ms| ms > PROMISE_MS_MAX) && new.ready_wall.is_none() {
        return Err(Violation::LongPromise { max: PROMISE_MS_MAX }.into());
    }
    crate::item::validate_note(&new.note)?;
    let later_ms = new.ready_wall.map(|_| later::compute_due_in_ms(kitchen, new));
    menu::admit_items(kitchen, &new.items, &[], later_ms.unwrap_or(0))?;
    opening::check_hours(kitchen, source, new.ready_wall, kitchen.wall())?;
    opening::check_draining(kitchen, later_ms)?;
    if let Some(ready_wall) = new.ready_wall {
        return later::admit_for_later(kitchen, new, ready_wall);
    }
    match kitchen.recipes.count_pizzas(&new.items) {
        0 => Ok(()),
        pizzas => check_open_pizzas(kitchen, pizzas).and_then(|()| admit_in_time(kitchen, new)),
    }
}

impl Kitchen {
    /// Refuses an order that is empty, or has more pizzas than the settings allow.
    pub fn check_item_count(&self, items: &[crate::Item]) -> Result<(), Refusal> {
        Ok(check_item_count(self, items)?)
    }
}

pub(super) fn check_item_count(kitchen: &Kitchen, items: &[crate::Item]) -> Result<(), Denial> {
    let most = kitchen.settings().pizzas_per_order_max;
    let pizzas = kitchen.recipes.count_pizzas(items);
    if items.is_empty() || pizzas as u32 > most {
        return Err(Violation::ItemCount { items: pizzas, max: most }.into());
    }
    Ok(())
}

pub(super) fn check_open_pizzas(kitchen: &Kitchen, more: usize) -> Result<(), Denial> {
    let (open, max) = (kitchen.pizzas.open, kitchen.settings().open_pizzas_max);
    if open + more as u32 > max { Err(Refusal::CapacityExceeded { open, max }.into()) } else { Ok(()) }
}

/// Refuses an order that would be ready much later than promised. The refusal contains the estimated completion time.
fn admit_in_time(kitchen: &Kitchen, new: &NewOrder) -> Result<(), Denial> {
    let promise_ms = new.promise_ms.unwrap_or(kitchen.settings().promise_ms);
    match schedule::ready_by_rate(kitchen, &new.items) {
        Some(ready_in_ms) if ready_in_ms > promise_ms + kitchen.settings().admit_late_ms => {
            Err(Refusal::TooMuchAhead { ready_in_ms, promise_ms }.into())
        }
        _ => Ok(()),
    }
}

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

pub(crate) fn collect_order(kitchen: &mut Kitchen, id: &OrderId, archive: &dyn Archive) -> Result<Reply, Denial> {
    if let Some(order) = kitchen.orders.get(id) {
        let not_ready = Refusal::NotReady { order: id.clone(), status: order.status.as_str().to_owned() };
        // The doubt tells the caller more than the status does.
        if let Some(waiting) = kitchen.waiting_orders.get(id).and_then(|()| counter::copy_waiting(kitchen, id, archive))
        {
            doubts::check_hand_out(kitchen, &waiting)?;
        }
        return Err(not_ready.into());
    }
    let Some(mut archived) = counter::find_closed(kitchen, id, archive) else {
        return Err(Refusal::UnknownOrder { order: id.clone() }.into());
    };
    match archived.order.status {
        OrderStatus::Collected => return Ok(Reply::Unchanged),
        OrderStatus::Ready => {}
        status => return Err(Refusal::NotReady { order: id.clone(), status: status.as_str().to_owned() }.into()),
    }
    kitchen.update_allergens(&mut archived);
    doubts::check_hand_out(kitchen, &archived)?;
    counter::late_hand_outs::record_hand_out(kitchen, &archived);
    archived.order.status = OrderStatus::Collected;
    status_index::move_order(kitchen, &archived.order, Some(OrderStatus::Ready));
    archived.order.collected = Some((kitchen.now(), kitchen.wall()));
    kitchen.scratch.archive.push(Row { key: archive_key(id), value: Some(encode(&archived)) });
    archived.order.pizzas.iter().for_each(|pizza| holding::forget_pizza(kitchen, id, *pizza, Ending::OrderClosed));
    announce_order(kitchen, &archived.order);
    Ok(Reply::Done)
}

/// Closes an order as FAILED, after an operator has given it up.
pub(crate) fn fail_order(kitchen: &mut Kitchen, order: &OrderId, why: OrderReason) {
    let Some(pizzas) = kitchen.orders.get(order).map(|o| o.pizzas.clone()) else { return };
    for pizza in pizzas {
        if kitchen.pizzas.get(&pizza).is_some_and(|p| p.state != PizzaState::Packed) {
            lifecycle::discard(kitchen, pizza, DiscardReason::Cancelled, false);
        }
    }
    end_order(kitchen, order, OrderStatus::Failed, Some(why.into()));
}

/// Closes an order that will not be made here.
pub(crate) fn abandon_order(kitchen: &mut Kitchen, id: &OrderId, end: OrderStatus, why: OrderReason) {
    for pizza in kitchen.orders.get(id).map(|o| o.pizzas.clone()).unwrap_or_default() {
        lifecycle::discard(kitchen, pizza, DiscardReason::Cancelled, false);
    }
    end_order(kitchen, id, end, Some(why.into()));
}

/// Closes an order as READY if all its pizzas are packed, and none is in doubt. An order that has none is closed in `sides`.
pub(in crate::orders) fn end_order_if_ready(kitchen: &mut Kitchen, id: &OrderId) {
    let Some(order) = kitchen.orders.get(id) else { return };
    let packed = |p: &PizzaId| kitchen.pizzas.get(p).is_some_and(|p| p.state == PizzaState::Packed);
    if !order.pizzas.is_empty() && order.pizzas.iter().all(packed) {
        doubts::finish_order(kitchen, id);
    }
}

/// Closes an order, and moves the order and its pizzas to the archive. This is the only place where orders are closed.
pub(in crate::orders) fn end_order(kitchen: &mut Kitchen, id: &OrderId, status: OrderStatus, reason: Option<Message>) {
    let Some(mut order) = kitchen.orders.remove(id) else { return };
    if let Some(incident) = order.delay.incident.take() {
        people::close_incident(kitchen, incident, Ending::OrderClosed);
    }
    order.status = status;
    order.reason = reason.map(|reason| kitchen.store_text(reason));
    order.is_scheduled = false;
    order.prices = kitchen.list_prices(&order);
    order.ended_at = Some(kitchen.now());
    order.ended_wall = Some(kitchen.wall());
    let mut pizzas: Vec<Pizza> = order.pizzas.iter().filter_map(|p| lifecycle::take_pizza(kitchen, *p)).collect();
    pizzas.iter_mut().for_each(|pizza| record_and_cancel_attempts(kitchen, pizza));
    if status == OrderStatus::Ready {
        order.sides.iter_mut().for_each(|side| kitchen.stock.deduct(&std::mem::take(&mut side.uses)));
    } else {
        pizzas.iter().for_each(|pizza| holding::forget_pizza(kitchen, id, pizza.id, Ending::OrderClosed));
    }
    announce_order(kitchen, &order);
    let number_key = archive_number_key(order.number);
    kitchen.scratch.archive.push(Row { key: number_key, value: Some(id.as_str().as_bytes().to_vec()) });
    if order.reopened.is_none() {
        count_result(kitchen, &order);
        journal::note_closing(kitchen, &order);
        retention::postpone_deletion(kitchen, &order);
    }
    let archived = ArchivedOrder { order, pizzas };
    journal::count_closing(kitchen, &archived);
    status_index::move_order(kitchen, &archived.order, None);
    food_safety::record_pizzas(kitchen, &archived);
    kitchen.scratch.archive.push(Row { key: archive_key(id), value: Some(encode(&archived)) });
}

fn count_result(kitchen: &mut Kitchen, order: &Order) {
    let slot = match order.status {
        OrderStatus::Cancelled => 1,
        OrderStatus::Failed => 2,
        OrderStatus::Returned => 3,
        OrderStatus::Ready | OrderStatus::Collected | OrderStatus::Accepted | OrderStatus::InProgress => 0,
    };
    kitchen.orders.ended[slot] += 1;
    if order.status == OrderStatus::Ready {
        let is_late = later::is_late(order.measure_lateness(kitchen.now()), order.ready_wall.is_some());
        kitchen.orders.promises[usize::from(is_late)] += 1;
        kitchen.outlook.calibrate(order, kitchen.now());
    }
}

/// Cancels the pizza's open attempts and adds them to its history. For example, a bake may still be open if the kitchen's own timer
/// marked the pizza as baked before the oven reported that the bake had ended.
fn record_and_cancel_attempts(kitchen: &mut Kitchen, pizza: &mut Pizza) {
    work::record_overtaken(kitchen, pizza);
    for attempt in kitchen.attempts.ids_of(pizza.id) {
        work::request_cancel(kitchen, attempt);
    }
}

/// Returns the time at which `return_orders` should be called. Returns None if the kitchen is not out of order, or has no orders to
/// hand back to the backend.
pub(crate) fn return_due_at(kitchen: &Kitchen) -> Option<Millis> {
    let since = kitchen.status.out_of_order_since()?;
    let earliest = kitchen.orders.values().filter_map(|order| later::find_return_at(kitchen, order)).min()?;
    Some(earliest.max(since + kitchen.settings().return_after_ms))
}

/// Hands unstarted backend orders back to the backend, so that other kitchens can make them. Local orders are unaffected.
pub(crate) fn return_orders(kitchen: &mut Kitchen) {
    let is_due = |order: &&Order| later::find_return_at(kitchen, order).is_some_and(|at| at <= kitchen.now());
    let orders: Vec<OrderId> = kitchen.orders.values().filter(is_due).map(|order| order.id.clone()).collect();
    let why = OrderReason::KitchenDown { status: kitchen.status().text() };
    for id in orders {
        abandon_order(kitchen, &id, OrderStatus::Returned, why.clone());
    }
}

/// Marks an order as started.
pub(in crate::orders) fn begin_order(kitchen: &mut Kitchen, id: &OrderId) {
    overdue::note_progress(kitchen, id);
    if kitchen.orders.get(id).is_some_and(|o| o.status == OrderStatus::Accepted) {
        let order = kitchen.orders.get_mut(id).expect("it was looked up above");
        order.status = OrderStatus::InProgress;
        let order = order.clone();
        announce_order(kitchen, &order);
    }
}

pub(in crate::orders) fn announce_order(kitchen: &mut Kitchen, order: &Order) {
    counter::note_status(kitchen, order);
    kitchen.scratch.allergies.request_review(order);
    kitchen.event(Event::OrderChanged { order: order.id.clone(), status: order.status });
    report_order_status(kitchen, order);
}

/// Reports the order's status to the webhooks, and to the backend if the order came from there.
fn report_order_status(kitchen: &mut Kitchen, order: &Order) {
    kitchen.webhooks.queue_deliveries(order, kitchen.wall());
    let Some(assignment) = order.assignment else { return };
    let (daily_number, is_reopened) = (order.daily_number, order.reopened.is_some() && order.status.is_open());
    let (order, assignment, status, reason) = (order.id.clone(), assignment.number, order.status, order.reason.clone());
    kitchen.feed.push(News::Order { order, assignment, status, reason, daily_number, is_reopened }, &kitchen.clock);
}

/// Reads an order from the archive. Panics if the row can't be decoded: only this module writes such rows.
pub fn archived_order(archive: &dyn Archive, id: &OrderId) -> Option<ArchivedOrder> {
    let bytes = archive.get(&archive_key(id))?;
    Some(decode(&bytes).expect("archived orders can be decoded"))
}

pub(crate) fn find_archived_by_number(archive: &dyn Archive, number: u64) -> Option<ArchivedOrder> {
    let id = String::from_utf8(archive.get(&archive_number_key(number))?).ok()?;
    archived_order(archive, &OrderId::try_from(id).ok()?)
}
