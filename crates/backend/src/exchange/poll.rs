//! Poll mode: the backend calls the kitchen. Used when a kitchen is unable or not allowed to call the backend. Only the direction of the
//! connection differs from pull mode.
//!
//! Each kitchen is polled by one backend instance, which holds a claim and renews it every second. Another instance takes over the claim if
//! it sees no renewal for `STALE_MS`, according to its own monotonic clock. It would be wasteful but harmless for two instances to poll the
//! same kitchen: the lock on the kitchen's row serializes exchanges, and kitchens ignore duplicate responses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use reqwest::StatusCode;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use brigade_api::menu::MenuDocumentView;
use brigade_host::task::{Task, spawn_brief, with_clone};
use brigade_net::tls::Dialer;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};
use brigade_protocol::{Id, Millis};
use brigade_types::text::escape_controls;

use super::{Exchange, ExchangeError, Waiting};
use crate::configuration::{ConfigurationError, served};
use crate::kitchens::watch::Watch;
use crate::store::{self, Error, Mode, Registration};

/// Interval at which claims are renewed.
const RENEW: Duration = Duration::from_secs(1);
/// Time after which another instance may take over a claim that has not been renewed, in milliseconds.
const STALE_MS: Millis = 5_000;
/// Minimum and maximum backoff for an unresponsive kitchen, in milliseconds.
const RETRY_MS: (u64, u64) = (100, 5_000);
/// Extra time allowed for a kitchen's response, on top of the requested long-poll duration.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The same if another node can be asked instead.
const QUICK_TIMEOUT: Duration = Duration::from_secs(3);
/// Time for which every node gets the long timeout, after none has answered within the short one.
const PATIENT_FOR: Duration = Duration::from_secs(300);
/// Longest time for which a kitchen holds a poll, in milliseconds.
const HOLD_MS_MAX: Millis = 6_000;

