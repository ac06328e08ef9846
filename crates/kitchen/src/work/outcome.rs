//! Updates lanes, devices and pizzas when an attempt starts or ends.

use crate::attempt::{Attempt, AttemptState, Outcome};
use crate::event::Event;
use crate::incident::Question;
use crate::outbox::Op;
use crate::pizza::{Input, OVERTAKEN, PastAttempt, Pizza, PizzaState, Place};
use crate::report::{AttemptId, Job};
use crate::{Kitchen, Life};

impl Kitchen {
    /// Records that a device has started an attempt.
    pub(super) fn attempt_started(&mut self, id: AttemptId) {
        let now = self.now();
        let grace = self.settings().stuck_grace_ms;
        let Some(attempt) = self.attempts.get_mut(&id) else { return };
        let first = attempt.started_at.is_none();
        attempt.state = AttemptState::Running;
        attempt.proof_at = None;
        let began_at = attempt.times.and_then(|times| times.began_at).unwrap_or(now);
        attempt.started_at.get_or_insert(began_at);
        let longest = attempt.max_ms.unwrap_or(2 * attempt.typ_ms);
        // The deadline is cleared while an attempt is in doubt, so set a new one.
        if first || attempt.due_at.is_none() {
            attempt.due_at = Some(now + longest + grace);
        }
        if first {
            let device = attempt.device.clone();
            self.event(Event::AttemptStarted { attempt: id, device });
        }
        if id.task.job == Job::Bake {
            self.bake_started(id, first);
        }
    }

    /// Records that an oven has started to bake a pizza. From then on, the pizza is known to be in the oven, regardless of what the robot
    /// reports later.
    fn bake_started(&mut self, id: AttemptId, first: bool) {
        let now = self.now();
        let pizza_id = id.task.pizza;
        let Some(attempt) = self.attempts.get(&id) else { return };
        let (slot, bake_ms) = (attempt.lane().clone(), attempt.typ_ms);
        let began_at = attempt.times.and_then(|times| times.began_at).unwrap_or(now);
        if first {
            self.restart_spacing(&slot.device);
        }
        let Some(&Pizza { state, unmeasured, .. }) = self.pizzas.get(&pizza_id) else { return };
        if first || unmeasured {
            self.pizzas.set_bake_end(pizza_id, began_at + bake_ms);
        }
        if matches!(state, PizzaState::Loading | PizzaState::Uncertain) {
            self.pizzas.confirm_transfer(pizza_id, slot);
            self.close_incidents_about(pizza_id, "the oven has it");
            self.apply_pizza_input(pizza_id, Input::BakeStarted);
        }
    }

    /// Removes an attempt that is proven to have ended, frees its lanes, and advances its pizza.
    pub(crate) fn end_attempt(&mut self, id: AttemptId, outcome: &Outcome) {
        let Some(attempt) = self.attempts.remove(&id) else { return };
        let excuse = attempt.override_timeout_after_hold(outcome);
        let outcome = excuse.as_ref().unwrap_or(outcome);
        self.devices.free_lanes(&attempt);
        self.outbox.remove(&attempt.instruction);
        if let Some(cancel) = attempt.cancel {
            self.outbox.remove(&cancel);
        }
        self.record_attempt(&attempt, outcome);
        let device = attempt.device.clone();
        self.event(Event::AttemptEnded { attempt: id, device, outcome: outcome.to_string() });
        self.judge_by_outcome(&attempt, outcome);
        let claim = match outcome {
            Outcome::Failed(code) => self.claim_of(&attempt, code),
            Outcome::Succeeded(_) | Outcome::NotStarted(_) | Outcome::Vanished(_) => None,
        };
        self.update_belt(&attempt, outcome);
        self.mark_lanes_empty(&attempt, outcome);
        if self.pizzas.contains(&id.task.pizza) {
            self.continue_pizza(&attempt, outcome);
        }
        if let Some(claim) = claim {
            self.settle_claim(&attempt, claim);
        }
        self.check_discarded_load(&attempt, outcome);
        self.ask_about_discarded_on_counter(&attempt, outcome);
        self.ask_about_discarded_on_shelf(&attempt, outcome);
    }

    /// Marks a lane as empty as soon as a robot has unloaded its pizza or thrown that pizza away. This applies even if the kitchen has
    /// discarded the pizza in the meantime.
    ///
    /// The oven's own report arrives slightly later. If the kitchen waited for that report, it might send another robot to empty the same
    /// slot.
    fn mark_lanes_empty(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let left: &[Place] = match (attempt.id.task.job, outcome) {
            (Job::Discard, Outcome::Succeeded(_)) => &attempt.touches,
            (Job::Unload, Outcome::Succeeded(_)) => &attempt.touches[1..],
            (Job::Unload, _) if self.devices.holds(attempt.lane(), attempt.id.task.pizza) => &attempt.touches[1..],
            _ => return,
        };
        for place in left {
            self.devices.note_pizza_gone(place, attempt.id.task.pizza);
        }
    }

