//! API representation of quotes, and of explanations for waiting pizzas and idle devices.

use brigade_kitchen::schedule::explain::Explanation;
use brigade_kitchen::schedule::forecast::Quote;
use brigade_kitchen::{Kitchen, Millis};

use super::time::wall_of;

pub use brigade_api::kitchen::quote::{QuoteView, WhyView};

pub(crate) fn describe_quote(quote: Quote, promise_ms: Millis, kitchen: &Kitchen, now: Millis) -> QuoteView {
    let meta = kitchen.meta();
    let wall = |ms: Millis| wall_of(now + ms, meta.now, meta.wall);
    QuoteView {
        ready_in_p50_ms: quote.p50_ms,
        ready_in_p95_ms: quote.p95_ms,
        ready_at_p50: wall(quote.p50_ms),
        ready_at_p95: wall(quote.p95_ms),
        pizzas_ahead: Some(quote.pizzas_ahead),
        promise_ms: Some(promise_ms),
        in_time: quote.p95_ms <= promise_ms,
    }
}

pub(crate) fn describe_explanation(why: Explanation) -> WhyView {
    WhyView { reason: why.reason.to_owned(), text: why.text, changes_in_ms: why.changes_in_ms }
}
