//! The history of an order: the attempts for each pizza, including discarded pizzas.

use brigade_kitchen::orders::pizza::{Judgement, PastAttempt};
use brigade_kitchen::{ArchivedOrder, Attempt, Kitchen, Millis, Order, Pizza};

use super::time::{rfc3339, until};
use super::word;

pub use brigade_api::kitchen::history::{AttemptView, HistoryView, PizzaHistory, TimedJudgement};

/// Builds the history of an open order.
pub(crate) fn describe_open_history(order: &Order, kitchen: &Kitchen) -> HistoryView {
    let pizzas: Vec<&Pizza> = order.pizzas.iter().filter_map(|id| kitchen.pizza(*id)).collect();
    let mut view = describe_history(order, &pizzas);
    for attempt in kitchen.attempts() {
        let pizza = attempt.id.task.pizza.to_string();
        if let Some(of) = view.pizzas.iter_mut().find(|p| p.pizza == pizza) {
            of.attempts.push(describe_running_attempt(attempt, order.placed_at));
        }
    }
    view
}

/// Builds the history of a closed order.
pub(crate) fn describe_archived_history(archived: &ArchivedOrder) -> HistoryView {
    describe_history(&archived.order, &archived.pizzas.iter().collect::<Vec<_>>())
}

fn describe_history(order: &Order, pizzas: &[&Pizza]) -> HistoryView {
    let placed = order.placed_at;
    let discarded = order.discarded.iter().map(|d| {
        let state = format!("DISCARDED {}", word(&d.reason));
        describe_pizza_history(d.pizza.to_string(), state, &d.history, &d.judgements, placed)
    });
    let present = pizzas
        .iter()
        .map(|p| describe_pizza_history(p.id.to_string(), word(&p.state), &p.history, &p.judgements, placed));
    HistoryView {
        order: order.id.to_string(),
        status: order.status.as_str().to_owned(),
        placed_at: rfc3339(order.placed_wall),
        ended_after_ms: order.ended_at.map(|at| until(at, placed)),
        pizzas: discarded.chain(present).collect(),
    }
}

fn describe_pizza_history(
    pizza: String,
    state: String,
    past: &[PastAttempt],
    said: &[Judgement],
    placed: Millis,
) -> PizzaHistory {
    let judged = |j: &Judgement| TimedJudgement {
        job: j.job.as_str().to_owned(),
        verdict: j.verdict.as_ref().map(word),
        after_ms: until(j.at, placed),
    };
    let attempts = past.iter().map(|a| describe_past_attempt(a, placed)).collect();
    PizzaHistory { pizza, state, attempts, judgements: said.iter().map(judged).collect() }
}

fn describe_past_attempt(past: &PastAttempt, placed: Millis) -> AttemptView {
    AttemptView {
        job: past.job.as_str().to_owned(),
        number: past.number,
        device: past.device.to_string(),
        opened_after_ms: until(past.opened_at, placed),
        started_after_ms: past.started_at.map(|at| until(at, placed)),
        ended_after_ms: Some(until(past.ended_at, placed)),
        outcome: past.outcome.clone(),
    }
}

fn describe_running_attempt(attempt: &Attempt, placed: Millis) -> AttemptView {
    AttemptView {
        job: attempt.id.task.job.as_str().to_owned(),
        number: attempt.id.number,
        device: attempt.device.to_string(),
        opened_after_ms: until(attempt.opened_at, placed),
        started_after_ms: attempt.started_at.map(|at| until(at, placed)),
        ended_after_ms: None,
        outcome: word(&attempt.state),
    }
}
