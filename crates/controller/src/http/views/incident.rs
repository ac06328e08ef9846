//! API representation of incidents and their resolutions.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_kitchen::incident::{Incident, Question};
use brigade_kitchen::{Decision, DeviceId, Escalation, Kitchen, Lane, Millis, Misfit, Place, Stranded, Uncontrolled};
use brigade_protocol::Id;
use brigade_web::Message;

use super::time::{rfc3339, until};
use super::words::QuestionWord;
use crate::headline::question::{blocks_device, describe_question, write_prompt};

/// An incident: a situation that needs an operator's decision.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct IncidentView {
    /// Incident ID.
    pub id: u64,
    /// Kind of incident.
    #[schema(value_type = QuestionWord)]
    pub kind: &'static str,
    /// Prompt for the operator, including the possible decisions.
    pub question: String,
    /// Short instruction for kitchen staff, which the web page shows in their language.
    pub message: Message,
    /// True if a device is blocked until the incident is resolved. The headline and the web page show blocking incidents first.
    pub blocks_device: bool,
    /// Possible decisions.
    #[schema(value_type = Vec<DecisionWord>)]
    pub decisions: &'static [&'static str],
    /// ID of the affected pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pizza: Option<String>,
    /// ID of the affected order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// IDs of the oldest orders that no oven can bake, at most ten.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub orders: Vec<String>,
    /// ID of the recipe that no oven can bake.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
    /// ID of the affected device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    /// ID of the ingredient to refill.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ingredient: Option<String>,
    /// IDs of the devices that the kitchen can't control.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub devices: Vec<String>,
    /// Affected lane of the device.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u8>)]
    pub lane: Option<Lane>,
    /// Time when the incident was raised (RFC 3339, UTC).
    pub raised_at: String,
    /// Milliseconds since the incident was raised.
    pub raised_ago_ms: i64,
    /// Milliseconds until the kitchen resolves the incident automatically by choosing the safe default. Missing if the incident must be
    /// resolved manually.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decides_itself_in_ms: Option<i64>,
    /// Whether the incident is still open.
    pub open: bool,
    /// The resolution. Null while the incident is open.
    pub answer: Option<AnswerView>,
}

/// The resolution of an incident.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AnswerView {
    /// The decision that was made, or the reason why a decision is no longer needed.
    pub decision: String,
    /// Name of the person who made the decision. Empty if the kitchen closed the incident itself.
    pub actor: String,
    /// Reason for the decision.
    pub reason: String,
}

