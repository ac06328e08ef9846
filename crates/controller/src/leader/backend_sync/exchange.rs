//! Sends requests to the backend over HTTP and returns the responses. This module does not interpret their contents.

use std::time::Duration;

use axum::body::Bytes;
use futures::future::join_all;
use reqwest::StatusCode;
use reqwest::header::{CONTENT_TYPE, RETRY_AFTER};
use serde::{Deserialize, Serialize};

use brigade_kitchen::Millis;
use brigade_net::probe::probe_api;
use brigade_protocol::exchange::{EXCHANGE_VERSION, ExchangeAnswer};

/// Response timeout, in addition to the long-poll duration. It gives the backend ample time to access its database.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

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

    /// Returns true if the backend is down or overloaded, so that the content of the request does not matter.
    pub(crate) fn is_outage(&self) -> bool {
        matches!(self, Self::Unreachable(_) | Self::Refused { .. }) && !self.is_rejection()
    }

    /// Returns true if the backend refuses this kitchen, so that retrying can't help.
    pub(crate) fn is_rejection(&self) -> bool {
        let temporary = [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS];
        matches!(self, Self::Refused { status, .. } if status.is_client_error() && !temporary.contains(status))
    }
}

/// A request to the backend, apart from its body. It is the same on every route.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Call {
    /// Selects one of the backend's instances.
    pub instance: usize,
    /// True for the whole menu, and false for an exchange.
    pub is_menu: bool,
    /// Time for which the backend may hold the request while it has no news.
    pub wait_ms: Millis,
}

impl Call {
    pub(super) fn measure_timeout(self) -> Duration {
        RESPONSE_TIMEOUT + Duration::from_millis(self.wait_ms)
    }
}

/// This node's own route to the backend.
pub(super) struct OwnRoute {
    client: reqwest::Client,
    urls: Vec<String>,
    kitchen: String,
    token: String,
}

impl OwnRoute {
    /// Returns None if the kitchen does not call the backend.
    pub(super) fn new(options: &crate::leader::Options) -> Option<Self> {
        let backend = options.backend.as_ref().filter(|backend| !backend.urls.is_empty())?;
        let builder = backend.dialer.http().redirect(reqwest::redirect::Policy::none());
        let client = builder.pool_idle_timeout(IDLE_TIMEOUT).build().expect("the options of the HTTP client are valid");
        let urls = backend.urls.iter().map(|url| url.trim_end_matches('/').to_owned()).collect();
        Some(Self { client, urls, kitchen: options.kitchen.to_string(), token: backend.token.clone() })
    }

    pub(super) fn find_url(&self, instance: usize) -> &str {
        &self.urls[instance % self.urls.len()]
    }

    /// Returns the response with any status.
    pub(super) async fn send(&self, call: Call, body: Bytes) -> Result<reqwest::Response, Error> {
        let base = format!("{}/v1/kitchens/{}", self.find_url(call.instance), self.kitchen);
        let request = match call.is_menu {
            true => self.client.put(base + "/menu"),
            false => self.client.post(base + "/exchange").query(&[("wait_ms", call.wait_ms)]),
        };
        let request = request.bearer_auth(&self.token).header(CONTENT_TYPE, "application/json").body(body);
        request.timeout(call.measure_timeout()).send().await.map_err(|error| Error::Unreachable(innermost(&error)))
    }

    /// Returns true if any instance answers a probe.
    pub(super) async fn probe(&self, limit: Duration) -> bool {
        join_all(self.urls.iter().map(|url| probe_api(&self.client, url, limit))).await.contains(&true)
    }
}

/// Returns the body of a successful response.
pub(super) async fn read_body(response: reqwest::Response) -> Result<Bytes, Error> {
    let status = response.status();
    if response.content_length().is_some_and(|bytes| bytes > ANSWER_BYTES_MAX as u64) {
        return Err(Error::Unreadable(format!("it is larger than {ANSWER_BYTES_MAX} bytes")));
    }
    let seconds = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
    let body = response.bytes().await.map_err(|error| Error::Unreachable(innermost(&error)))?;
    if !status.is_success() {
        let detail = String::from_utf8_lossy(&body).chars().take(300).collect();
        return Err(Error::Refused { status, detail, retry_after: seconds.map(Duration::from_secs) });
    }
    Ok(body)
}

pub(super) fn decode_answer(body: &[u8]) -> Result<ExchangeAnswer, Error> {
    let answer: ExchangeAnswer = serde_json::from_slice(body).map_err(|error| Error::Unreadable(error.to_string()))?;
    if answer.v != EXCHANGE_VERSION {
        let what = format!("it uses version {}, but this release supports version {EXCHANGE_VERSION}", answer.v);
        return Err(Error::Unreadable(what));
    }
    Ok(answer)
}

/// Returns the message of an error's root cause. That message is the most specific one, and unlike reqwest's top-level message, it does not
/// repeat the URL.
pub(super) fn innermost(error: &dyn std::error::Error) -> String {
    let mut cause = error;
    while let Some(next) = cause.source() {
        cause = next;
    }
    cause.to_string()
}
