//! HTTP client for a kitchen's replicas. If a replica does not respond, the client tries the next one. A request that may already have been
//! applied is retried only if it is idempotent.

use std::time::Duration;

use reqwest::header::HeaderMap;
use reqwest::{Method, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use brigade_api::kitchen::cluster::ReadyView;
use brigade_kitchen::text::escape_controls;
use brigade_net::tls::Dialer;
use brigade_protocol::Id;
use brigade_protocol::relay::{KitchenCall, RelayedResponse};

use super::failure::{Failure, hint_for_connection};

/// Request timeout. Must exceed the long-poll timeout of `ctl events`.
const TIMEOUT: Duration = Duration::from_secs(40);

/// Download timeout, long enough for a large backup over a slow connection.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(4 * 3_600);

/// Maximum number of characters to print from an error response that is not a problem document.
const ERROR_CHARS_MAX: usize = 500;

#[derive(Clone)]
pub struct Client {
    urls: Vec<String>,
    /// If set, the URLs are those of a main backend, which passes each request on to this kitchen.
    kitchen: Option<Id>,
    http: reqwest::Client,
}

enum Body {
    Json(Value),
    File(Vec<u8>),
}

/// Outcome of a request to one replica.
enum Reply {
    /// The request succeeded. Contains the response.
    Answer(Value),
    /// The replica can't serve the request at the moment, and has not changed anything. Contains the problem document.
    Problem(Value),
    /// The replica could not be reached, so nothing has been changed.
    NotDone(String),
    /// No response was received, so the request may or may not have been applied.
    Unknown(String),
}

impl Client {
    /// Creates a client that tries the URLs in the given order, and sends the given headers.
    pub fn new(urls: Vec<String>, dialer: &Dialer, headers: HeaderMap) -> Self {
        Self::with_silence_limit(urls, dialer, headers, TIMEOUT)
    }

    /// A download may take hours, but a replica that sends nothing for `silence_max` is given up.
    fn with_silence_limit(urls: Vec<String>, dialer: &Dialer, headers: HeaderMap, silence_max: Duration) -> Self {
        let http = dialer.http().timeout(TIMEOUT).read_timeout(silence_max).default_headers(headers);
        Self { urls, kitchen: None, http: http.build().expect("a client with fixed options can always be built") }
    }

    /// Returns a client that reaches a kitchen through this client's backend.
    pub fn relay_to(&self, kitchen: Id) -> Self {
        Self { kitchen: Some(kitchen), ..self.clone() }
    }

    pub(crate) fn is_relayed(&self) -> bool {
        self.kitchen.is_some()
    }

    pub async fn get(&self, path: &str) -> Result<Value, Failure> {
        self.request(Method::GET, path, None, None).await
    }

    /// Like [`Client::get`], for a response that is not printed as JSON.
    pub(crate) async fn get_as<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        super::parse(&self.get(path).await?)
    }

    /// Sends a request with a body. If the outcome is unknown, only GET and PUT requests are retried.
    pub async fn send(&self, method: Method, path: &str, body: Value) -> Result<Value, Failure> {
        self.request(method, path, Some(Body::Json(body)), None).await
    }

    /// Posts a file to a route that changes nothing.
    pub async fn upload(&self, path: &str, bytes: Vec<u8>) -> Result<Value, Failure> {
        self.request(Method::POST, path, Some(Body::File(bytes)), None).await
    }

    /// Like [`Client::send`], but also sends an idempotency key, which becomes the new object's ID.
    pub(crate) async fn send_with_key(
        &self,
        method: Method,
        path: &str,
        body: Value,
        key: &str,
    ) -> Result<Value, Failure> {
        self.request(method, path, Some(Body::Json(body)), Some(key)).await
    }

    /// Returns the replicas' URLs, in the order in which they are tried.
    pub fn urls(&self) -> &[String] {
        &self.urls
    }

    /// Fetches `/readyz` from one replica, whether it is ready or not. Returns None if the replica does not respond.
    pub(crate) async fn read_readiness(&self, url: &str, limit: Duration) -> Option<ReadyView> {
        self.http.get(format!("{url}/readyz")).timeout(limit).send().await.ok()?.json().await.ok()
    }

    /// Fetches `path` from one replica and returns the response body as text.
    pub async fn read(&self, url: &str, path: &str, limit: Duration) -> Result<String, String> {
        let request = self.http.get(format!("{url}{path}")).timeout(limit);
        let answer = request.send().await.map_err(|error| cause(&error))?;
        let status = answer.status();
        let text = answer.text().await.map_err(|error| cause(&error))?;
        if status.is_success() {
            return Ok(text);
        }
        let problem: Value = serde_json::from_str(&text).unwrap_or_default();
        let why = match (problem["title"].as_str(), problem["detail"].as_str()) {
            (Some(title), detail) => format!("{title}: {}", detail.unwrap_or_default()),
            // Fall back to the raw body. `/readyz`, for example, does not return a problem document.
            (None, _) => text.chars().take(ERROR_CHARS_MAX).collect(),
        };
        Err(format!("{status}: {}", escape_controls(why.trim())))
    }

    /// Streams a file from the first replica that responds. If the transfer fails midway, starts over with the next replica, and calls
    /// `begin` again to create a new output file.
    pub async fn download<W: std::io::Write>(
        &self,
        path: &str,
        mut begin: impl FnMut() -> std::io::Result<W>,
    ) -> Result<W, Failure> {
        if self.is_relayed() {
            return Err(Failure::NotRelayed);
        }
        let mut tried = Vec::new();
        for url in &self.urls {
            let answer = match self.http.get(format!("{url}{path}")).timeout(DOWNLOAD_TIMEOUT).send().await {
                Ok(answer) if answer.status().is_success() => answer,
                Ok(answer) => {
                    let status = answer.status().as_u16();
                    let problem = answer.json::<Value>().await.ok().filter(|problem| problem["type"].is_string());
                    return Err(problem.map_or_else(|| Failure::Foreign { url: url.clone(), status }, Failure::refused));
                }
                Err(error) => {
                    tried.push(format!("  {url}: {}", cause(&error)));
                    continue;
                }
            };
            let mut to = begin()?;
            match receive(answer, &mut to).await? {
                Ok(()) => return Ok(to),
                Err(error) => tried.push(format!("  {url}: {}", cause(&error))),
            }
        }
        Err(Failure::Unreachable { tried: tried.join("\n") })
    }

    async fn request(
        &self,
        method: Method,
        path: &str,
        body: Option<Body>,
        key: Option<&str>,
    ) -> Result<Value, Failure> {
        let Some(kitchen) = &self.kitchen else { return self.try_urls(method, path, body, key).await };
        let body = match body {
            Some(Body::Json(body)) => body,
            Some(Body::File(_)) => return Err(Failure::NotRelayed),
            None => Value::Null,
        };
        let call = Body::Json(json!(KitchenCall { method: method.to_string(), path: path.to_owned(), body }));
        let route = format!("/v1/kitchens/{}/requests", crate::orders::escape(kitchen.as_str()));
        let response: RelayedResponse = super::parse(&self.try_urls(Method::POST, &route, Some(call), None).await?)?;
        crate::output::zone::learn_zone(&response.time_zone);
        match response.status {
            ..300 => Ok(response.body),
            // The usual hint would suggest another token.
            403 => Err(Failure::Node(crate::text(&response.body["detail"]))),
            _ => Err(Failure::refused(response.body)),
        }
    }

    async fn try_urls(
        &self,
        method: Method,
        path: &str,
        body: Option<Body>,
        key: Option<&str>,
    ) -> Result<Value, Failure> {
        let repeatable =
            [Method::GET, Method::PUT, Method::PATCH].contains(&method) || matches!(body, Some(Body::File(_)));
        let (mut tried, mut refused) = (Vec::new(), None);
        for url in &self.urls {
            match self.ask(&method, url, path, body.as_ref(), key).await? {
                Reply::Answer(answer) => return Ok(answer),
                Reply::Problem(problem) => refused = Some(problem),
                Reply::NotDone(why) => tried.push(format!("  {url}: {why}")),
                Reply::Unknown(why) if repeatable => tried.push(format!("  {url}: {why}")),
                Reply::Unknown(why) => return Err(Failure::Unknown { url: url.clone(), why }),
            }
        }
        Err(refused.map_or_else(|| Failure::Unreachable { tried: tried.join("\n") }, Failure::refused))
    }

    /// Sends a request to one replica. An `Err` is not retryable: every replica would return the same error.
    async fn ask(
        &self,
        method: &Method,
        url: &str,
        path: &str,
        body: Option<&Body>,
        key: Option<&str>,
    ) -> Result<Reply, Failure> {
        let mut request = self.http.request(method.clone(), format!("{url}{path}"));
        request = match body {
            Some(Body::Json(json)) => request.json(json),
            Some(Body::File(bytes)) => request.header("content-type", "application/octet-stream").body(bytes.clone()),
            None => request,
        };
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        let answer = match request.send().await {
            Ok(answer) => answer,
            Err(e) if e.is_connect() || e.is_builder() => return Ok(Reply::NotDone(cause(&e))),
            Err(e) => return Ok(Reply::Unknown(cause(&e))),
        };
        let zone = answer.headers().get("brigade-time-zone").and_then(|name| name.to_str().ok());
        zone.into_iter().for_each(crate::output::zone::learn_zone);
        let (status, not_applied) = (answer.status(), answer.headers().contains_key("brigade-not-applied"));
        let value = match answer.bytes().await {
            Ok(_) if status == StatusCode::NO_CONTENT => Some(Value::Null),
            Ok(bytes) => serde_json::from_slice::<Value>(&bytes).ok(),
            Err(e) => return Ok(Reply::Unknown(cause(&e))),
        };
        let value = value.ok_or_else(|| Failure::Foreign { url: url.to_owned(), status: status.as_u16() })?;
        if status.is_success() {
            return Ok(Reply::Answer(value));
        }
        if value["type"].as_str().is_none() {
            return Err(Failure::Foreign { url: url.to_owned(), status: status.as_u16() });
        }
        let of_this_replica = status == StatusCode::SERVICE_UNAVAILABLE && (not_applied || method == Method::GET);
        if of_this_replica { Ok(Reply::Problem(value)) } else { Err(Failure::refused(value)) }
    }
}

