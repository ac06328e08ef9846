//! Quotes, and explanations for waiting pizzas and idle devices.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Millis;

use crate::fields::Keyword;

/// An estimate of when an order would be ready.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct QuoteView {
    /// Estimated time until the order is ready (median), in milliseconds.
    #[schema(value_type = u64)]
    pub ready_in_p50_ms: Millis,
    /// Estimated time until the order is ready (95th percentile), in milliseconds.
    #[schema(value_type = u64)]
    pub ready_in_p95_ms: Millis,
    /// `ready_in_p50_ms` as a wall-clock time (RFC 3339, UTC).
    pub ready_at_p50: String,
    /// `ready_in_p95_ms` as a wall-clock time (RFC 3339, UTC).
    pub ready_at_p95: String,
    /// Number of waiting pizzas that would be made before this order.
    #[schema(value_type = usize)]
    pub pizzas_ahead: Option<usize>,
    /// Lead time that the kitchen would promise for the order, in milliseconds.
    #[schema(value_type = u64)]
    pub promise_ms: Option<Millis>,
    /// Whether the order has at least a 95% chance of being ready by the promised time.
    pub in_time: bool,
}

/// A reason why a device or pizza is in its current state.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WhyView {
    /// Machine-readable reason code.
    #[schema(value_type = String)]
    pub reason: Keyword,
    /// Human-readable explanation.
    pub text: String,
    /// Milliseconds until the state is expected to change. Null if unknown.
    #[schema(value_type = Option<u64>)]
    pub changes_in_ms: Option<Millis>,
}
