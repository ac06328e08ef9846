//! API representation of incidents and their resolutions.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_api::kitchen::photo::PhotoView;
use brigade_kitchen::incident::{Incident, Question};
use brigade_kitchen::{Decision, Escalation, Kitchen, Lane, Millis, Misfit, Place, Stranded, Uncontrolled};
use brigade_web::Message;

use super::time::{rfc3339, until};
use super::words::QuestionWord;
use crate::headline::question::{describe_question_at, write_prompt};
use crate::headline::reach::write_cleared_prompt;

pub use brigade_api::kitchen::incident::{AnswerView, DecisionWord, PlaceBody};

brigade_api::define_incident_views! {
    /// The dishes that have gained an allergen, or kept a precaution.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub recipes: Vec<String>,
    /// The guest's words that a person must read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub words: Vec<String>,
    /// The oven, shelf or device at which a pizza, an object or an arm is in the way.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub station: Option<String>,
    /// True if a person must claim the incident before they reach in. Present only in a guarded cell.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub needs_claim: bool,
}

impl IncidentView {
    pub fn of(incident: &Incident, kitchen: &Kitchen, now: Millis) -> Self {
        let mut view = Self {
            id: incident.id,
            kind: kind(&incident.question),
            question: write_cleared_prompt(&incident.question, kitchen),
            message: describe_question_at(&incident.question, kitchen, now),
            blocks_device: incident.question.blocks_device(),
            decisions: incident.question.decisions(),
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
        view.set_subject(&incident.question);
        if view.open { view } else { view.without_clearance(incident) }
    }

    /// Removes the statement about the robots. It does not apply to a closed incident, and a replica that is cut off can't make it.
    pub(crate) fn without_clearance(mut self, incident: &Incident) -> Self {
        if incident.question.find_station().is_some() {
            self.question = write_prompt(&incident.question);
            self.message.values.remove("variant");
        }
        self
    }

    fn set_subject(&mut self, question: &Question) {
        match question {
            Question::WhereIsPizza { pizza }
            | Question::JudgePizza { pizza, .. }
            | Question::RemoveFromCounter { pizza } => self.pizza = Some(pizza.to_string()),
            Question::ItemFails { order, pizza, .. } | Question::BakeUnconfirmed { order, pizza } => {
                (self.pizza, self.order) = (Some(pizza.to_string()), Some(order.to_string()));
            }
            Question::ClearLane { place } => {
                (self.device, self.lane) = (Some(place.device.to_string()), Some(place.lane));
            }
            Question::SlotDisputed { pizza, place, .. }
            | Question::RemoveFromOven { pizza, place }
            | Question::PizzaTakenOut { pizza, place } => {
                self.pizza = Some(pizza.to_string());
                (self.device, self.lane) = (Some(place.device.to_string()), Some(place.lane));
            }
            Question::TwinDevices { device }
            | Question::ObeysAnotherController { device, .. }
            | Question::PizzaFell { device }
            | Question::RobotInTheWay { robot: device, .. }
            | Question::ColdOven { device }
            | Question::NoTemperature { device }
            | Question::Cleaning { device, .. }
            | Question::EmergencyStop { device, .. } => self.device = Some(device.to_string()),
            Question::DevicesUncontrolled { devices, .. } | Question::AllClear { robots: devices } => {
                self.devices = devices.iter().map(ToString::to_string).collect()
            }
            Question::Refill(refill) => {
                self.ingredient = Some(refill.ingredient.to_string());
                self.device = refill.device.as_ref().map(ToString::to_string);
            }
            Question::OrderOverdue { order }
            | Question::HoldingLimit { order, .. }
            | Question::AllergenServed { order, .. }
            | Question::AllergyConflict { order, .. } => self.order = Some(order.to_string()),
            Question::AllergyUnread { order, words } => {
                self.order = Some(order.to_string());
                self.words = words.iter().cloned().collect();
                // A client that does not know `words` must still show them.
                self.question += &format!(". They wrote: {}", self.words.join(" | "));
            }
            Question::NoOven(Stranded { recipe, cause, orders }) => {
                (self.recipe, self.orders) =
                    (Some(recipe.to_string()), orders.iter().map(ToString::to_string).collect());
                if let Misfit::Conveyor { oven, .. } = cause {
                    self.device = Some(oven.to_string());
                }
            }
            Question::AllergenAdded(added) => {
                self.recipes = added.recipes.iter().map(ToString::to_string).collect();
                self.orders = added.orders.keys().map(ToString::to_string).collect();
            }
            Question::PrecautionKept(kept) => {
                self.recipes = kept.by.iter().map(|list| list.recipe.to_string()).collect()
            }
            Question::AllergenRemoved(removed) => {
                self.recipe = removed.from.first().map(|list| list.recipe.to_string())
            }
            Question::AnotherCluster { .. } | Question::MenuRestored { .. } => {}
        }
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

brigade_api::define_decision_body!();

impl DecisionBody {
    /// Returns the decision. Returns None if `place` is missing for `on_device`, or if it is given for another
    /// decision.
    pub fn decision(&self) -> Option<Decision> {
        let place = self.place.clone().map(|p| Place { device: p.device, lane: p.lane });
        match (self.decision, place) {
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
}

impl EscalationView {
    pub fn of(id: u64, escalation: &Escalation, now: Millis) -> Self {
        Self {
            id,
            device: escalation.device.to_string(),
            failures: escalation.failures,
            within_ms: escalation.within_ms,
            at: rfc3339(escalation.wall),
            ago_ms: until(now, escalation.at),
        }
    }
}
