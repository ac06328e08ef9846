//! Frozen wording of incidents.

use crate::disputes::Claim;
use crate::menu::{Refill, Urgency};
use crate::{ClusterId, DeviceId, PizzaId, Place, Question, Rival, Rules, Uncontrolled};

pub(super) fn word_question(question: &Question, rules: Rules) -> Option<String> {
    let is_early = !rules.rewords_incidents();
    Some(match question {
        Question::WhereIsPizza { pizza } => {
            format!("Where is pizza {pizza}? Decide: pizza_gone (it is remade), on_device (name the place)")
        }
        Question::ClearLane { place } if is_early => {
            format!("Something lies on {place}. Take it away, then decide: lane_clear")
        }
        Question::ClearLane { place } => format!("There is an object in {place}. Remove it, then decide: lane_clear"),
        Question::JudgePizza { pizza, job } => {
            format!("No camera judged {pizza} ({}). Decide: good, or bad (it is remade)", job.as_str())
        }
        Question::ItemFails { order, pizza, recipe } => {
            format!("{pizza} of order {order} ({recipe}) fails on different devices. Decide: retry, or give_up")
        }
        Question::TwinDevices { device } if is_early => format!(
            "Two devices answer to the id {device}. Switch one off, restart the other one, then decide: resolved"
        ),
        Question::TwinDevices { device } => {
            format!("Two devices have the ID {device}. Switch one off, restart the other one, then decide: resolved")
        }
        Question::ObeysAnotherController { device, seen } => format!(
            "{device} obeys another controller (epoch {seen}). Raise ours: set incarnation = {} in every node's configuration and restart; then decide: resolved",
            seen.incarnation() + 1
        ),
        Question::DevicesUncontrolled { devices, cause } => word_uncontrolled(devices, *cause),
        Question::AnotherCluster { own, rival, has_yielded } => word_rivalry(*own, *rival, *has_yielded),
        Question::EmergencyStop { device, zone } => format!(
            "{device} reported an emergency stop; zone {zone:?} is held. Reset it by hand, then decide: resolved"
        ),
        Question::RemoveFromCounter { pizza } if is_early => {
            format!("Pizza {pizza} is not for the customer. If it lies on the counter, bin it; then decide: resolved")
        }
        Question::RemoveFromCounter { pizza } => format!(
            "Pizza {pizza} is not for the customer. If it is on the counter, throw it away; then decide: resolved"
        ),
        Question::SlotDisputed { pizza, robot, place, claim } => word_dispute(*pizza, robot, place, *claim),
        Question::RemoveFromOven { pizza, place } => format!(
            "Pizza {pizza} was discarded and is still in {place}. If no robot takes it out, take it out by hand; then decide: lane_clear"
        ),
        Question::PizzaFell { device } => {
            format!("Pizzas may have fallen off conveyor {device}. Throw them away and clean up, then decide: resolved")
        }
        Question::Refill(refill) => word_refill(refill),
        _ => return None,
    })
}

pub(super) fn word_cause(cause: Uncontrolled) -> String {
    match cause {
        Uncontrolled::Foreign { cluster: Some(id), .. } => format!("another cluster (ID {id}) is in control"),
        Uncontrolled::Foreign { cluster: None, .. } => "another controller is in control".to_owned(),
        Uncontrolled::Deaf => "instructions don't arrive, or are not trusted".to_owned(),
    }
}

fn word_uncontrolled(devices: &[DeviceId], cause: Uncontrolled) -> String {
    const NAMED_MAX: usize = 12;
    let names = devices.iter().take(NAMED_MAX).map(DeviceId::as_str).collect::<Vec<_>>().join(", ");
    let more = if devices.len() > NAMED_MAX { " and others" } else { "" };
    let fact = format!("This cluster can't instruct {names}{more}: {}", word_cause(cause));
    match cause {
        Uncontrolled::Foreign { .. } => format!(
            "Which cluster is meant to run this kitchen? {fact}. If this one is a copy, stop it. Otherwise, stop the other one, then decide: take_over (resolved only checks again)"
        ),
        Uncontrolled::Deaf => {
            format!("{fact}. Check controller_keys and the brokers' access rules. This incident then closes itself")
        }
    }
}

fn word_rivalry(own: Option<ClusterId>, rival: Rival, has_yielded: bool) -> String {
    let advice = if has_yielded {
        "This one instructs no devices. If it is a copy, stop it. Otherwise, stop the other one, then decide: take_over (resolved only checks again)"
    } else {
        "This one keeps cooking. If the other one is a copy, stop it, then decide: resolved. Otherwise, stop this one"
    };
    let [own, other] = [own, rival.id].map(|id| id.map_or("no ID".to_owned(), |id| format!("ID {id}")));
    let node = rival.node;
    format!(
        "Which cluster is meant to run this kitchen: this one ({own}), or the other one on its brokers ({other}, node {node})? {advice}"
    )
}

fn word_dispute(pizza: PizzaId, robot: &DeviceId, place: &Place, claim: Claim) -> String {
    let conflict = match claim {
        Claim::PutIn => format!("{robot} put pizza {pizza} into {place}, but the oven detects nothing there"),
        Claim::Blocked => format!("{robot} ran into something in {place}, but the oven detects nothing there"),
        Claim::FoundNothing => format!("{robot} found nothing in {place}, but the oven detects pizza {pizza} there"),
    };
    format!("{conflict}. The slot is blocked. Check and empty it, then decide: lane_clear")
}

fn word_refill(refill: &Refill) -> String {
    let id = &refill.ingredient;
    let problem = match (&refill.device, refill.urgency) {
        (Some(device), Urgency::Low) => format!("{device} is running out of {id}"),
        (Some(device), Urgency::Out | Urgency::Short) => format!("{device} has run out of {id}"),
        (None, Urgency::Low) => format!("The kitchen is running out of {id}"),
        (None, Urgency::Out) => format!("The kitchen has no {id} left for new orders"),
        (None, Urgency::Short) => format!("The kitchen lacks {id} for accepted orders"),
    };
    let remedy = if refill.device.is_some() { "Refill its hopper" } else { "Refill it, or enter a delivery" };
    format!("{problem}. {remedy}. To dismiss this message, decide: resolved")
}
