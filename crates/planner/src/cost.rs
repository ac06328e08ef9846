//! Computes the cost of a plan. Every cost is proportional to a duration, so scaling all durations by the same factor does not change
//! which plan is cheapest.

use crate::timeline::{Packing, Timeline};
use crate::{Ms, Order, Step};

/// Cost per millisecond that an oven slot is idle.
const IDLE: i64 = 64;
/// Cost per millisecond until an oven slot has finished all of its planned bakes. This cost is summed over all slots.
const OCCUPIED: i64 = 32;
/// Cost per millisecond until the last queued pizza is packed. This cost is multiplied by the number of oven slots that the plan can fill.
const MAKESPAN: i64 = 128;
/// Costs per millisecond until each pizza and the last pizza are packed. They replace `IDLE` in a line with a shared arm, where an early
/// load can block the arm at a bad time.
const UNPACKED: i64 = 16;
const ARM_MAKESPAN: i64 = 64;
/// Cost per millisecond that a packed pizza waits for the rest of its order.
const WAITING: i64 = 8;
/// Cost per millisecond by which an order's spread exceeds the tolerance. The spread is the time between packing the order's first and last
/// pizzas.
const SPREAD_COST: i64 = 1_024;
/// Used instead of `SPREAD_COST` during a backlog. This cost is lower because keeping an order's pizzas together can leave ovens idle, and a busy
/// kitchen can't make up for that time later.
const SPREAD_COST_IN_BACKLOG: i64 = 256;
/// Tolerated spread for an order of up to four pizzas, as a percentage of the time to make one pizza. About 90 s for the built-in menu.
const TOLERATED_PERCENT: i64 = 31;
/// Cost per millisecond that an order is late, counted from shortly before its promised or quoted time.
const LATE: i64 = 64;
/// Cost per millisecond that a scheduled order is early or late, beyond the tolerance (`ON_TIME_PERCENT`).
const OFF_TIME: i64 = 2_048;
/// How early or late a scheduled order may be without penalty, as a percentage of the time to make one pizza. About 45 s for the built-in
/// menu.
const ON_TIME_PERCENT: i64 = 15;
/// Cost per millisecond that a prepared pizza waits. The first quarter of `stale_ms` is free.
const STALE: i64 = 64;
/// Scales down the cost incurred when a pizza is overtaken in the queue. A pizza that falls behind by n places costs n² × (time to make a
/// pizza) / `OVERTAKING_DIVISOR`. The cost grows quadratically, so that no pizza waits forever.
const OVERTAKING_DIVISOR: i64 = 128;

#[derive(Clone, Copy)]
pub(crate) struct Price {
    pub total: i64,
    /// Threshold for abandoning an alternative plan during the search. If the cost of its steps already exceeds this value, the alternative
    /// is unlikely to beat the current plan.
    pub cutoff: i64,
}

/// Books the plan's steps on the timeline and returns the plan's cost. Returns None if the plan is infeasible, if an order overtakes one
/// that is due much earlier, or if the steps cost more than `cutoff`.
pub(crate) fn price_plan(timeline: &mut Timeline<'_>, plan: &[Step], cutoff: i64) -> Option<Price> {
    let line = timeline.line;
    let (mut cost, mut latest_due, mut end) = (0, Ms::MIN, 0);
    let mut rank = (line.jobs.len() - plan.iter().filter(|step| line.jobs[step.job].gripper.is_none()).count()) as i64;
    let (mut weight, unpacked_weight, end_weight) =
        if line.has_shared_arm() { (0, UNPACKED, ARM_MAKESPAN) } else { (IDLE << 8, 0, 0) };
    for step in plan {
        let (job, passage) = (&line.jobs[step.job], timeline.book_step(step)?);
        let order = &line.orders[job.order];
        // Idle time early in the plan costs more, because later idle time may still be removed by replanning.
        cost += (passage.load_at - passage.slot_at) * (weight >> 8) + unpacked_weight * passage.packed_at;
        weight = weight * 7 / 8;
        if let Some(stale_at) = job.stale_at {
            // Start applying the penalty long before the dough goes stale. Otherwise, a pizza that is hard to schedule could be postponed
            // repeatedly.
            cost += STALE * (passage.load_at - stale_at + line.recipes[job.recipe].stale_ms * 3 / 4).max(0);
        }
        if job.gripper.is_none() {
            latest_due = latest_due.max(order.due);
            let places = (job.overtaken + rank - step.job as i64).clamp(0, 1_000);
            cost += places * places * order.work_ms / OVERTAKING_DIVISOR;
            rank += 1;
        }
        if cost > cutoff || (job.gripper.is_none() && latest_due > order.due + line.overtake_ms) {
            return None;
        }
        end = end.max(passage.packed_at);
    }
    let mut progress = OCCUPIED * timeline.slots.iter().sum::<Ms>() + end_weight * end;
    for (order, packing) in line.orders.iter().zip(&timeline.orders).filter(|(_, packing)| packing.count > 0) {
        cost += price_order(order, packing, if line.has_backlog { SPREAD_COST_IN_BACKLOG } else { SPREAD_COST });
        progress += packing.last;
    }
    let mut leeway = IDLE * line.orders.first().map_or(0, |order| order.work_ms);
    if line.has_backlog {
        leeway /= 32;
    } else {
        progress += MAKESPAN * end * line.slots.len().min(plan.len() + line.stays.len()) as i64;
    }
    Some(Price { total: cost + progress, cutoff: cost + leeway })
}

fn price_order(order: &Order, packing: &Packing, cold_weight: i64) -> i64 {
    let waited_ms = (packing.count * packing.last - packing.sum) * 4 / order.size.max(4);
    let tolerated_ms = order.work_ms * TOLERATED_PERCENT / 100 * order.size.max(4) / 4;
    let cold_ms = (packing.last - packing.first - tolerated_ms).max(0);
    let late_ms = (packing.last - order.target + order.work_ms / 16).clamp(0, order.work_ms);
    WAITING * waited_ms + cold_weight * cold_ms + LATE * late_ms + OFF_TIME * measure_off_time(order, packing)
}

/// Returns how early or late a scheduled order is, beyond the tolerance. An order is not considered early unless all of its pizzas are in
/// the plan.
fn measure_off_time(order: &Order, packing: &Packing) -> Ms {
    let late_ms = packing.last - order.target;
    let off_ms = if packing.count < order.size { late_ms } else { late_ms.abs() };
    if order.is_timed { (off_ms - order.work_ms * ON_TIME_PERCENT / 100).clamp(0, order.work_ms) } else { 0 }
}
