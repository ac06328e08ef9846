//! A webhook receiver on loopback that records all requests.

use std::time::Duration;

use axum::http::{HeaderMap, StatusCode};
use base64::prelude::{BASE64_STANDARD, Engine};
use brigade_types::webhook::Secret;
use brigade_web::webhook::{Options, sign_message};
use serde_json::Value;
use tokio::sync::watch;

/// A special status that makes the receiver withhold its response until another status is set.
pub const STALL: u16 = 0;

pub struct Receiver {
    pub url: String,
    status: watch::Sender<u16>,
    requests: watch::Sender<Vec<Request>>,
}

#[derive(Clone, Debug)]
pub struct Request {
    headers: HeaderMap,
    body: String,
}

pub fn allow_loopback() -> Options {
    Options { allow: vec!["127.0.0.1".to_owned().try_into().unwrap()], ca: None }
}

impl Receiver {
    pub async fn start(status: u16) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/private-path", listener.local_addr().unwrap());
        let receiver = Self { url, status: watch::Sender::new(status), requests: watch::Sender::default() };
        let (mut status, requests) = (receiver.status.subscribe(), receiver.requests.clone());
        let handle = move |headers: HeaderMap, body: String| async move {
            requests.send_modify(|all| all.push(Request { headers, body }));
            let status = status.wait_for(|status| *status != STALL).await.map_or(503, |status| *status);
            let header = if status == 429 { ("retry-after", "1800") } else { ("location", "/moved") };
            (StatusCode::from_u16(status).unwrap(), [header])
        };
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(handle)).into_future());
        receiver
    }

    pub fn respond_with(&self, status: u16) {
        self.status.send_replace(status);
    }

    /// Waits until the requests meet the condition, and returns them.
    pub async fn wait_until(&self, condition: impl Fn(&[Request]) -> bool) -> Vec<Request> {
        let mut requests = self.requests.subscribe();
        let met = tokio::time::timeout(Duration::from_secs(60), requests.wait_for(|all| condition(all))).await;
        met.unwrap_or_else(|_| panic!("timed out; requests: {:#?}", *self.requests.borrow())).unwrap().clone()
    }
}

impl Request {
    pub fn header(&self, name: &str) -> &str {
        self.headers[name].to_str().unwrap()
    }

    pub fn read_data(&self, field: &str) -> Value {
        serde_json::from_str::<Value>(&self.body).unwrap()["data"][field].clone()
    }

    pub fn is_signed_with(&self, secret: &Value) -> bool {
        let key = BASE64_STANDARD.decode(secret.as_str().unwrap().strip_prefix("whsec_").unwrap()).unwrap();
        let (id, timestamp) = (self.header("webhook-id"), self.header("webhook-timestamp").parse().unwrap());
        let expected = sign_message(&Secret(key.try_into().unwrap()), id, timestamp, &self.body);
        self.header("webhook-signature").split(' ').any(|signature| signature == expected)
    }
}

/// Returns the statuses received for an order, earliest first. Like a real receiver, this ignores messages with duplicate IDs.
pub fn list_statuses(requests: &[Request], order: &str) -> Vec<Value> {
    let mut seen = std::collections::BTreeSet::new();
    let new = requests.iter().filter(|r| seen.insert(r.header("webhook-id")) && r.read_data("id") == order);
    new.map(|request| request.read_data("status")).collect()
}
