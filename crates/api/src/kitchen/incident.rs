//! Incidents, their resolutions, and escalations.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_protocol::Id;
use brigade_types::{DeviceId, Lane, Millis};

use super::photo::PhotoView;
use super::words::QuestionWord;
use crate::Message;
use crate::fields::Keyword;

/// An incident: a situation that needs an operator's decision.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct IncidentView {
    /// Incident ID.
    pub id: u64,
    /// Kind of incident.
    #[schema(value_type = QuestionWord)]
    pub kind: Keyword,
    /// Prompt for the operator, including the possible decisions.
    pub question: String,
    /// Short instruction for kitchen staff, which the web page shows in their language.
    #[serde(default)]
    #[schema(required = true)]
    pub message: Message,
    /// True if a device is blocked until the incident is resolved. The headline and the web page show blocking incidents first.
    #[serde(default)]
    #[schema(required = true)]
    pub blocks_device: bool,
    /// Possible decisions.
    #[schema(value_type = Vec<DecisionWord>)]
    pub decisions: Vec<Keyword>,
    /// ID of the affected pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pizza: Option<String>,
    /// ID of the affected order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// IDs of the oldest orders that no oven can bake, at most ten.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub devices: Vec<String>,
    /// Affected lane of the device.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u8>)]
    pub lane: Option<Lane>,
    /// The camera's photo of a pizza that must be judged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub photo: Option<PhotoView>,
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
    /// The dishes that have gained an allergen, or kept a precaution.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recipes: Vec<String>,
    /// The guest's words that a person must read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub words: Vec<String>,
    /// The oven, shelf or device at which a pizza, an object or an arm is in the way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub station: Option<String>,
    /// True if a person must claim the incident before they reach in. Present only in a guarded cell.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub needs_claim: bool,
}

/// An escalation, which reports that a device has failed too often.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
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

/// A request to resolve an incident.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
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

/// The resolution of an incident.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AnswerView {
    /// The decision that was made, or the reason why a decision is no longer needed.
    pub decision: String,
    /// Name of the person who made the decision. Empty if the kitchen closed the incident itself.
    pub actor: String,
    /// Reason for the decision.
    pub reason: String,
}

/// Possible decisions. Each incident accepts only some of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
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
    /// The pizzas go to the guest as they are.
    HandOut,
    /// The pizzas are thrown away, and made again.
    Remake,
    /// The pizzas are thrown away, and leave their order.
    WriteOff,
    /// The device has been cleaned.
    Cleaned,
    /// The precaution stays.
    Keep,
    /// The precaution goes.
    Remove,
}

/// A lane of a device.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PlaceBody {
    /// Device ID.
    #[schema(value_type = Id)]
    pub device: DeviceId,
    /// Lane number on the device.
    #[schema(value_type = u8, maximum = 255)]
    pub lane: Lane,
}
