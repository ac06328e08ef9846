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
mod configuration;
pub(crate) mod contact;
mod exchange;
mod guests;
mod logs;
mod menu;
pub(crate) mod overview;
mod quotes;
pub mod recall;
mod reports;
pub mod request;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use rand::RngExt;
use tokio::time::{Instant, sleep, timeout_at};
use tracing::{info, warn};

use brigade_kitchen::{AuditContext, Millis, Role};
use brigade_net::tls::Dialer;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};

use super::status::{BackendProblem, BackendStatus};
use super::tenure::Shared;

use exchange::BackendClient;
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
    let Some(options) = shared.options.backend.clone().filter(|o| !o.urls.is_empty()) else {
        return std::future::pending().await;
    };
    let client = BackendClient::new(&options, shared.options.kitchen.as_str());
    // Contact the backend only while this cluster claims control of the devices. A second cluster that is started from a copy of the
    // configuration has the same backend token, but must not receive this kitchen's orders.
    loop {
        shared.links.presence.wait_for_claiming(true).await;
        tokio::select! {
            () = pull(&shared, &client, options.wait_ms) => {}
            () = push(&shared, &client) => {}
            () = menu::send_menus(&shared, &client) => {}
            () = shared.links.presence.wait_for_claiming(false) => {}
        }
    }
}

/// Long-polls the backend for orders, waiting up to `wait_ms` milliseconds per request.
async fn pull(shared: &Arc<Shared>, client: &BackendClient, wait_ms: Millis) {
    let mut pause = Pause::default();
    loop {
        wait_for_majority(shared).await;
        let request = request::build(shared, RequestContent::Held);
        let answer = client.exchange(&request, wait_ms).await;
        let ended = update_backend_status(shared, client, &answer);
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
        if ended {
            client.next_url();
        }
    }
}

/// Sends outcomes, state and logs to the backend.
async fn push(shared: &Arc<Shared>, client: &BackendClient) {
    let mut applied = shared.node.applied_watch();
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
        let has_state = request.report.is_some() || request.update.is_some() || request.recalled.is_some();
        if request.outcomes.is_empty() && request.logs.is_empty() && !has_state {
            // An error means that the replica has stopped. The tenure is then about to end.
            let _ = timeout_at(Instant::now() + reports::COMPUTE_EVERY, applied.changed()).await;
            continue;
        }
        match client.exchange(&request, 0).await {
            Ok(answer) => {
                reports.record_answer(&request, &answer);
                if answer.recall != recall {
                    shared.status.send_modify(|status| contact::note_answer(status, answer.recall));
                }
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
    let followed =
        answer::follow_answer(&shared.node, shared.epoch, change_limits, &backend_audit_context(), answer).await;
    followed.inspect_err(|why| warn!(%why, "Could not fully apply the backend's answer: {why}")).is_ok()
}

/// Updates the backend's status for the API and metrics. Logs a message when the backend becomes unavailable or recovers. Returns true if
/// another backend instance should be tried.
fn update_backend_status(
    shared: &Shared,
    client: &BackendClient,
    answer: &Result<ExchangeAnswer, exchange::Error>,
) -> bool {
    let before = shared.status.borrow().backend.clone().unwrap_or_default();
    match answer {
        Ok(_) if before.error.is_some() || before.heard_ms.is_none() => {
            info!(url = client.url(), "Connected to the backend");
        }
        Err(error) if before.error.as_deref() != Some(&*error.to_string()) => {
            warn!(url = client.url(), %error, "The exchange with the backend failed. The kitchen continues without it: {error}");
        }
        Ok(_) | Err(_) => {}
    }
    shared.status.send_modify(|status| {
        let error = answer.as_ref().err().map(ToString::to_string);
        status.backend = Some(BackendStatus { url: client.url().to_owned(), error, ..before });
        match answer {
            Ok(answer) => {
                contact::note_answer(status, answer.recall);
                contact::note_order(status, answer.ordered_rules);
            }
            Err(error) if error.is_rejection() => status.backend_problem = Some(BackendProblem::Rejected),
            // A single failure is not reported. If a problem is already reported, it becomes `Silent`.
            Err(_) => status.backend_problem = status.backend_problem.and(Some(BackendProblem::Silent)),
        }
    });
    answer.is_err()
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
