//! The history of an order: the attempts for each pizza, including discarded pizzas.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::{OrderStatusWord, VerdictWord};
use crate::fields::Keyword;

/// The history of an order. Times are in milliseconds since the order was placed.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct HistoryView {
    /// ID of the order.
    pub order: String,
    /// Status of the order.
    #[schema(value_type = OrderStatusWord)]
    pub status: Keyword,
    /// Time when the order was placed (RFC 3339, UTC).
    pub placed_at: String,
    /// Milliseconds from placing the order to closing it. Missing while the order is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended_after_ms: Option<i64>,
    /// All pizzas in the order, with discarded ones listed first.
    pub pizzas: Vec<PizzaHistory>,
}

/// The history of one pizza.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PizzaHistory {
    /// Pizza ID.
    pub pizza: String,
    /// Production state. For discarded pizzas, `DISCARDED` and the reason.
    pub state: String,
    /// Attempts, oldest first. Attempts in progress have no `ended_after_ms`. Only the last 64 finished attempts are kept.
    pub attempts: Vec<AttemptView>,
    /// Results of the inspections.
    pub judgements: Vec<TimedJudgement>,
}

/// A single attempt by one device to carry out a step.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AttemptView {
    /// Step that was attempted, such as `prep`, `load`, `bake`, `unload` or an inspection.
    #[schema(value_type = String)]
    pub job: Keyword,
    /// Attempt number for this step.
    pub number: u32,
    /// ID of the device.
    pub device: String,
    /// When the kitchen planned the attempt.
    pub opened_after_ms: i64,
    /// When the device reported starting the attempt. Missing if no start has been reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub started_after_ms: Option<i64>,
    /// When the end of the attempt was recorded. Missing while the attempt is in progress.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended_after_ms: Option<i64>,
    /// `SUCCEEDED`, or why the attempt failed. While the attempt is in progress: `PLANNED`, `ACCEPTED`, `RUNNING` or `UNKNOWN`.
    pub outcome: String,
}

/// The result of one inspection.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TimedJudgement {
    /// Name of the inspection.
    #[schema(value_type = String)]
    pub job: Keyword,
    /// Result of the inspection. Null if work on the pizza continued without a result.
    #[schema(value_type = Option<VerdictWord>)]
    pub verdict: Option<String>,
    /// When the result was recorded.
    pub after_ms: i64,
}
