//! Updates lanes, devices and pizzas when an attempt starts or ends.

use super::attempt::{Attempt, AttemptState, Outcome};
use super::outbox::Op;
use super::stopped::{homing, obstructions};
use super::{disputes, opening, picks, shelves, steps};
use crate::event::Event;
use crate::message::{DeviceFault, Ending};
use crate::orders::pizza::{Input, OVERTAKEN, PastAttempt, Pizza, PizzaState};
use crate::people::incident::Question;
use crate::report::{AttemptId, Job};
use crate::{Kitchen, Life, devices, orders, people};

/// Records that a device has started an attempt.
pub(super) fn attempt_started(kitchen: &mut Kitchen, id: AttemptId) {
    let now = kitchen.now();
    let grace = kitchen.settings().stuck_grace_ms;
    let Some(attempt) = kitchen.attempts.get_mut(&id) else { return };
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
        devices::restart_interval(kitchen, id, &device);
        kitchen.event(Event::AttemptStarted { attempt: id, device });
    }
    if id.task.job == Job::Bake {
        bake_started(kitchen, id, first);
    }
}

/// Records that an oven has started to bake a pizza. From then on, the pizza is known to be in the oven, regardless of what the robot
/// reports later.
fn bake_started(kitchen: &mut Kitchen, id: AttemptId, first: bool) {
    let now = kitchen.now();
    let pizza_id = id.task.pizza;
    let Some(attempt) = kitchen.attempts.get(&id) else { return };
    let (slot, bake_ms) = (attempt.lane().clone(), attempt.typ_ms);
    let began_at = attempt.times.and_then(|times| times.began_at).unwrap_or(now);
    if first {
        devices::restart_spacing(kitchen, &slot);
    }
    let Some(&Pizza { state, unmeasured, .. }) = kitchen.pizzas.get(&pizza_id) else { return };
    kitchen.pizzas.touch(pizza_id);
    if first || unmeasured {
        kitchen.pizzas.set_bake_end(pizza_id, began_at + bake_ms);
    }
    if matches!(state, PizzaState::Loading | PizzaState::Uncertain) {
        kitchen.pizzas.confirm_transfer(pizza_id, slot);
        people::close_incidents_about(kitchen, pizza_id, &Ending::PizzaInOven);
        orders::apply_pizza_input(kitchen, pizza_id, Input::BakeStarted);
    }
}

/// Removes an attempt that is proven to have ended, frees its lanes, and advances its pizza.
pub(crate) fn end_attempt(kitchen: &mut Kitchen, id: AttemptId, outcome: &Outcome) {
    let Some(attempt) = kitchen.attempts.remove(&id) else { return };
    let excuse = attempt.override_timeout_after_hold(kitchen, outcome);
    let outcome = excuse.as_ref().unwrap_or(outcome);
    kitchen.devices.free_lanes(&attempt);
    kitchen.outbox.remove(&attempt.instruction);
    if let Some(cancel) = attempt.cancel {
        kitchen.outbox.remove(&cancel);
    }
    record_attempt(kitchen, &attempt, outcome);
    let device = attempt.device.clone();
    kitchen.event(Event::AttemptEnded { attempt: id, device, outcome: outcome.to_string() });
    if id.task.is_home() {
        return homing::after_homing(kitchen, &attempt, outcome);
    }
    obstructions::take_place(kitchen, &attempt, outcome);
    judge_by_outcome(kitchen, &attempt, outcome);
    let claim = match outcome {
        Outcome::Failed(code) => disputes::claim_of(kitchen, &attempt, code),
        Outcome::Succeeded(_) | Outcome::NotStarted(_) | Outcome::Vanished(_) => None,
    };
    devices::update_belt(kitchen, &attempt, outcome);
    if attempt.started_at.is_none() {
        devices::restart_interval(kitchen, id, &attempt.device);
    }
    picks::release_station(kitchen, &attempt, outcome);
    devices::expect_readings(kitchen, &attempt, outcome);
    if kitchen.pizzas.contains(&id.task.pizza) {
        steps::continue_pizza(kitchen, &attempt, outcome);
    }
    if let Some(claim) = claim {
        disputes::settle_claim(kitchen, &attempt, claim);
    }
    devices::clear_line_in_doubt(kitchen, &attempt, outcome);
    devices::count_discard(kitchen, &attempt, outcome);
    devices::recall_loaded_pizza(kitchen, &attempt, outcome);
    disputes::check_discarded_load(kitchen, &attempt, outcome);
    ask_about_discarded_on_counter(kitchen, &attempt, outcome);
    shelves::ask_about_discarded_on_shelf(kitchen, &attempt, outcome);
}

