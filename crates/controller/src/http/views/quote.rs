//! API representation of quotes, and of explanations for waiting pizzas and idle devices.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::schedule::explain::Explanation;
use brigade_kitchen::schedule::forecast::Quote;
use brigade_kitchen::{Kitchen, Millis};

use super::time::wall_of;

brigade_api::define_quote_views!();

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

impl WhyView {
    pub fn of(why: Explanation) -> Self {
        Self { reason: why.reason, text: why.text, changes_in_ms: why.changes_in_ms }
    }
}
