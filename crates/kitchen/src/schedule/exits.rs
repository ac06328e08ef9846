//! Exits: before a pizza goes into an oven, an after-oven robot is reserved to take it out.

use crate::ids::{DeviceId, Millis, PizzaId};
use crate::pizza::{Exit, Pizza, PizzaState};
use crate::recipe::{NMinusOne, Recipe};
use crate::{Action, Device, Kitchen};

use super::plan::{Passage, Plan, planned_wait};

/// A pizza that is in an oven or about to be loaded. A robot must take it out between `from` and `until`, and is then busy for
/// `span`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct OvenStay {
    until: Millis,
    from: Millis,
    span: Millis,
    /// Time to unload the pizza and put it on a shelf.
    put_down: Millis,
}

impl Kitchen {
    /// Reassigns exits whose robot is no longer available. If there is no replacement, the pizza is not loaded. If it is already
    /// in the oven, the next free robot takes it out.
    pub(super) fn renew_exits(&mut self) {
        for id in &self.ids_in(&[PizzaState::Loading, PizzaState::Baking, PizzaState::Baked]) {
            let Some(pizza) = self.pizzas.get(id) else { continue };
            let kept =
                pizza.exit.as_ref().and_then(|e| self.devices.get(&e.device)).is_some_and(|d| self.may_take_exits(d));
            if kept {
                continue;
            }
            let exit = self.rescue(pizza);
            if pizza.exit.is_some() || exit.is_some() {
                self.pizzas.get_mut(id).expect("it was looked up above").exit = exit;
            }
        }
    }

    /// Finds a new exit for a pizza whose robot is no longer available. If the pizza is not in the oven yet, the new exit must
    /// begin in the first half of its window.
    fn rescue(&self, pizza: &Pizza) -> Option<Exit> {
        let recipe = &self.recipe_in_oven(pizza)?;
        let bake_end = pizza.bake_end.unwrap_or(self.meta.now);
        let plan = self.plan();
        let offer = |(n, robot): (usize, &super::plan::Robot<'_>)| {
            let span = robot.exit_ms(recipe);
            let from = robot.gap(bake_end.max(self.meta.now), 0, span);
            (from, n, from + span)
        };
        let (from, robot, until) = plan.robots.iter().enumerate().map(offer).min()?;
        let may_wait = pizza.state != PizzaState::Loading || from <= bake_end + recipe.window_ms / 2;
        may_wait.then(|| Exit { device: plan.robots[robot].id.clone(), from, until })
    }

    /// Assigns the exit to the robot that is actually unloading the pizza, which may not be the reserved one.
    pub(super) fn take_exit(&mut self, id: PizzaId, device: &DeviceId, from: Millis) {
        let Some(recipe) = self.pizzas.get(&id).and_then(|pizza| self.recipes.get(&pizza.recipe)) else { return };
        let finish_ms = self.pace(device, Action::Finish, &recipe.id).mean_ms(recipe.finish_ms);
        let until = from + self.expected_ms(device, Action::Unload, recipe.transfer_ms) + finish_ms;
        if let Some(pizza) = self.pizzas.get_mut(&id) {
            pizza.exit = Some(Exit { device: device.clone(), from, until });
        }
    }

    /// Returns true if the robot can unload and finish pizzas and is expected to do so. A robot that keeps refusing tasks does
    /// not qualify, because a pizza that depends on it could burn in the oven.
    pub(crate) fn may_take_exits(&self, device: &Device) -> bool {
        device.is_up()
            && !device.keeps_refusing()
            && device.facts.can(Action::Unload)
            && device.facts.can(Action::Finish)
            && !self.zone_held(&device.facts.zone)
    }