/// If a robot may have packed a pizza that was already discarded, asks a person to remove that pizza from the counter. Otherwise, the
/// customer could receive both the pizza and its remake.
fn ask_about_discarded_on_counter(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let packed = matches!(outcome, Outcome::Succeeded(_) | Outcome::Vanished(_));
    let pizza = attempt.id.task.pizza;
    if attempt.id.task.job == Job::Finish && packed && !kitchen.pizzas.contains(&pizza) {
        people::raise_once(kitchen, Question::RemoveFromCounter { pizza });
    }
}

fn record_attempt(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let past = past(kitchen, attempt, outcome.to_string());
    kitchen.pizzas.add_to_history(attempt.id.task.pizza, past);
}

/// Adds the running attempts of a discarded pizza to the pizza's history. This can't wait until the attempts end, because by then the
/// pizza will have been removed from the kitchen's state.
pub(crate) fn record_overtaken(kitchen: &Kitchen, pizza: &mut Pizza) {
    for attempt in kitchen.attempts.of(pizza.id).filter(|a| a.started_at.is_some()) {
        pizza.add_to_history(past(kitchen, attempt, OVERTAKEN.to_owned()));
    }
}

fn past(kitchen: &Kitchen, attempt: &Attempt, outcome: String) -> PastAttempt {
    let times = attempt.times.unwrap_or_default();
    let ended_at = attempt.ended_at(kitchen.now());
    // Kitchen time stands still in an outage of unknown length. The start that an oven reports afterwards is then the earlier one.
    let started_at = attempt.started_at.into_iter().chain(times.began_at).min();
    PastAttempt {
        job: attempt.id.task.job,
        number: attempt.id.number,
        device: attempt.device.clone(),
        opened_at: attempt.opened_at,
        started_at,
        ended_at,
        outcome,
        ended_wall: kitchen.wall().saturating_sub(kitchen.now() - ended_at),
        temp_dc: attempt.temp_dc.or_else(|| devices::find_chamber_dc(kitchen, attempt)),
        is_estimated: times.is_estimated,
    }
}

/// Updates the device's success and failure counts according to the outcome of an attempt.
fn judge_by_outcome(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let pizza = attempt.id.task.pizza;
    match outcome {
        Outcome::Succeeded(_) => {
            kitchen.devices.record_success(&attempt.device);
            devices::withdraw_blame(kitchen, attempt);
            devices::learn_from_attempt(kitchen, attempt);
            if attempt.id.task.job.action() == crate::Action::Unload {
                kitchen.unproven.forget(&attempt.device);
            }
        }
        Outcome::Failed(code) if code == "CANCELLED" => {}
        Outcome::Failed(code) if attempt.was_held && code == super::HELD_TOO_LONG => {}
        Outcome::Failed(code) if disputes::claim_of(kitchen, attempt, code).is_some() => {}
        Outcome::Failed(code) if kitchen.devices.found_exit_empty(attempt, code) => {}
        Outcome::Failed(code) => {
            let fault = DeviceFault::Task { attempt: attempt.id, code: code.clone() };
            // If the inspection itself failed, the pizza is not at fault.
            if attempt.id.task.job.action() != crate::Action::Inspect {
                kitchen.pizzas.note_failure_on(pizza, &attempt.device);
            }
            devices::record_failure(kitchen, &attempt.device, fault, Some((pizza.order, pizza.item)));
        }
        Outcome::NotStarted(code) if code == "CANCELLED" || code == "NEVER_NAMED" => {}
        Outcome::NotStarted(code) => devices::record_refusal(kitchen, &attempt.device, code),
        Outcome::Vanished(_) => {}
    }
}

/// Asks a device to cancel an attempt. Nothing is sent to a lost device, because a cancellation proves nothing until the
/// device confirms it.
pub(crate) fn request_cancel(kitchen: &mut Kitchen, id: AttemptId) {
    let Some(attempt) = kitchen.attempts.get(&id) else { return };
    if attempt.cancel.is_some() {
        return;
    }
    let reachable = kitchen.devices.get(&attempt.device).is_some_and(|d| d.life != Life::Lost);
    if !reachable {
        return;
    }
    let (device, ttl) = (attempt.device.clone(), kitchen.settings().start_within_ms);
    let waiting = matches!(attempt.state, AttemptState::Planned | AttemptState::Accepted | AttemptState::Unknown);
    let instruction = opening::instruct(kitchen, &device, Op::Cancel(id), ttl);
    let due_at = kitchen.now() + ttl + kitchen.settings().stuck_grace_ms;
    let attempt = kitchen.attempts.get_mut(&id).expect("it was looked up above");
    attempt.cancel = Some(instruction);
    if waiting {
        attempt.due_at = Some(due_at);
    }
    // From now on, the start instruction is neither resent nor listed in any lease.
    let start = attempt.instruction;
    kitchen.outbox.remove(&start);
}
