//! Chooses the next pizza to start: the one that keeps the ovens and robots busiest.
//!
//! To prevent starvation, a pizza can be overtaken only by pizzas of the same priority that are due at most `overtake_ms` later.
//! Among these candidates, the one with the lowest cost is chosen. The cost is a weighted sum, in milliseconds, of slot idle
//! time, waiting time after the bake, and unusable gaps in a robot's schedule. The weights were found by a search over the
//! reference set (docs/plan/scheduling.md). Doubling or halving one of them makes little difference.

use crate::ids::{DeviceId, Millis};
use crate::pizza::Pizza;
use crate::recipe::Recipe;
use crate::{Action, Kitchen};

use super::plan::{Passage, Plan};

/// Weight of slot idle time.
const IDLE: u64 = 24;
/// Weight of the time a baked pizza spends waiting to be unloaded.
const WAIT: u64 = 36;
/// Weight of gaps in a robot's schedule that are too short to use.
const SCRAP: u64 = 10;
/// Weight of the before-oven robot's idle time before it starts the pizza.
const EARLY: u64 = 8;
/// A pizza's extra slack, relative to the most urgent pizza, is divided by this value and added to its cost.
const SLACK_SHARE: u64 = 12;
/// Cost of starting a new order, so that the remaining items of orders in progress are preferred.
pub(super) const TOGETHER: u64 = 10_000 * IDLE;

/// Returns the cost of a passage in weighted milliseconds. `begun_in` is the time until the pizza would be started. `slack_ms` is
/// its slack beyond that of the most urgent pizza.
pub(super) fn cost(passage: &Passage, begun_in: Millis, slack_ms: Millis) -> u64 {
    let wait_ms = passage.out_at.saturating_sub(passage.bake_end) + passage.held_ms;
    IDLE * passage.idle_ms + WAIT * wait_ms + SCRAP * passage.scraps_ms + EARLY * begun_in + slack_ms / SLACK_SHARE
}

impl Kitchen {
    /// Returns the shortest exit duration among these pizzas. Shorter gaps in an after-oven robot's schedule can't be used.
    pub(super) fn shortest_exit<'a>(&self, plan: &Plan<'_>, pizzas: impl Iterator<Item = &'a Pizza>) -> Millis {
        let Some(robot) = plan.robots.first() else { return 0 };
        let exits = pizzas.filter_map(|p| self.recipes.get(&p.recipe)).map(|r| robot.exit_ms(r));
        exits.min().unwrap_or(0)
    }

    /// Returns the expected preparation time on this robot: the mean and the 90th percentile.
    pub(super) fn prep_ms(&self, recipe: &Recipe, robot: &DeviceId) -> (Millis, Millis) {
        let pace = self.pace(robot, Action::Prep, &recipe.id);
        (pace.mean_ms(recipe.prep_ms), pace.p90_ms(recipe.prep_ms))
    }
}
