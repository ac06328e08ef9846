//! A process with many kitchens, each of which replays the recording for every order that it gets. Like a real one, a kitchen has one
//! connection for its long poll, and one for everything else. Each line on standard input makes the process print its counters.

pub mod stepped;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest, Held, News, Progress};

use super::chain::{STARTS_PER_S, name_token};
use super::recording::Recording;
use crate::http1::Connection;

/// A kitchen repeats an unchanged report at this interval. While an order is being made, the recording has more frequent reports.
const REFRESH: Duration = Duration::from_secs(120);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(clap::Args)]
pub struct Args {
    backend: SocketAddr,
    /// This process runs the kitchens `first`, `first + step` and so on, below `end`.
    first: u32,
    step: usize,
    end: u32,
    /// Factor by which the recording is sped up.
    speed: u32,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Counters {
    pub exchanges: u64,
    pub refused: u64,
    pub failed: u64,
    /// Orders whose READY has been acknowledged.
    pub ready: u64,
}

struct Shared {
    args: Args,
    recording: Recording,
    counters: Mutex<Counters>,
}

struct Kitchen {
    shared: Arc<Shared>,
    number: u32,
    state: Mutex<State>,
    has_order: Notify,
}

#[derive(Default)]
struct State {
    /// Every order whose recording has not ended. The value is true while the kitchen holds it.
    orders: BTreeMap<Held, bool>,
    /// The pushes that are to come: their time, their order and their place in the recording.
    plan: std::collections::BTreeSet<(Instant, Held, usize)>,
    acknowledged: u64,
    logged: u64,
    catalogue: Option<String>,
}

pub async fn run(args: Args) -> Result<()> {
    brigade::cli::backend::raise_open_files();
    let shared = Arc::new(Shared { recording: Recording::read()?, args, counters: Mutex::default() });
    for number in (shared.args.first..shared.args.end).step_by(shared.args.step) {
        let kitchen = Kitchen { shared: shared.clone(), number, state: Mutex::default(), has_order: Notify::new() };
        tokio::spawn(async move {
            sleep(Duration::from_secs(1) * number / STARTS_PER_S).await;
            let mut connection = None;
            kitchen.report_idle(&mut connection).await;
            tokio::join!(kitchen.pull(), kitchen.push(connection));
        });
    }
    let print = move |_| {
        println!("{}", serde_json::to_string(&*shared.counters.lock())?);
        Ok(())
    };
    tokio::task::spawn_blocking(move || std::io::stdin().lines().try_for_each(print)).await?
}

impl Kitchen {
    async fn pull(&self) {
        let mut connection = None;
        loop {
            self.send(&mut connection, self.new_request(), self.shared.recording.wait_ms).await;
        }
    }

    async fn push(&self, mut connection: Option<Connection>) {
        let mut refresh_at = Instant::now() + REFRESH;
        loop {
            let next_at = self.state.lock().plan.first().map_or(refresh_at, |(at, ..)| refresh_at.min(*at));
            if timeout_at(next_at, self.has_order.notified()).await.is_ok() {
                continue;
            }
            match self.take_due() {
                Some(request) => self.send(&mut connection, request, 0).await,
                None => self.report_idle(&mut connection).await,
            }
            refresh_at = Instant::now() + REFRESH;
        }
    }

    async fn report_idle(&self, connection: &mut Option<Connection>) {
        let (mut request, idle) = (self.new_request(), &self.shared.recording.idle);
        match &self.state.lock().catalogue {
            Some(catalogue) => request.update = Some(Box::new(idle.to_update(catalogue))),
            None => request.report = Some(idle.clone()),
        }
        self.send(connection, request, 0).await;
    }

    fn new_request(&self) -> ExchangeRequest {
        let (state, series) = (self.state.lock(), "bench".parse().expect("the ID is valid"));
        let held = state.orders.iter().filter(|(_, is_held)| **is_held).map(|(held, _)| held.clone()).collect();
        ExchangeRequest {
            held,
            ..ExchangeRequest::new(series, brigade_host::clock::boottime_ms(), state.acknowledged + 1)
        }
    }

    /// Merges all pushes that are due into one request, as a real kitchen does when it is behind.
    fn take_due(&self) -> Option<ExchangeRequest> {
        let (mut request, mut state) = (self.new_request(), self.state.lock());
        state.plan.first().filter(|(at, ..)| *at <= Instant::now())?;
        while request.logs.len() < 300 && state.plan.first().is_some_and(|(at, ..)| *at <= Instant::now()) {
            let (_, held, step) = state.plan.pop_first()?;
            self.add_step(&mut request, &mut state, &held, step);
        }
        request.held.retain(|held| state.orders.get(held) == Some(&true));
        Some(request)
    }

