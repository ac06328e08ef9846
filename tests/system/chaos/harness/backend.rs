//! A faulty main backend. It may refuse a request, respond too late, send an invalid body, or store the outcomes and then return an error.
//! All outcomes that it receives are recorded in the history.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Json, Router};
use brigade_check_history::Outcome;
use brigade_protocol::exchange::{
    Assignment, EXCHANGE_VERSION, ExchangeAnswer, ExchangeRequest, News, Outcome as KitchenOutcome, Progress,
};
use tokio::runtime::Runtime;

use super::book::Recorder;

/// How the backend reacts to a request.
#[derive(Clone, Copy)]
enum Reaction {
    /// Stores the outcomes and responds normally.
    Normal,
    /// Responds with status 503, and stores nothing.
    Refuse,
    /// Stores the outcomes, and responds with status 500.
    LoseAnswer,
    /// Stores the outcomes, and responds with an invalid body.
    SendInvalidAnswer,
    /// Stores the outcomes, and responds after the kitchen's timeout.
    AnswerLate,
}

/// Reactions that the backend cycles through. Each request that contains outcomes gets the next reaction in the list.
const REACTIONS: [Reaction; 8] = [
    Reaction::Normal,
    Reaction::Refuse,
    Reaction::LoseAnswer,
    Reaction::Normal,
    Reaction::SendInvalidAnswer,
    Reaction::Normal,
    Reaction::AnswerLate,
    Reaction::Normal,
];

/// Delay before each response, to keep the kitchen from polling in a tight loop.
const RESPONSE_DELAY: Duration = Duration::from_millis(60);
/// Extra delay for a late response. It exceeds the kitchen's timeout, so the kitchen retries before the response arrives.
const LATE_RESPONSE_DELAY: Duration = Duration::from_secs(4);

#[derive(Clone)]
pub struct Backend(Arc<Inner>);

struct Inner {
    address: SocketAddr,
    recorder: Arc<Recorder>,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    turn: usize,
    /// All orders for the kitchen. The backend keeps resending each assignment until the kitchen reports a final status for that order.
    orders: Vec<Assignment>,
    /// Last stored sequence number in each outcome series.
    last: BTreeMap<String, u64>,
    /// Orders for which the kitchen has reported a final status.
    ended: Vec<String>,
}

impl Backend {
    /// Starts the backend on loopback.
    pub fn open(runtime: &Runtime, recorder: Arc<Recorder>) -> Self {
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).expect("a port is available");
        let address = listener.local_addr().expect("the listener is bound");
        let backend = Self(Arc::new(Inner { address, recorder, known: Mutex::default() }));
        let router = Router::new().route("/v1/kitchens/{kitchen}/exchange", post(exchange)).with_state(backend.clone());
        runtime.spawn(async move { axum::serve(listener, router).await });
        backend
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.0.address)
    }

    /// Assigns an order with the given number of pizzas to the kitchen.
    pub fn assign_order(&self, pizzas: usize) {
        let mut known = self.known();
        let order = format!("backend-{}", known.orders.len()).parse().expect("the ID is valid");
        let items = vec!["quick".parse().expect("the ID is valid"); pizzas];
        known.orders.push(Assignment {
            order,
            assignment: 1,
            items,
            note: String::new(),
            priority: 0,
            promise_ms: 1_800_000,
            ticket: Default::default(),
            ready_wall: None,
            late_ms: None,
            is_restored: false,
            sale: Default::default(),
            receipt: String::new(),
        });
    }

    /// Returns true if the kitchen has reported a final status for every order.
    pub fn has_all_outcomes(&self) -> bool {
        let known = self.known();
        known.orders.iter().all(|given| known.ended.iter().any(|ended| ended == given.order.as_str()))
    }

    fn known(&self) -> std::sync::MutexGuard<'_, Known> {
        self.0.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn reaction_to(&self, request: &ExchangeRequest) -> Reaction {
        let mut known = self.known();
        let last = REACTIONS[known.turn % REACTIONS.len()];
        if request.outcomes.is_empty() {
            // This request contains no outcomes, but a normal response would still acknowledge all outcomes sent earlier. So if the backend
            // did not respond normally to the most recent request with outcomes, it must refuse this request too. A concurrent response
            // may have acknowledged them all the same. No retry follows then, so the refusals would never end.
            let is_retry_due = known.last.get(request.series.as_str()).is_some_and(|stored| request.first <= *stored);
            return if is_retry_due && !matches!(last, Reaction::Normal) { Reaction::Refuse } else { Reaction::Normal };
        }
        known.turn += 1;
        REACTIONS[known.turn % REACTIONS.len()]
    }

    /// Records the request's outcomes in the history, and stores them if `is_kept` is true.
    fn receive(&self, request: &ExchangeRequest, is_kept: bool) {
        let outcomes: Vec<Outcome> = request.outcomes.iter().map(outcome).collect();
        self.0.recorder.exchange(request.series.as_str(), request.first, &outcomes, is_kept);
        if !is_kept {
            return;
        }
        let mut known = self.known();
        let last = outcomes.last().map_or(0, |outcome| outcome.number);
        let kept = known.last.entry(request.series.to_string()).or_default();
        *kept = (*kept).max(last);
        let has_ended = |o: &&Outcome| matches!(&*o.status, "READY" | "CANCELLED" | "FAILED");
        known.ended.extend(outcomes.iter().filter(has_ended).filter_map(|o| o.order.clone()));
    }

    fn answer(&self, request: &ExchangeRequest) -> ExchangeAnswer {
        let known = self.known();
        let is_new = |given: &&Assignment| {
            let is_held = request.held.iter().any(|held| held.order == given.order);
            !is_held && !known.ended.iter().any(|ended| ended == given.order.as_str())
        };
        ExchangeAnswer {
            v: EXCHANGE_VERSION,
            as_of: request.as_of,
            lease_ms: 300_000,
            acknowledged: known.last.get(request.series.as_str()).copied().unwrap_or(0),
            logs_acknowledged: request.logs.last().map(|line| line.index),
            assignments: known.orders.iter().filter(is_new).cloned().collect(),
            ..ExchangeAnswer::default()
        }
    }
}

async fn exchange(State(backend): State<Backend>, Json(request): Json<ExchangeRequest>) -> Response {
    // The reaction is chosen after the delay. A poll would otherwise acknowledge outcomes whose answer was lost in the meantime.
    tokio::time::sleep(RESPONSE_DELAY).await;
    let reaction = backend.reaction_to(&request);
    backend.receive(&request, !matches!(reaction, Reaction::Refuse));
    match reaction {
        Reaction::Normal => Json(backend.answer(&request)).into_response(),
        Reaction::Refuse => StatusCode::SERVICE_UNAVAILABLE.into_response(),
        Reaction::LoseAnswer => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        Reaction::SendInvalidAnswer => "<html>Bad gateway</html>".into_response(),
        Reaction::AnswerLate => {
            tokio::time::sleep(LATE_RESPONSE_DELAY).await;
            Json(backend.answer(&request)).into_response()
        }
    }
}

fn outcome(reported: &KitchenOutcome) -> Outcome {
    let (order, status) = match &reported.news {
        News::Order { order, status, .. } => (Some(order.to_string()), word(*status)),
        News::Kitchen { status } => (None, status.clone()),
        News::Escalation { device, failures, .. } => (None, format!("{device} failed {failures} times")),
    };
    Outcome { number: reported.number, order, status }
}

fn word(status: Progress) -> String {
    status.as_str().to_owned()
}
