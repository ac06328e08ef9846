//! Applies the opening hours to orders.
//!
//! The hours decide which orders are accepted. They never stop work: an accepted order is finished after closing, and an order that is due
//! at the opening is started before it.

use brigade_types::booking::needs_working_kitchen;
use brigade_types::hours::{Hours, Zone};

use super::closing;
use crate::message::{Denial, OrderReason, Violation};
use crate::state::table::{Table, owns_rows};
use crate::{Kitchen, Millis, Order, OrderId, OrderStatus, Refusal, Reply, Source};

/// Time after the opening for which a kitchen keeps its orders for later, although its devices are still off.
const SWITCH_ON_MS: Millis = 5 * 60_000;

/// The opening hours. Without the row, the kitchen is always open.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredHours {
    rows: Table<u8, Hours>,
}

owns_rows!(StoredHours, u8, Hours);

/// Replaces or removes the hours, and hands back the backend's orders for later that are now due while the kitchen is closed.
pub(crate) fn put_hours(kitchen: &mut Kitchen, hours: Option<&Hours>) -> Result<Reply, Denial> {
    if hours.is_some_and(|hours| !hours.is_within_limits()) {
        return Err(Violation::Hours.into());
    }
    if kitchen.hours() == hours {
        return Ok(Reply::Unchanged);
    }
    match hours {
        Some(hours) => kitchen.hours.rows.insert(0, hours.clone()),
        None => drop(kitchen.hours.rows.remove(&0)),
    }
    super::days::review_day_start(kitchen, kitchen.find_configured_start());
    crate::journal::note_hours(kitchen);
    let outside = list_orders_outside_hours(kitchen).filter(|order| order.is_returnable());
    for id in outside.map(|order| order.id.clone()).collect::<Vec<OrderId>>() {
        closing::abandon_order(kitchen, &id, OrderStatus::Returned, OrderReason::Closed);
    }
    Ok(Reply::Done)
}

/// Replaces the time zone of the hours, if there are any.
pub(crate) fn localize_hours(kitchen: &mut Kitchen, zone: &Zone) -> Result<Reply, Denial> {
    let hours = kitchen.hours().map(|hours| Hours { zone: zone.clone(), ..hours.clone() });
    put_hours(kitchen, hours.as_ref())
}

/// Returns the orders for later that are due while the kitchen is closed.
pub(crate) fn list_orders_outside_hours(kitchen: &Kitchen) -> impl Iterator<Item = &Order> {
    kitchen
        .scheduled_orders()
        .filter(|order| check_hours(kitchen, Source::Backend, order.ready_wall, kitchen.wall()).is_err())
}

/// Checks an order against the hours. The backend has applied the last order time to its own orders, so only their due time counts.
pub(crate) fn check_hours(kitchen: &Kitchen, source: Source, ready_wall: Option<u64>, wall: u64) -> Result<(), Denial> {
    let Some(hours) = kitchen.hours() else { return Ok(()) };
    let placed_wall = if source == Source::Local { wall } else { 0 };
    hours
        .admit(placed_wall, ready_wall, wall)
        .map_err(|closed| Refusal::Closed { opens_wall: closed.opens_wall }.into())
}

/// Starts or ends draining. A draining kitchen accepts no new orders.
pub(crate) fn drain(kitchen: &mut Kitchen, draining: bool) -> Result<Reply, Denial> {
    if kitchen.orders.is_draining == draining {
        return Ok(Reply::Unchanged);
    }
    kitchen.orders.is_draining = draining;
    Ok(Reply::Done)
}

/// Refuses more work while the kitchen is draining. `due_in_ms` is given for an order for later.
pub(super) fn check_draining(kitchen: &Kitchen, due_in_ms: Option<Millis>) -> Result<(), Denial> {
    let is_exempt = due_in_ms.is_some_and(|ms| !needs_working_kitchen(ms, kitchen.is_open_at(kitchen.wall())));
    if kitchen.orders.is_draining && !is_exempt { Err(Refusal::Draining.into()) } else { Ok(()) }
}

/// Returns the kitchen time until which staff have to switch the devices on for an order for later. None if the kitchen has no hours.
pub(super) fn find_switch_on_limit(kitchen: &Kitchen, order: &Order) -> Option<Millis> {
    // An order may be due at the very end of an opening.
    let ready_wall = order.ready_wall?;
    let hours = kitchen.hours()?;
    let opening = [ready_wall.saturating_sub(1), ready_wall].into_iter().filter_map(|wall| hours.find_opening(wall));
    let opens_wall = opening.map(|opening| opening.opens_wall).find(|opens_wall| *opens_wall <= ready_wall)?;
    Some(kitchen.now() + (opens_wall + SWITCH_ON_MS).checked_sub(kitchen.wall())?)
}
