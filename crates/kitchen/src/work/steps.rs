//! Decides what happens to a pizza after each step: where it is now, and whether it continues or is remade.

use super::attempt::{Attempt, Outcome};
use super::{burning, gates, outcome, picks, shelves};
use crate::ids::PizzaId;
use crate::orders::pizza::{Custody, DiscardReason, Input, PizzaState, Place};
use crate::recipe::Gate;
use crate::report::Job;
use crate::vocabulary::Verdict;
use crate::{Kitchen, Life, devices, orders};

/// Maximum number of attempts at one step. After that, the pizza is remade.
pub(super) const TRIES_MAX: u32 = 5;

/// Dispatches the outcome of an attempt to the handler for its job.
pub(super) fn continue_pizza(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    match attempt.id.task.job {
        Job::Prep => after_prep(kitchen, attempt, outcome),
        Job::Load => after_load(kitchen, attempt, outcome),
        Job::Bake => after_bake(kitchen, attempt, outcome),
        Job::Unload => after_unload(kitchen, attempt, outcome),
        Job::Finish => after_finish(kitchen, attempt, outcome),
        Job::InspectPrep | Job::InspectBake | Job::InspectFinish => after_inspection(kitchen, attempt, outcome),
        Job::Shelve => shelves::after_shelve(kitchen, attempt, outcome),
        Job::Fetch => shelves::after_fetch(kitchen, attempt, outcome),
        Job::Pick => picks::after_pick(kitchen, attempt, outcome),
        Job::Discard => {}
    }
}

fn after_prep(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let id = attempt.id.task.pizza;
    match outcome {
        Outcome::Succeeded(_) if kitchen.pizzas.get(&id).is_some_and(|p| p.unmeasured) => {
            orders::discard(kitchen, id, DiscardReason::Stale, true);
        }
        Outcome::Succeeded(_) => {
            let recipe = kitchen.pizzas.get(&id).and_then(|p| kitchen.recipes.for_pizza(p));
            let stale_at = recipe.map(|recipe| attempt.ended_at(kitchen.now()) + recipe.stale_ms);
            if stale_at.is_some_and(|at| at <= kitchen.now()) {
                return orders::discard(kitchen, id, DiscardReason::Stale, true);
            }
            kitchen.pizzas.set_stale_time(id, stale_at);
            if orders::apply_pizza_input(kitchen, id, Input::PrepDone) {
                open_gate(kitchen, id, Job::InspectPrep);
            }
        }
        Outcome::NotStarted(_) if !kitchen.devices.holds(attempt.lane(), id) => {
            kitchen.pizzas.set_custody(id, Custody::None);
            orders::apply_pizza_input(kitchen, id, Input::PrepAbandoned);
        }
        Outcome::NotStarted(_) | Outcome::Failed(_) | Outcome::Vanished(_) => {
            orders::discard(kitchen, id, DiscardReason::Dropped, true)
        }
    }
}

/// Handles the end of a load. The oven's report determines the pizza's location.
fn after_load(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let id = attempt.id.task.pizza;
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    if pizza.state != PizzaState::Loading {
        return;
    }
    let (gripper, slot) = (attempt.touches[0].clone(), attempt.touches[1].clone());
    let transfer_ms = 2 * attempt.typ_ms + devices::SETTLE_MS;
    let robot_has_it = kitchen.devices.holds(&gripper, id);
    match outcome {
        Outcome::Succeeded(_) => await_oven(kitchen, attempt, gripper, slot, transfer_ms),
        Outcome::NotStarted(_) | Outcome::Failed(_) if attempt.id.number >= TRIES_MAX => {
            orders::discard(kitchen, id, DiscardReason::Dropped, true);
        }
        Outcome::NotStarted(_) | Outcome::Failed(_) if robot_has_it => abandon_bake(kitchen, id),
        Outcome::NotStarted(_) | Outcome::Failed(_) => await_oven(kitchen, attempt, gripper, slot, transfer_ms),
        Outcome::Vanished(_) => resolve_unknown_load(kitchen, id, &slot),
    }
}

