//! Simulates several plans in parallel on all cores. The outcomes do not depend on the number of threads.

use std::ops::ControlFlow;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};

use super::{Outcome, Plan, run_while};

/// Progress callback. Receives the packed and total pizza counts, summed over all plans. Returning `Break` cancels the batch.
pub type Watch<'a> = &'a (dyn Fn(u64, u64) -> ControlFlow<()> + Sync);

/// Error returned when the `Watch` has cancelled the batch.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("the simulation was cancelled")]
pub struct Cancelled;

/// Returns the outcome of each plan, with the wall-clock time that its run took.
pub fn run_all(plans: &[Plan], watch: Watch) -> Result<Vec<(Outcome, Duration)>, Cancelled> {
    run_each(plans.len(), plans.iter().map(Plan::count_pizzas).sum(), &|n| plans[n].clone(), true, watch)
}

/// Simulates `count` plans with `total` pizzas. To save memory, each plan is created when it is due, and its tasks can be dropped at once.
pub(super) fn run_each(
    count: usize,
    total: u64,
    create_plan: &(dyn Fn(usize) -> Plan + Sync),
    keeps_tasks: bool,
    watch: Watch,
) -> Result<Vec<(Outcome, Duration)>, Cancelled> {
    let (next, packed) = (AtomicUsize::new(0), AtomicU64::new(0));
    let results: Vec<OnceLock<_>> = (0..count).map(|_| OnceLock::new()).collect();
    let add = |more: u64| watch(packed.fetch_add(more, Relaxed) + more, total);
    let work = || -> Option<()> {
        loop {
            let n = Some(next.fetch_add(1, Relaxed)).filter(|n| *n < count)?;
            let (mut outcome, took) = run_one(&create_plan(n), &add)?;
            if !keeps_tasks {
                outcome.spans = Vec::new();
            }
            results[n].get_or_init(|| (outcome, took));
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(count);
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
    results.into_iter().map(|result| result.into_inner().ok_or(Cancelled)).collect()
}

/// Simulates a plan, and passes the number of newly packed pizzas to `add`.
fn run_one(plan: &Plan, add: &dyn Fn(u64) -> ControlFlow<()>) -> Option<(Outcome, Duration)> {
    let (begun, mut counted) = (Instant::now(), 0);
    let outcome = run_while(plan, &mut |packed| add(packed - std::mem::replace(&mut counted, packed)))?;
    add(plan.count_pizzas().saturating_sub(counted)).continue_value()?;
    Some((outcome, begun.elapsed()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arrivals::at_once;
    use brigade_kitchen::recipe::built_in_menu;

    fn plan(pizzas: usize) -> Plan {
        let plan = Plan::new("1/2/1".parse().unwrap(), built_in_menu());
        Plan { arrivals: at_once(&plan.menu, pizzas, None), ..plan }
    }

    #[test]
    fn batch_preserves_plan_order_and_counts_every_pizza() {
        let highest = AtomicU64::new(0);
        let watch = |packed, total| {
            assert_eq!(total, 15);
            highest.fetch_max(packed, Relaxed);
            ControlFlow::Continue(())
        };
        let results = run_all(&[plan(12), plan(1), plan(2)], &watch).unwrap();
        assert_eq!(results.iter().map(|(outcome, _)| outcome.packed).collect::<Vec<_>>(), [12, 1, 2]);
        assert_eq!(highest.into_inner(), 15);
    }

    #[test]
    fn cancelled_batch_stops_mid_run() {
        let watch = |packed, total| {
            assert!(packed < total, "the run was not cancelled before it finished");
            ControlFlow::Break(())
        };
        assert_eq!(run_all(&[plan(40)], &watch).err(), Some(Cancelled));
    }
}
