//! API representation of incidents and their resolutions.

use brigade_api::kitchen::photo::PhotoView;
use brigade_kitchen::people::incident::{Incident, Question};
use brigade_kitchen::{Decision, Escalation, Kitchen, Millis, Misfit, Place, Stranded, Uncontrolled};

use super::time::{rfc3339, until};
use crate::headline::allergies::name_allergy;
use crate::headline::question::{describe_question_at, write_prompt};
use crate::headline::reach::write_cleared_prompt;

pub use brigade_api::kitchen::incident::{AnswerView, DecisionBody, DecisionWord, EscalationView, IncidentView};

pub fn describe_incident(incident: &Incident, kitchen: &Kitchen, now: Millis) -> IncidentView {
    let mut view = describe_plainly(incident, kitchen, now);
    view.message = name_allergy(view.message, &incident.question, kitchen);
    view
}

/// Like `describe_incident`, for a viewer.
pub(crate) fn describe_incident_without_guest(incident: &Incident, kitchen: &Kitchen, now: Millis) -> IncidentView {
    // The kitchen finds an order's number by the whole question.
    let message = describe_plainly(incident, kitchen, now).message;
    IncidentView { message, ..describe_plainly(&incident.without_guest(), kitchen, now) }
}

fn describe_plainly(incident: &Incident, kitchen: &Kitchen, now: Millis) -> IncidentView {
    let mut view = IncidentView {
        id: incident.id,
        kind: kind(&incident.question).to_owned(),
        question: write_cleared_prompt(&incident.question, kitchen),
        message: describe_question_at(&incident.question, kitchen, now),
        blocks_device: incident.question.blocks_device(),
        decisions: incident.question.decisions().iter().map(ToString::to_string).collect(),
        pizza: None,
        order: None,
        orders: Vec::new(),
        recipe: None,
        recipes: Vec::new(),
        words: Vec::new(),
        station: incident.question.find_obstructed_station().map(ToString::to_string),
        needs_claim: incident.needs_claim(),
        device: None,
        ingredient: None,
        devices: Vec::new(),
        lane: None,
        photo: match (&incident.question, &incident.photo) {
            (Question::JudgePizza { pizza, .. }, Some(photo)) => Some(PhotoView::of(*pizza, photo)),
            _ => None,
        },
        raised_at: rfc3339(incident.raised_wall),
        raised_ago_ms: until(now, incident.raised_at),
        decides_itself_in_ms: incident.decides_itself_at.map(|at| until(at, now)),
        open: incident.answer.is_none(),
        answer: incident.answer.as_ref().map(|a| AnswerView {
            decision: brigade_kitchen::render_text(&a.decision),
            actor: a.actor.clone(),
            reason: a.reason.clone(),
        }),
    };
    set_subject(&mut view, &incident.question);
    if view.open { view } else { remove_clearance(view, incident) }
}

/// Removes the statement about the robots. It does not apply to a closed incident, and a replica that is cut off can't make it.
pub(crate) fn remove_clearance(mut view: IncidentView, incident: &Incident) -> IncidentView {
    if incident.question.find_station().is_some() {
        view.question = write_prompt(&incident.question);
        view.message.values.remove("variant");
    }
    view
}

fn set_subject(view: &mut IncidentView, question: &Question) {
    match question {
        Question::WhereIsPizza { pizza }
        | Question::JudgePizza { pizza, .. }
        | Question::RemoveFromCounter { pizza } => view.pizza = Some(pizza.to_string()),
        Question::ItemFails { order, pizza, .. } | Question::BakeUnconfirmed { order, pizza } => {
            (view.pizza, view.order) = (Some(pizza.to_string()), Some(order.to_string()));
        }
        Question::ClearLane { place } => {
            (view.device, view.lane) = (Some(place.device.to_string()), Some(place.lane));
        }
        Question::SlotDisputed { pizza, place, .. }
        | Question::RemoveFromOven { pizza, place }
        | Question::PizzaTakenOut { pizza, place } => {
            view.pizza = Some(pizza.to_string());
            (view.device, view.lane) = (Some(place.device.to_string()), Some(place.lane));
        }
        Question::TwinDevices { device }
        | Question::ObeysAnotherController { device, .. }
        | Question::PizzaFell { device }
        | Question::RobotInTheWay { robot: device, .. }
        | Question::ColdOven { device }
        | Question::NoTemperature { device }
        | Question::Cleaning { device, .. }
        | Question::EmergencyStop { device, .. } => view.device = Some(device.to_string()),
        Question::DevicesUncontrolled { devices, .. } | Question::AllClear { robots: devices } => {
            view.devices = devices.iter().map(ToString::to_string).collect()
        }
        Question::Refill(refill) => {
            view.ingredient = Some(refill.ingredient.to_string());
            view.device = refill.device.as_ref().map(ToString::to_string);
        }
        Question::OrderOverdue { order }
        | Question::HoldingLimit { order, .. }
        | Question::AllergenServed { order, .. }
        | Question::AllergyConflict { order, .. } => view.order = Some(order.to_string()),
        Question::AllergyUnread { order, words } => {
            view.order = Some(order.to_string());
            view.words = words.iter().cloned().collect();
            // A client that does not know `words` must still show them.
            if !words.is_empty() {
                view.question += &format!(". They wrote: {}", view.words.join(" | "));
            }
        }
        Question::NoOven(Stranded { recipe, cause, orders }) => {
            (view.recipe, view.orders) = (Some(recipe.to_string()), orders.iter().map(ToString::to_string).collect());
            if let Misfit::Conveyor { oven, .. } = cause {
                view.device = Some(oven.to_string());
            }
        }
        Question::AllergenAdded(added) => {
            view.recipes = added.recipes.iter().map(ToString::to_string).collect();
            view.orders = added.orders.keys().map(ToString::to_string).collect();
        }
        Question::PrecautionKept(kept) => view.recipes = kept.by.iter().map(|list| list.recipe.to_string()).collect(),
        Question::AllergenRemoved(removed) => view.recipe = removed.from.first().map(|list| list.recipe.to_string()),
        Question::AnotherCluster { .. } | Question::MenuRestored { .. } => {}
    }
}

