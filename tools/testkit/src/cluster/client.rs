//! A blocking HTTP client for tests that have no runtime of their own.

use std::time::Duration;

use brigade_net::tls::Dialer;
use serde_json::Value;
use tokio::runtime::{Builder, Runtime};

/// A client and its runtime. A test that needs TLS replaces `http`.
#[non_exhaustive]
pub struct Client {
    pub http: reqwest::Client,
    pub runtime: Runtime,
}

impl Default for Client {
    fn default() -> Self {
        let http = Dialer::plain().http().timeout(Duration::from_secs(10)).build();
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
        Self { http: http.expect("the client can be built"), runtime: runtime.expect("the runtime can be created") }
    }
}

impl Client {
    /// Sends a request. The status is 0 if there is no response.
    pub fn send(&self, request: reqwest::RequestBuilder) -> Answer {
        self.runtime.block_on(async {
            match request.send().await {
                Ok(answer) => {
                    let status = answer.status().as_u16();
                    let text = answer.text().await.unwrap_or_default();
                    Answer { status, body: serde_json::from_str(&text).unwrap_or(Value::String(text)) }
                }
                Err(error) => Answer { status: 0, body: Value::String(format!("{error:?}")) },
            }
        })
    }
}

/// A response from the API.
#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    pub body: Value,
}

impl Answer {
    /// Returns the problem type without its prefix.
    pub fn problem(&self) -> &str {
        self.body["type"].as_str().and_then(|t| t.strip_prefix("urn:brigade:problem:")).unwrap_or("none")
    }
}
