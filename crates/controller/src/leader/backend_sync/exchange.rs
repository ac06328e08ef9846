//! Sends requests to the backend over HTTP and returns the responses. This module does not interpret their contents.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use reqwest::StatusCode;
use reqwest::header::RETRY_AFTER;

use brigade_api::menu::MenuDocumentBody;
use brigade_kitchen::Millis;
use brigade_protocol::exchange::{EXCHANGE_VERSION, ExchangeAnswer, ExchangeRequest};

use super::Options;

/// Response timeout, in addition to the long-poll duration. It gives the backend ample time to access its database.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Longer than the pause between a busy kitchen's reports, and shorter than the minute after which many proxies close a connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(50);

/// Maximum size of a response, in bytes. This is enough for several thousand orders.
const ANSWER_BYTES_MAX: usize = 8 << 20;

/// Why a request to the backend failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    /// The backend did not respond.
    #[error("no response: {0}")]
    Unreachable(String),
    /// The backend responded with an error status.
    #[error("the backend responded with {status}: {detail}")]
    Refused {
        /// HTTP status.
        status: StatusCode,
        /// Beginning of the response body.
        detail: String,
        /// The pause that the backend asked for with `Retry-After`.
        retry_after: Option<Duration>,
    },
    /// The response body is invalid.
    #[error("the response can't be read: {0}")]
    Unreadable(String),
}

impl Error {
    pub(crate) fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Refused { retry_after, .. } => *retry_after,
            Self::Unreachable(_) | Self::Unreadable(_) => None,
        }
    }

    /// Returns true if the backend refuses this kitchen, so that retrying can't help.
    pub(crate) fn is_rejection(&self) -> bool {
        let temporary = [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS];
        matches!(self, Self::Refused { status, .. } if status.is_client_error() && !temporary.contains(status))
    }
}

/// HTTP client for the backend. It can switch between several backend instances.
pub(crate) struct BackendClient {
    client: reqwest::Client,
    urls: Vec<String>,
    present: AtomicUsize,
    kitchen: String,
    token: String,
}

impl BackendClient {
    /// Creates a client that initially uses the first backend instance.
    pub(crate) fn new(options: &Options, kitchen: &str) -> Self {
        let builder = options.dialer.http().redirect(reqwest::redirect::Policy::none());
        let builder = builder.pool_idle_timeout(IDLE_TIMEOUT);
        let client = builder.build().expect("the options of the HTTP client are valid");
        let urls = options.urls.iter().map(|url| url.trim_end_matches('/').to_owned()).collect();
        Self { client, urls, present: AtomicUsize::new(0), kitchen: kitchen.to_owned(), token: options.token.clone() }
    }

    /// Returns the URL of the backend instance currently in use.
    pub(crate) fn url(&self) -> &str {
        &self.urls[self.present.load(Relaxed) % self.urls.len()]
    }

    /// Switches to the next backend instance.
    pub(crate) fn next_url(&self) {
        self.present.fetch_add(1, Relaxed);
    }

    /// Sends a request. The backend may hold it open for up to `wait_ms` milliseconds while waiting for updates.
    pub(crate) async fn exchange(&self, request: &ExchangeRequest, wait_ms: Millis) -> Result<ExchangeAnswer, Error> {
        let unreachable = |error: reqwest::Error| Error::Unreachable(innermost(&error));
        let url = format!("{}/v1/kitchens/{}/exchange", self.url(), self.kitchen);
        let sent = self.client.post(url).query(&[("wait_ms", wait_ms)]).bearer_auth(&self.token).json(request);
        let response =
            sent.timeout(RESPONSE_TIMEOUT + Duration::from_millis(wait_ms)).send().await.map_err(unreachable)?;
        let status = response.status();
        if response.content_length().is_some_and(|bytes| bytes > ANSWER_BYTES_MAX as u64) {
            return Err(Error::Unreadable(format!("it is larger than {ANSWER_BYTES_MAX} bytes")));
        }
        let seconds = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
        let body = response.bytes().await.map_err(unreachable)?;
        if !status.is_success() {
            let detail = String::from_utf8_lossy(&body).chars().take(300).collect();
            return Err(Error::Refused { status, detail, retry_after: seconds.map(Duration::from_secs) });
        }
        let answer: ExchangeAnswer =
            serde_json::from_slice(&body).map_err(|error| Error::Unreadable(error.to_string()))?;
        if answer.v != EXCHANGE_VERSION {
            let what = format!("it uses version {}, but this release supports version {EXCHANGE_VERSION}", answer.v);
            return Err(Error::Unreadable(what));
        }
        Ok(answer)
    }

    pub(super) async fn put_menu(&self, menu: &MenuDocumentBody) -> Result<(), Error> {
        let url = format!("{}/v1/kitchens/{}/menu", self.url(), self.kitchen);
        let sent = self.client.put(url).bearer_auth(&self.token).json(menu).timeout(RESPONSE_TIMEOUT);
        let response = sent.send().await.map_err(|error| Error::Unreachable(innermost(&error)))?;
        let status = response.status();
        if status.is_success() {
            return Ok(());
        }
        let detail = response.text().await.unwrap_or_default().chars().take(300).collect();
        Err(Error::Refused { status, detail, retry_after: None })
    }
}

/// Returns the message of an error's root cause. That message is the most specific one, and unlike reqwest's top-level message, it does not
/// repeat the URL.
fn innermost(error: &reqwest::Error) -> String {
    let mut cause: &dyn std::error::Error = error;
    while let Some(next) = cause.source() {
        cause = next;
    }
    cause.to_string()
}
