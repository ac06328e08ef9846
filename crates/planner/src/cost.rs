//! Prices a plan. All weights are per millisecond, so a faster kitchen makes the same choices.

use crate::timeline::{Packing, Timeline};
use crate::{Ms, Order, Step};

/// Weight of an idle oven slot.
const IDLE: i64 = 64;
/// Weight of the time until each slot has finished its part of the plan.
const OCCUPIED: i64 = 32;
/// Weight, per slot, of the time until the last pizza of the queue is packed.
const MAKESPAN: i64 = 128;
/// Weight of a packed pizza that is waiting for the rest of its order.
const WAITING: i64 = 8;
/// Weight of an order's spread beyond the tolerated one.
const COLD: i64 = 1_024;
/// The same weight during a backlog, when the kitchen can't make up for an idle slot later.
const COLD_IN_BACKLOG: i64 = 256;
/// Tolerated spread for up to four pizzas, in percent of the time to make one. It is about 90 s for the built-in menu.
const TOLERATED_PERCENT: i64 = 31;
/// Weight of an order that is about to miss its promise or quote.
const LATE: i64 = 64;
/// Weight of dough that has used up a quarter of its life.
const STALE: i64 = 64;
/// Falling behind by n places costs n² times the time to make a pizza, divided by this number. No pizza therefore waits forever.
const OVERTAKING_DIVISOR: i64 = 128;

#[derive(Clone, Copy)]
pub(crate) struct Price {
    pub total: i64,
    /// A plan whose steps alone cost more than this is unlikely to be better, so its evaluation stops early.
    pub cutoff: i64,
}

/// Books a plan and returns its cost. Returns None if the plan is impossible or unfair, or if its steps cost more than `cutoff`.
pub(crate) fn price_plan(timeline: &mut Timeline<'_>, plan: &[Step], cutoff: i64) -> Option<Price> {
    let line = timeline.line;
    let (mut cost, mut latest_due, mut end) = (0, Ms::MIN, 0);
    let mut rank = (line.jobs.len() - plan.iter().filter(|step| line.jobs[step.job].gripper.is_none()).count()) as i64;
    let mut weight = IDLE << 8;
    for step in plan {
        let (job, passage) = (&line.jobs[step.job], timeline.book_step(step)?);
        let order = &line.orders[job.order];
        // Early idle time weighs more, because there is less time to find a better plan.
        cost += (passage.load_at - passage.slot_at) * (weight >> 8);
        weight = weight * 7 / 8;
        if let Some(stale_at) = job.stale_at {
            // The cost starts long before the dough is stale, so that a pizza that fits badly is not postponed again and again.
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
    let mut progress = OCCUPIED * timeline.slots.iter().sum::<Ms>();
    for (order, packing) in line.orders.iter().zip(&timeline.orders).filter(|(_, packing)| packing.count > 0) {
        cost += price_order(order, packing, if line.has_backlog { COLD_IN_BACKLOG } else { COLD });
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
    WAITING * waited_ms + cold_weight * cold_ms + LATE * late_ms
}
