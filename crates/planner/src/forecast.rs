//! Forecasts when an order will be ready by simulating the plan with randomly sampled timings.

use crate::search::{improve_plan, sort_by_urgency};
use crate::time::SeededRng;
use crate::timeline::Timeline;
use crate::{Job, Line, Ms, Step};

const FUTURES: usize = 32;
/// A plan is optimised before forecasting only if it has at most this many pizzas. `EFFORT` is the budget for the optimisation.
const IMPROVED_MAX: usize = 12;
const EFFORT: u64 = 600;

/// Percentiles of the time at which an order is ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forecast {
    pub p50: Ms,
    pub p95: Ms,
}

/// Forecasts when the order will be ready, or returns None if the kitchen's devices can't produce it. `omitted` is the number of pizzas
/// that are ahead of the order but not in the plan. They are assumed to be similar to the planned pizzas.
pub fn forecast(line: &Line, plan: &[Step], order: usize, omitted: usize) -> Option<Forecast> {
    let start = (!line.robots.is_empty()).then(|| Timeline::new(line))?;
    let mut timeline = start.clone();
    let is_valid = plan.iter().all(|step| timeline.book_step(step).is_some());
    let mut plan = if is_valid { plan.to_vec() } else { sort_by_urgency(line, plan) };
    let unchanged = sample_futures(&start, &plan, order, omitted)?;
    // The planner's next run may move the order earlier or later in the plan. To allow for that, make a second forecast from an optimised
    // plan.
    let improved = if plan.len() <= IMPROVED_MAX {
        improve_plan(line, &mut plan, EFFORT, &mut SeededRng(0));
        sample_futures(&start, &plan, order, omitted)?
    } else {
        unchanged
    };
    // A queued order can still be overtaken by orders that have not arrived yet.
    let is_queued = line.jobs.iter().any(|job| job.order == order && job.gripper.is_none());
    let work_ms = line.orders[order].work_ms;
    let overtaken_ms = if is_queued { ((improved.p50 - work_ms) / 4).clamp(0, work_ms) } else { 0 };
    Some(Forecast { p50: improved.p50, p95: unchanged.p95.max(improved.p95) + overtaken_ms })
}

fn sample_futures(start: &Timeline<'_>, plan: &[Step], order: usize, omitted: usize) -> Option<Forecast> {
    // A fixed seed gives the same quote for the same state.
    let (mut timeline, mut dice) = (start.clone(), SeededRng(0));
    let (mut times, mut intervals) = ([0; FUTURES], 0);
    for time in &mut times {
        timeline.reset(start);
        intervals += follow_plan(&mut timeline, plan, &mut dice)?;
        *time = timeline.orders[order].last.max(0);
    }
    times.sort_unstable();
    let backlog_ms = intervals * omitted as Ms / FUTURES as Ms;
    Some(Forecast { p50: times[FUTURES / 2] + backlog_ms, p95: times[FUTURES * 95 / 100] + backlog_ms })
}

/// Simulates the plan on `timeline`, with random task times and random remakes. Returns the mean interval between pizzas in the second half
/// of the plan.
fn follow_plan(timeline: &mut Timeline<'_>, plan: &[Step], dice: &mut SeededRng) -> Option<Ms> {
    let (line, half) = (timeline.line, plan.len() / 2);
    let (mut halfway, mut remakes) = (0, Vec::new());
    for (n, step) in plan.iter().enumerate() {
        if n == half {
            halfway = timeline.slots.iter().sum();
        }
        let job = &line.jobs[step.job];
        let passage = timeline.book(job, step, std::array::from_fn(|_| dice.draw_deviation()))?;
        if dice.pick(1_000) < line.risk.remake_permille {
            remakes.push(Job { gripper: None, ready_at: passage.packed_at, ..*job });
        }
        remakes.retain(|job| {
            job.ready_at > passage.load_at || timeline.book(job, &Step::default(), Default::default()).is_none()
        });
    }
    let advance = timeline.slots.iter().sum::<Ms>() - halfway;
    let used = line.slots.iter().filter(|slot| line.recipes.iter().any(|recipe| recipe.bakes[slot.oven].is_some()));
    for job in &remakes {
        timeline.book(job, &Step::default(), Default::default())?;
    }
    Some(advance / (used.count() * (plan.len() - half)).max(1) as Ms)
}
