//! Counts an outage of all nodes towards the open orders.
//!
//! Kitchen time stands still during such an outage, so its length must come from the wall clock. Entries carry the time on which the
//! replicas agree, so one wrong clock moves no order. Outside the period after an outage, no jump of any clock moves an order.

use serde::{Deserialize, Serialize};

use super::overdue;
use crate::{Kitchen, Millis, Order, OrderId};

/// How long after an outage the wall clock may still correct its length. A machine that has just booted may be behind for a while.
const CORRECTION_MS: Millis = 3_600_000;
/// Smaller differences between the two clocks are ignored.
const TOLERANCE_MS: i64 = 2_000;
/// Upper limit for any delay: a century. It keeps a clock's absurd reading from overflowing the arithmetic.
pub(super) const DELAY_MS_MAX: Millis = 100 * 365 * 86_400_000;

/// Time that has passed for an order outside kitchen time, and the decisions about it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Delay {
    /// Total length of the outages of all nodes while the order was open.
    pub outage_ms: Millis,
    /// How far `Order::promised_at` was moved back because of them. It is less than `outage_ms` if kitchen time does not go back that far.
    pub moved_ms: Millis,
    /// How late the order was when the backend assigned it.
    pub arrived_late_ms: Millis,
    /// How late the order was when a person last confirmed it, or when one of its pizzas was last started.
    pub accepted_late_ms: Millis,
    /// ID of the incident that asks whether the order is still wanted.
    pub incident: Option<u64>,
    /// True for an order for later that came from a backup, until its time has been compared with the wall clock.
    pub is_restored: bool,
}

/// The state of the correction after the last outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutageCount {
    /// Wall-clock time minus kitchen time, as of the last correction.
    offset_ms: i64,
    /// True if the wall clock was earlier than the arrival of an order. The clock is then certainly wrong, so the correction stays open.
    is_clock_behind: bool,
}

impl Order {
    /// Returns how late the order is at kitchen time `now`. The result is negative before the promised time.
    pub fn measure_lateness(&self, now: Millis) -> i64 {
        let Delay { outage_ms, moved_ms, arrived_late_ms, .. } = self.delay;
        (now + outage_ms - moved_ms + arrived_late_ms) as i64 - self.promised_at as i64
    }

    /// Returns the time from the order's arrival until kitchen time `at`, including outages.
    pub fn measure_age(&self, at: Millis) -> Millis {
        (at + self.delay.outage_ms).saturating_sub(self.placed_at)
    }

    /// Returns the promised time, in milliseconds since 1970.
    pub fn promised_wall(&self) -> u64 {
        let Delay { moved_ms, arrived_late_ms, .. } = self.delay;
        let by_promise = || {
            self.placed_wall
                .saturating_add(self.promised_at + moved_ms)
                .saturating_sub(self.placed_at + arrived_late_ms)
        };
        self.ready_wall.unwrap_or_else(by_promise)
    }
}

pub(crate) fn begin_counting_outage(kitchen: &mut Kitchen) {
    kitchen.orders.outage_count = None;
    count_outage(kitchen);
}

/// Adds the time that kitchen time has missed to each order from before the last outage. Does nothing unless the wall clock shows more
/// missed time than has been counted.
pub(crate) fn count_outage(kitchen: &mut Kitchen) {
    let Some(outage_at) = kitchen.leadership.outage_at() else {
        return;
    };
    let (count, offset_ms) = (kitchen.orders.outage_count, subtract(kitchen.wall(), kitchen.now()));
    let is_open = kitchen.now() < outage_at + CORRECTION_MS || count.is_some_and(|count| count.is_clock_behind);
    if !is_open || count.is_some_and(|count| offset_ms < count.offset_ms.saturating_add(TOLERANCE_MS)) {
        return;
    }
    let affected = || kitchen.orders.values().filter(|order| order.placed_at <= outage_at);
    let is_clock_behind = affected().any(|order| subtract(order.placed_wall, kitchen.wall()) > TOLERANCE_MS);
    let missed: Vec<_> = affected().filter_map(|o| Some((o.id.clone(), measure_missed_ms(kitchen, o)?))).collect();
    kitchen.orders.outage_count = Some(OutageCount { offset_ms, is_clock_behind });
    missed.into_iter().for_each(|(id, missed_ms)| delay_order(kitchen, &id, missed_ms));
    kitchen.orders.hasten_review(kitchen.now());
    overdue::ask_about_overdue_orders(kitchen);
    if !is_clock_behind {
        overdue::ask_about_restored_orders(kitchen);
    }
}

/// Returns how much later the order is by the wall clock than by kitchen time.
fn measure_missed_ms(kitchen: &Kitchen, order: &Order) -> Option<Millis> {
    let by_wall_ms = subtract(kitchen.wall(), order.promised_wall());
    let missed_ms = by_wall_ms.saturating_sub(order.measure_lateness(kitchen.now()));
    (missed_ms >= TOLERANCE_MS).then(|| (missed_ms as Millis).min(DELAY_MS_MAX.saturating_sub(order.delay.outage_ms)))
}

fn delay_order(kitchen: &mut Kitchen, id: &OrderId, missed_ms: Millis) {
    let Some(order) = kitchen.orders.get_mut(id) else { return };
    let moved_ms = missed_ms.min(order.promised_at);
    order.promised_at -= moved_ms;
    order.delay.outage_ms += missed_ms;
    order.delay.moved_ms += moved_ms;
    // An outage says nothing about the accuracy of quotes.
    order.quoted_p95_at = None;
    let waiting = order.waiting();
    for pizza in order.pizzas.clone() {
        kitchen.pizzas.hasten(pizza, moved_ms, waiting);
    }
}

fn subtract(a: u64, b: u64) -> i64 {
    a.checked_signed_diff(b).unwrap_or(if a > b { i64::MAX } else { i64::MIN })
}
