//! Measures three latencies:
//!
//! - from placing an order to the first instruction for it
//! - from placing an order until another replica reports the order in its event stream
//! - from a device's report to the next instruction
//!
//! The kitchen handles one order at a time. Its devices run much faster than real time, which does not affect the measured times.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde::Serialize;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::Spread;
use super::events::Follower;
use super::http1::Connection;
use super::intake::ORDER;
use super::kitchen::RunningKitchen;
use super::listener::{BrokerListener, MessageContent, ReceivedMessage};
use brigade::cli::local::Plan;
use brigade_protocol::{Attempt, Op};

/// Simulation speed, as a multiple of real time. A pizza must leave its oven 100 ms before its window ends, whatever the speed, so a
/// much higher speed burns every pizza. Debug builds need more time still.
const SPEED: u64 = if cfg!(debug_assertions) { 100 } else { 200 };
/// Number of warm-up orders, which are not measured. They open connections and fill caches.
const WARM_UP: u32 = 5;
/// Timeout for each stage of an order.
const TIMEOUT: Duration = Duration::from_secs(30);
/// If no message arrives for this long, check whether the order is ready.
const QUIET: Duration = Duration::from_millis(300);

/// Results of the latency benchmark.
#[derive(Debug, Serialize)]
pub(super) struct Figures {
    /// Time from request to response.
    pub(super) answered_ms: Spread,
    /// Time from the request until a device receives the first `task.start` for the pizza.
    pub(super) instructed_ms: Spread,
    /// Time from the API's response until the first `task.start` instruction, or 0 if the instruction arrived first.
    pub(super) accepted_to_instructed_ms: Spread,
    /// Time from the `state` message that reports a task as complete until the next `task.start` instruction for the same pizza.
    pub(super) report_to_instruction_ms: Spread,
    /// Time from the request until a follower reports the order in its event stream.
    pub(super) followed_ms: Spread,
}

/// Latency samples collected so far.
#[derive(Default)]
struct Samples {
    answered: Vec<Duration>,
    instructed: Vec<Duration>,
    accepted: Vec<Duration>,
    reported: Vec<Duration>,
    followed: Vec<Duration>,
}

/// Places `orders` orders one at a time, and measures their latencies.
pub(super) async fn measure(orders: u32, signed: bool, stop: &CancellationToken) -> Result<Figures> {
    let open = RunningKitchen::start_with(Plan { speed: SPEED, signed, ..Plan::default() }, 1, stop).await?;
    let brokers: Vec<String> = open.brokers.iter().map(super::broker::Broker::url).collect();
    let mut watch = Watch {
        broker_listener: BrokerListener::at(&brokers, open.site.name()).await?,
        follower: Follower::of(&open.site.api(open.follower().await?).context("the follower has no API address")?)
            .await?,
        api: Connection::open(open.leader_address().await?).await?,
        over: BTreeSet::new(),
    };
    let mut samples = Samples::default();
    for n in 0..WARM_UP + orders {
        if n == WARM_UP {
            samples = Samples::default();
        }
        watch.order(n, &mut samples).await?;
    }
    open.stop().await;
    Ok(Figures {
        answered_ms: Spread::of_spans(&samples.answered),
        instructed_ms: Spread::of_spans(&samples.instructed),
        accepted_to_instructed_ms: Spread::of_spans(&samples.accepted),
        report_to_instruction_ms: Spread::of_spans(&samples.reported),
        followed_ms: Spread::of_spans(&samples.followed),
    })
}

/// The connections that are used to place and observe an order.
struct Watch {
    broker_listener: BrokerListener,
    follower: Follower,
    api: Connection,
    /// Attempts that have already been reported as ended.
    over: BTreeSet<Attempt>,
}

impl Watch {
    /// Places an order and observes it until it is ready.
    async fn order(&mut self, n: u32, samples: &mut Samples) -> Result<()> {
        while self.broker_listener.try_next().is_some() {}
        let (id, asked) = (format!("bench-{n}"), Instant::now());
        let response = self.api.send("PUT", &format!("/v1/orders/{id}"), ORDER).await?;
        let answered = Instant::now();
        if !response.is_success() {
            bail!("the order was refused: {}", String::from_utf8_lossy(&response.body));
        }
        let instructed = self.first_instruction(asked).await?;
        samples.answered.push(answered - asked);
        samples.instructed.push(instructed - asked);
        samples.accepted.push(instructed.saturating_duration_since(answered));
        let followed_at =
            timeout(TIMEOUT, self.follower.wait_for_order(&id)).await.context("no event arrived for the order")??;
        samples.followed.push(followed_at - asked);
        self.watch_until_ready(&id, samples).await
    }

    async fn first_instruction(&mut self, asked: Instant) -> Result<Instant> {
        while let Some(received) = self.broker_listener.next(asked + TIMEOUT).await {
            if pizza_of(&received).is_some() {
                return Ok(received.at);
            }
        }
        bail!("no instruction was sent to a device within {} s", TIMEOUT.as_secs())
    }

    /// Observes messages until the order is ready and traffic stops. Only one pizza is in progress, so each instruction can be
    /// attributed to the preceding report.
    async fn watch_until_ready(&mut self, id: &str, samples: &mut Samples) -> Result<()> {
        let limit = Instant::now() + TIMEOUT;
        let mut reported = None;
        while Instant::now() < limit {
            let Some(received) = self.broker_listener.next(Instant::now() + QUIET).await else {
                let response = self.api.send("GET", &format!("/v1/orders/{id}?consistency=stale"), "").await?;
                let order: serde_json::Value = serde_json::from_slice(&response.body)?;
                match order["status"].as_str() {
                    Some("READY") => return Ok(()),
                    _ => continue,
                }
            };
            if self.reports_task_end(&received) {
                reported = Some(received.at);
            } else if pizza_of(&received).is_some()
                && let Some(reported) = reported.take()
            {
                samples.reported.push(received.at - reported);
            }
        }
        bail!("order {id} was not ready within {} s", TIMEOUT.as_secs())
    }

    /// True if this message is the first to report the end of a task.
    fn reports_task_end(&mut self, received: &ReceivedMessage) -> bool {
        let MessageContent::State(state) = &received.content else { return false };
        let over: Vec<Attempt> = state.tasks.iter().filter(|t| t.st.is_over()).map(|t| t.attempt.clone()).collect();
        over.into_iter().filter(|attempt| self.over.insert(attempt.clone())).count() > 0
    }
}

/// Returns the pizza if the message is a `task.start` instruction.
fn pizza_of(received: &ReceivedMessage) -> Option<&str> {
    let MessageContent::Instruction(cmd) = &received.content else { return None };
    match &cmd.op {
        Op::TaskStart(start) => Some(start.pizza.as_str()),
        _ => None,
    }
}
