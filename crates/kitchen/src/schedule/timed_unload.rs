//! Schedules timed unloads (since rules version 4). Shortly before a bake ends, an idle robot is instructed to wait for a given delay and
//! then unload the pizza. The robot starts when its own timer expires, even if the kitchen has lost its quorum or its brokers in the
//! meantime.
//!
//! The pizza stays BAKING until its bake ends. The instruction is sent as late as possible, because it ties the pizza to one robot. Sending
//! it earlier would not help, because a robot only starts tasks within `orphan_ms` of its last lease.

use crate::attempt::{Attempt, AttemptState};
use crate::ids::{Millis, PizzaId};
use crate::outbox::After;
use crate::pizza::{Pizza, PizzaState, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::{Action, Device, DeviceKind, Kitchen, Rules};

/// Tolerance for an oven to be considered punctual: the maximum deviation from the recipe's baking time, in thousandths of that time.
const PUNCTUAL_PERMILLE: u32 = 20;

impl Kitchen {
    /// Schedules timed unloads, starting with the bake that ends first. Cancels a timed unload if its robot is needed for a more urgent
    /// pizza or is no longer available.
    pub(super) fn schedule_timed_unloads(&mut self) {
        if self.rules() < Rules::TIMED_UNLOADS {
            return;
        }
        let mut in_ovens = self.ids_in(&[PizzaState::Baking, PizzaState::Baked]);
        in_ovens.sort_by_key(|id| self.pizzas.get(id).map(|pizza| pizza.bake_end));
        let mut is_next = true;
        for id in in_ovens {
            let Some(pizza) = self.pizzas.get(&id) else { continue };
            if let Some(unload) = self.attempts.latest(id, Job::Unload) {
                let is_available = self.devices.get(&unload.device).is_some_and(|robot| self.may_take_exits(robot));
                if unload.started_at.is_none() && !(is_next && is_available) {
                    self.request_cancel(unload.id);
                }
            } else if is_next {
                is_next = self.plan_timed_unload(pizza).is_some_and(|plan| self.open_timed_unload(plan));
            }
        }
    }

    /// Plans a timed unload for a pizza. Returns None if the unload must instead wait for the oven to report the end of the bake.
    fn plan_timed_unload(&self, pizza: &Pizza) -> Option<TimedUnload> {
        if pizza.state != PizzaState::Baking || pizza.tries.contains_key(&Job::Unload) {
            return None;
        }
        let bake = self.attempts.latest(pizza.id, Job::Bake).filter(|bake| self.ends_on_time(bake))?;
        let slot = bake.lane();
        self.devices
            .lane(slot)
            .filter(|lane| lane.busy.len() == 1 && lane.blocked.is_none() && !self.is_off_limits(slot))?;
        let recipe = self.recipes.get(&pizza.recipe)?;
        let gripper = self.unloader(pizza, recipe)?;
        let robot = self.devices.get(&gripper.device).filter(|robot| self.may_unload_on_timer(robot, bake, recipe))?;
        Some(TimedUnload {
            pizza: pizza.id,
            touches: vec![gripper, slot.clone()],
            transfer_ms: recipe.transfer_ms,
            delay_ms: pizza.bake_end?.checked_sub(self.now())?,
            delay_ms_max: self.settings().lease_ms + robot.facts.orphan_ms,
        })
    }

    /// Returns true if a running bake has a known start time, and its oven has finished bakes on time so far. If the oven is new, the
    /// timings of the other ovens are used instead.
    fn ends_on_time(&self, bake: &Attempt) -> bool {
        let is_start_known = bake.times.is_some_and(|times| times.began_at.is_some() && !times.is_estimated);
        let pace = self.learned(&bake.device, Action::Bake).map(|learned| learned.overall);
        let is_punctual = pace.is_some_and(|pace| pace.mean.abs_diff(1_000) + pace.deviation <= PUNCTUAL_PERMILLE);
        bake.state == AttemptState::Running && is_start_known && is_punctual
    }

    /// Returns true if the robot may unload on a timer. If the robot is lost while it waits, the oven slot stays blocked until the unload
    /// attempt is proven to have ended. Another robot must then unload the pizza. The pizza's window (how long it may stay in the oven
    /// after baking) must be long enough to cover both the wait and that unload.
    fn may_unload_on_timer(&self, robot: &Device, bake: &Attempt, recipe: &Recipe) -> bool {
        let watchdog_ms = self.watchdog_ms(&robot.id, Action::Unload, recipe.transfer_ms);
        let rescue_ms = self.proof_ms(&robot.id, watchdog_ms, true) + recipe.transfer_ms;
        robot.facts.kind == DeviceKind::AfterOven
            && robot.facts.orphan_ms > 0
            && self.may_take_exits(robot)
            && bake.window_ms.is_some_and(|window_ms| rescue_ms <= window_ms)
    }

    /// Opens an attempt for a timed unload. If it is too early to send the instruction, returns false and arranges for the scheduler to run
    /// again at the right time.
    fn open_timed_unload(&mut self, plan: TimedUnload) -> bool {
        if plan.delay_ms > plan.delay_ms_max {
            self.replan_in(plan.delay_ms - plan.delay_ms_max);
            return false;
        }
        let mut start = self.start_unload(plan.touches, plan.transfer_ms);
        start.after = Some(After::Ms(plan.delay_ms));
        start.start_within_ms += plan.delay_ms;
        self.take_exit(plan.pizza, &start.device, self.now() + plan.delay_ms);
        self.open_attempt(plan.pizza, start);
        true
    }
}

struct TimedUnload {
    pizza: PizzaId,
    /// The gripper and the oven slot.
    touches: Vec<Place>,
    transfer_ms: Millis,
    /// Time until the bake ends.
    delay_ms: Millis,
    /// Maximum value of `delay_ms`. A robot does not start a task if it has not heard from a controller for longer than this.
    delay_ms_max: Millis,
}
