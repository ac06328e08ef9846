//! Chooses the next pizza to start: the one that keeps the ovens and robots busiest.
//!
//! To prevent starvation, a pizza can be overtaken only by pizzas of the same priority that are due at most `overtake_ms` later. Among
//! these candidates, the one with the lowest cost is chosen. The cost is a weighted sum of three durations, in milliseconds: slot idle
//! time, waiting time after the bake, and unusable gaps in a robot's schedule. The weights were tuned on the reference set
//! (docs/plan/scheduling.md). Doubling or halving any one weight makes little difference.

use super::plan::{Passage, Plan};
use crate::{Kitchen, Millis, Pizza};

/// Weight of slot idle time.
const IDLE: u64 = 24;
/// Weight of the time a baked pizza spends waiting to be unloaded.
const WAIT: u64 = 36;
/// Weight of schedule gaps that are too short for a robot to use.
const UNUSABLE_GAP: u64 = 10;
/// Weight of the time that a before-oven robot sits idle before it starts preparing the pizza.
const EARLY: u64 = 8;
/// Divisor for the slack term in the cost formula. That term is the difference between a pizza's slack and the most urgent pizza's slack.
const SLACK_SHARE: u64 = 12;
/// Cost of starting a new order. It makes the scheduler prefer the remaining items of orders that are already in progress.
pub(super) const NEW_ORDER_COST: u64 = 10_000 * IDLE;

/// Returns the cost of a `Passage`, in weighted milliseconds. `begun_in` is the time until the pizza would be started. `slack_ms` is the
/// pizza's slack minus that of the most urgent pizza.
pub(super) fn cost(passage: &Passage, begun_in: Millis, slack_ms: Millis) -> u64 {
    let wait_ms = passage.out_at.saturating_sub(passage.bake_end) + passage.held_ms;
    IDLE * passage.idle_ms
        + WAIT * wait_ms
        + UNUSABLE_GAP * passage.unusable_gaps_ms
        + EARLY * begun_in
        + slack_ms / SLACK_SHARE
}

/// Returns the minimum time that an after-oven robot needs for any of these pizzas. If a gap in the robot's schedule is shorter than
/// that, it can't be used.
pub(super) fn shortest_exit<'a>(kitchen: &Kitchen, plan: &Plan<'_>, pizzas: impl Iterator<Item = &'a Pizza>) -> Millis {
    let Some(robot) = plan.robots.first() else { return 0 };
    let exits = pizzas.filter_map(|p| kitchen.recipes.get(&p.recipe)).map(|r| robot.exit_ms(r));
    exits.min().unwrap_or(0)
}
