//! Improves a plan by trying random changes and keeping those that lower its cost.

use crate::cost::{Price, price_plan};
use crate::rejected::Rejected;
use crate::time::SeededRng;
use crate::timeline::Timeline;
use crate::{Layout, Line, Step};

/// Number of steps at the start of a plan that may be delayed to fit into a shared arm's timetable.
const DELAYED_MAX: usize = 4;

/// Makes the plan valid and optimises it. `effort` is roughly the number of plan steps that the search may evaluate. Returns the effort
/// spent.
pub(crate) fn improve_plan(line: &Line, plan: &mut Vec<Step>, effort: u64, dice: &mut SeededRng) -> u64 {
    let start = Timeline::new(line);
    let mut timeline = start.clone();
    let mut least = price_plan(&mut timeline, plan, i64::MAX).unwrap_or(Price { total: i64::MAX, cutoff: i64::MAX });
    // Weight the cost of each step by the number of oven slots and grippers, because evaluating a step takes longer on a larger production
    // line.
    let weight = (32 + line.slots.len() + line.grippers.len()) as u64;
    let (mut changed, mut spent) = (sort_by_urgency(line, plan), 0);
    let mut rejected = Rejected::new();
    for tries in 0..8 * (plan.len() as u64).pow(2) {
        if let Some(bookings) = rejected.find_bookings(&changed) {
            timeline.bookings += bookings;
        } else if changed != *plan {
            timeline.reset(&start);
            let before = timeline.bookings;
            match price_plan(&mut timeline, &changed, least.cutoff).filter(|price| price.total < least.total) {
                Some(price) => {
                    // With the new cutoff, a rejected plan may get further.
                    (least, rejected) = (price, Rejected::new());
                    plan.clone_from(&changed);
                }
                None => rejected.insert(&changed, timeline.bookings - before),
            }
        }
        spent = (timeline.bookings + 2 * tries) * weight / 48;
        if spent >= effort {
            break;
        }
        changed.clone_from(plan);
        change_plan(line, &mut changed, dice);
        if dice.pick(4) == 0 {
            change_plan(line, &mut changed, dice);
        }
    }
    spent.min(effort)
}

/// Reorders the plan so that pizzas in grippers come first, followed by queued pizzas. The result is always a valid plan.
pub(crate) fn sort_by_urgency(line: &Line, plan: &[Step]) -> Vec<Step> {
    let mut sorted: Vec<Step> = plan.iter().map(|step| Step { job: step.job, ..Step::default() }).collect();
    sorted.sort_by_key(|step| {
        let job = &line.jobs[step.job];
        let on_station = line.find_hand(job).and_then(|hand| hand.station.map(|_| hand.entered_at));
        (job.gripper.is_none(), !line.blocks_arm(job), on_station, job.ready_at, step.job)
    });
    sorted
}

fn change_plan(line: &Line, plan: &mut [Step], dice: &mut SeededRng) {
    if plan.is_empty() {
        return;
    }
    let first = dice.pick(plan.len());
    if line.layout.as_ref().is_some_and(|layout| change_path(line, layout, plan, first, dice)) {
        return;
    }
    let reach = if dice.pick(2) == 0 { 3 } else { plan.len() };
    let last = (first + 1 + dice.pick(reach)) % plan.len();
    let order = line.jobs[plan[first].job].order;
    let range = first.min(last)..=first.max(last);
    match dice.pick(if line.orders[order].size > 1 { 8 } else { 4 }) {
        0 | 1 => plan.swap(first, last),
        2 => plan[range].rotate_left(1),
        3 => plan[range].rotate_right(1),
        4 => {
            // Move all steps of this order to position `last`. Reset their `hold_until` times, which would be wrong at the new position.
            let is_own = |step: &Step| line.jobs[step.job].order == order;
            plan.iter_mut().filter(|step| is_own(step)).for_each(|step| step.hold_until = 0);
            plan[..last].sort_by_key(is_own);
            plan[last..].sort_by_key(|step| !is_own(step));
        }
        5 => plan[first].hold_until = plan[first].hold_until * dice.pick(8) as i64 / 8,
        _ => {
            plan[first % (line.grippers.len() + 2)].hold_until +=
                line.orders[order].work_ms * dice.pick(128) as i64 / 192
        }
    }
}

/// Sometimes delays a step, or sends it along another path, because the earliest load is not always the best in a layout. Returns false
/// if it has changed nothing.
fn change_path(line: &Line, layout: &Layout, plan: &mut [Step], position: usize, dice: &mut SeededRng) -> bool {
    match dice.pick(4) {
        0 if line.has_shared_arm() => {
            let rank = position % DELAYED_MAX;
            let step = &mut plan[rank];
            let latest = line.orders[line.jobs[step.job].order].work_ms * (rank as i64 + 1) / 3;
            step.hold_until = if dice.pick(8) == 0 { 0 } else { latest * dice.pick(64) as i64 / 64 };
        }
        1 if layout.hands.iter().filter(|hand| !hand.ovens.is_empty()).count() > 1 => {
            let devices = layout.decks.len() + line.robots.len() + line.grippers.len();
            plan[position].avoid = plan[position].avoid.is_none().then(|| dice.pick(devices) as u16);
        }
        _ => return false,
    }
    true
}
