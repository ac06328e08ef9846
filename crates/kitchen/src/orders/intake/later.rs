//! Handles orders that are scheduled for later. Their pizzas stay out of the queue until the forecast shows that it is time to start.
//!
//! The requested time is converted to kitchen time when the order is accepted, so a later jump in the wall clock can't start the order. The
//! exception is an outage of all nodes. Kitchen time stops during such an outage, so the elapsed time must come from the wall clock (`outage`).

use brigade_types::booking::{self, Booking};
use brigade_types::hours::DAY_MS;

use super::opening;
use crate::message::Denial;
use crate::orders::cooking::lifecycle;
use crate::schedule::limit::{Line, SteadyRate, Workload, steady_rate};
use crate::{Device, Event, Item, Kitchen, Millis, NewOrder, Order, OrderId, Recipe, Refusal, devices, schedule};

/// Bounds on the interval between reviews of scheduled orders. Each review needs a log entry.
const REVIEW_MS_MIN: Millis = 100;
const REVIEW_MS_MAX: Millis = 60_000;
/// Maximum number of orders to consider in one review, earliest first. Each order may need a forecast.
const REVIEWED_MAX: usize = 8;
/// An order is considered on time if it is late by no more than this.
const LATE_MS_MAX: Millis = 120_000;
/// Upper limit on the safety margin used when choosing a scheduled order's start time. The margin allows for other orders jumping the
/// queue. Normally, it is the difference between the quote's median and its 95th percentile. That is often more than necessary, because an
/// order that is due is rarely overtaken. Without this limit, scheduled orders were ready a median of three minutes early.
const MARGIN_MS_MAX: Millis = 30_000;
/// Maximum delay added to a scheduled order's planned finish time. If several orders are due at the same time, the plan has to finish some
/// of them early. Delaying the whole group brings the first order closer to its due time, at the cost of making the last one slightly late.
const SHARED_MS_MAX: Millis = 90_000;

/// Returns true if an order has broken its promise. An order for later is planned close to its time, so it has some leeway.
pub fn is_late(late_ms: i64, is_for_later: bool) -> bool {
    late_ms > if is_for_later { LATE_MS_MAX as i64 } else { 0 }
}

/// Returns the time until a backend's order is due, and how late it is already. The arguments have both by the backend's clock.
///
/// The kitchen's clocks decide about an order for later, unless they put it so far away that they must be wrong, as after a start in 1970.
pub(crate) fn time_assignment(
    kitchen: &Kitchen,
    ready_wall: Option<u64>,
    promise_ms: Millis,
    late_ms: Millis,
) -> (Millis, Millis) {
    let wall = kitchen.wall();
    let is_plausible = |ready_wall: &u64| {
        booking::validate_time(*ready_wall, wall.min(*ready_wall)).is_ok()
            && wall.saturating_sub(*ready_wall) <= late_ms.saturating_add(DAY_MS)
    };
    match ready_wall.filter(is_plausible) {
        Some(ready_wall) => (ready_wall.saturating_sub(wall), wall.saturating_sub(ready_wall)),
        None => (promise_ms, late_ms),
    }
}

/// Returns the time until a new order is due. For a backend's order, `promise_ms` is the result of `time_assignment`.
pub(super) fn compute_due_in_ms(kitchen: &Kitchen, new: &NewOrder) -> Millis {
    let until_ready = new.ready_wall.map(|wall| wall.saturating_sub(kitchen.wall()));
    new.promise_ms.or(until_ready).unwrap_or(kitchen.settings().promise_ms)
}