/// Copies a response body to the writer `to`. The outer `Result` reports write errors, and the inner one reports transfer errors.
async fn receive(
    mut from: reqwest::Response,
    to: &mut impl std::io::Write,
) -> std::io::Result<Result<(), reqwest::Error>> {
    loop {
        match from.chunk().await {
            Ok(Some(chunk)) => to.write_all(&chunk)?,
            Ok(None) => return Ok(Ok(())),
            Err(error) => return Ok(Err(error)),
        }
    }
}

/// Returns the innermost cause, which is the most specific, for example "Connection refused".
fn cause(error: &reqwest::Error) -> String {
    let mut cause: &dyn std::error::Error = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    let cause = escape_controls(&cause.to_string());
    hint_for_connection(&cause).map(|hint| format!("{cause}; {hint}")).unwrap_or(cause)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn download_from_frozen_replica_is_given_up() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let urls = vec![format!("http://{}", listener.local_addr().unwrap())];
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.read_u8().await.unwrap();
            stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 8\r\n\r\nhalf").await.unwrap();
            std::future::pending::<()>().await;
        });
        let client = Client::with_silence_limit(urls, &Dialer::plain(), HeaderMap::new(), Duration::from_millis(200));
        let result = tokio::time::timeout(TIMEOUT, client.download("/v1/cluster/backup", || Ok(Vec::new()))).await;
        assert!(matches!(result, Ok(Err(Failure::Unreachable { .. }))), "{result:?}");
    }
}