fn kind(question: &Question) -> &'static str {
    match question {
        Question::WhereIsPizza { .. } => "where_is_pizza",
        Question::ClearLane { .. } => "clear_lane",
        Question::JudgePizza { .. } => "judge_pizza",
        Question::ItemFails { .. } => "item_fails",
        Question::TwinDevices { .. } => "twin_devices",
        Question::ObeysAnotherController { .. } => "obeys_another_controller",
        Question::DevicesUncontrolled { cause: Uncontrolled::Foreign { .. }, .. } => "obeys_another_controller",
        Question::DevicesUncontrolled { cause: Uncontrolled::Deaf, .. } => "ignores_instructions",
        Question::AnotherCluster { .. } => "another_cluster",
        Question::EmergencyStop { .. } => "emergency_stop",
        Question::RemoveFromCounter { .. } => "remove_from_counter",
        Question::SlotDisputed { .. } => "slot_disputed",
        Question::RemoveFromOven { .. } => "remove_from_oven",
        Question::Refill(_) => "refill",
        Question::PizzaFell { .. } => "pizza_fell",
        Question::ColdOven { .. } => "cold_oven",
        Question::RobotInTheWay { .. } => "robot_in_the_way",
        Question::OrderOverdue { .. } => "order_overdue",
        Question::NoOven(_) => "no_oven",
        Question::HoldingLimit { .. } => "holding_limit",
        Question::Cleaning { .. } => "cleaning",
        Question::AllergenRemoved(_) => "allergen_removed",
        Question::MenuRestored { .. } => "menu_restored",
        Question::AllergyConflict { .. } => "allergy_conflict",
        Question::AllergenAdded(_) => "allergen_added",
        Question::AllergyUnread { .. } => "allergy_unread",
        Question::AllergenServed { .. } => "allergen_served",
        Question::PizzaTakenOut { .. } => "pizza_taken_out",
        Question::BakeUnconfirmed { .. } => "bake_unconfirmed",
        Question::NoTemperature { .. } => "no_temperature",
        Question::PrecautionKept(_) => "precaution_kept",
        Question::AllClear { .. } => "all_clear",
    }
}

/// Returns the decision. Returns None if `place` is missing for `on_device`, or if it is given for another
/// decision.
pub(crate) fn read_decision(body: &DecisionBody) -> Option<Decision> {
    let place = body.place.clone().map(|p| Place { device: p.device, lane: p.lane });
    match (body.decision, place) {
        (DecisionWord::OnDevice, Some(place)) => Some(Decision::OnDevice { place }),
        (DecisionWord::OnDevice, None) => None,
        (_, Some(_)) => None,
        (DecisionWord::PizzaGone, None) => Some(Decision::PizzaGone),
        (DecisionWord::LaneClear, None) => Some(Decision::LaneClear),
        (DecisionWord::Good, None) => Some(Decision::Good),
        (DecisionWord::Bad, None) => Some(Decision::Bad),
        (DecisionWord::Retry, None) => Some(Decision::Retry),
        (DecisionWord::GiveUp, None) => Some(Decision::GiveUp),
        (DecisionWord::Resolved, None) => Some(Decision::Resolved),
        (DecisionWord::TakeOver, None) => Some(Decision::TakeOver),
        (DecisionWord::HandOut, None) => Some(Decision::HandOut),
        (DecisionWord::Remake, None) => Some(Decision::Remake),
        (DecisionWord::WriteOff, None) => Some(Decision::WriteOff),
        (DecisionWord::Cleaned, None) => Some(Decision::Cleaned),
        (DecisionWord::Keep, None) => Some(Decision::Keep),
        (DecisionWord::Remove, None) => Some(Decision::Remove),
    }
}

pub fn describe_escalation(id: u64, escalation: &Escalation, now: Millis) -> EscalationView {
    EscalationView {
        id,
        device: escalation.device.to_string(),
        failures: escalation.failures,
        within_ms: escalation.within_ms,
        at: rfc3339(escalation.wall),
        ago_ms: until(now, escalation.at),
    }
}