    /// Checks whether the kitchen could load this pizza and still empty the ovens in time after losing any one after-oven robot.
    /// Returns the worst-case delay, or 0 if no pizza would be late.
    ///
    /// If only one robot is up, the result is also 0: the kitchen continues to cook, and its status shows the risk.
    pub(super) fn delay_after_loss(&self, plan: &Plan<'_>, recipe: &Recipe, passage: &Passage) -> Millis {
        if self.settings().n_minus_one == NMinusOne::Off || plan.robots.len() < 2 {
            return 0;
        }
        let robot = &plan.robots[passage.robot];
        let mut inside = self.oven_stays();
        let (from, span) = (passage.bake_end, robot.exit_ms(recipe));
        let until = from + last_call(recipe);
        inside.push(OvenStay { until, from, span, put_down: 2 * recipe.transfer_ms });
        inside.sort_unstable();
        self.shorten_by_shelf(&mut inside);
        let at_work: Vec<Millis> = plan.robots.iter().map(|r| self.free_after_current_work(r.id)).collect();
        (0..at_work.len()).map(|lost| longest_delay(&inside, &at_work, lost, until)).max().unwrap_or(0)
    }

    /// Under the `shelf` policy, assumes that the most urgent pizzas are put on the free shelf slots, which is quicker than
    /// finishing them.
    fn shorten_by_shelf(&self, inside: &mut [OvenStay]) {
        if self.settings().n_minus_one == NMinusOne::Shelf {
            let slots = self.free_shelf_slots().len();
            inside.iter_mut().take(slots).for_each(|pizza| pizza.span = pizza.put_down);
        }
    }

    fn oven_stays(&self) -> Vec<OvenStay> {
        let inside = |p: &Pizza| {
            let waits = matches!(p.state, PizzaState::Loading | PizzaState::Baking | PizzaState::Baked);
            let recipe = &self.recipe_in_oven(p).filter(|_| waits)?;
            let (from, exit) = (p.bake_end?.max(self.meta.now), p.exit.as_ref()?);
            let (until, span) = (p.bake_end? + last_call(recipe), exit.until - exit.from);
            Some(OvenStay { until, from, span, put_down: 2 * recipe.transfer_ms })
        };
        self.active_pizzas().filter_map(inside).collect()
    }

    /// Returns the time at which a robot will be done with the pizza that it is holding or taking out.
    fn free_after_current_work(&self, id: &DeviceId) -> Millis {
        let at = |p: &Pizza| {
            let place = p.place().filter(|place| place.device == *id);
            match p.state {
                PizzaState::Unloading => p.exit.as_ref().filter(|e| e.device == *id).map(|e| e.until),
                PizzaState::Unloaded => place.map(|_| self.meta.now + self.finish_ms(p)),
                PizzaState::Finishing => place.map(|_| p.since + self.finish_ms(p)),
                _ => None,
            }
        };
        self.active_pizzas().filter_map(at).max().unwrap_or(self.meta.now)
    }

    fn finish_ms(&self, pizza: &Pizza) -> Millis {
        self.recipes.get(&pizza.recipe).map_or(0, |r| r.finish_ms)
    }
}

/// Returns how long a pizza may stay in the oven after its bake if a robot is lost. The rest of the window is reserved for
/// detecting the loss.
fn last_call(recipe: &Recipe) -> Millis {
    recipe.window_ms - planned_wait(recipe)
}

/// Simulates emptying the ovens without robot `lost`, earliest deadline first, and returns the longest delay. `since` is the new
/// pizza's deadline. Pizzas with an earlier deadline are ignored, because the new pizza does not delay them.
fn longest_delay(inside: &[OvenStay], free_at: &[Millis], lost: usize, since: Millis) -> Millis {
    let mut free_at = free_at.to_vec();
    free_at.swap_remove(lost);
    let late = |pizza: &OvenStay| {
        let robot = free_at.iter_mut().min().expect("there are at least two robots");
        let out_at = (*robot).max(pizza.from);
        *robot = out_at + pizza.span;
        if pizza.until < since { 0 } else { out_at.saturating_sub(pizza.until) }
    };
    inside.iter().map(late).max().unwrap_or(0)
}