    /// If a robot may have packed a pizza that was already discarded, asks a person to remove that pizza from the counter. Otherwise, the
    /// customer could receive both the pizza and its remake.
    fn ask_about_discarded_on_counter(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let packed = matches!(outcome, Outcome::Succeeded(_) | Outcome::Vanished(_));
        let pizza = attempt.id.task.pizza;
        if attempt.id.task.job == Job::Finish && packed && !self.pizzas.contains(&pizza) {
            self.raise_once(Question::RemoveFromCounter { pizza });
        }
    }

    fn record_attempt(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let past = self.past(attempt, outcome.to_string());
        self.pizzas.add_to_history(attempt.id.task.pizza, past);
    }

    /// Adds the running attempts of a discarded pizza to the pizza's history. This can't wait until the attempts end, because by then the
    /// pizza will have been removed from the kitchen's state.
    pub(crate) fn record_overtaken(&self, pizza: &mut Pizza) {
        for attempt in self.attempts.of(pizza.id).filter(|a| a.started_at.is_some()) {
            pizza.add_to_history(self.past(attempt, OVERTAKEN.to_owned()));
        }
    }

    fn past(&self, attempt: &Attempt, outcome: String) -> PastAttempt {
        let times = attempt.times.unwrap_or_default();
        let ended_at = attempt.ended_at(self.now());
        PastAttempt {
            job: attempt.id.task.job,
            number: attempt.id.number,
            device: attempt.device.clone(),
            opened_at: attempt.opened_at,
            started_at: attempt.started_at.or(times.began_at),
            ended_at,
            outcome,
            ended_wall: self.wall().saturating_sub(self.now() - ended_at),
            temp_dc: attempt.temp_dc,
            is_estimated: times.is_estimated,
        }
    }

    /// Updates the device's success and failure counts according to the outcome of an attempt.
    fn judge_by_outcome(&mut self, attempt: &Attempt, outcome: &Outcome) {
        let pizza = attempt.id.task.pizza;
        match outcome {
            Outcome::Succeeded(_) => {
                self.device_succeeded(&attempt.device);
                self.learn_from_attempt(attempt);
            }
            Outcome::Failed(code) if code == "CANCELLED" => {}
            Outcome::Failed(code) if attempt.was_held && code == super::HELD_TOO_LONG => {}
            Outcome::Failed(code) if self.claim_of(attempt, code).is_some() => {}
            Outcome::Failed(code) if self.found_exit_empty(attempt, code) => {}
            Outcome::Failed(code) => {
                let what = format!("{} {code}", attempt.id);
                // If the inspection itself failed, the pizza is not at fault.
                if attempt.id.task.job.action() != crate::Action::Inspect {
                    self.pizzas.note_failure_on(pizza, &attempt.device);
                }
                self.device_failed(&attempt.device, &what, Some((pizza.order, pizza.item)));
            }
            Outcome::NotStarted(code) if code == "CANCELLED" || code == "NEVER_NAMED" => {}
            Outcome::NotStarted(code) => self.device_refused(&attempt.device, code),
            Outcome::Vanished(_) => {}
        }
    }

    /// Asks a device to cancel an attempt. Nothing is sent to a lost device, because a cancellation proves nothing until the
    /// device confirms it.
    pub(crate) fn request_cancel(&mut self, id: AttemptId) {
        let Some(attempt) = self.attempts.get(&id) else { return };
        if attempt.cancel.is_some() {
            return;
        }
        let reachable = self.devices.get(&attempt.device).is_some_and(|d| d.life != Life::Lost);
        if !reachable {
            return;
        }
        let (device, ttl) = (attempt.device.clone(), self.settings().start_within_ms);
        let waiting = matches!(attempt.state, AttemptState::Planned | AttemptState::Accepted | AttemptState::Unknown);
        let instruction = self.instruct(&device, Op::Cancel(id), ttl);
        let due_at = self.now() + ttl + self.settings().stuck_grace_ms;
        let attempt = self.attempts.get_mut(&id).expect("it was looked up above");
        attempt.cancel = Some(instruction);
        if waiting {
            attempt.due_at = Some(due_at);
        }
        // From now on, the start instruction is neither resent nor listed in any lease.
        let start = attempt.instruction;
        self.outbox.remove(&start);
    }
}
