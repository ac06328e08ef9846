//! Decides what happens to a pizza after each step: where it is now, and whether it continues or is remade.

use crate::attempt::{Attempt, Outcome};
use crate::ids::PizzaId;
use crate::pizza::{Custody, Input, OpenGate, PizzaState, Place, Spoiled};
use crate::recipe::Gate;
use crate::report::{Content, Job};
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
                self.discard(id, Spoiled::Stale, true);
            }
            Outcome::Succeeded(_) => {
                let recipe = self.pizzas.get(&id).and_then(|p| self.recipes.get(&p.recipe));
                let stale_at = recipe.map(|recipe| attempt.ended_at(self.meta.now) + recipe.stale_ms);
                if stale_at.is_some_and(|at| at <= self.meta.now) {
                    return self.discard(id, Spoiled::Stale, true);
                }
                if let Some(pizza) = self.pizzas.get_mut(&id) {
                    pizza.stale_at = stale_at;
                }
                if self.feed_pizza(id, Input::PrepDone) {
                    self.open_gate(id, Job::InspectPrep);
                }
            }
            Outcome::NotStarted(_) if !self.holds(attempt.lane(), id) => {
                self.set_custody(id, Custody::None);
                self.feed_pizza(id, Input::PrepAbandoned);
            }
            Outcome::NotStarted(_) | Outcome::Failed(_) | Outcome::Vanished(_) => {
                self.discard(id, Spoiled::Dropped, true)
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
        let robot_has_it = self.holds(&gripper, id);
        match outcome {
            Outcome::Succeeded(_) => self.await_oven(attempt, gripper, slot, transfer_ms),
            Outcome::NotStarted(_) | Outcome::Failed(_) if attempt.id.number >= TRIES_MAX => {
                self.discard(id, Spoiled::Dropped, true);
            }
            Outcome::NotStarted(_) | Outcome::Failed(_) if robot_has_it => self.abandon_bake(id),
            Outcome::NotStarted(_) | Outcome::Failed(_) => self.await_oven(attempt, gripper, slot, transfer_ms),
            Outcome::Vanished(_) => self.ask_oven_after_loss(id, &slot),
        }
    }

    /// Waits for the oven to confirm a load after the robot has released the pizza. If the oven is lost, the pizza is assumed to
    /// be inside until the unload shows otherwise.
    fn await_oven(&mut self, load: &Attempt, gripper: Place, slot: Place, transfer_ms: u64) {
        let (id, now) = (load.id.task.pizza, self.meta.now);
        let put_in_at = load.ended_at(now);
        let oven_lost = self.devices.get(&slot.device).is_none_or(|d| d.life == Life::Lost);
        let bake_ms = self.attempts.latest(id, Job::Bake).map(|a| a.typ_ms);
        let Some(pizza) = self.pizzas.get_mut(&id) else { return };
        match bake_ms {
            Some(bake_ms) if oven_lost => {
                pizza.custody = Custody::On(slot);
                pizza.bake_end = Some(put_in_at + bake_ms);
                self.feed_pizza(id, Input::BakeStarted);
            }
            Some(_) => {
                pizza.custody = Custody::Between(gripper, slot);
                pizza.transfer_by = Some(now + transfer_ms);
            }
            None => self.discard(id, Spoiled::BakeFailed, true),
        }
    }

    /// Handles a load that ended with an unknown result. If the oven slot is empty, the pizza is remade, because the robot has
    /// kept or dropped it.
    fn ask_oven_after_loss(&mut self, id: PizzaId, slot: &Place) {
        let oven_speaks = self.devices.get(&slot.device).is_some_and(|d| d.life == Life::Live);
        let empty = self.lane(slot).is_some_and(|l| l.content.is_none()) && !self.has_yet_to_report(&slot.device);
        if oven_speaks && empty {
            self.discard(id, Spoiled::Lost, true);
        } else if !oven_speaks {
            self.mark_location_unknown(id);
        } else if let Some(pizza) = self.pizzas.get_mut(&id) {
            pizza.transfer_by = Some(self.meta.now + 2_000);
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
                self.discard(id, Spoiled::Stale, true);
            }
            (PizzaState::Baking, Outcome::Succeeded(_)) => self.bake_ended(id, Some(attempt)),
            (PizzaState::Baking, _) => self.discard(id, Spoiled::BakeFailed, true),
            (PizzaState::Uncertain, Outcome::Failed(_)) => self.discard(id, Spoiled::BakeFailed, true),
            (PizzaState::Loading | PizzaState::Uncertain, Outcome::Succeeded(_)) => {
                // The end of the bake was reported before its start.
                self.set_custody(id, Custody::On(attempt.lane().clone()));
                self.feed_pizza(id, Input::BakeStarted);
                self.bake_ended(id, Some(attempt));
            }
            (PizzaState::Loading, _) => self.abandon_load(id),
            (PizzaState::Baked, Outcome::Failed(code)) if code == "OVERDUE" => self.discard(id, Spoiled::Burnt, true),
            (_, Outcome::Succeeded(_)) => {}
            // The oven was silent, so the kitchen assumed that the bake had ended as planned. The pizza may be raw.
            _ if pizza.burn_at.is_some() && self.errs_on_the_safe_side() => self.discard(id, Spoiled::BakeFailed, true),
            _ => {}
        }
    }

    /// Records the end of a bake, after which the pizza can burn. `reported` is None if the oven has not reported the end and the
    /// kitchen relies on its own clock.
    pub(super) fn bake_ended(&mut self, id: PizzaId, reported: Option<&Attempt>) {
        let (end, burns_at) = self.window_after(id, reported);
        if let Some(pizza) = self.pizzas.get_mut(&id) {
            pizza.bake_end = Some(end);
            pizza.burn_at = Some(burns_at);
            pizza.unmeasured = false;
        }
        self.feed_pizza(id, Input::BakeEnded);
        if self.attempts.latest(id, Job::Unload).is_some_and(|unload| unload.has_after) {
            self.feed_pizza(id, Input::UnloadOpened);
        }
    }

    /// Handles the end of a timed unload, which can be reported before the end of the bake. If the robot was early, the pizza
    /// may be raw.
    fn after_timed_unload(&mut self, unload: &Attempt, outcome: &Outcome) {
        let id = unload.id.task.pizza;
        let is_taken_out = matches!(outcome, Outcome::Succeeded(_)) || self.holds(unload.lane(), id);
        let Some(pizza) = self.pizzas.get(&id).filter(|_| is_taken_out) else { return };
        if pizza.bake_end.is_none_or(|bake_end| unload.ended_at(self.meta.now) < bake_end) {
            self.discard(id, Spoiled::BakeFailed, true);
        } else if pizza.state == PizzaState::Baking {
            self.bake_ended(id, None);
            self.feed_pizza(id, Input::UnloadOpened);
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
        let still_inside = self.holds(&slot, id);
        match outcome {
            _ if self.pizzas.get(&id).is_some_and(|p| p.unmeasured) => self.discard(id, Spoiled::Stale, true),
            Outcome::Succeeded(_) if self.left_too_late(id, attempt) => self.discard(id, Spoiled::Burnt, true),
            Outcome::Succeeded(_) => self.unloaded(attempt, gripper),
            _ if self.holds(&gripper, id) && self.left_too_late(id, attempt) => self.discard(id, Spoiled::Burnt, true),
            Outcome::Vanished(_) if self.is_stranded(&gripper, id) => self.discard(id, Spoiled::Lost, true),
            _ if self.holds(&gripper, id) => self.unloaded(attempt, gripper),
            Outcome::NotStarted(_) => self.leave_in_oven(id),
            Outcome::Failed(_) | Outcome::Vanished(_) if still_inside => self.leave_in_oven(id),
            Outcome::Failed(_) | Outcome::Vanished(_) => self.discard(id, Spoiled::Dropped, true),
        }
    }

    /// Returns true if a robot fell silent after it had picked up the pizza. The order must not wait for its return. Since rules
    /// version 6.
    fn is_stranded(&self, gripper: &Place, id: PizzaId) -> bool {
        let is_gone = self.devices.get(&gripper.device).is_some_and(|d| matches!(d.life, Life::Lost | Life::Stuck));
        self.plans_with_futures() && is_gone && self.holds(gripper, id)
    }

    fn unloaded(&mut self, unload: &Attempt, gripper: Place) {
        let (id, now) = (unload.id.task.pizza, self.meta.now);
        let is_on_record = self.errs_on_the_safe_side();
        if let Some(pizza) = self.pizzas.get_mut(&id) {
            pizza.custody = Custody::On(gripper);
            pizza.oven = None;
            pizza.exit = None;
            if is_on_record {
                let robot_says = unload.ended_at(now);
                pizza.left_oven_at = Some(pizza.left_oven_at.map_or(robot_says, |oven_says| oven_says.min(robot_says)));
            } else {
                pizza.burn_at = None;
            }
        }
        if self.feed_pizza(id, Input::UnloadDone) {
            self.open_gate(id, Job::InspectBake);
        }
    }

    /// Leaves a pizza in its oven after a failed unload. If its window ended during the unload, the pizza has burnt and is
    /// discarded.
    fn leave_in_oven(&mut self, id: PizzaId) {
        if self.pizzas.get(&id).is_some_and(|p| p.burn_at.is_none()) {
            return self.discard(id, Spoiled::Burnt, true);
        }
        self.feed_pizza(id, Input::UnloadAbandoned);
    }

    fn after_finish(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let id = attempt.id.task.pizza;
        match outcome {
            Outcome::Succeeded(_) => {
                self.set_custody(id, Custody::Counter);
                if self.feed_pizza(id, Input::FinishDone) {
                    self.open_gate(id, Job::InspectFinish);
                }
            }
            Outcome::NotStarted(_) if attempt.id.number >= TRIES_MAX => self.discard(id, Spoiled::Dropped, true),
            Outcome::NotStarted(_) => {
                self.feed_pizza(id, Input::FinishAbandoned);
            }
            Outcome::Failed(_) | Outcome::Vanished(_) => self.discard(id, Spoiled::Dropped, true),
        }
    }

    /// Holds a pizza for this inspection if its recipe calls for it.
    fn open_gate(&mut self, id: PizzaId, job: Job) {
        let since = self.meta.now;
        let Some(recipe) = self.pizzas.get(&id).and_then(|p| self.recipes.get(&p.recipe)) else { return };
        let gate = crate::work::gates::gate_of(recipe, job);
        if let Some(pizza) = self.pizzas.get_mut(&id).filter(|_| gate != Gate::None) {
            pizza.gate = Some(OpenGate { job, looks: 0, since, incident: None });
        }
    }

    fn after_inspection(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let verdict = match outcome {
            Outcome::Succeeded(code) if code == "PASS" => Some(Verdict::Pass),
            Outcome::Succeeded(code) if code == "FAIL" => Some(Verdict::Fail),
            Outcome::Succeeded(_) => Some(Verdict::Unsure),
            Outcome::Failed(_) | Outcome::NotStarted(_) | Outcome::Vanished(_) => None,
        };
        self.record_verdict(attempt.id.task.pizza, attempt.id.task.job, verdict);
    }

    /// Cancels the bake of a pizza that the robot still holds. Once the bake has ended, the load is abandoned as well.
    pub(crate) fn abandon_bake(&mut self, id: PizzaId) {
        match self.attempts.latest(id, Job::Bake).map(|a| a.id) {
            Some(bake) => self.request_cancel(bake),
            None => self.abandon_load(id),
        }
    }

    /// Abandons a load because the oven will not bake. If the robot has already been told to load the pizza, the load is
    /// cancelled, and the kitchen waits for its end. Otherwise the robot keeps the pizza.
    fn abandon_load(&mut self, id: PizzaId) {
        if let Some(load) = self.attempts.latest(id, Job::Load).map(|a| a.id) {
            self.request_cancel(load);
            return self.mark_hung_load_unknown(id);
        }
        let Some(pizza) = self.pizzas.get_mut(&id) else { return };
        let on_robot = matches!(pizza.custody, Custody::On(_));
        if !on_robot {
            return self.discard(id, Spoiled::BakeFailed, true);
        }
        pizza.oven = None;
        pizza.exit = None;
        pizza.bake_end = None;
        pizza.transfer_by = None;
        self.feed_pizza(id, Input::LoadAbandoned);
    }

    pub(crate) fn holds(&self, place: &Place, pizza: PizzaId) -> bool {
        self.lane(place).is_some_and(|l| l.content == Some(Content::Pizza(pizza)))
    }
}