/// Waits for the oven to confirm a load after the robot has released the pizza. If the oven is lost, the kitchen assumes that the pizza
/// is inside. The unload will show whether it really is.
fn await_oven(kitchen: &mut Kitchen, load: &Attempt, gripper: Place, slot: Place, transfer_ms: u64) {
    let (id, now) = (load.id.task.pizza, kitchen.now());
    let put_in_at = load.ended_at(now);
    let oven_lost = kitchen.devices.get(&slot.device).is_none_or(|d| d.life == Life::Lost);
    let bake_ms = kitchen.attempts.latest(id, Job::Bake).map(|a| a.typ_ms);
    match bake_ms {
        Some(bake_ms) if oven_lost => {
            kitchen.pizzas.assume_baking(id, slot, put_in_at + bake_ms);
            orders::apply_pizza_input(kitchen, id, Input::BakeStarted);
        }
        Some(_) => {
            kitchen.pizzas.set_custody(id, Custody::Between(gripper, slot));
            kitchen.pizzas.set_transfer_deadline(id, now + transfer_ms);
        }
        None => orders::discard(kitchen, id, DiscardReason::BakeFailed, true),
    }
}

/// Handles a load whose result is unknown. If the oven slot is empty, the robot has either dropped the pizza or is still holding it, so
/// the pizza is remade.
fn resolve_unknown_load(kitchen: &mut Kitchen, id: PizzaId, slot: &Place) {
    let oven_speaks = kitchen.devices.get(&slot.device).is_some_and(|d| d.life == Life::Live);
    let empty = kitchen.devices.lane(slot).is_some_and(|l| l.content.is_none())
        && !devices::has_yet_to_report(kitchen, &slot.device);
    if oven_speaks && empty {
        orders::discard(kitchen, id, DiscardReason::Lost, true);
    } else if !oven_speaks {
        devices::mark_location_unknown(kitchen, id);
    } else {
        kitchen.pizzas.set_transfer_deadline(id, kitchen.now() + 2_000);
    }
}

fn after_bake(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let id = attempt.id.task.pizza;
    if matches!(outcome, Outcome::Succeeded(_)) && devices::is_heat_unknown(kitchen, attempt) {
        kitchen.pizzas.doubt_heat(id);
    }
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let is_timed = attempt.times.is_some_and(|times| times.ended_at.is_some() && !times.is_estimated);
    match (pizza.state, outcome) {
        (PizzaState::Baking | PizzaState::Loading | PizzaState::Uncertain, Outcome::Succeeded(_))
            if pizza.unmeasured && !is_timed =>
        {
            orders::discard(kitchen, id, DiscardReason::Stale, true);
        }
        (PizzaState::Baking, Outcome::Succeeded(_)) => bake_ended(kitchen, id, Some(attempt)),
        (PizzaState::Baking, _) => orders::discard(kitchen, id, DiscardReason::BakeFailed, true),
        (PizzaState::Uncertain, Outcome::Failed(_)) => orders::discard(kitchen, id, DiscardReason::BakeFailed, true),
        (PizzaState::Loading | PizzaState::Uncertain, Outcome::Succeeded(_)) => {
            // The oven reported the end of the bake without first reporting its start.
            kitchen.pizzas.set_custody(id, Custody::On(attempt.lane().clone()));
            orders::apply_pizza_input(kitchen, id, Input::BakeStarted);
            bake_ended(kitchen, id, Some(attempt));
        }
        (PizzaState::Loading, _) => abandon_load(kitchen, id),
        (PizzaState::Baked, Outcome::Failed(code)) if code == "OVERDUE" => {
            orders::discard(kitchen, id, DiscardReason::Burnt, true)
        }
        (_, Outcome::Succeeded(_)) => {}
        // While the oven was silent, the kitchen assumed that the bake had ended as planned. It now turns out that the bake did not
        // succeed, so the pizza may be raw.
        _ if pizza.burn_at.is_some() => orders::discard(kitchen, id, DiscardReason::BakeFailed, true),
        _ => {}
    }
}

