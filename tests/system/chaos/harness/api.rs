//! A client for the API of a kitchen's replicas. It records every call to the order API, along with the outcome. It never retries a call.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use brigade_check_history::{Answer, Ask, Step};
use brigade_net::tls::Dialer;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::book::Recorder;
use super::site::TOKEN;

/// Request timeout. It is longer than the replica's own timeout, so that the client can still receive an `outcome-unknown` response.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Timeout for a read. A replica that takes longer is considered unresponsive.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

pub struct Api {
    http: reqwest::Client,
    nodes: BTreeMap<u64, String>,
    recorder: Arc<Recorder>,
}

/// A response from any API route.
pub struct Reply {
    /// HTTP status, or 0 if there was no response.
    pub status: u16,
    pub body: Value,
    /// The `brigade-staleness-ms` header: maximum age of the data in a stale read.
    pub staleness: Option<String>,
    /// True if the response proves that nothing was written.
    not_applied: bool,
}

impl Reply {
    /// Returns the problem type without its prefix, or the reason why the call failed.
    pub fn problem(&self) -> String {
        let kind = self.body["type"].as_str().and_then(|t| t.strip_prefix("urn:brigade:problem:"));
        kind.map_or_else(|| self.body.as_str().unwrap_or("none").to_owned(), str::to_owned)
    }
}

impl Api {
    pub fn new(nodes: BTreeMap<u64, String>, recorder: Arc<Recorder>) -> Self {
        let builder = Dialer::plain().http().timeout(TIMEOUT).connect_timeout(Duration::from_millis(500));
        Self { http: builder.build().expect("the HTTP client can be built"), nodes, recorder }
    }

    /// Returns the IDs of all nodes.
    pub fn nodes(&self) -> impl Iterator<Item = u64> {
        self.nodes.keys().copied()
    }

    /// Sends a GET request to a node.
    pub async fn get(&self, node: u64, path: &str) -> Reply {
        send(self.request(Method::GET, node, path).timeout(READ_TIMEOUT)).await
    }

    /// Tries each node in turn, and returns the body of the first 200 response.
    pub async fn get_any(&self, path: &str) -> Option<Value> {
        for node in self.nodes() {
            let reply = self.get(node, path).await;
            if reply.status == 200 {
                return Some(reply.body);
            }
        }
        None
    }

    /// Sends a PUT or POST request to a node.
    pub async fn send(&self, method: Method, node: u64, path: &str, body: &Value) -> Reply {
        send(self.request(method, node, path).json(body)).await
    }

    fn request(&self, method: Method, node: u64, path: &str) -> RequestBuilder {
        self.http.request(method, format!("{}{path}", self.nodes[&node])).bearer_auth(TOKEN)
    }

    /// Calls the order API once, and records the call and its outcome.
    pub async fn call(&self, client: &str, node: u64, ask: Ask) -> Answer {
        let call = self.recorder.next_call();
        self.recorder.call(client, call, Step::Invoke { node, ask: ask.clone() });
        let answer = self.ask(node, &ask).await;
        self.recorder.call(client, call, Step::Return { answer: answer.clone() });
        answer
    }

    async fn ask(&self, node: u64, ask: &Ask) -> Answer {
        let reply = match ask {
            Ask::Menu { recipe, ask } => {
                let (method, path, body) = crate::chaos::menu::build_request(recipe, ask);
                self.send(method, node, &path, &body).await
            }
            Ask::Place { order, items } => {
                self.send(Method::PUT, node, &format!("/v1/orders/{order}"), &json!({ "items": items })).await
            }
            Ask::Show { order, stale } => {
                let query = if *stale { "?consistency=stale" } else { "" };
                self.get(node, &format!("/v1/orders/{order}{query}")).await
            }
            Ask::Cancel { order } => self.post(node, &format!("/v1/orders/{order}/cancellation")).await,
            Ask::Change { order, items } => {
                self.send(Method::PUT, node, &format!("/v1/orders/{order}/items"), &json!({ "items": items })).await
            }
            Ask::CancelPizza { pizza, .. } => self.post(node, &format!("/v1/pizzas/{pizza}/cancellation")).await,
            Ask::UndoCollection { order } => self.post(node, &format!("/v1/orders/{order}/collection/undo")).await,
            Ask::Collect { order } => self.post(node, &format!("/v1/orders/{order}/collection")).await,
        };
        meaning(ask, &reply)
    }

    async fn post(&self, node: u64, path: &str) -> Reply {
        self.send(Method::POST, node, path, &json!({})).await
    }
}

async fn send(request: RequestBuilder) -> Reply {
    match request.send().await {
        Ok(answer) => {
            let status = answer.status().as_u16();
            let header = |name: &str| answer.headers().get(name).and_then(|v| v.to_str().ok()).map(str::to_owned);
            let (staleness, not_applied) = (header("brigade-staleness-ms"), header("brigade-not-applied").is_some());
            match answer.json().await {
                Ok(body) => Reply { status, body, staleness, not_applied },
                Err(error) => Reply { status: 0, body: json!(error.to_string()), staleness, not_applied: false },
            }
        }
        Err(error) => {
            let not_applied = error.is_connect();
            Reply { status: 0, body: json!(format!("{error:?}")), staleness: None, not_applied }
        }
    }
}

fn meaning(ask: &Ask, reply: &Reply) -> Answer {
    let number = reply.body["number"].as_u64().unwrap_or(0);
    let status = reply.body["status"].as_str().unwrap_or_default().to_owned();
    match (reply.status, ask) {
        (200, Ask::Menu { recipe, ask }) => crate::chaos::menu::read_answer(recipe, ask, &reply.body),
        (200 | 201, Ask::Place { .. }) => Answer::Placed { number, created: reply.status == 201 },
        (200, Ask::Show { .. }) => Answer::Shown { number, status, items: list_items(&reply.body) },
        (200, _) => Answer::Done,
        (400..500, _) => {
            let status = reply.body["order_status"].as_str().map(str::to_owned);
            Answer::Refused { problem: reply.problem(), status }
        }
        (_, Ask::Show { .. }) => Answer::NotApplied { why: reply.problem() },
        _ if reply.not_applied => Answer::NotApplied { why: reply.problem() },
        _ => Answer::Unknown { why: reply.problem() },
    }
}

/// Returns the number and recipe of each item in an order.
fn list_items(order: &Value) -> Vec<(u32, String)> {
    let read = |pizza: &Value| {
        Some((pizza["id"].as_str()?.split('.').nth(1)?.parse().ok()?, pizza["recipe"].as_str()?.to_owned()))
    };
    order["pizzas"].as_array().into_iter().flatten().filter_map(read).collect()
}
