//! Decides what happens to a pizza after each step: where it is now, and whether it continues or is remade.

use crate::attempt::{Attempt, Outcome};
use crate::ids::PizzaId;
use crate::pizza::{Custody, DiscardReason, Input, PizzaState, Place};
use crate::recipe::Gate;
use crate::report::Job;
use crate::vocabulary::Verdict;
use crate::{Kitchen, Life};

/// Maximum number of attempts at one step. After that, the pizza is remade.
const TRIES_MAX: u32 = 5;

impl Kitchen {
    /// Dispatches the outcome of an attempt to the handler for its job.
    pub(super) fn continue_pizza(&mut self, attempt: &Attempt, outcome: &Outcome) {
        match attempt.id.task.job {
            Job::Prep => self.after_prep(attempt, outcome),
            Job::Load => self.after_load(attempt, outcome),
            Job::Bake => self.after_bake(attempt, outcome),
            Job::Unload => self.after_unload(attempt, outcome),
            Job::Finish => self.after_finish(attempt, outcome),
            Job::InspectPrep | Job::InspectBake | Job::InspectFinish => self.after_inspection(attempt, outcome),
            Job::Shelve => self.after_shelve(attempt, outcome),
            Job::Fetch => self.after_fetch(attempt, outcome),
            Job::Discard => {}
        }
    }

    fn after_prep(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let id = attempt.id.task.pizza;
        match outcome {
            Outcome::Succeeded(_) if self.pizzas.get(&id).is_some_and(|p| p.unmeasured) => {
                self.discard(id, DiscardReason::Stale, true);
            }
            Outcome::Succeeded(_) => {
                let recipe = self.pizzas.get(&id).and_then(|p| self.recipes.get(&p.recipe));
                let stale_at = recipe.map(|recipe| attempt.ended_at(self.now()) + recipe.stale_ms);
                if stale_at.is_some_and(|at| at <= self.now()) {
                    return self.discard(id, DiscardReason::Stale, true);
                }
                self.pizzas.set_stale_time(id, stale_at);
                if self.apply_pizza_input(id, Input::PrepDone) {
                    self.open_gate(id, Job::InspectPrep);
                }
            }
            Outcome::NotStarted(_) if !self.devices.holds(attempt.lane(), id) => {
                self.pizzas.set_custody(id, Custody::None);
                self.apply_pizza_input(id, Input::PrepAbandoned);
            }
            Outcome::NotStarted(_) | Outcome::Failed(_) | Outcome::Vanished(_) => {
                self.discard(id, DiscardReason::Dropped, true)
            }
        }
    }

    /// Handles the end of a load. The oven's report determines the pizza's location.
    fn after_load(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let id = attempt.id.task.pizza;
        let Some(pizza) = self.pizzas.get(&id) else { return };
        if pizza.state != PizzaState::Loading {
            return;
        }
        let (gripper, slot) = (attempt.touches[0].clone(), attempt.touches[1].clone());
        let transfer_ms = 2 * attempt.typ_ms + 2_000;
        let robot_has_it = self.devices.holds(&gripper, id);
        match outcome {
            Outcome::Succeeded(_) => self.await_oven(attempt, gripper, slot, transfer_ms),
            Outcome::NotStarted(_) | Outcome::Failed(_) if attempt.id.number >= TRIES_MAX => {
                self.discard(id, DiscardReason::Dropped, true);
            }
            Outcome::NotStarted(_) | Outcome::Failed(_) if robot_has_it => self.abandon_bake(id),
            Outcome::NotStarted(_) | Outcome::Failed(_) => self.await_oven(attempt, gripper, slot, transfer_ms),
            Outcome::Vanished(_) => self.resolve_unknown_load(id, &slot),
        }
    }

    /// Waits for the oven to confirm a load after the robot has released the pizza. If the oven is lost, the kitchen assumes that the pizza
    /// is inside. The unload will show whether it really is.
    fn await_oven(&mut self, load: &Attempt, gripper: Place, slot: Place, transfer_ms: u64) {
        let (id, now) = (load.id.task.pizza, self.now());
        let put_in_at = load.ended_at(now);
        let oven_lost = self.devices.get(&slot.device).is_none_or(|d| d.life == Life::Lost);
        let bake_ms = self.attempts.latest(id, Job::Bake).map(|a| a.typ_ms);
        match bake_ms {
            Some(bake_ms) if oven_lost => {
                self.pizzas.assume_baking(id, slot, put_in_at + bake_ms);
                self.apply_pizza_input(id, Input::BakeStarted);
            }
            Some(_) => {
                self.pizzas.set_custody(id, Custody::Between(gripper, slot));
                self.pizzas.set_transfer_deadline(id, now + transfer_ms);
            }
            None => self.discard(id, DiscardReason::BakeFailed, true),
        }
    }

