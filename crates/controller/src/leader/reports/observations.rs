//! Converts a camera's `obs` message into an observation for the log. Called by `intake`.

use brigade_kitchen::{Action, DeviceId, Job, Kitchen, Observation, PizzaId, Verdict};
use brigade_protocol as protocol;

/// Returns the observation to record, or None if the message can't affect any pizza.
pub(in crate::leader) fn read(
    kitchen: &Kitchen,
    camera: &DeviceId,
    seen: &protocol::Observation,
) -> Option<Observation> {
    let can_inspect = kitchen.device(camera).is_some_and(|device| device.facts.can(Action::Inspect));
    if !can_inspect || seen.verdict == Verdict::Pass {
        return None;
    }
    let (pizza, verdict) = match seen.pizza.as_ref().and_then(|id| id.as_str().parse().ok()) {
        Some(pizza) => (pizza, seen.verdict),
        None => (find_pizza_at_station(kitchen, seen)?, Verdict::Unsure),
    };
    let job = seen.step.as_ref().and_then(|step| match step.as_str() {
        "prep" => Some(Job::InspectPrep),
        "bake" => Some(Job::InspectBake),
        "finish" => Some(Job::InspectFinish),
        _ => None,
    });
    Some(Observation { pizza, job, verdict, ago_ms: seen.ago_ms })
}

/// Returns the pizza that the observed station holds. Returns None if there are several, because any of them could be meant.
fn find_pizza_at_station(kitchen: &Kitchen, seen: &protocol::Observation) -> Option<PizzaId> {
    let mut pizzas =
        kitchen.pizzas().filter(|p| p.place().is_some_and(|at| at.device.as_str() == seen.station.as_str()));
    pizzas.next().filter(|_| pizzas.next().is_none()).map(|pizza| pizza.id)
}
