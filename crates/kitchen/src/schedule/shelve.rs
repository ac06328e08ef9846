//! Puts a pizza on a shelf if its robot is needed to save another pizza from burning. Fetches the shelved pizza once a robot is free.

use crate::ids::{DeviceId, Millis};
use crate::outbox::Params;
use crate::pizza::{Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::{Action, Device, Kitchen};

impl Kitchen {
    /// Shelves a pizza if that frees its robot to save another pizza from burning. Returns false if the pizza should be finished instead.
    pub(super) fn shelve(&mut self, pizza: &Pizza, gripper: &Place, recipe: &Recipe) -> bool {
        let able = self.devices.get(&gripper.device).is_some_and(|d| d.facts.can(Action::Shelve));
        if !able || !self.shelving_prevents_burn(&gripper.device, pizza, recipe) {
            return false;
        }
        let Some(slot) = self.free_shelf_slots().into_iter().find(|slot| !self.is_off_limits(slot)) else {
            return false;
        };
        let params = Params { ms: recipe.transfer_ms, shelf: Some(slot.clone()), ..Params::default() };
        let start = self.start(Job::Shelve, vec![gripper.clone(), slot], params);
        self.open_attempt(pizza.id, start);
        true
    }

    /// Returns true if shelving this pizza instead of finishing it would keep another one from burning.
    fn shelving_prevents_burn(&self, robot: &DeviceId, pizza: &Pizza, recipe: &Recipe) -> bool {
        if self.plans_with_futures() {
            return self.should_shelve(robot, recipe);
        }
        let now = self.now();
        let finish_ms = self.pace(robot, Action::Finish, &recipe.id).p90_ms(recipe.finish_ms);
        let waits_for_it = |p: &Pizza| {
            matches!(p.state, PizzaState::Baking | PizzaState::Baked)
                && p.exit.as_ref().is_none_or(|e| e.device == *robot)
        };
        self.active_pizzas().filter(|p| p.id != pizza.id && waits_for_it(p)).any(|p| {
            let window_ms = self.recipe_in_oven(p).map_or(0, |r| r.window_ms);
            let burns_at = p.bake_end.map_or(Millis::MAX, |end| end + window_ms);
            now + finish_ms > burns_at && now + recipe.transfer_ms <= burns_at
        })
    }

    /// Sends idle robots to fetch shelved pizzas, unless the robots are needed elsewhere.
    pub(super) fn fetch_shelved(&mut self) {
        for id in self.shelved() {
            let Some(pizza) = self.pizzas.get(&id).cloned() else { continue };
            let (Some(recipe), Some(slot)) = (self.recipe_of(&pizza), pizza.place().cloned()) else { continue };
            if self.is_off_limits(&slot) {
                continue;
            }
            let idle = |d: &Device| {
                let able = self.may_begin(d) && d.facts.can(Action::Unload) && d.facts.can(Action::Finish);
                let lane = able.then(|| d.free_lane()).flatten()?;
                let needed = if self.plans_with_futures() {
                    !self.may_fetch(&d.id, &recipe)
                } else {
                    self.is_needed_elsewhere(&d.id, &pizza, &recipe)
                };
                (!needed).then(|| Place { device: d.id.clone(), lane })
            };
            let Some(gripper) = self.devices.values().find_map(idle) else { return };
            let params = Params { ms: recipe.transfer_ms, oven: Some(slot.clone()), ..Params::default() };
            let start = self.start(Job::Fetch, vec![gripper, slot], params);
            self.open_attempt(id, start);
        }
    }
}
