//! Acts on what a camera sees outside an inspection task.
//!
//! A rejection remakes the pizza, unless an inspection of the same step has passed it since. A doubt leads to an inspection.

use serde::{Deserialize, Serialize};

use super::gates;
use crate::message::Denial;
use crate::orders::order;
use crate::orders::pizza::Judgement;
use crate::{Action, Archive, DeviceId, Job, Kitchen, Millis, OrderStatus, Pizza, PizzaId, PizzaState, Question};
use crate::{Refusal, Reply, Standing, Verdict, people};

/// A camera's verdict on a pizza, given without an instruction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observation {
    pub pizza: PizzaId,
    /// The inspection that covers the observed step. If None, the step follows from the pizza's state.
    pub job: Option<Job>,
    pub verdict: Verdict,
    /// Age of the observation when it was proposed.
    pub ago_ms: Millis,
}

pub(crate) fn record_observation(
    kitchen: &mut Kitchen,
    camera: &DeviceId,
    observation: &Observation,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let camera = kitchen.devices.get(camera).ok_or_else(|| Refusal::UnknownDevice { device: camera.clone() })?;
    if !camera.facts.can(Action::Inspect) || !matches!(camera.standing, Standing::Adopted | Standing::Draining) {
        return Ok(Reply::Unchanged);
    }
    let Some(pizza) = kitchen.pizzas.get(&observation.pizza) else {
        return Ok(recall_pizza(kitchen, observation, archive));
    };
    let Some(job) = find_open_inspection(kitchen, pizza, observation) else { return Ok(Reply::Unchanged) };
    let (id, verdict) = (pizza.id, observation.verdict);
    let is_awaited = pizza.gate.as_ref().is_some_and(|gate| gate.job == job && gate.incident.is_none());
    let can_wait = pizza.gate.is_none() && gates::waits_for_verdict(pizza.state) && job == find_last_inspection(pizza);
    kitchen.pizzas.add_judgement(id, Judgement { job, verdict: Some(verdict), at: kitchen.now(), photo: None });
    match verdict {
        // The result of the inspection overrides the observation. Without a result, the rejection stands.
        Verdict::Fail if is_awaited => {}
        Verdict::Fail => gates::reject(kitchen, id, job),
        Verdict::Unsure if can_wait => kitchen.pizzas.open_gate(id, job, kitchen.now()),
        Verdict::Unsure | Verdict::Pass => {}
    }
    Ok(Reply::Done)
}

/// Returns the inspection that the observation is about, or None if the observation adds nothing.
fn find_open_inspection(kitchen: &Kitchen, pizza: &Pizza, observation: &Observation) -> Option<Job> {
    let job = observation.job.filter(|job| job.action() == Action::Inspect).unwrap_or(find_last_inspection(pizza));
    let is_known = pizza.judgements.iter().any(|known| known.job == job && known.verdict == Some(observation.verdict));
    let is_moot = observation.verdict == Verdict::Pass || is_overridden(kitchen, pizza, job, observation);
    // A rejection that is seen again after a passed inspection is new.
    let is_repeated = is_known && (observation.verdict == Verdict::Unsure || gates::is_rejected(pizza, job));
    (pizza.state != PizzaState::Queued && !is_moot && !is_repeated).then_some(job)
}

/// Returns true if an inspection of the same step has passed the pizza since it was observed.
fn is_overridden(kitchen: &Kitchen, pizza: &Pizza, job: Job, observation: &Observation) -> bool {
    let seen_at = kitchen.now().saturating_sub(observation.ago_ms);
    pizza.judgements.iter().any(|known| known.job == job && known.verdict == Some(Verdict::Pass) && known.at > seen_at)
}

/// Returns the inspection for the last step that the pizza has reached.
fn find_last_inspection(pizza: &Pizza) -> Job {
    use PizzaState as S;
    match pizza.state {
        S::Queued | S::Prepping | S::Prepped | S::Loading => Job::InspectPrep,
        S::Baking | S::Baked | S::Unloading | S::Unloaded | S::Shelved | S::Uncertain => Job::InspectBake,
        S::Finishing | S::Finished | S::Packed => Job::InspectFinish,
    }
}

/// Asks a person to take a rejected pizza off the counter if its order is already complete.
fn recall_pizza(kitchen: &mut Kitchen, observation: &Observation, archive: &dyn Archive) -> Reply {
    let question = Question::RemoveFromCounter { pizza: observation.pizza };
    let ended = order::find_archived_by_number(archive, observation.pizza.order);
    let served = ended.filter(|ended| matches!(ended.order.status, OrderStatus::Ready | OrderStatus::Collected));
    let is_rejected = |pizza: &Pizza| {
        let job = observation.job.unwrap_or(Job::InspectFinish);
        pizza.id == observation.pizza
            && observation.verdict == Verdict::Fail
            && !is_overridden(kitchen, pizza, job, observation)
    };
    let is_new = kitchen.incidents.values().all(|incident| incident.question != question);
    if !is_new || !served.is_some_and(|ended| ended.pizzas.iter().any(is_rejected)) {
        return Reply::Unchanged;
    }
    people::raise_incident(kitchen, question, None);
    Reply::Done
}
