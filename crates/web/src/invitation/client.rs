//! Uses a code: finds its server, verifies that server, and only then sends the secret.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::{Instant, sleep, timeout};

use brigade_net::tls::Dialer;
use brigade_net::tls::pinning::{Fingerprint, compute_fingerprint, download_authority};

use super::Code;

const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(3);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(12);
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Why a code could not be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("no server in the code responded ({0}): check the network and the firewall, or ask for a new code")]
    Unreachable(String),
    #[error(
        "the certificate of {0} does not match the fingerprint in the code, so the code was not sent. The keys have been replaced, or \
         another kitchen or an impostor has this address: ask for a new code"
    )]
    Fingerprint(String),
    #[error("the server does not know this code, or it is no longer valid: ask for a new one")]
    UnknownCode,
    #[error("{0}")]
    Refused(String),
    #[error("the server did not confirm the request ({0}): repeat the command")]
    Unconfirmed(String),
}

/// The server that has issued a code.
pub struct Server<'a> {
    code: &'a Code,
    /// The code's URLs, beginning with one that has responded.
    urls: Vec<String>,
    /// The server's CA certificate (PEM), if the code has a fingerprint.
    pub authority: Option<String>,
    dialer: Dialer,
}

impl Code {
    /// Finds the server, and downloads its CA certificate if the code has a fingerprint.
    pub async fn find_server(&self) -> Result<Server<'_>, Error> {
        let mut urls = self.urls.clone();
        let Some(fingerprint) = &self.fingerprint else {
            return Ok(Server { code: self, urls, authority: None, dialer: Dialer::public() });
        };
        let (found, authority) = find_authority(&self.urls, fingerprint).await?;
        urls.sort_by_key(|url| url != found);
        let dialer = Dialer::trusting_pem(&authority).map_err(|_| Error::Fingerprint(found.clone()))?;
        Ok(Server { code: self, urls, authority: Some(authority), dialer })
    }
}

async fn find_authority<'a>(urls: &'a [String], wanted: &Fingerprint) -> Result<(&'a String, String), Error> {
    let download = |url: &'a String| async move { (url, timeout(DOWNLOAD_TIMEOUT, download_authority(url)).await) };
    let mut downloads: FuturesUnordered<_> = urls.iter().map(download).collect();
    let (mut failures, mut impostor) = (Vec::new(), None);
    while let Some((url, result)) = downloads.next().await {
        match result {
            Ok(Ok(pem)) if compute_fingerprint(&pem) == *wanted => return Ok((url, pem)),
            Ok(Ok(_)) => impostor = Some(url.clone()),
            Ok(Err(error)) => failures.push(format!("{url}: {}", find_cause(&error))),
            Err(_) => failures.push(format!("{url}: timed out")),
        }
    }
    Err(impostor.map_or_else(|| Error::Unreachable(failures.join("; ")), Error::Fingerprint))
}

impl Server<'_> {
    /// Returns the URL to which the first request goes.
    pub fn url(&self) -> &str {
        &self.urls[0]
    }

    /// Sends a request with the code's secret. Until `patience` has passed, a request without a definite answer goes to the next URL.
    pub async fn send<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
        patience: Duration,
    ) -> Result<T, Error> {
        let http = self.dialer.http().redirect(reqwest::redirect::Policy::none()).timeout(REQUEST_TIMEOUT);
        let (http, limit) = (http.build().expect("the options are valid"), Instant::now() + patience);
        let mut may_be_applied = false;
        for attempt in 0.. {
            let url = &self.urls[attempt % self.urls.len()];
            let request = http.post(format!("{url}{path}")).bearer_auth(self.code.secret).json(body);
            let why = match read_answer(request).await {
                Ok(answer) => return answer,
                Err(failure) => {
                    may_be_applied |= !failure.is_unsent;
                    format!("{url}: {}", failure.why)
                }
            };
            if attempt + 1 >= self.urls.len() && Instant::now() >= limit {
                return Err(if may_be_applied { Error::Unconfirmed(why) } else { Error::Unreachable(why) });
            }
            sleep(RETRY_PAUSE).await;
        }
        unreachable!("the loop has no end")
    }
}

/// A failure that another attempt may not have.
struct Transient {
    why: String,
    is_unsent: bool,
}

impl From<reqwest::Error> for Transient {
    fn from(error: reqwest::Error) -> Self {
        Self { why: find_cause(&error), is_unsent: error.is_connect() || error.is_builder() }
    }
}

async fn read_answer<T: DeserializeOwned>(request: reqwest::RequestBuilder) -> Result<Result<T, Error>, Transient> {
    let response = request.send().await?;
    let status = response.status();
    if status.is_success() {
        return Ok(Ok(response.json().await?));
    }
    let problem: Value = response.json().await.unwrap_or_default();
    let why = problem["detail"].as_str().map_or_else(|| status.to_string(), brigade_types::text::escape_controls);
    match status.as_u16() {
        401 => Ok(Err(Error::UnknownCode)),
        500.. => Err(Transient { why, is_unsent: false }),
        _ => Ok(Err(Error::Refused(why))),
    }
}

/// Returns the innermost cause, such as "Connection refused".
fn find_cause(error: &reqwest::Error) -> String {
    let first: &dyn std::error::Error = error;
    std::iter::successors(Some(first), |cause| cause.source()).last().map(ToString::to_string).unwrap_or_default()
}
