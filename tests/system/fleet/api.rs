//! Calls one API with one token, and reads every GET route of its OpenAPI document.

use brigade_net::tls::Dialer;
use brigade_testkit::described::resolved;
use brigade_testkit::patience::{PATIENCE, wait_within};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

#[derive(Clone)]
pub struct Api {
    http: reqwest::Client,
    url: String,
    token: String,
    /// The header `brigade-reason` of each request.
    pub reason: Option<String>,
}

impl Api {
    pub fn new(url: &str, token: &str) -> Self {
        let http = Dialer::plain().http().timeout(PATIENCE).build().unwrap();
        Self { http, url: url.to_owned(), token: token.trim().to_owned(), reason: None }
    }

    fn build(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.url)).bearer_auth(&self.token);
        self.reason.iter().fold(request, |request, reason| request.header("brigade-reason", reason))
    }

    /// Repeats a request until the server has judged it. Returns the status and the body.
    pub async fn try_send(&self, method: Method, path: &str, body: &Value) -> (u16, Vec<u8>) {
        let ask = async || {
            let request = self.build(method.clone(), path);
            let answer = if body.is_null() { request } else { request.json(body) }.send().await.ok()?;
            let status = answer.status().as_u16();
            (![429, 503, 504].contains(&status) || path == "/readyz")
                .then_some((status, answer.bytes().await.ok()?.to_vec()))
        };
        wait_within(PATIENCE, std::time::Duration::from_millis(100), path, ask).await
    }

    pub async fn send(&self, method: Method, path: &str, body: Value) -> Value {
        let (status, answer) = self.try_send(method, path, &body).await;
        assert!(status < 300, "{path}: {}", String::from_utf8_lossy(&answer));
        serde_json::from_slice(&answer).unwrap_or_default()
    }

    pub async fn post(&self, path: &str, body: Value) -> Value {
        self.send(Method::POST, path, body).await
    }

    pub async fn get(&self, path: &str) -> Value {
        serde_json::from_slice(&self.try_send(Method::GET, path, &Value::Null).await.1).unwrap_or_default()
    }

    /// Returns each request with its answer. A route is read with every one of `ids`, and with every value of a parameter that lists them.
    pub async fn read_every_route(&self, document: &str, ids: &[String]) -> Vec<(String, Vec<u8>)> {
        let document: Value = serde_json::from_str(document).unwrap();
        let mut answers = Vec::new();
        for (route, operations) in document["paths"].as_object().unwrap() {
            let Some(operation) = operations.get("get") else { continue };
            let ids = if route.contains("{id}") { ids } else { &ids[..1] };
            for path in ids.iter().map(|id| route.replace("{id}", id).replace("{sha256}", &"0".repeat(64))) {
                for query in list_queries(&document, route, operation) {
                    let path = format!("{path}{query}");
                    let (status, body) = self.try_send(Method::GET, &path, &Value::Null).await;
                    answers.push((path, body));
                    if status == 404 {
                        break;
                    }
                }
            }
        }
        answers
    }
}

fn list_queries(document: &Value, route: &str, operation: &Value) -> Vec<String> {
    let special: &[&str] = match route {
        // Without `wait`, these are endless streams of the same content.
        "/v1/events" => return vec!["?after=0&wait=0&limit=1000".to_owned()],
        "/v1/orders/{id}/events" => return Vec::new(),
        "/v1/orders" => &["?status=all"],
        "/v1/incidents" | "/v1/escalations" => &["?open=false", "?open=true"],
        "/v1/audit" | "/v1/logs" => &["?limit=500"],
        _ => &[],
    };
    let mut queries = Vec::from_iter([""].iter().chain(special).map(|query| (*query).to_owned()));
    for parameter in operation["parameters"].as_array().into_iter().flatten() {
        let (name, none) = (parameter["name"].as_str().unwrap_or_default(), json!([]));
        let values = resolved(document, &parameter["schema"]).get("enum").unwrap_or(&none).as_array().unwrap();
        if parameter["in"] == "query" && name != "consistency" {
            queries.extend(values.iter().filter_map(Value::as_str).map(|value| format!("?{name}={value}")));
        }
    }
    queries
}
