//! Sends the deliveries that are due. The result of each attempt is recorded only after the attempt, so a crash can cause a duplicate
//! message, but never a lost one.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::sleep;
use tracing::{debug, warn};

use brigade_types::webhook::{Delivery, Endpoint, FAILURES_MAX, Retry, SendResult, Webhook};

use super::Sender;

/// Maximum number of concurrent requests. The limit is per webhook, so a slow receiver does not delay the others.
pub const IN_FLIGHT_MAX: usize = 16;
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Delay after a storage error. A message is sent again if its result can't be recorded. Without a delay, the receiver would be flooded
/// with duplicates.
const ERROR_PAUSE: Duration = Duration::from_secs(1);

/// A delivery and its receiver.
#[derive(Clone, Debug)]
pub struct Job {
    pub webhook: Webhook,
    pub delivery: Delivery,
}

/// Persistent storage for deliveries.
pub trait Queue: Clone + Send + Sync + 'static {
    type Error: Display + Send;

    /// Returns up to `IN_FLIGHT_MAX` due deliveries for each webhook. If an order has several pending deliveries, implementations must
    /// return only the oldest.
    fn list_due(&self) -> impl Future<Output = Result<Vec<Job>, Self::Error>> + Send;

    /// Returns true if the job is still up to date and this process is allowed to send its message.
    fn claim_job(&self, job: &Job) -> impl Future<Output = Result<bool, Self::Error>> + Send;

    fn record_result(&self, job: &Job, result: SendResult) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Returns the state of the job's receiver, or None if the webhook has changed since the job was listed.
    fn find_endpoint(&self, job: &Job) -> impl Future<Output = Result<Option<Endpoint>, Self::Error>> + Send;

    /// Like `record_result`, for a failed attempt.
    fn record_failure(
        &self,
        job: &Job,
        result: SendResult,
        _retry: Retry,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        self.record_result(job, result)
    }

    /// Records any attempt. `_used` has the headers with which it was made.
    fn record_attempt(
        &self,
        job: &Job,
        _used: &Endpoint,
        result: SendResult,
        retry: Retry,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        async move {
            match result.is_delivered {
                true => self.record_result(job, result).await,
                false => self.record_failure(job, result, retry).await,
            }
        }
    }
}

/// Sends deliveries until the future is dropped.
pub async fn dispatch(queue: impl Queue, sender: Arc<Sender>) {
    let (mut tasks, mut in_flight) = (JoinSet::new(), BTreeSet::<(String, String)>::new());
    loop {
        let due = queue.list_due().await.inspect_err(|error| debug!("Failed to read the webhook queue: {error}"));
        for job in due.unwrap_or_default() {
            let key = (job.webhook.id.clone(), job.delivery.notice.order.clone());
            let has_room = in_flight.iter().filter(|(id, _)| *id == key.0).count() < IN_FLIGHT_MAX;
            if has_room && in_flight.insert(key) {
                tasks.spawn(run_job(queue.clone(), sender.clone(), job));
            }
        }
        let first = tokio::select! {
            Some(ended) = tasks.join_next() => Some(ended),
            () = sleep(POLL_INTERVAL) => None,
        };
        for job in first.into_iter().chain(std::iter::from_fn(|| tasks.try_join_next())).flatten() {
            in_flight.remove(&(job.webhook.id, job.delivery.notice.order));
        }
    }
}

/// Sends deliveries until none is due, for a process that can't keep a task running. Dropping the future ends all requests.
pub async fn send_due(queue: impl Queue, sender: Arc<Sender>) {
    while let Some(due) = queue.list_due().await.ok().filter(|due| !due.is_empty()) {
        due.into_iter().map(|job| run_job(queue.clone(), sender.clone(), job)).collect::<JoinSet<_>>().join_all().await;
    }
}

async fn run_job(queue: impl Queue, sender: Arc<Sender>, job: Job) -> Job {
    if let Err(error) = try_job(&queue, &sender, &job).await {
        debug!("Failed to update delivery {} of webhook {}, will retry: {error}", job.delivery.number, job.webhook.id);
        sleep(ERROR_PAUSE).await;
    }
    job
}

async fn try_job<Q: Queue>(queue: &Q, sender: &Sender, job: &Job) -> Result<(), Q::Error> {
    let Some(endpoint) = queue.find_endpoint(job).await? else { return Ok(()) };
    if !queue.claim_job(job).await? {
        return Ok(());
    }
    let (result, retry) = sender.send_to_endpoint(job, &endpoint).await;
    if retry.is_gone {
        warn!("The receiver of webhook {} is gone (410): put the webhook again, or remove it", job.webhook.id);
    } else if !result.is_delivered {
        log_failure(job, &result.text);
    }
    queue.record_attempt(job, &endpoint, result, retry).await
}

/// Logs only the first and the last failure of a delivery.
fn log_failure(Job { webhook, delivery }: &Job, cause: &str) {
    let message = match delivery.notice.is_alert() {
        true => format!("The message {}", delivery.notice.status),
        false => format!("Delivery {}", delivery.number),
    };
    match delivery.failures + 1 {
        1 => warn!("{message} of webhook {} failed, will retry: {cause}", webhook.id),
        FAILURES_MAX => warn!("{message} of webhook {} was abandoned: {cause}", webhook.id),
        _ => {}
    }
}
