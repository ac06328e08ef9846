//! Plans capacity for scheduled orders. The kitchen and the backend use the same algorithm.
//!
//! The production line is modelled as a single machine that finishes pizzas at a fixed rate. Orders are planned backwards from their due
//! times. If later orders need the line, an order is planned to finish before it is due.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use crate::Flaw;
use crate::Millis;

/// Maximum number of days in advance that an order can be scheduled.
const AHEAD_DAYS_MAX: u64 = 30;
/// Maximum time by which an order may be finished early to make room for other orders. If it were finished any earlier, the food would get
/// cold.
const EARLY_MS_MAX: Millis = 15 * 60_000;
/// Maximum total number of pizzas in a kitchen's scheduled orders. The limit is needed because every sync between the kitchen and the
/// backend transfers all scheduled orders.
pub const PIZZAS_MAX: u64 = 5_000;

/// An order for later that is due within this time depends on the kitchen's present state.
pub const SOON_MS: Millis = 30 * 60_000;

/// Returns true if an order for later needs the kitchen to be working now. Any other order for later is judged only by the time at which it
/// is due, because devices that are off, or a kitchen that is draining for the night, say nothing about that time.
pub fn needs_working_kitchen(due_in_ms: Millis, is_open_now: bool) -> bool {
    due_in_ms <= SOON_MS && is_open_now
}

/// An order that is scheduled for a later time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Booking {
    /// Time at which the order must be ready, in milliseconds. On the wire, this is relative to the Unix epoch.
    pub due_at: u64,
    /// Number of pizzas.
    pub pizzas: u32,
}

/// Returns the number of milliseconds from `wall` (the current time) to `ready_wall`. Fails if `ready_wall` is in the past or too far
/// ahead.
pub fn check_time(ready_wall: u64, wall: u64) -> Result<Millis, String> {
    validate_time(ready_wall, wall).map_err(|flaw| flaw.to_string())
}

/// Like `check_time`, but with a typed error.
pub fn validate_time(ready_wall: u64, wall: u64) -> Result<Millis, Flaw> {
    match ready_wall.checked_sub(wall) {
        None => Err(Flaw::TimeInPast),
        Some(ms) if ms > AHEAD_DAYS_MAX * 86_400_000 => Err(Flaw::TimeTooFar { days_max: AHEAD_DAYS_MAX }),
        Some(ms) => Ok(ms),
    }
}

/// Returns the latest possible finish time for each booking. `rate_milli` is the line's throughput, in thousandths of a pizza per hour.
pub fn plan_ends(bookings: &[Booking], rate_milli: u64) -> Vec<u64> {
    let mut latest_first: Vec<usize> = (0..bookings.len()).collect();
    latest_first.sort_by_key(|n| (Reverse(bookings[*n].due_at), bookings[*n].pizzas));
    let (mut ends, mut free_until) = (vec![0; bookings.len()], u64::MAX);
    for n in latest_first {
        ends[n] = bookings[n].due_at.min(free_until);
        free_until = ends[n].saturating_sub(compute_work_ms(bookings[n].pizzas, rate_milli));
    }
    ends
}

/// Returns true if the production line has capacity for `new`. There is no capacity if adding `new` would force any order to finish more
/// than `EARLY_MS_MAX` early, or to start before `now`.
pub fn has_room(bookings: &[Booking], new: Booking, rate_milli: u64, now: u64) -> bool {
    let all = [bookings, &[new]].concat();
    let (before, after) = (plan_ends(bookings, rate_milli), plan_ends(&all, rate_milli));
    let fits = |n: usize| {
        let starts_at = after[n].saturating_sub(compute_work_ms(all[n].pizzas.saturating_sub(1), rate_milli));
        all[n].due_at - after[n] <= EARLY_MS_MAX && starts_at >= now
    };
    let pizzas: u64 = all.iter().map(|booking| u64::from(booking.pizzas)).sum();
    pizzas <= PIZZAS_MAX && (0..all.len()).filter(|n| before.get(*n) != after.get(*n)).all(fits)
}

fn compute_work_ms(pizzas: u32, rate_milli: u64) -> Millis {
    u64::from(pizzas).saturating_mul(3_600_000_000) / rate_milli.max(1)
}
