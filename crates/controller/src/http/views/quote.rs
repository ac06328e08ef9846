//! API representation of quotes, and of explanations for waiting pizzas and idle devices.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::schedule::explain::Explanation;
use brigade_kitchen::schedule::forecast::Quote;
use brigade_kitchen::{Kitchen, Millis};

use super::time::wall_of;

/// An estimate of when an order would be ready.
#[derive(Clone, Debug, Serialize, ToSchema)]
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
    pub pizzas_ahead: usize,
    /// Lead time that the kitchen would promise for the order, in milliseconds.
    #[schema(value_type = u64)]
    pub promise_ms: Millis,
    /// Whether the order has at least a 95% chance of being ready by the promised time.
    pub in_time: bool,
}

impl QuoteView {
    pub fn of(quote: Quote, promise_ms: Millis, kitchen: &Kitchen, now: Millis) -> Self {
        let meta = kitchen.meta();
        let wall = |ms: Millis| wall_of(now + ms, meta.now, meta.wall);
        Self {
            ready_in_p50_ms: quote.p50_ms,
            ready_in_p95_ms: quote.p95_ms,
            ready_at_p50: wall(quote.p50_ms),
            ready_at_p95: wall(quote.p95_ms),
            pizzas_ahead: quote.pizzas_ahead,
            promise_ms,
            in_time: quote.p95_ms <= promise_ms,
        }
    }
}

/// A reason why a device or pizza is in its current state.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct WhyView {
    /// Machine-readable reason code.
    pub reason: &'static str,
    /// Human-readable explanation.
    pub text: String,
    /// Milliseconds until the state is expected to change. Null if unknown.
    #[schema(value_type = Option<u64>)]
    pub changes_in_ms: Option<Millis>,
}

impl WhyView {
    pub fn of(why: Explanation) -> Self {
        Self { reason: why.reason, text: why.text, changes_in_ms: why.changes_in_ms }
    }
}
