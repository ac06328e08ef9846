//! Checks that the kitchen can accept a new order, and adds the order to the state.

use brigade_types::sale::Sale;

use super::announcing::report_order_status;
use super::cancelling::cancel_order;
use super::{identity, later, numbering, opening, shops};
use crate::backend::assignment::Assignment;
use crate::command::{NewOrder, PROMISE_MS_MAX, Reply, Source};
use crate::message::{Denial, Violation};
use crate::orders::cooking::{lifecycle, overdue};
use crate::orders::counter::sides;
use crate::orders::order::{Order, OrderStatus, archived_order};
use crate::orders::{Orders, allergies};
use crate::{Archive, Entry, Event, Kitchen, OrderId, Pizza, PizzaId, Refusal, menu, schedule};

impl Orders {
    pub(crate) fn find_known(&self, id: &OrderId, archive: &dyn Archive) -> Option<Order> {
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
    add_order(kitchen, new, None, placed_by.clone(), &Sale::default());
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
    sale: &Sale,
) {
    let now = kitchen.now();
    let mut order = new_order(kitchen, new, assignment, placed_by);
    order.daily_number = match sale.daily_number {
        Some(number) => numbering::reserve_number(kitchen, number),
        None => numbering::draw_number(kitchen),
    };
    order.prices = sale.list_prices(&new.items);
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

pub(in crate::orders) fn check_item_count(kitchen: &Kitchen, items: &[crate::Item]) -> Result<(), Denial> {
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