    /// Handles a load whose result is unknown. If the oven slot is empty, the robot has either dropped the pizza or is still holding it, so
    /// the pizza is remade.
    fn resolve_unknown_load(&mut self, id: PizzaId, slot: &Place) {
        let oven_speaks = self.devices.get(&slot.device).is_some_and(|d| d.life == Life::Live);
        let empty =
            self.devices.lane(slot).is_some_and(|l| l.content.is_none()) && !self.has_yet_to_report(&slot.device);
        if oven_speaks && empty {
            self.discard(id, DiscardReason::Lost, true);
        } else if !oven_speaks {
            self.mark_location_unknown(id);
        } else {
            self.pizzas.set_transfer_deadline(id, self.now() + 2_000);
        }
    }

    fn after_bake(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let id = attempt.id.task.pizza;
        let Some(pizza) = self.pizzas.get(&id) else { return };
        let is_timed = attempt.times.is_some_and(|times| times.ended_at.is_some() && !times.is_estimated);
        match (pizza.state, outcome) {
            (PizzaState::Baking | PizzaState::Loading | PizzaState::Uncertain, Outcome::Succeeded(_))
                if pizza.unmeasured && !is_timed =>
            {
                self.discard(id, DiscardReason::Stale, true);
            }
            (PizzaState::Baking, Outcome::Succeeded(_)) => self.bake_ended(id, Some(attempt)),
            (PizzaState::Baking, _) => self.discard(id, DiscardReason::BakeFailed, true),
            (PizzaState::Uncertain, Outcome::Failed(_)) => self.discard(id, DiscardReason::BakeFailed, true),
            (PizzaState::Loading | PizzaState::Uncertain, Outcome::Succeeded(_)) => {
                // The oven reported the end of the bake without first reporting its start.
                self.pizzas.set_custody(id, Custody::On(attempt.lane().clone()));
                self.apply_pizza_input(id, Input::BakeStarted);
                self.bake_ended(id, Some(attempt));
            }
            (PizzaState::Loading, _) => self.abandon_load(id),
            (PizzaState::Baked, Outcome::Failed(code)) if code == "OVERDUE" => {
                self.discard(id, DiscardReason::Burnt, true)
            }
            (_, Outcome::Succeeded(_)) => {}
            // While the oven was silent, the kitchen assumed that the bake had ended as planned. It now turns out that the bake did not
            // succeed, so the pizza may be raw.
            _ if pizza.burn_at.is_some() && self.has_safe_food_rules() => {
                self.discard(id, DiscardReason::BakeFailed, true)
            }
            _ => {}
        }
    }

    /// Records that a bake has ended. From then on, the pizza is at risk of burning. `reported` is None if the oven has not reported the
    /// end and the kitchen relies on its own clock.
    pub(super) fn bake_ended(&mut self, id: PizzaId, reported: Option<&Attempt>) {
        let (end, burns_at) = self.window_after(id, reported);
        self.pizzas.set_bake_end(id, end);
        self.pizzas.set_burn_time(id, Some(burns_at));
        self.apply_pizza_input(id, Input::BakeEnded);
        if self.attempts.latest(id, Job::Unload).is_some_and(|unload| unload.has_after) {
            self.apply_pizza_input(id, Input::UnloadOpened);
        }
    }

    /// Handles the end of an unload that was started by a timer. The robot's report may arrive before the oven has reported the end of the
    /// bake. If the robot unloaded too early, the pizza may be raw.
    fn after_timed_unload(&mut self, unload: &Attempt, outcome: &Outcome) {
        let id = unload.id.task.pizza;
        let is_taken_out = matches!(outcome, Outcome::Succeeded(_)) || self.devices.holds(unload.lane(), id);
        let Some(pizza) = self.pizzas.get(&id).filter(|_| is_taken_out) else { return };
        if pizza.bake_end.is_none_or(|bake_end| unload.ended_at(self.now()) < bake_end) {
            self.discard(id, DiscardReason::BakeFailed, true);
        } else if pizza.state == PizzaState::Baking {
            self.bake_ended(id, None);
            self.apply_pizza_input(id, Input::UnloadOpened);
        }
    }

    fn after_unload(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let id = attempt.id.task.pizza;
        if attempt.has_after {
            self.after_timed_unload(attempt, outcome);
        }
        if self.pizzas.get(&id).is_none_or(|p| p.state != PizzaState::Unloading) {
            return;
        }
        let (gripper, slot) = (attempt.touches[0].clone(), attempt.touches[1].clone());
        let still_inside = self.devices.holds(&slot, id);
        match outcome {
            _ if self.pizzas.get(&id).is_some_and(|p| p.unmeasured) => self.discard(id, DiscardReason::Stale, true),
            Outcome::Succeeded(_) if self.was_unloaded_too_late(id, attempt) => {
                self.discard(id, DiscardReason::Burnt, true)
            }
            Outcome::Succeeded(_) => self.unloaded(attempt, gripper),
            _ if self.devices.holds(&gripper, id) && self.was_unloaded_too_late(id, attempt) => {
                self.discard(id, DiscardReason::Burnt, true)
            }
            Outcome::Vanished(_) if self.is_stranded(&gripper, id) => self.discard(id, DiscardReason::Lost, true),
            _ if self.devices.holds(&gripper, id) => self.unloaded(attempt, gripper),
            Outcome::NotStarted(_) => self.leave_in_oven(id),
            Outcome::Failed(_) | Outcome::Vanished(_) if still_inside => self.leave_in_oven(id),
            Outcome::Failed(_) | Outcome::Vanished(_) => self.discard(id, DiscardReason::Dropped, true),
        }
    }

