//! The correction for outages in rules versions 6 and 7, which covers only scheduled orders. `orders::outage` has replaced it.

use crate::{Kitchen, Order, orders};

/// Moves scheduled orders earlier to make up for an outage of unknown length, during which kitchen time stood still. The correction is
/// repeated on every review, because a machine that has just booted may have a wall clock that is behind for a while.
pub(crate) fn catch_up_with_wall_clock(kitchen: &mut Kitchen) {
    let find_earlier_time = |order: &Order| {
        let due_at = kitchen.now() + order.ready_wall?.saturating_sub(kitchen.wall());
        let is_earlier = kitchen.leadership.had_outage_after(order.placed_at) && due_at + 1_000 < order.promised_at;
        is_earlier.then(|| (order.id.clone(), due_at))
    };
    for (id, due_at) in kitchen.scheduled_orders().filter_map(find_earlier_time).collect::<Vec<_>>() {
        orders::reschedule_order(kitchen, &id, due_at);
    }
}