/// Checks that a scheduled order can be ready at the requested time.
pub(super) fn admit_for_later(kitchen: &Kitchen, new: &NewOrder, ready_wall: u64) -> Result<(), Denial> {
    // The backend has already checked capacity and promised a time, so accept the order even if it will be late.
    if let Some(due_in_ms) = new.promise_ms {
        booking::validate_time(due_in_ms, 0)?;
        let open: u32 = kitchen.scheduled_orders().map(|order| order.items.len() as u32).sum();
        let max = booking::PIZZAS_MAX as u32;
        return if open < max { Ok(()) } else { Err(Refusal::CapacityExceeded { open, max }.into()) };
    }
    let due_in_ms = booking::validate_time(ready_wall, kitchen.wall())?;
    let quote = schedule::quote(kitchen, &new.items, new.priority, Some(due_in_ms));
    if let Some(quote) = quote.filter(|quote| quote.p50_ms > due_in_ms + LATE_MS_MAX) {
        return Err(Refusal::TooMuchAhead { ready_in_ms: quote.p50_ms, promise_ms: due_in_ms }.into());
    }
    check_room(kitchen, &new.items, kitchen.now() + due_in_ms, None)
}

/// Checks that there is enough capacity to finish `items` by `due_at` (in kitchen time), given the other scheduled orders.
pub(crate) fn check_room(
    kitchen: &Kitchen,
    items: &[Item],
    due_at: Millis,
    replaced: Option<&OrderId>,
) -> Result<(), Denial> {
    let others: Vec<Booking> = kitchen.scheduled_orders().filter(|o| Some(&o.id) != replaced).map(book).collect();

    let new = Booking { due_at, pizzas: kitchen.recipes.count_pizzas(items) as u32 };
    let has_room = booking::has_room(
        &others,
        new,
        compute_booking_rate(kitchen, items, count_installed(kitchen), Device::is_installed),
        kitchen.now(),
    );
    if has_room { Ok(()) } else { Err(Refusal::FullyBooked.into()) }
}

/// Returns the line for which orders are booked. Devices that are switched off now are assumed to run by the time an order is due.
fn count_installed(kitchen: &Kitchen) -> Line {
    let status = kitchen.status();
    Line { before: status.prep.of, slots: status.bake.of, after: status.finish.of }
}

/// Returns the throughput of all installed devices for one pizza of each recipe, in thousandths of a pizza per hour.
pub(crate) fn compute_installed_rate(kitchen: &Kitchen) -> Option<u64> {
    compute_rate(kitchen, kitchen.recipes(), count_installed(kitchen), Device::is_installed)
        .map(|rate| rate.milli_per_hour)
}

/// Returns the throughput of the devices that `counts` selects. For a plain line, `line` must have their numbers.
fn compute_rate<'r>(
    kitchen: &Kitchen,
    pizzas: impl Iterator<Item = &'r Recipe>,
    line: Line,
    counts: impl Fn(&Device) -> bool,
) -> Option<SteadyRate> {
    match devices::find_paths(kitchen, counts) {
        Some(paths) => Workload::measure(&paths, pizzas).steady_rate(),
        None => steady_rate(&pizzas.collect(), line),
    }
}

/// Returns the line's throughput for a mix of pizzas that consists of all scheduled orders plus the items in `more`. If a stage has no
/// devices, throughput is treated as unlimited.
fn compute_booking_rate(kitchen: &Kitchen, more: &[Item], line: Line, counts: impl Fn(&Device) -> bool) -> u64 {
    let items = kitchen.scheduled_orders().flat_map(|order| &order.items).chain(more);
    compute_rate(kitchen, items.filter_map(|item| kitchen.recipes.for_item(item)), line, counts)
        .map_or(u64::MAX, |rate| rate.milli_per_hour)
}

/// Queues the orders that are due to start, and schedules the next review.
pub(crate) fn review_scheduled_orders(kitchen: &mut Kitchen) {
    let mut wait_ms = REVIEW_MS_MAX;
    for (end_at, id) in plan_scheduled_orders(kitchen).into_iter().take(REVIEWED_MAX) {
        let until_review_ms = kitchen.orders.get(&id).map_or(0, |order| compute_wait_ms(kitchen, order, end_at));
        if until_review_ms == 0 {
            release_order(kitchen, &id, end_at);
        }
        wait_ms = wait_ms.min(until_review_ms);
    }
    let is_needed = kitchen.scheduled_orders().next().is_some();
    kitchen.orders.review_at = is_needed.then_some(kitchen.now() + wait_ms.max(REVIEW_MS_MIN));
}