    /// Returns true if the robot picked up the pizza and is now lost or stuck. In that case, the order must not wait for the robot to
    /// recover. Since rules version 6.
    fn is_stranded(&self, gripper: &Place, id: PizzaId) -> bool {
        let is_gone = self.devices.get(&gripper.device).is_some_and(|d| matches!(d.life, Life::Lost | Life::Stuck));
        self.plans_with_futures() && is_gone && self.devices.holds(gripper, id)
    }

    fn unloaded(&mut self, unload: &Attempt, gripper: Place) {
        let id = unload.id.task.pizza;
        self.pizzas.move_to_gripper(id, gripper);
        if self.has_safe_food_rules() {
            self.pizzas.note_left_oven(id, unload.ended_at(self.now()));
        } else {
            self.pizzas.set_burn_time(id, None);
        }
        if self.apply_pizza_input(id, Input::UnloadDone) {
            self.open_gate(id, Job::InspectBake);
        }
    }

    /// Leaves a pizza in its oven after a failed unload. If the pizza's window ended during the unload, discards the pizza as burnt.
    fn leave_in_oven(&mut self, id: PizzaId) {
        if self.pizzas.get(&id).is_some_and(|p| p.burn_at.is_none()) {
            return self.discard(id, DiscardReason::Burnt, true);
        }
        self.apply_pizza_input(id, Input::UnloadAbandoned);
    }

    fn after_finish(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let id = attempt.id.task.pizza;
        match outcome {
            Outcome::Succeeded(_) => {
                self.pizzas.set_custody(id, Custody::Counter);
                if self.apply_pizza_input(id, Input::FinishDone) {
                    self.open_gate(id, Job::InspectFinish);
                }
            }
            Outcome::NotStarted(_) if attempt.id.number >= TRIES_MAX => self.discard(id, DiscardReason::Dropped, true),
            Outcome::NotStarted(_) => {
                self.apply_pizza_input(id, Input::FinishAbandoned);
            }
            Outcome::Failed(_) | Outcome::Vanished(_) => self.discard(id, DiscardReason::Dropped, true),
        }
    }

    /// Makes a pizza wait for the inspection `job`, if its recipe calls for that inspection.
    fn open_gate(&mut self, id: PizzaId, job: Job) {
        let Some(recipe) = self.pizzas.get(&id).and_then(|p| self.recipes.get(&p.recipe)) else { return };
        if super::gates::gate_of(recipe, job) != Gate::None {
            self.pizzas.open_gate(id, job, self.now());
        }
    }

    fn after_inspection(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let verdict = match outcome {
            Outcome::Succeeded(code) if code == "PASS" => Some(Verdict::Pass),
            Outcome::Succeeded(code) if code == "FAIL" => Some(Verdict::Fail),
            Outcome::Succeeded(_) => Some(Verdict::Unsure),
            // The verdict was lost, and may have been a rejection. Remake the pizza instead of asking a person, because the pizza would
            // block a gripper until the person decided.
            Outcome::Vanished(_) if self.rules() >= crate::Rules::LOST_VERDICTS => {
                return self.discard(attempt.id.task.pizza, DiscardReason::VerdictLost, true);
            }
            Outcome::Failed(_) | Outcome::NotStarted(_) | Outcome::Vanished(_) => None,
        };
        self.record_verdict(attempt.id.task.pizza, attempt.id.task.job, verdict);
    }

    /// Cancels the bake for a pizza that the robot is still holding. Once the bake attempt has ended, the load is abandoned as well.
    pub(crate) fn abandon_bake(&mut self, id: PizzaId) {
        match self.attempts.latest(id, Job::Bake).map(|a| a.id) {
            Some(bake) => self.request_cancel(bake),
            None => self.abandon_load(id),
        }
    }

    /// Abandons a load because the oven is not going to bake the pizza. If the robot has already been told to load the pizza, cancels the
    /// load and waits for the attempt to end. Otherwise, the pizza stays in the robot's gripper.
    fn abandon_load(&mut self, id: PizzaId) {
        if let Some(load) = self.attempts.latest(id, Job::Load).map(|a| a.id) {
            self.request_cancel(load);
            return self.mark_hung_load_unknown(id);
        }
        let Some(pizza) = self.pizzas.get(&id) else { return };
        let on_robot = matches!(pizza.custody, Custody::On(_));
        if !on_robot {
            return self.discard(id, DiscardReason::BakeFailed, true);
        }
        self.pizzas.cancel_reservation(id);
        self.apply_pizza_input(id, Input::LoadAbandoned);
    }
}