/// Records that a bake has ended. From then on, the pizza is at risk of burning. `reported` is None if the oven has not reported the
/// end and the kitchen relies on its own clock.
pub(super) fn bake_ended(kitchen: &mut Kitchen, id: PizzaId, reported: Option<&Attempt>) {
    if reported.is_none_or(|bake| bake.temp_dc.is_none()) && devices::is_in_cold_oven(kitchen, id) {
        return orders::discard(kitchen, id, DiscardReason::BakeFailed, true);
    }
    let (end, burns_at) = burning::window_after(kitchen, id, reported);
    kitchen.pizzas.set_bake_end(id, end);
    kitchen.pizzas.set_burn_time(id, Some(burns_at));
    orders::apply_pizza_input(kitchen, id, Input::BakeEnded);
    if kitchen.attempts.latest(id, Job::Unload).is_some_and(|unload| unload.has_after) {
        orders::apply_pizza_input(kitchen, id, Input::UnloadOpened);
    }
}

/// Handles the end of an unload that was started by a timer. The robot's report may arrive before the oven has reported the end of the
/// bake. If the robot unloaded too early, the pizza may be raw.
fn after_timed_unload(kitchen: &mut Kitchen, unload: &Attempt, outcome: &Outcome) {
    let id = unload.id.task.pizza;
    let is_taken_out = matches!(outcome, Outcome::Succeeded(_)) || kitchen.devices.holds(unload.lane(), id);
    let Some(pizza) = kitchen.pizzas.get(&id).filter(|_| is_taken_out) else { return };
    if pizza.unmeasured {
        orders::discard(kitchen, id, DiscardReason::Stale, true);
    } else if pizza.bake_end.is_none_or(|bake_end| unload.ended_at(kitchen.now()) < bake_end) {
        orders::discard(kitchen, id, DiscardReason::BakeFailed, true);
    } else if pizza.state == PizzaState::Baking {
        bake_ended(kitchen, id, None);
        orders::apply_pizza_input(kitchen, id, Input::UnloadOpened);
    }
}

fn after_unload(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let id = attempt.id.task.pizza;
    if attempt.has_after {
        after_timed_unload(kitchen, attempt, outcome);
    }
    if kitchen.pizzas.get(&id).is_none_or(|p| p.state != PizzaState::Unloading) {
        return;
    }
    let (gripper, slot) = (attempt.touches[0].clone(), attempt.touches[1].clone());
    let still_inside = kitchen.devices.holds(&slot, id);
    match outcome {
        _ if kitchen.pizzas.get(&id).is_some_and(|p| p.unmeasured) => {
            orders::discard(kitchen, id, DiscardReason::Stale, true)
        }
        Outcome::Succeeded(_) if burning::was_unloaded_too_late(kitchen, id, attempt) => {
            orders::discard(kitchen, id, DiscardReason::Burnt, true)
        }
        Outcome::Succeeded(_) => unloaded(kitchen, attempt, gripper),
        _ if kitchen.devices.holds(&gripper, id) && burning::was_unloaded_too_late(kitchen, id, attempt) => {
            orders::discard(kitchen, id, DiscardReason::Burnt, true)
        }
        Outcome::Vanished(_) if is_stranded(kitchen, &gripper, id) => {
            orders::discard(kitchen, id, DiscardReason::Lost, true)
        }
        _ if kitchen.devices.holds(&gripper, id) => unloaded(kitchen, attempt, gripper),
        Outcome::NotStarted(_) => leave_in_oven(kitchen, id),
        Outcome::Failed(_) | Outcome::Vanished(_) if still_inside => leave_in_oven(kitchen, id),
        Outcome::Failed(_) | Outcome::Vanished(_) => orders::discard(kitchen, id, DiscardReason::Dropped, true),
    }
}

/// Returns true if the robot picked up the pizza and is now lost or stuck. In that case, the order must not wait for the robot to
/// recover.
fn is_stranded(kitchen: &Kitchen, gripper: &Place, id: PizzaId) -> bool {
    let is_gone = kitchen.devices.get(&gripper.device).is_some_and(|d| matches!(d.life, Life::Lost | Life::Stuck));
    is_gone && kitchen.devices.holds(gripper, id)
}