impl IncidentView {
    pub fn of(incident: &Incident, kitchen: &Kitchen, now: Millis) -> Self {
        let (kind, decisions) = kind(&incident.question);
        let mut view = Self {
            id: incident.id,
            kind,
            question: write_prompt(&incident.question),
            message: describe_question(&incident.question, kitchen),
            blocks_device: blocks_device(&incident.question),
            decisions,
            pizza: None,
            order: None,
            orders: Vec::new(),
            recipe: None,
            device: None,
            ingredient: None,
            devices: Vec::new(),
            lane: None,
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
        view
    }

    fn set_subject(&mut self, question: &Question) {
        match question {
            Question::WhereIsPizza { pizza }
            | Question::JudgePizza { pizza, .. }
            | Question::RemoveFromCounter { pizza } => self.pizza = Some(pizza.to_string()),
            Question::ItemFails { order, pizza, .. } => {
                (self.pizza, self.order) = (Some(pizza.to_string()), Some(order.to_string()));
            }
            Question::ClearLane { place } => {
                (self.device, self.lane) = (Some(place.device.to_string()), Some(place.lane));
            }
            Question::SlotDisputed { pizza, place, .. } | Question::RemoveFromOven { pizza, place } => {
                self.pizza = Some(pizza.to_string());
                (self.device, self.lane) = (Some(place.device.to_string()), Some(place.lane));
            }
            Question::TwinDevices { device }
            | Question::ObeysAnotherController { device, .. }
            | Question::PizzaFell { device }
            | Question::ColdOven { device }
            | Question::EmergencyStop { device, .. } => self.device = Some(device.to_string()),
            Question::DevicesUncontrolled { devices, .. } => {
                self.devices = devices.iter().map(ToString::to_string).collect()
            }
            Question::Refill(refill) => {
                self.ingredient = Some(refill.ingredient.to_string());
                self.device = refill.device.as_ref().map(ToString::to_string);
            }
            Question::OrderOverdue { order } => self.order = Some(order.to_string()),
            Question::NoOven(Stranded { recipe, cause, orders }) => {
                (self.recipe, self.orders) =
                    (Some(recipe.to_string()), orders.iter().map(ToString::to_string).collect());
                if let Misfit::Conveyor { oven, .. } = cause {
                    self.device = Some(oven.to_string());
                }
            }
            Question::AnotherCluster { .. } => {}
        }
    }
}

fn kind(question: &Question) -> (&'static str, &'static [&'static str]) {
    match question {
        Question::WhereIsPizza { .. } => ("where_is_pizza", &["pizza_gone", "on_device"]),
        Question::ClearLane { .. } => ("clear_lane", &["lane_clear"]),
        Question::JudgePizza { .. } => ("judge_pizza", &["good", "bad"]),
        Question::ItemFails { .. } => ("item_fails", &["retry", "give_up"]),
        Question::TwinDevices { .. } => ("twin_devices", &["resolved"]),
        Question::ObeysAnotherController { .. } => ("obeys_another_controller", &["resolved"]),
        Question::DevicesUncontrolled { cause: Uncontrolled::Foreign { .. }, .. } => {
            ("obeys_another_controller", &["resolved", "take_over"])
        }
        Question::DevicesUncontrolled { cause: Uncontrolled::Deaf, .. } => ("ignores_instructions", &["resolved"]),
        Question::AnotherCluster { has_yielded: true, .. } => ("another_cluster", &["resolved", "take_over"]),
        Question::AnotherCluster { has_yielded: false, .. } => ("another_cluster", &["resolved"]),
        Question::EmergencyStop { .. } => ("emergency_stop", &["resolved"]),
        Question::RemoveFromCounter { .. } => ("remove_from_counter", &["resolved"]),
        Question::SlotDisputed { .. } => ("slot_disputed", &["lane_clear"]),
        Question::RemoveFromOven { .. } => ("remove_from_oven", &["lane_clear"]),
        Question::Refill(_) => ("refill", &["resolved"]),
        Question::PizzaFell { .. } => ("pizza_fell", &["resolved"]),
        Question::ColdOven { .. } => ("cold_oven", &["resolved"]),
        Question::OrderOverdue { .. } => ("order_overdue", &["retry", "give_up"]),
        Question::NoOven(_) => ("no_oven", &["resolved", "give_up"]),
    }
}

/// A request to resolve an incident.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(examples(json!({ "decision": "lane_clear", "actor": "ann", "reason": "wiped it" })))]
#[serde(deny_unknown_fields)]
pub struct DecisionBody {
    /// The decision. It must be one of the incident's `decisions`.
    pub decision: DecisionWord,
    /// Location of the pizza. Required for `on_device`, and not allowed otherwise.
    #[serde(default)]
    pub place: Option<PlaceBody>,
    /// Name of the person making the decision.
    #[schema(min_length = 1, max_length = 100, pattern = r"\S")]
    pub actor: String,
    /// Reason for the decision.
    #[schema(min_length = 1, max_length = 200, pattern = r"\S")]
    pub reason: String,
}

/// Possible decisions. Each incident accepts only some of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DecisionWord {
    /// The pizza is gone and will be remade.
    PizzaGone,
    /// The pizza is at `place` and is in good condition.
    OnDevice,
    /// The lane is empty.
    LaneClear,
    /// The pizza is good.
    Good,
    /// The pizza is bad and will be remade.
    Bad,
    /// Try to make the item again, or make an overdue order now.
    Retry,
    /// Stop trying. The order fails.
    GiveUp,
    /// The requested action has been taken.
    Resolved,
    /// Take over the devices from another cluster. The other cluster then stops making pizzas.
    TakeOver,
}

/// A lane of a device.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PlaceBody {
    /// Device ID.
    #[schema(value_type = Id)]
    pub device: DeviceId,
    /// Lane number on the device.
    #[schema(value_type = u8, maximum = 255)]
    pub lane: Lane,
}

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
        }
    }
}

/// An escalation, which reports that a device has failed too often.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct EscalationView {
    /// Escalation ID.
    pub id: u64,
    /// Device ID.
    pub device: String,
    /// Number of failures within `within_ms`.
    pub failures: u32,
    /// Period in which the failures were counted, in milliseconds.
    #[schema(value_type = u64)]
    pub within_ms: Millis,
    /// Time of the escalation (RFC 3339, UTC).
    pub at: String,
    /// Milliseconds since the escalation.
    pub ago_ms: i64,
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