/// Why polling a kitchen failed.
#[derive(Debug, thiserror::Error)]
enum PollError {
    #[error("no URL is registered")]
    NoUrl,
    #[error(transparent)]
    Http(#[from] reqwest::Error),
    #[error("the kitchen answered {status}: {detail}")]
    Refused { status: StatusCode, is_polled: bool, detail: String },
    #[error(transparent)]
    Exchange(#[from] ExchangeError),
    #[error(transparent)]
    Menu(#[from] ConfigurationError),
}

impl PollError {
    /// Returns the cause with its cure, or None if the node is merely away.
    fn explain(&self) -> Option<String> {
        match self {
            Self::Refused { status: StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN, is_polled: true, .. } => Some(
                "it rejected the backend's token: create a token with the role backend in the kitchen, and register it here as the kitchen's api_token".to_owned(),
            ),
            Self::Refused { status, .. } => status.is_client_error().then(|| self.to_string()),
            Self::Http(error) => {
                let causes = std::iter::successors(Some(error as &dyn std::error::Error), |cause| cause.source());
                let why = causes.map(ToString::to_string).find(|text| text.contains("certificate"))?;
                Some(format!("{why}: put the kitchen's present CA into the file that `ca` names, and restart the backend"))
            }
            Self::NoUrl | Self::Exchange(ExchangeError::Outdated) => Some(self.to_string()),
            Self::Exchange(_) | Self::Menu(_) => None,
        }
    }
}

/// Returns the response, or the problem that it reports.
async fn check_response(response: reqwest::Response) -> Result<reqwest::Response, PollError> {
    let status = response.status();
    if status.is_success() {
        return Ok(response);
    }
    let problem: serde_json::Value = response.json().await.unwrap_or_default();
    let read = |name: &str| escape_controls(&format!("{:.300}", problem[name].as_str().unwrap_or_default()));
    Err(PollError::Refused { status, is_polled: !read("type").ends_with("not-polled"), detail: read("detail") })
}

/// The kitchens that this instance polls.
pub(crate) struct Poller {
    exchange: Arc<Exchange>,
    instance: String,
    client: reqwest::Client,
    claims: Watch,
    polled: BTreeMap<Id, (CancellationToken, JoinHandle<()>)>,
}

impl Poller {
    pub(crate) fn new(exchange: Arc<Exchange>, dialer: &Dialer) -> Self {
        let client = dialer.http().build().expect("a client without certificate files can always be built");
        let instance = format!("{:016x}", rand::random::<u64>());
        Self { exchange, instance, client, claims: Watch::default(), polled: BTreeMap::new() }
    }

    /// Claims kitchens and polls them until the future is dropped.
    pub(crate) async fn run(mut self) {
        loop {
            self.exchange.core.note_pulse("poller");
            if let Err(error) = self.claim().await {
                tracing::warn!(%error, "Failed to claim kitchens for polling, will retry: {}", error.explain());
            }
            sleep(RENEW).await;
        }
    }

    async fn claim(&mut self) -> Result<(), Error> {
        let wanted = self.exchange.poll_kitchens();
        if wanted.is_empty() && self.polled.is_empty() {
            return Ok(());
        }
        let instance = self.instance.clone();
        let store = self.exchange.core.store().clone();
        store.write(move |c| Box::pin(async move { store::renew_claims(c, &instance).await })).await?;
        let claims = store.claims().await?;
        let now_ms = self.exchange.core.now().ms;
        claims.iter().for_each(|claim| self.claims.record_beat(&claim.kitchen, claim.beat, STALE_MS, now_ms));
        let mut mine = Vec::new();
        for kitchen in wanted {
            let claim = claims.iter().find(|claim| claim.kitchen == kitchen);
            if claim.is_some_and(|claim| claim.instance == self.instance)
                || self.claim_kitchen(&kitchen, claim.is_some()).await?
            {
                mine.push(kitchen);
            }
        }
        self.update_polls(&mine);
        Ok(())
    }

    /// Claims a kitchen, unless another instance is polling it. Returns true if the claim succeeded.
    async fn claim_kitchen(&self, kitchen: &Id, is_claimed: bool) -> Result<bool, Error> {
        let over = self.claims.lease_over(kitchen, 0, self.exchange.core.now().ms);
        if is_claimed && over.is_none() {
            return Ok(false);
        }
        let (id, instance) = (kitchen.clone(), self.instance.clone());
        let seen = over.filter(|_| is_claimed);
        self.exchange
            .core
            .store()
            .write(move |c| Box::pin(async move { store::claim(c, &id, &instance, seen).await }))
            .await
    }

    /// Starts polling newly claimed kitchens, and stops polling those that this instance no longer claims.
    fn update_polls(&mut self, mine: &[Id]) {
        self.polled.retain(|kitchen, (stop, task)| {
            let stays = mine.contains(kitchen) && !task.is_finished();
            if !stays {
                stop.cancel();
            }
            stays
        });
        for kitchen in mine {
            if !self.polled.contains_key(kitchen) {
                let stop = self.exchange.stop.child_token();
                let input = (self.exchange.clone(), self.client.clone(), kitchen.clone());
                let poll =
                    Task::restartable("poll", with_clone(input, |(exchange, client, id)| poll(exchange, client, id)));
                let task = stop.clone().run_until_cancelled_owned(poll);
                self.polled.insert(kitchen.clone(), (stop, spawn_brief(async move { task.await.unwrap_or_default() })));
            }
        }
    }
}

impl Drop for Poller {
    fn drop(&mut self) {
        self.polled.values().for_each(|(stop, _)| stop.cancel());
    }
}

impl Exchange {
    fn poll_kitchens(&self) -> Vec<Id> {
        let directory = self.kitchens.directory();
        let polled = directory.rows().filter(|row| row.registration.mode == Mode::Poll);
        polled.map(|row| row.registration.id.clone()).collect()
    }

    /// Performs one exchange with each polled kitchen, without waiting for news.
    pub(crate) async fn poll_once(self: &Arc<Self>, client: &reqwest::Client) {
        let visit = |kitchen: Id| async move {
            let replicas = self.registration(&kitchen).map_or(0, |registration| registration.urls.len());
            for tries in 0..replicas {
                match turn(self, client, &kitchen, (tries, RESPONSE_TIMEOUT), &mut None).await {
                    Ok(()) => return,
                    Err(error) => tracing::debug!(%kitchen, %error, "Failed to poll kitchen {kitchen}: {error}"),
                }
            }
        };
        futures::future::join_all(self.poll_kitchens().into_iter().map(visit)).await;
    }

    fn registration(&self, kitchen: &Id) -> Option<Registration> {
        self.kitchens.directory().row(kitchen).map(|row| row.registration.clone())
    }
}

/// Runs the exchange loop for one kitchen.
async fn poll(exchange: Arc<Exchange>, client: reqwest::Client, kitchen: Id) {
    let (mut tries, mut retry_ms) = (0, RETRY_MS.0);
    let mut last = None;
    let mut failures = 0;
    let mut patient_until = Instant::now();
    loop {
        let nodes = exchange.registration(&kitchen).map_or(0, |registration| registration.urls.len());
        if failures >= nodes {
            patient_until = Instant::now() + PATIENT_FOR;
        }
        let timeout = if nodes < 2 || Instant::now() < patient_until { RESPONSE_TIMEOUT } else { QUICK_TIMEOUT };
        match turn(&exchange, &client, &kitchen, (tries, timeout), &mut last).await {
            Ok(()) => {
                failures = 0;
                retry_ms = RETRY_MS.0;
                exchange.poll_failures.lock().remove(&kitchen);
            }
            Err(error) => {
                // Warn only once, because the poller keeps retrying.
                if let Some(why) = error.explain()
                    && exchange.poll_failures.lock().insert(kitchen.clone(), why.clone()).is_none()
                {
                    tracing::warn!(%kitchen, %error, "Kitchen {kitchen} can't be polled: {why}");
                }
                tracing::debug!(%kitchen, %error, "Failed to poll kitchen {kitchen}: {error}");
                metrics::counter!("brigade_backend_polls_failed_total").increment(1);
                // Try the next replica: this one may be down.
                tries += 1;
                failures += usize::from(matches!(&error, PollError::Http(error) if error.is_timeout()));
                // Jitter spreads out the retries for kitchens that failed at the same time.
                sleep(Duration::from_millis(rand::random_range(retry_ms / 2..=retry_ms))).await;
                retry_ms = (retry_ms * 2).min(RETRY_MS.1);
            }
        }
    }
}

/// Performs one exchange in poll mode: fetches the kitchen's request, then sends the backend's response. If the backend has no instructions
/// for the kitchen, the fetch is a long poll, which the kitchen may hold open until it has something to report.
async fn turn(
    exchange: &Arc<Exchange>,
    client: &reqwest::Client,
    kitchen: &Id,
    (tries, timeout): (usize, Duration),
    last: &mut Option<ExchangeRequest>,
) -> Result<(), PollError> {
    let registration = exchange.registration(kitchen).ok_or(PollError::NoUrl)?;
    let url = registration.urls.get(tries % registration.urls.len().max(1)).ok_or(PollError::NoUrl)?;
    let connection = KitchenClient {
        client,
        url: format!("{}/v1/backend/exchange", url.trim_end_matches('/')),
        menu_url: format!("{}/v1/menu/document", url.trim_end_matches('/')),
        registration: &registration,
        timeout,
    };
    let mut signal = exchange.signals.subscribe_to_kitchen(kitchen);
    let request = loop {
        let signals = *signal.borrow_and_update();
        let news = match last.as_ref() {
            Some(request) => exchange.has_news(kitchen, request, signals).await?,
            None => true,
        };
        let wait_ms = if news { 0 } else { exchange.core.options().wait_ms_max() };
        tokio::select! {
            request = connection.fetch_request(wait_ms) => break request?,
            // There are new instructions for the kitchen. Abandon the long poll, and poll again without waiting.
            _ = signal.changed(), if wait_ms > 0 => {}
        }
    };
    let answer = exchange.exchange(kitchen, &request, Waiting::No).await?;
    connection.send_answer(&answer).await?;
    let find_revision = |request: &ExchangeRequest| served::find_menu_revision(request.report.as_ref()?);
    let is_news = |revision: &u64| last.as_ref().and_then(find_revision) != Some(*revision) || answer.recall.is_some();
    if let Some(revision) = find_revision(&request).filter(is_news)
        && let Err(error) = connection.copy_menu(exchange, revision).await
    {
        tracing::warn!(%kitchen, %error, "Failed to fetch the menu of kitchen {kitchen}, so head office can't see its limits: {error}");
    }
    *last = Some(request);
    Ok(())
}

/// HTTP client for one polled kitchen.
struct KitchenClient<'a> {
    client: &'a reqwest::Client,
    url: String,
    menu_url: String,
    registration: &'a Registration,
    /// Time for a response, on top of the time for which the kitchen may hold the request.
    timeout: Duration,
}

impl KitchenClient<'_> {
    async fn fetch_request(&self, wait_ms: Millis) -> Result<ExchangeRequest, PollError> {
        let request = self.client.get(&self.url).query(&[("wait_ms", wait_ms)]);
        let request = request.timeout(Duration::from_millis(wait_ms.min(HOLD_MS_MAX)) + self.timeout);
        Ok(check_response(self.authorized(request).send().await?).await?.json().await?)
    }

    async fn send_answer(&self, answer: &ExchangeAnswer) -> Result<(), PollError> {
        let request = self.client.put(&self.url).json(answer).timeout(self.timeout);
        check_response(self.authorized(request).send().await?).await.map(drop)
    }

    /// Stores the kitchen's whole menu, unless the backend has this revision already.
    async fn copy_menu(&self, exchange: &Exchange, revision: u64) -> Result<(), PollError> {
        let (store, kitchen) = (exchange.core.store(), &self.registration.id);
        if store.menu_revision(kitchen).await.map_err(ConfigurationError::from)? == Some(revision) {
            return Ok(());
        }
        let request = self.authorized(self.client.get(&self.menu_url).timeout(RESPONSE_TIMEOUT));
        let view: MenuDocumentView = request.send().await?.error_for_status()?.json().await?;
        Ok(served::keep_menu(store, kitchen.clone(), view.revision, view.menu).await?)
    }

    fn authorized(&self, request: reqwest::RequestBuilder) -> reqwest::RequestBuilder {
        match self.registration.api_token.as_str() {
            "" => request,
            token => request.bearer_auth(token),
        }
    }
}
