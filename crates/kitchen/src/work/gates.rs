//! Runs camera inspections. After a step, the pizza waits at a gate for a camera's verdict. If no verdict arrives, the recipe determines
//! whether a person decides or the pizza continues unverified.

use super::outbox::Params;
use super::{opening, outcome};
use crate::devices::device::Device;
use crate::event::Event;
use crate::ids::PizzaId;
use crate::message::{DeviceFault, Ending};
use crate::orders::pizza::{DiscardReason, Input, Judgement, Pizza, PizzaState, Place};
use crate::people::incident::Question;
use crate::recipe::{Gate, Recipe};
use crate::report::{AttemptId, Job, TaskId, TaskReport, TaskState};
use crate::vocabulary::Verdict;
use crate::{Action, Kitchen, Photo, devices, orders, people, schedule};

/// Maximum number of inconclusive inspections per step.
const INSPECTIONS_MAX: u8 = 2;

/// Returns the recipe's gate setting for an inspection job.
pub(super) fn gate_of(recipe: &Recipe, job: Job) -> Gate {
    match job {
        Job::InspectPrep => recipe.gates.prep,
        Job::InspectBake => recipe.gates.bake,
        Job::InspectFinish => recipe.gates.finish,
        Job::Prep
        | Job::Pick
        | Job::Load
        | Job::Bake
        | Job::Unload
        | Job::Shelve
        | Job::Fetch
        | Job::Finish
        | Job::Discard => Gate::None,
    }
}

/// Returns the name that cameras use for the inspected step.
fn stage_of(job: Job) -> &'static str {
    match job {
        Job::InspectPrep => "prep",
        Job::InspectBake => "bake",
        Job::InspectFinish => "finish",
        Job::Prep
        | Job::Pick
        | Job::Load
        | Job::Bake
        | Job::Unload
        | Job::Shelve
        | Job::Fetch
        | Job::Finish
        | Job::Discard => "",
    }
}

/// The only states in which a pizza waits for a verdict.
const WAITING_STATES: [PizzaState; 3] = [PizzaState::Prepped, PizzaState::Unloaded, PizzaState::Finished];

pub(super) fn waits_for_verdict(state: PizzaState) -> bool {
    WAITING_STATES.contains(&state)
}

/// Returns true if a camera has observed a defect after this step, and no inspection has passed the pizza since.
pub(super) fn is_rejected(pizza: &Pizza, job: Job) -> bool {
    let mut verdicts = pizza.judgements.iter().filter(|known| known.job == job).filter_map(|known| known.verdict);
    verdicts.rfind(|verdict| *verdict != Verdict::Unsure) == Some(Verdict::Fail)
}

/// Starts inspections for pizzas that are waiting for a verdict. Releases finished pizzas that need no further inspection.
pub(crate) fn pass_gates(kitchen: &mut Kitchen) {
    for id in &kitchen.pizzas.ids_in(&WAITING_STATES) {
        let Some(pizza) = kitchen.pizzas.get(id) else { continue };
        match &pizza.gate {
            Some(_) if super::stopped::stranded_food::is_out_of_sight(kitchen, pizza) => {}
            Some(gate) if kitchen.attempts.latest(*id, gate.job).is_none() && gate.incident.is_none() => {
                let pizza = pizza.clone();
                start_inspection(kitchen, &pizza);
            }
            Some(_) => {}
            None if pizza.state == PizzaState::Finished => release(kitchen, *id),
            None => {}
        }
    }
}

fn start_inspection(kitchen: &mut Kitchen, pizza: &Pizza) {
    let Some(gate) = &pizza.gate else { return };
    let sees = |d: &&Device| {
        d.facts.can(Action::Inspect)
            && (d.facts.stages.is_empty() || d.facts.stages.iter().any(|s| s == stage_of(gate.job)))
    };
    let free = kitchen.devices.values().filter(sees).find_map(|d| {
        let lane = schedule::may_begin(kitchen, d).then(|| d.free_lane()).flatten()?;
        Some((
            Place { device: d.id.clone(), lane },
            d.facts.actions.iter().find(|a| a.action == Action::Inspect)?.typ_ms,
        ))
    });
    if let Some((camera, ms)) = free {
        let params = Params {
            ms,
            recipe: Some(pizza.recipe.to_string()),
            station: station_of(kitchen, pizza),
            stage: Some(stage_of(gate.job).to_owned()),
            ..Params::default()
        };
        let start = opening::build_start(kitchen, gate.job, vec![camera], params);
        opening::open_attempt(kitchen, pizza.id, start);
    } else if !kitchen.devices.values().filter(sees).any(|d| d.is_up() && !d.keeps_refusing()) {
        // No camera is available. Don't wait for one, because the pizza would tie up a gripper that is needed to unload the ovens.
        handle_missing_verdict(kitchen, pizza.id);
    }
}

/// Returns the lane that a camera must inspect. This is normally the lane that holds the pizza. For a packed pizza, it is the lane of
/// the robot that packed it.
fn station_of(kitchen: &Kitchen, pizza: &Pizza) -> Option<Place> {
    if let Some(place) = pizza.place() {
        return Some(place.clone());
    }
    let packed_by = pizza.history.iter().rev().find(|a| a.job == Job::Finish).map(|a| a.device.clone())?;
    let lane = *kitchen.devices.get(&packed_by)?.lanes.keys().next()?;
    Some(Place { device: packed_by, lane })
}

