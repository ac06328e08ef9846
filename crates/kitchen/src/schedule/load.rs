//! Loads pizzas into ovens. The slot and the exit are reserved together or not at all. Once both are reserved, the robot loads
//! the pizza.

use crate::Kitchen;
use crate::attempt::AttemptState;
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::outbox::{After, Params};
use crate::pizza::{Custody, DiscardReason, Exit, Input, Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::{Action, Device};

use super::choose::cost;
use super::conveyor::adapt_recipe;
use super::plan::{PassageRequest, Plan};

/// A pizza that can go into an oven now, with its reservations.
pub(super) struct Entry {
    pub pizza: Pizza,
    pub recipe: Recipe,
    pub slot: Place,
    pub exit: Exit,
    pub bake_end: Millis,
}

impl Kitchen {
    /// Instructs each robot to load its pizza once the oven has accepted the bake task.
    pub(super) fn open_loads(&mut self) {
        for pizza in self.in_state(PizzaState::Loading) {
            let (Some(slot), Custody::On(gripper)) = (pizza.oven.clone(), pizza.custody.clone()) else { continue };
            let is_obstructed = self.devices.get(&slot.device).is_some_and(|oven| self.may_have_untracked_object(oven));
            if let Some(load) = self.attempts.latest(pizza.id, Job::Load) {
                // The robot reserved for unloading is unavailable, and there is no replacement. Cancel the load if it has not started.
                if pizza.exit.is_none() && load.started_at.is_none() {
                    let load = load.id;
                    self.request_cancel(load);
                }
                continue;
            }
            match self.attempts.latest(pizza.id, Job::Bake).map(|a| (a.state, a.cancel.is_some())) {
                None => self.abandon_bake(pizza.id),
                // The oven is lost, so its bake task can't be cancelled. While that task is open, the pizza must not go into another oven.
                // Remake the pizza instead.
                Some((AttemptState::Unknown, _)) => self.discard(pizza.id, DiscardReason::BakeFailed, true),
                Some((AttemptState::Accepted, false)) if pizza.exit.is_none() => self.abandon_bake(pizza.id),
                Some((AttemptState::Accepted, false)) if is_obstructed || self.is_off_limits(&slot) => {
                    self.abandon_bake(pizza.id)
                }
                Some((AttemptState::Accepted, false)) if self.lane_is_ready(&gripper, pizza.id) => {
                    self.open_load(&pizza, gripper, slot);
                }
                Some(_) => {}
            }
        }
    }

    fn open_load(&mut self, pizza: &Pizza, gripper: Place, slot: Place) {
        let Some(recipe) = self.recipe_of(pizza) else { return };
        let params = Params { ms: recipe.transfer_ms, oven: Some(slot.clone()), ..Params::default() };
        self.begin_ride(&slot);
        let start = self.start(Job::Load, vec![gripper, slot], params);
        self.open_attempt(pizza.id, start);
    }

    /// Reserves free slots for prepared pizzas, starting with the pizza that has the lowest cost.
    pub(super) fn reserve_slots(&mut self) {
        let mut ready = self.ready_to_load();
        let mut tried = Vec::new();
        while !ready.is_empty() {
            let Some(slot) = self.free_slot(&ready, &tried) else { return self.replan_after_spacing() };
            let oven = slot.device.clone();
            match self.best_entry(&ready, slot) {
                Ok(entry) => {
                    ready.retain(|p| p.id != entry.pizza.id);
                    self.reserve(entry);
                }
                // No pizza can go into this oven now, so try the next one. Conveyors differ in the recipes they can bake and in their
                // unloading windows.
                Err(later_ms) if self.has_conveyor() => {
                    tried.push(oven);
                    if let Some(ms) = later_ms {
                        self.replan_in(ms);
                    }
                }
                Err(None) => return,
                Err(Some(later_ms)) => return self.replan_in(later_ms),
            }
        }
    }

    /// Returns the prepared pizzas that can be loaded, most urgent first.
    pub(super) fn ready_to_load(&mut self) -> Vec<Pizza> {
        let mut ready = self.in_state(PizzaState::Prepped);
        ready.retain(|pizza| {
            let is_ready = pizza.place().is_some_and(|gripper| self.lane_is_ready(gripper, pizza.id));
            pizza.gate.is_none() && is_ready && !self.cancel_earlier_bake(pizza.id)
        });
        ready
    }

    /// Returns the pizza with the lowest cost for this slot. If no pizza can be loaded now, returns how long to wait until loading is
    /// possible.
    fn best_entry(&self, ready: &[Pizza], slot: Place) -> Result<Entry, Option<Millis>> {
        let plan = self.plan_with_only(&slot);
        let shortest = self.shortest_exit(&plan, ready.iter());
        let mut best: Option<(u64, Entry)> = None;
        let mut soonest: Option<Millis> = None;
        for pizza in ready {
            let Some(recipe) = self.recipes.get(&pizza.recipe).filter(|r| self.may_bake_in(&slot, r)) else { continue };
            let recipe = &*adapt_recipe(recipe, self.conveyor(&slot.device));
            let request = PassageRequest { recipe, ready_at: plan.now, load_ms: self.load_ms(pizza, recipe) };
            let Some(passage) = plan.passage(request, 0, shortest) else {
                return Err(Some(self.settings().verdict_wait_ms));
            };
            let later_ms = passage.load_at - plan.now;
            if later_ms > 0 {
                soonest = Some(soonest.map_or(later_ms, |s| s.min(later_ms)));
                continue;
            }
            let late_ms = self.delay_after_loss(&plan, recipe, &passage);
            if late_ms > 0 {
                let late_ms = late_ms.max(RETRY_MS_MIN);
                soonest = Some(soonest.map_or(late_ms, |s| s.min(late_ms)));
                continue;
            }
            let cost = cost(&passage, 0, 0);
            if best.as_ref().is_none_or(|(least, _)| cost < *least) {
                let (exit, bake_end) = (passage.exit(&plan), passage.bake_end);
                let (pizza, recipe, slot) = (pizza.clone(), recipe.clone(), slot.clone());
                best = Some((cost, Entry { pizza, recipe, slot, exit, bake_end }));
            }
        }
        best.map(|(_, entry)| entry).ok_or(soonest)
    }

    /// Returns a plan in which `slot` is the only available oven slot.
    fn plan_with_only(&self, slot: &Place) -> Plan<'_> {
        let mut plan = self.plan();
        plan.slots = vec![self.plan_slot(&slot.device, self.now())];
        plan
    }

    pub(super) fn load_ms(&self, pizza: &Pizza, recipe: &Recipe) -> Millis {
        let robot = pizza.place().map(|p| &p.device);
        robot.map_or(recipe.transfer_ms, |r| self.expected_ms(r, Action::Load, recipe.transfer_ms))
    }

    /// Cancels the earlier bake task of a pizza that went missing and was found again. The original oven may still be expecting the pizza,
    /// so no other oven may bake it until that task has ended. If the original oven is lost, the pizza is remade. Returns false if there is
    /// no earlier bake task.
    fn cancel_earlier_bake(&mut self, id: PizzaId) -> bool {
        let Some((bake, state)) = self.attempts.latest(id, Job::Bake).map(|a| (a.id, a.state)) else { return false };
        match state {
            AttemptState::Unknown => self.discard(id, DiscardReason::BakeFailed, true),
            AttemptState::Planned | AttemptState::Accepted | AttemptState::Running => self.request_cancel(bake),
        }
        true
    }

    pub(super) fn reserve(&mut self, entry: Entry) {
        let Entry { pizza, recipe, slot, exit, bake_end } = entry;
        let params = Params {
            ms: recipe.bake_ms,
            program: Some(recipe.oven_program.clone()),
            window_ms: Some(recipe.window_ms),
            travel_ms: self.conveyor(&slot.device).map(|belt| belt.travel_ms),
            ..Params::default()
        };
        let mut start = self.start(Job::Bake, vec![slot.clone()], params);
        start.has_watchdog = false;
        start.after = Some(After::Loaded(slot.lane));
        start.start_within_ms = 2 * self.settings().start_within_ms + self.loaded_within_ms(&pizza, &recipe);
        self.open_attempt(pizza.id, start);
        self.pizzas.reserve_oven(pizza.id, slot, exit, bake_end);
        self.apply_pizza_input(pizza.id, Input::SlotReserved);
    }

    /// Returns the maximum time that a robot can take to put a pizza into an oven.
    fn loaded_within_ms(&self, pizza: &Pizza, recipe: &Recipe) -> Millis {
        let robot = pizza.place().filter(|_| self.has_safe_food_rules());
        let watchdog_ms = robot.map_or(0, |p| self.watchdog_ms(&p.device, Action::Load, recipe.transfer_ms));
        watchdog_ms.max(2 * recipe.transfer_ms)
    }

    fn may_bake_in(&self, slot: &Place, recipe: &Recipe) -> bool {
        self.devices.get(&slot.device).is_some_and(|oven| self.may_bake(oven, recipe))
    }

    /// Returns a free slot in which one of these pizzas may be baked. Skips the ovens in `tried`.
    fn free_slot(&self, ready: &[Pizza], tried: &[DeviceId]) -> Option<Place> {
        let slot = |d: &Device| {
            let suits = |p: &Pizza| self.recipes.get(&p.recipe).is_none_or(|recipe| self.may_bake(d, recipe));
            let able = self.may_begin(d) && d.facts.can(Action::Bake) && ready.iter().any(suits);
            let lane = able.then(|| d.free_lane()).flatten()?;
            Some(Place { device: d.id.clone(), lane })
        };
        self.devices.values().filter(|d| !tried.contains(&d.id) && self.find_entry_wait(d).is_none()).find_map(slot)
    }
}

/// Minimum wait before `delay_after_loss` is checked again, in milliseconds. Checking more often would not help, because the result changes
/// only when a robot finishes its work.
const RETRY_MS_MIN: Millis = 250;
