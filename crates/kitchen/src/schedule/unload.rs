//! Takes pizzas out of the ovens and finishes them.

use crate::ids::{DeviceId, Millis};
use crate::outbox::Params;
use crate::pizza::{Input, Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::{AttemptId, Job, TaskId};
use crate::work::opening::Start;
use crate::{Action, Device, Kitchen};

impl Kitchen {
    /// Finishes the pizzas that after-oven robots are holding, except for pizzas that are waiting for a verdict. If finishing a pizza would
    /// take so long that another one burns, the robot shelves the pizza instead.
    pub(super) fn finish_unloaded(&mut self) {
        for pizza in self.in_state(PizzaState::Unloaded) {
            let Some(place) = pizza.place().cloned() else { continue };
            if pizza.gate.is_some() || !self.lane_is_ready(&place, pizza.id) {
                continue;
            }
            let Some(recipe) = self.recipe_of(&pizza) else { continue };
            if self.shelve(&pizza, &place, &recipe) {
                continue;
            }
            let params = Params { ms: recipe.finish_ms, recipe: Some(pizza.recipe.to_string()), ..Params::default() };
            let start = self.start(Job::Finish, vec![place], params);
            self.open_attempt(pizza.id, start);
            self.apply_pizza_input(pizza.id, Input::FinishOpened);
        }
    }

    /// Takes baked pizzas out of the ovens, starting with the one that would burn first. Pizzas that can no longer be saved come
    /// last.
    pub(super) fn unload_baked(&mut self) {
        let mut baked = self.in_state(PizzaState::Baked);
        baked.sort_by_key(|p| (self.will_burn(p), p.burn_at, p.id));
        for pizza in baked {
            let Some(slot) = pizza.oven.clone().filter(|slot| !self.is_off_limits(slot)) else { continue };
            let only_baked = |a: &AttemptId| a.task == TaskId { pizza: pizza.id, job: Job::Bake };
            let untouched = self.devices.lane(&slot).is_some_and(|l| l.busy.iter().all(only_baked));
            let Some(recipe) = self.recipe_of(&pizza).filter(|_| untouched) else { continue };
            let Some(gripper) = self.unloader(&pizza, &recipe) else { continue };
            self.take_exit(pizza.id, &gripper.device, self.now());
            let start = self.start_unload(vec![gripper, slot], recipe.transfer_ms);
            self.open_attempt(pizza.id, start);
            self.apply_pizza_input(pizza.id, Input::UnloadOpened);
        }
    }

    /// Builds the parameters of an unload attempt. `touches` contains the gripper and the oven slot.
    pub(super) fn start_unload(&self, touches: Vec<Place>, transfer_ms: Millis) -> Start {
        let params = Params { ms: transfer_ms, oven: touches.last().cloned(), ..Params::default() };
        self.start(Job::Unload, touches, params)
    }

    /// Picks a robot to unload the pizza. Prefers the reserved robot. The second choice is a free robot that will not be needed for another
    /// pizza in the meantime. If all free robots will be needed, picks one anyway, because a baked pizza is more urgent than one that is
    /// still baking.
    pub(super) fn unloader(&self, pizza: &Pizza, recipe: &Recipe) -> Option<Place> {
        if pizza.oven.as_ref().is_some_and(|slot| !self.is_reachable(slot, recipe.transfer_ms / 2)) {
            return None;
        }
        let gripper = |d: &Device| {
            let able = self.may_begin(d) && d.facts.can(Action::Unload);
            let lane = able.then(|| d.free_lane()).flatten()?;
            Some(Place { device: d.id.clone(), lane })
        };
        let reserved = pizza.exit.as_ref().and_then(|e| self.devices.get(&e.device));
        if let Some(place) = reserved.and_then(gripper) {
            return Some(place);
        }
        let free: Vec<Place> = self.devices.values().filter_map(gripper).collect();
        let (needed, unneeded): (Vec<Place>, Vec<Place>) =
            free.into_iter().partition(|place| self.is_needed_elsewhere(&place.device, pizza, recipe));
        unneeded.into_iter().chain(needed).next()
    }

    /// Returns true if another pizza could burn while this robot is handling `pizza`.
    pub(super) fn is_needed_elsewhere(&self, robot: &DeviceId, pizza: &Pizza, recipe: &Recipe) -> bool {
        let busy_ms = self.expected_ms(robot, Action::Unload, recipe.transfer_ms)
            + self.pace(robot, Action::Finish, &recipe.id).mean_ms(recipe.finish_ms);
        let done_at = self.now() + busy_ms;
        self.active_pizzas().filter(|p| p.id != pizza.id).any(|p| {
            let waits = matches!(p.state, PizzaState::Baking | PizzaState::Baked);
            let by_it = p.exit.as_ref().is_some_and(|e| e.device == *robot);
            let window_ms = self.recipe_in_oven(p).map_or(0, |r| r.window_ms);
            waits && by_it && p.bake_end.is_some_and(|end| done_at > end + window_ms / 2)
        })
    }
}
