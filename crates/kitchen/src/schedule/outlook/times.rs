//! Estimates how long the steps of a recipe take on a given device.

use brigade_planner::{Bake, Exit, Ms, Prep, Time};

use crate::devices::learned::Learned;
use crate::devices::variation::Variation;
use crate::schedule::conveyor::adapt_recipe;
use crate::schedule::robot::VERDICT_MS;
use crate::work::compute_report_grace_ms;
use crate::{Action, Device, Gate, Kitchen, Millis, Recipe, devices};

/// A device, with timing statistics for its main action and its transfers.
pub(super) struct Station<'k> {
    pub device: &'k Device,
    own: Option<&'k Learned>,
    work: Variation,
    transfer: Variation,
    /// Transfer time declared by the device, or 0 once the kitchen has learned the device's actual speed.
    declared_ms: Millis,
    /// True if the device shelves its baked pizzas instead of finishing them.
    pub passes: bool,
}

impl<'k> Station<'k> {
    pub(crate) fn new(kitchen: &'k Kitchen, device: &'k Device, work: Action, transfer: Option<Action>) -> Self {
        let read = |learned: Option<&Learned>| learned.map(|l| l.overall.variation).unwrap_or_default();
        let refine = |action, own| read(kitchen.learned.get(&(None, action))).refine(read(own));
        let own = kitchen.learned.find(&device.id, work);
        Self {
            device,
            own,
            passes: work == Action::Finish && !device.facts.can(work),
            work: refine(work, own),
            transfer: transfer
                .map(|action| refine(action, kitchen.learned.find(&device.id, action)))
                .unwrap_or_default(),
            declared_ms: transfer.map_or(0, |action| devices::provisional_ms(kitchen, &device.id, action)),
        }
    }

    fn estimate_work(&self, recipe: &Recipe, ms: Millis) -> Time {
        let pace = self.own.and_then(|learned| learned.recipes.get(&recipe.id));
        pace.map_or(self.work, |pace| self.work.refine(pace.variation)).estimate(ms)
    }

    fn estimate_transfer(&self, recipe: &Recipe) -> Time {
        let time = self.transfer.estimate(recipe.transfer_ms);
        Time { mean: time.mean.max(self.declared_ms.min(crate::recipe::SPAN_MS_MAX) as Ms), ..time }
    }

    pub(crate) fn estimate_prep(&self, recipe: &Recipe) -> Prep {
        Prep { time: self.estimate_work(recipe, recipe.prep_ms), load_ms: self.estimate_transfer(recipe).mean }
    }

    /// Estimates the timing of a bake. `load_ms` is the time that the slowest robot takes to load the oven. This time matters for conveyor
    /// ovens, because the belt may start moving the pizza before loading has finished.
    pub(crate) fn estimate_bake(&self, recipe: &Recipe, load_ms: Ms) -> Bake {
        let belt = self.device.facts.conveyor;
        let recipe = adapt_recipe(recipe, belt);
        let timer = recipe.bake_ms as Ms;
        Bake {
            end: belt.map_or_else(|| self.estimate_work(&recipe, recipe.bake_ms), |_| Time::exact(timer)),
            timer,
            grace_ms: compute_report_grace_ms(recipe.bake_ms) as Ms,
            window_ms: belt.map_or(Ms::MAX, |belt| belt.exit_ms as Ms - load_ms).clamp(0, recipe.window_ms as Ms),
        }
    }

    pub(crate) fn estimate_exit(&self, recipe: &Recipe) -> Exit {
        let verdict_ms = if recipe.gates.bake == Gate::None { 0 } else { VERDICT_MS as Ms };
        let release =
            if self.passes { self.estimate_transfer(recipe) } else { self.estimate_work(recipe, recipe.finish_ms) };
        let finish = release.delay(verdict_ms);
        Exit { unload: self.estimate_transfer(recipe), finish }
    }
}
