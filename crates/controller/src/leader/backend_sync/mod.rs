//! Synchronizes the kitchen with the main backend. This worker runs only during a tenure, so only the node in charge communicates with the
//! backend.
//!
//! There are two loops, and both use the request and response types in `protocol::exchange`. `pull` long-polls the backend for orders and
//! renews the assignment lease. `push` sends new outcomes, state and logs. Each loop retries until the backend responds.
//!
//! The replicated state holds everything that the next node in charge needs: unacknowledged outcomes, the log cursor, and the lease. If the
//! backend is unreachable, the kitchen keeps working. In poll mode, the backend calls the kitchen's API instead (`http::backend`). That
//! mode also uses the `request` and `answer` modules.

pub mod answer;
mod changes;
mod client;
mod configuration;
pub(crate) mod contact;
mod exchange;
mod failures;
mod guests;
pub(crate) mod inbox;
mod logs;
mod menu;
pub(crate) mod overview;
mod quotes;
pub mod recall;
pub(crate) mod relay;
mod reports;
pub mod request;
#[cfg(test)]
mod tests;
mod twins;

use std::sync::Arc;
use std::time::Duration;

use rand::RngExt;
use tokio::time::{Instant, sleep, timeout_at};
use tracing::warn;

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{AuditContext, Millis, Role};
use brigade_net::tls::Dialer;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};

use super::tenure::Shared;

use client::BackendClient;
use failures::{Failures, Loop};
use logs::Logs;
use reports::Reports;
use request::RequestContent;

pub use answer::ChangeLimits;
pub use logs::lines;
pub(crate) use logs::lines_of;

/// Options for exchanges with the main backend.
#[derive(Clone)]
pub struct Options {
    /// URLs of the backend's instances (`http://host:port`), which are tried in turn. Empty in poll mode, in which the
    /// backend calls the kitchen.
    pub urls: Vec<String>,
    /// Bearer token for authenticating to the backend.
    pub token: String,
    /// TLS settings for connections to the backend.
    pub dialer: Dialer,
    /// Long-poll timeout when requesting orders from the backend, in milliseconds.
    pub wait_ms: Millis,
    /// Limits on what the backend may change.
    pub change_limits: ChangeLimits,
}

/// Omits the token.
impl std::fmt::Debug for Options {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "backend at {:?}, holds requests for up to {} ms", self.urls, self.wait_ms)
    }
}

/// Minimum and maximum backoff after a failed exchange, in milliseconds.
const RETRY_MS_MIN: Millis = 100;
const RETRY_MS_MAX: Millis = 5_000;

/// Time without a majority after which the leader stops calling the backend, in milliseconds.
const ISOLATED_MS: Millis = 5_000;

/// Longest pause that the backend can ask for. A longer one would make the kitchen count as unreachable.
const PAUSE_MAX: Duration = Duration::from_secs(15);

/// Runs the loops until this future is dropped.
pub(super) async fn run(shared: Arc<Shared>) {
    let client = BackendClient::new(shared.node.clone(), shared.options.clone());
    let Some((client, options)) = client.zip(shared.options.backend.as_ref()) else {
        return std::future::pending().await;
    };
    let failures = Failures::default();
    // Contact the backend only while this cluster claims control of the devices. A second cluster that is started from a copy of the
    // configuration has the same backend token, but must not receive this kitchen's orders.
    loop {
        shared.links.presence.wait_for_claiming(true).await;
        tokio::select! {
            () = pull(&shared, &client, &failures, options.wait_ms) => {}
            () = push(&shared, &client, &failures) => {}
            () = menu::send_menus(&shared, &client) => {}
            () = shared.links.presence.wait_for_claiming(false) => {}
        }
    }
}

/// Long-polls the backend for orders, waiting up to `wait_ms` milliseconds per request.
async fn pull(shared: &Arc<Shared>, client: &BackendClient, failures: &Failures, wait_ms: Millis) {
    let mut pause = Pause::default();
    loop {
        wait_for_majority(shared).await;
        // Without its news, the backend would keep assigning orders that this kitchen can't start. Silence makes it choose another.
        while failures.is_mute(boottime_ms()) {
            sleep(Duration::from_millis(RETRY_MS_MIN)).await;
        }
        let request = request::build(shared, RequestContent::Held);
        let url = client.url();
        let answer = tokio::select! {
            biased;
            answer = client.exchange(&request, wait_ms) => answer,
            // The answer would probably never arrive on the old route.
            () = client.wait_for_new_route() => continue,
        };
        shared.status.send_modify(|status| failures.record(status, Loop::Pull, url, &answer));
        match answer {
            Ok(answer) => {
                let rest = answer.poll_after_ms.map(|ms| Duration::from_millis(ms).min(PAUSE_MAX));
                pause.wait_unless(follow_matching_answer(shared, &request, answer).await).await;
                if let Some(rest) = rest {
                    sleep(rand::random_range(rest / 2..=rest)).await;
                }
            }
            Err(error) => pause.wait(error.retry_after()).await,
        }
    }
}