fn unloaded(kitchen: &mut Kitchen, unload: &Attempt, gripper: Place) {
    let id = unload.id.task.pizza;
    kitchen.pizzas.move_to_gripper(id, gripper);
    kitchen.pizzas.note_left_oven(id, unload.ended_at(kitchen.now()));
    if orders::apply_pizza_input(kitchen, id, Input::UnloadDone) {
        open_gate(kitchen, id, Job::InspectBake);
    }
}

/// Leaves a pizza in its oven after a failed unload. If the pizza's window ended during the unload, discards the pizza as burnt.
fn leave_in_oven(kitchen: &mut Kitchen, id: PizzaId) {
    if kitchen.pizzas.get(&id).is_some_and(|p| p.burn_at.is_none()) {
        return orders::discard(kitchen, id, DiscardReason::Burnt, true);
    }
    orders::apply_pizza_input(kitchen, id, Input::UnloadAbandoned);
}

fn after_finish(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let id = attempt.id.task.pizza;
    match outcome {
        Outcome::Succeeded(_) => {
            kitchen.pizzas.set_custody(id, Custody::Counter);
            if orders::apply_pizza_input(kitchen, id, Input::FinishDone) {
                open_gate(kitchen, id, Job::InspectFinish);
            }
        }
        Outcome::NotStarted(_) if attempt.id.number >= TRIES_MAX => {
            orders::discard(kitchen, id, DiscardReason::Dropped, true)
        }
        Outcome::NotStarted(_) => {
            orders::apply_pizza_input(kitchen, id, Input::FinishAbandoned);
        }
        Outcome::Failed(_) | Outcome::Vanished(_) => orders::discard(kitchen, id, DiscardReason::Dropped, true),
    }
}

/// Makes a pizza wait for the inspection `job`, if its recipe calls for that inspection.
fn open_gate(kitchen: &mut Kitchen, id: PizzaId, job: Job) {
    let Some(recipe) = kitchen.pizzas.get(&id).and_then(|p| kitchen.recipes.for_pizza(p)) else { return };
    if super::gates::gate_of(recipe, job) != Gate::None {
        kitchen.pizzas.open_gate(id, job, kitchen.now());
    }
}

fn after_inspection(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let verdict = match outcome {
        Outcome::Succeeded(code) if code == "PASS" => Some(Verdict::Pass),
        Outcome::Succeeded(code) if code == "FAIL" => Some(Verdict::Fail),
        Outcome::Succeeded(_) => Some(Verdict::Unsure),
        // The verdict was lost, and may have been a rejection. Remake the pizza instead of asking a person, because the pizza would
        // block a gripper until the person decided.
        Outcome::Vanished(_) => {
            return orders::discard(kitchen, attempt.id.task.pizza, DiscardReason::VerdictLost, true);
        }
        Outcome::Failed(_) | Outcome::NotStarted(_) => None,
    };
    gates::record_verdict(kitchen, attempt.id.task.pizza, attempt.id.task.job, verdict, attempt.photo.clone());
}

/// Cancels the bake for a pizza that the robot is still holding. Once the bake attempt has ended, the load is abandoned as well.
pub(crate) fn abandon_bake(kitchen: &mut Kitchen, id: PizzaId) {
    match kitchen.attempts.latest(id, Job::Bake).map(|a| a.id) {
        Some(bake) => outcome::request_cancel(kitchen, bake),
        None => abandon_load(kitchen, id),
    }
}

/// Abandons a load because the oven is not going to bake the pizza. If the robot has already been told to load the pizza, cancels the
/// load and waits for the attempt to end. Otherwise, the pizza stays in the robot's gripper.
fn abandon_load(kitchen: &mut Kitchen, id: PizzaId) {
    if let Some(load) = kitchen.attempts.latest(id, Job::Load).map(|a| a.id) {
        outcome::request_cancel(kitchen, load);
        return devices::mark_hung_load_unknown(kitchen, id);
    }
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let on_robot = matches!(pizza.custody, Custody::On(_));
    if !on_robot {
        return orders::discard(kitchen, id, DiscardReason::BakeFailed, true);
    }
    kitchen.pizzas.cancel_reservation(id);
    orders::apply_pizza_input(kitchen, id, Input::LoadAbandoned);
}