    fn add_step(&self, request: &mut ExchangeRequest, state: &mut State, held: &Held, step: usize) {
        let recorded = self.shared.recording.pushes[step].1.clone();
        for mut outcome in recorded.outcomes {
            let News::Order { order, assignment, status, .. } = &mut outcome.news else { continue };
            (*order, *assignment, outcome.number) =
                (held.order.clone(), held.assignment, request.first + request.outcomes.len() as u64);
            state.orders.insert(held.clone(), *status < Progress::Ready);
            request.outcomes.push(outcome);
        }
        for mut line in recorded.logs {
            state.logged += 1;
            (line.index, line.order) = (state.logged, line.order.map(|_| held.order.to_string()));
            request.logs.push(line);
        }
        if recorded.report.is_some() || recorded.update.is_some() {
            (request.report, request.update) = (recorded.report, recorded.update);
            request.update.iter_mut().for_each(|update| update.catalogue = state.catalogue.clone().unwrap_or_default());
            for report in request.report.iter_mut().chain(request.update.iter_mut().map(|update| &mut update.report)) {
                report.forecasts = report.forecasts.values().map(|forecast| (held.order.clone(), *forecast)).collect();
            }
        }
        if step + 1 == self.shared.recording.pushes.len() {
            state.orders.remove(held);
        }
    }

    /// Sends a request. A push is repeated until it is answered.
    async fn send(&self, connection: &mut Option<Connection>, request: ExchangeRequest, wait_ms: u64) {
        let (body, mut pause_ms) = (serde_json::to_string(&request).expect("all map keys are strings"), 100);
        loop {
            let limit = RESPONSE_TIMEOUT + Duration::from_millis(wait_ms);
            let asked_s = match timeout(limit, self.try_send(connection, &body, wait_ms)).await {
                Ok(Ok(Ok(answer))) => return self.follow(&request, answer),
                Ok(Ok(Err(asked_s))) => {
                    self.shared.counters.lock().refused += 1;
                    asked_s
                }
                Ok(Err(_)) | Err(_) => {
                    *connection = None;
                    self.shared.counters.lock().failed += 1;
                    0
                }
            };
            let asked_ms = rand::random_range(asked_s * 1_000..=asked_s * 1_500);
            sleep(Duration::from_millis(rand::random_range(pause_ms / 2..=pause_ms).max(asked_ms))).await;
            pause_ms = (pause_ms * 2).min(5_000);
            if wait_ms > 0 {
                return;
            }
        }
    }

    /// Returns the answer, or the seconds of `Retry-After`.
    async fn try_send(
        &self,
        connection: &mut Option<Connection>,
        body: &str,
        wait_ms: u64,
    ) -> Result<Result<ExchangeAnswer, u64>> {
        let open = match connection.take().filter(|open| !open.is_closed()) {
            Some(open) => connection.insert(open),
            None => connection.insert(Connection::open(self.shared.args.backend).await?),
        };
        open.authorization.get_or_insert_with(|| format!("Bearer {}", name_token(self.number)));
        let response =
            open.send("POST", &format!("/v1/kitchens/k{}/exchange?wait_ms={wait_ms}", self.number), body).await?;
        response
            .retry_after_s
            .map_or_else(|| Ok(Ok(serde_json::from_slice(&response.body)?)), |seconds| Ok(Err(seconds)))
    }

    fn follow(&self, request: &ExchangeRequest, answer: ExchangeAnswer) {
        let is_ready = |news: &News| matches!(news, News::Order { status: Progress::Ready, .. });
        let mut counters = self.shared.counters.lock();
        counters.exchanges += 1;
        counters.ready += request.outcomes.iter().filter(|outcome| is_ready(&outcome.news)).count() as u64;
        drop(counters);
        let mut state = self.state.lock();
        (state.acknowledged, state.catalogue) = (state.acknowledged.max(answer.acknowledged), answer.catalogue);
        for new in answer.assignments {
            let held = Held { order: new.order, assignment: new.assignment };
            if !state.orders.contains_key(&held) {
                self.plan_order(&mut state, held);
            }
        }
    }

    fn plan_order(&self, state: &mut State, held: Held) {
        let (recording, now) = (&self.shared.recording, Instant::now());
        let skipped_ms = if is_under_way(&held.order) { rand::random_range(0..recording.span_ms()) } else { 0 };
        for (step, (at_ms, _)) in recording.pushes.iter().enumerate() {
            state.plan.insert((
                now + Duration::from_millis(at_ms.saturating_sub(skipped_ms)) / self.shared.args.speed,
                held.clone(),
                step,
            ));
        }
        state.orders.insert(held, true);
        self.has_order.notify_one();
    }
}

/// Each kitchen begins with orders at random points of the recording, so that the load is steady from the start.
fn is_under_way(order: &Id) -> bool {
    order.as_str().starts_with("early-")
}