/// Sends outcomes, state and logs to the backend.
async fn push(shared: &Arc<Shared>, client: &BackendClient, failures: &Failures) {
    let mut applied = shared.node.applied_watch();
    let inbox = shared.status.borrow().inbox.clone();
    let (mut pause, mut logs, mut reports) = (Pause::default(), Logs::default(), Reports::default());
    loop {
        wait_for_majority(shared).await;
        applied.borrow_and_update();
        let mut request = request::build(shared, RequestContent::Outcomes);
        let recall = recall::find_pending(&shared.status.borrow());
        if let Some(recalled) = recall::answer(&shared.node, recall).await {
            recalled.add_to(&mut request);
        }
        request.logs = logs.due(shared, !request.outcomes.is_empty()).await;
        reports.add_to(&mut request, shared);
        inbox.add_responses(&mut request);
        let has_state = request.report.is_some() || request.update.is_some() || request.recalled.is_some();
        if request.outcomes.is_empty() && request.logs.is_empty() && request.responses.is_empty() && !has_state {
            tokio::select! {
                // An error means that the replica has stopped. The tenure is then about to end.
                _ = timeout_at(Instant::now() + reports::COMPUTE_EVERY, applied.changed()) => {}
                () = inbox.wait_for_response() => {}
            }
            continue;
        }
        let url = client.url();
        let answer = client.exchange(&request, 0).await;
        shared.status.send_modify(|status| failures.record(status, Loop::Push, url, &answer));
        match answer {
            Ok(answer) => {
                reports.record_answer(&request, &answer);
                pause.wait_unless(follow_matching_answer(shared, &request, answer).await).await;
            }
            Err(error) => {
                reports.record_failure();
                pause.wait(error.retry_after()).await;
            }
        }
    }
}

/// A leader that has lost its majority can't cook. It stays silent, so that the backend raises its alarm, and moves the waiting orders.
async fn wait_for_majority(shared: &Shared) {
    while shared.node.quorum_age_ms().is_none_or(|age_ms| age_ms > ISOLATED_MS) {
        sleep(Duration::from_millis(RETRY_MS_MIN)).await;
    }
}

/// Returns the audit context for changes made by the backend.
fn backend_audit_context() -> AuditContext {
    AuditContext { actor: "backend".to_owned(), role: Some(Role::Backend), ..AuditContext::default() }
}

/// Applies the backend's response if it matches `request`. A response to any other request is ignored, because applying it would give the
/// assignment lease the wrong expiry time. Returns true if the whole response was applied.
async fn follow_matching_answer(shared: &Arc<Shared>, request: &ExchangeRequest, answer: ExchangeAnswer) -> bool {
    let change_limits = shared.options.backend.as_ref().map(|o| o.change_limits).unwrap_or_default();
    if answer.as_of != request.as_of {
        warn!("Ignored an answer from the backend, because it belongs to another request");
        return false;
    }
    shared.status.borrow().inbox.accept(&answer, shared.node.now());
    let followed =
        answer::follow_answer(&shared.node, shared.epoch, change_limits, &backend_audit_context(), answer).await;
    followed.inspect_err(|why| warn!(%why, "Could not fully apply the backend's answer: {why}")).is_ok()
}

/// Exponential backoff with jitter.
struct Pause {
    next_ms: Millis,
}

impl Default for Pause {
    fn default() -> Self {
        Self { next_ms: RETRY_MS_MIN }
    }
}

impl Pause {
    /// An answer that was not applied counts as a failure, because the same request would get the same answer at once.
    async fn wait_unless(&mut self, is_applied: bool) {
        if is_applied { *self = Self::default() } else { self.wait(None).await }
    }

    async fn wait(&mut self, retry_after: Option<Duration>) {
        // Add jitter, so that kitchens do not all reconnect at once after a backend outage.
        let ms = rand::rng().random_range(self.next_ms / 2..=self.next_ms);
        self.next_ms = (self.next_ms * 2).min(RETRY_MS_MAX);
        let asked =
            retry_after.map(|asked| asked.min(PAUSE_MAX)).map(|asked| rand::random_range(asked..=asked * 3 / 2));
        sleep(Duration::from_millis(ms).max(asked.unwrap_or_default())).await;
    }
}