/// Records the verdict of an inspection. `verdict` is None if the inspection ended without one.
pub(crate) fn record_verdict(
    kitchen: &mut Kitchen,
    id: PizzaId,
    job: Job,
    verdict: Option<Verdict>,
    photo: Option<Photo>,
) {
    let at = kitchen.now();
    let is_late = kitchen.pizzas.get(&id).is_some_and(|p| p.gate.as_ref().is_none_or(|g| g.job != job));
    if is_late && verdict == Some(Verdict::Fail) {
        return reject(kitchen, id, job);
    }
    let Some(looks) = kitchen.pizzas.count_inspection(id, job) else { return };
    let is_referred = photo.as_ref().is_some_and(|photo| photo.review);
    kitchen.pizzas.add_judgement(id, Judgement { job, verdict, at, photo });
    match verdict {
        Some(Verdict::Pass) => close_gate(kitchen, id),
        Some(Verdict::Fail) => reject(kitchen, id, job),
        Some(Verdict::Unsure) if is_referred => ask_for_verdict(kitchen, id, job),
        Some(Verdict::Unsure) | None if looks >= INSPECTIONS_MAX => handle_missing_verdict(kitchen, id),
        Some(Verdict::Unsure) | None => {}
    }
}

/// Accepts a camera's FAIL verdict even if the kitchen has already ended the inspection. This keeps a rejected pizza from reaching a
/// customer. An inspection can end early if the kitchen assumes that the camera has rebooted, or if two cameras have the same ID.
pub(crate) fn accept_late_rejection(kitchen: &mut Kitchen, task: &TaskReport) {
    let TaskId { pizza, job } = task.attempt.task;
    let is_rejection = job.action() == Action::Inspect && task.state == TaskState::Finished && task.code == "FAIL";
    if is_rejection {
        record_verdict(kitchen, pizza, job, Some(Verdict::Fail), task.photo.clone());
    }
}

/// Remakes a pizza after one of its steps has failed inspection. A failure is recorded for the device that performed the step.
pub(super) fn reject(kitchen: &mut Kitchen, id: PizzaId, job: Job) {
    let done_by = match job {
        Job::InspectPrep => Job::Prep,
        Job::InspectBake => Job::Bake,
        _ => Job::Finish,
    };
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let culprit = pizza.history.iter().rev().find(|a| a.job == done_by).map(|a| a.device.clone());
    if let Some(culprit) = culprit {
        kitchen.pizzas.note_failure_on(id, &culprit);
        crate::journal::blame_device(kitchen, &culprit);
        let fault = DeviceFault::JudgedBad { pizza: id, job: done_by };
        devices::record_failure(kitchen, &culprit, fault, Some((id.order, id.item)));
    }
    orders::discard(kitchen, id, DiscardReason::JudgedBad, true);
}

/// Handles an inspection that produced no verdict. Depending on the recipe, the pizza either continues unverified or is inspected by a
/// person.
pub(super) fn handle_missing_verdict(kitchen: &mut Kitchen, id: PizzaId) {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let Some(gate) = pizza.gate.clone() else { return };
    if is_rejected(pizza, gate.job) {
        return reject(kitchen, id, gate.job);
    }
    let required = kitchen.recipes.for_pizza(pizza).is_some_and(|r| gate_of(r, gate.job) == Gate::Required);
    if let Some(look) = kitchen.attempts.latest(id, gate.job).map(|a| a.id) {
        outcome::request_cancel(kitchen, look);
    }
    if !required {
        kitchen.pizzas.add_judgement(id, Judgement { job: gate.job, verdict: None, at: kitchen.now(), photo: None });
        kitchen.event(Event::Unverified { pizza: id, step: stage_of(gate.job).to_owned() });
        close_gate(kitchen, id);
    } else {
        ask_for_verdict(kitchen, id, gate.job);
    }
}

/// Asks a person to judge a pizza, unless that question is already open.
fn ask_for_verdict(kitchen: &mut Kitchen, id: PizzaId, job: Job) {
    if kitchen.pizzas.get(&id).and_then(|pizza| pizza.gate.as_ref()).is_some_and(|gate| gate.incident.is_none()) {
        let incident = people::raise_incident(kitchen, Question::JudgePizza { pizza: id, job }, None);
        kitchen.pizzas.await_manual_verdict(id, incident);
    }
}

fn close_gate(kitchen: &mut Kitchen, id: PizzaId) {
    if let Some(incident) = kitchen.pizzas.close_gate(id).and_then(|gate| gate.incident) {
        people::close_incident(kitchen, incident, Ending::PizzaJudged);
    }
    if kitchen.pizzas.get(&id).is_some_and(|p| p.state == PizzaState::Finished) {
        release(kitchen, id);
    }
}

/// Releases a packed pizza, so that it can be handed over to the customer. A pizza is not released until all of its inspections have
/// ended, because a verdict may arrive late.
fn release(kitchen: &mut Kitchen, id: PizzaId) {
    let is_look = |attempt: &AttemptId| attempt.task.job.action() == Action::Inspect;
    if !kitchen.attempts.ids_of(id).iter().any(is_look) {
        orders::apply_pizza_input(kitchen, id, Input::Released);
    }
}
