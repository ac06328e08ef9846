//! Converts an order's record into spans. There are spans for the order, for each pizza, for each attempt, and for the device's own work
//! within each attempt. This module contains only pure functions.
//!
//! IDs are derived by hashing names, so two replicas that build the same trace after a failover produce the same IDs. The trace ID can be
//! computed from the order ID.

use brigade_host::secret;
use brigade_kitchen::orders::pizza::{Judgement, PastAttempt};
use brigade_kitchen::{ArchivedOrder, Millis};

/// The part of the system that did the work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The controllers.
    Kitchen,
    /// A robot, an oven or a camera.
    Device,
}

/// One span. Times are wall-clock times in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    /// ID of the order's trace: 32 hexadecimal digits.
    pub trace: String,
    /// ID of this span: 16 hexadecimal digits.
    pub id: String,
    /// ID of the parent span. Empty for the order's span.
    pub parent: String,
    /// Display name.
    pub name: String,
    pub scope: Scope,
    pub start_ms: u64,
    pub end_ms: u64,
    /// True if the work succeeded.
    pub good: bool,
    pub attributes: Vec<(&'static str, String)>,
    /// Timestamped events within the span.
    pub events: Vec<(u64, String)>,
}

/// Returns a hash truncated to `bytes` bytes, in hexadecimal. Trace IDs are 16 bytes long, and span IDs are 8.
fn digest(parts: &[&str], bytes: usize) -> String {
    let mut digits = secret::digest(&parts.join("\u{1f}"));
    digits.truncate(2 * bytes);
    digits
}

/// Returns an order's trace ID, for looking up the trace in the monitoring system.
pub fn trace_id(kitchen: &str, order: &str) -> String {
    digest(&[kitchen, order], 16)
}

/// Returns all spans of a closed order.
pub(crate) fn of(kitchen: &str, archived: &ArchivedOrder) -> Vec<Span> {
    let order = &archived.order;
    let trace =
        Trace { id: trace_id(kitchen, order.id.as_str()), placed_at: order.placed_at, placed_wall: order.placed_wall };
    let root = trace.order(archived);
    let discarded = order.discarded.iter().flat_map(|gone| {
        let how = format!("DISCARDED {:?}", gone.reason);
        trace.pizza(&root.id, &gone.pizza.to_string(), &how, false, &gone.history, &gone.judgements)
    });
    let present = archived.pizzas.iter().flat_map(|pizza| {
        let how = format!("{:?}", pizza.state);
        trace.pizza(&root.id, &pizza.id.to_string(), &how, true, &pizza.history, &pizza.judgements)
    });
    let spans: Vec<Span> = discarded.chain(present).collect();
    std::iter::once(root).chain(spans).collect()
}

/// Values that all spans of a trace share.
struct Trace {
    id: String,
    placed_at: Millis,
    placed_wall: u64,
}

impl Trace {
    /// Converts kitchen time to wall-clock time.
    fn wall(&self, at: Millis) -> u64 {
        (self.placed_wall + at).saturating_sub(self.placed_at)
    }

    fn order(&self, archived: &ArchivedOrder) -> Span {
        let order = &archived.order;
        let items: Vec<&str> = order.items.iter().map(|item| item.recipe.as_str()).collect();
        let mut attributes = vec![
            ("brigade.order.id", order.id.to_string()),
            ("brigade.order.status", order.status.as_str().to_owned()),
            ("brigade.order.items", items.join(",")),
            ("brigade.order.priority", order.priority.to_string()),
        ];
        attributes.extend(
            order.reason.as_deref().map(|reason| ("brigade.order.reason", brigade_kitchen::render_text(reason))),
        );
        let end_ms = order.ended_at.map_or(order.placed_wall, |at| self.wall(at));
        Span {
            trace: self.id.clone(),
            id: digest(&[&self.id, "order"], 8),
            parent: String::new(),
            name: "order".to_owned(),
            scope: Scope::Kitchen,
            start_ms: order.placed_wall,
            end_ms,
            good: matches!(order.status.classic(), "completed"),
            attributes,
            events: vec![(order.promised_wall(), "promised".to_owned())],
        }
    }

    fn pizza(
        &self,
        parent: &str,
        pizza: &str,
        how: &str,
        good: bool,
        history: &[PastAttempt],
        judgements: &[Judgement],
    ) -> Vec<Span> {
        // A pizza without attempts gets no spans.
        let Some(start) = history.iter().map(|tried| tried.opened_at).min() else { return Vec::new() };
        let end = history.iter().map(|tried| tried.ended_at).max().unwrap_or(start);
        let judged = |j: &Judgement| {
            let verdict = j.verdict.as_ref().map_or("not judged".to_owned(), |verdict| format!("{verdict:?}"));
            (self.wall(j.at), format!("{}: {verdict}", j.job.as_str()))
        };
        let span = Span {
            trace: self.id.clone(),
            id: digest(&[&self.id, pizza], 8),
            parent: parent.to_owned(),
            name: "pizza".to_owned(),
            scope: Scope::Kitchen,
            start_ms: self.wall(start),
            end_ms: self.wall(end),
            good,
            attributes: vec![("brigade.pizza.id", pizza.to_owned()), ("brigade.pizza.state", how.to_owned())],
            events: judgements.iter().map(judged).collect(),
        };
        let attempts = history.iter().flat_map(|tried| self.attempt(&span.id, pizza, tried));
        let attempts: Vec<Span> = attempts.collect();
        std::iter::once(span).chain(attempts).collect()
    }

    /// Returns a span for an attempt. The span starts when the attempt was planned, and ends when its result was recorded. If the device
    /// reported a start time, also returns a child span that begins at that time.
    fn attempt(&self, parent: &str, pizza: &str, tried: &PastAttempt) -> Vec<Span> {
        let (job, number) = (tried.job.as_str(), tried.number.to_string());
        let good = tried.outcome.starts_with("SUCCEEDED");
        let attributes = vec![
            ("brigade.pizza.id", pizza.to_owned()),
            ("brigade.attempt.number", number.clone()),
            ("brigade.attempt.outcome", tried.outcome.clone()),
            ("brigade.device.id", tried.device.to_string()),
        ];
        let decided = Span {
            trace: self.id.clone(),
            id: digest(&[&self.id, pizza, job, &number], 8),
            parent: parent.to_owned(),
            name: job.to_owned(),
            scope: Scope::Kitchen,
            start_ms: self.wall(tried.opened_at),
            end_ms: self.wall(tried.ended_at),
            good,
            attributes,
            events: Vec::new(),
        };
        let worked = tried.started_at.map(|at| Span {
            id: digest(&[&self.id, pizza, job, &number, "device"], 8),
            parent: decided.id.clone(),
            name: format!("{job} on {}", tried.device),
            scope: Scope::Device,
            start_ms: self.wall(at),
            ..decided.clone()
        });
        std::iter::once(decided).chain(worked).collect()
    }
}