/// Returns each scheduled order with its planned finish time, earliest first.
fn plan_scheduled_orders(kitchen: &Kitchen) -> Vec<(Millis, OrderId)> {
    let bookings: Vec<Booking> = kitchen.scheduled_orders().map(book).collect();
    let ends = booking::plan_ends(
        &bookings,
        compute_booking_rate(kitchen, &[], schedule::line(kitchen), |d| kitchen.is_available(d)),
    );
    let share = |(end_at, order): (Millis, &Order)| {
        (end_at + ((order.promised_at - end_at) / 2).min(SHARED_MS_MAX), order.id.clone())
    };
    let mut plan: Vec<_> = ends.into_iter().zip(kitchen.scheduled_orders()).map(share).collect();
    plan.sort_unstable();
    plan
}

/// Returns the time until the order must be reviewed again, or 0 if it must be queued now.
fn compute_wait_ms(kitchen: &Kitchen, order: &Order, end_at: Millis) -> Millis {
    let (items, left_ms) = (&order.items, end_at.saturating_sub(kitchen.now()));
    if items.is_empty() {
        return left_ms;
    }
    let work_ms =
        items.iter().filter_map(|item| kitchen.recipes.for_item(item)).map(Recipe::work_ms).max().unwrap_or(0);
    // Forecasts are expensive, so use a conservative estimate until the order is nearly due.
    let lead_ms = match schedule::ready_by_rate(kitchen, items).map(|ms| 4 * ms).filter(|ms| 2 * ms < left_ms) {
        Some(generous_ms) => generous_ms,
        None => schedule::quote(kitchen, items, order.priority, Some(left_ms))
            .map_or(work_ms, |quote| quote.p95_ms.min(quote.p50_ms + MARGIN_MS_MAX)),
    };
    // The forecast can change abruptly whenever another pizza is started, so review the order more often as its start time approaches.
    match left_ms.saturating_sub(lead_ms) {
        0 => 0,
        slack_ms => (slack_ms / 8).max(work_ms / 64).clamp(1, slack_ms),
    }
}

fn release_order(kitchen: &mut Kitchen, id: &OrderId, end_at: Millis) {
    retime_pizzas(kitchen, id, end_at, false);
    kitchen.event(Event::OrderReleased { order: id.clone() });
}

pub(super) fn retime_pizzas(kitchen: &mut Kitchen, id: &OrderId, promised_at: Millis, is_scheduled: bool) {
    let Some(order) = kitchen.orders.get_mut(id) else { return };
    order.is_scheduled = is_scheduled;
    for id in order.pizzas.clone() {
        let Some(pizza) = lifecycle::take_pizza(kitchen, id) else { continue };
        lifecycle::add_pizza(kitchen, crate::Pizza { promised_at, is_scheduled, since: kitchen.now(), ..pizza });
    }
}

/// Returns the earliest kitchen time at which this order is handed back to the backend if the kitchen can't cook, or None to keep it. Orders
/// that are scheduled far ahead are kept, so that switching the robots off for the night does not cause them all to be handed back.
pub(super) fn find_return_at(kitchen: &Kitchen, order: &Order) -> Option<Millis> {
    let is_far = order.is_scheduled && order.promised_at > kitchen.now() + booking::SOON_MS;
    (order.is_returnable() && !is_far).then(|| opening::find_switch_on_limit(kitchen, order).unwrap_or(0))
}

fn book(order: &Order) -> Booking {
    Booking { due_at: order.promised_at, pizzas: order.items.len() as u32 }
}
