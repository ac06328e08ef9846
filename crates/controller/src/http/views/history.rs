//! The history of an order: the attempts for each pizza, including discarded pizzas.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::pizza::{Judgement, PastAttempt};
use brigade_kitchen::{ArchivedOrder, Attempt, Kitchen, Millis, Order, Pizza};

use super::time::{rfc3339, until};
use super::word;
use super::words::{OrderStatusWord, VerdictWord};

/// The history of an order. Times are in milliseconds since the order was placed.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct HistoryView {
    /// ID of the order.
    pub order: String,
    /// Status of the order.
    #[schema(value_type = OrderStatusWord)]
    pub status: &'static str,
    /// Time when the order was placed (RFC 3339, UTC).
    pub placed_at: String,
    /// Milliseconds from placing the order to closing it. Missing while the order is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended_after_ms: Option<i64>,
    /// All pizzas in the order, with discarded ones listed first.
    pub pizzas: Vec<PizzaHistory>,
}

/// The history of one pizza.
#[derive(Clone, Debug, Serialize, ToSchema)]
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
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AttemptView {
    /// Step that was attempted, such as `prep`, `load`, `bake`, `unload` or an inspection.
    pub job: &'static str,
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
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct TimedJudgement {
    /// Name of the inspection.
    pub job: &'static str,
    /// Result of the inspection. Null if work on the pizza continued without a result.
    #[schema(value_type = Option<VerdictWord>)]
    pub verdict: Option<String>,
    /// When the result was recorded.
    pub after_ms: i64,
}

impl HistoryView {
    /// Builds the history of an open order.
    pub fn open(order: &Order, kitchen: &Kitchen) -> Self {
        let pizzas: Vec<&Pizza> = order.pizzas.iter().filter_map(|id| kitchen.pizza(*id)).collect();
        let mut view = Self::of(order, &pizzas);
        for attempt in kitchen.attempts() {
            let pizza = attempt.id.task.pizza.to_string();
            if let Some(of) = view.pizzas.iter_mut().find(|p| p.pizza == pizza) {
                of.attempts.push(AttemptView::running(attempt, order.placed_at));
            }
        }
        view
    }

    /// Builds the history of a closed order.
    pub fn archived(archived: &ArchivedOrder) -> Self {
        Self::of(&archived.order, &archived.pizzas.iter().collect::<Vec<_>>())
    }

    fn of(order: &Order, pizzas: &[&Pizza]) -> Self {
        let placed = order.placed_at;
        let discarded = order.discarded.iter().map(|d| {
            let state = format!("DISCARDED {}", word(&d.reason));
            PizzaHistory::of(d.pizza.to_string(), state, &d.history, &d.judgements, placed)
        });
        let present = pizzas
            .iter()
            .map(|p| PizzaHistory::of(p.id.to_string(), word(&p.state), &p.history, &p.judgements, placed));
        Self {
            order: order.id.to_string(),
            status: order.status.as_str(),
            placed_at: rfc3339(order.placed_wall),
            ended_after_ms: order.ended_at.map(|at| until(at, placed)),
            pizzas: discarded.chain(present).collect(),
        }
    }
}

impl PizzaHistory {
    fn of(pizza: String, state: String, past: &[PastAttempt], said: &[Judgement], placed: Millis) -> Self {
        let judged = |j: &Judgement| TimedJudgement {
            job: j.job.as_str(),
            verdict: j.verdict.as_ref().map(word),
            after_ms: until(j.at, placed),
        };
        let attempts = past.iter().map(|a| AttemptView::past(a, placed)).collect();
        Self { pizza, state, attempts, judgements: said.iter().map(judged).collect() }
    }
}

impl AttemptView {
    fn past(past: &PastAttempt, placed: Millis) -> Self {
        Self {
            job: past.job.as_str(),
            number: past.number,
            device: past.device.to_string(),
            opened_after_ms: until(past.opened_at, placed),
            started_after_ms: past.started_at.map(|at| until(at, placed)),
            ended_after_ms: Some(until(past.ended_at, placed)),
            outcome: past.outcome.clone(),
        }
    }

    fn running(attempt: &Attempt, placed: Millis) -> Self {
        Self {
            job: attempt.id.task.job.as_str(),
            number: attempt.id.number,
            device: attempt.device.to_string(),
            opened_after_ms: until(attempt.opened_at, placed),
            started_after_ms: attempt.started_at.map(|at| until(at, placed)),
            ended_after_ms: None,
            outcome: word(&attempt.state),
        }
    }
}
