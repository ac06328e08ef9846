//! Runs a local main backend and provides a client for it. Used by the demo and by tests.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use reqwest::{Method, StatusCode};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::process::Child;
use tokio::time::{Instant, sleep};

use brigade_controller::config::BackendConfig;
use brigade_net::loopback::Claim;
use brigade_net::tls::Dialer;

use super::client::Placed;
use super::ports::{BACKEND_PORT, find_free};
use super::processes::{spawn_with, terminate};

/// How long to wait for the backend to start, and how long to keep retrying a request.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Operator token. A hard-coded token is safe, because the backend listens only on loopback and exits with the demo.
pub const OPERATOR: &str = "demo-operator-token-for-loopback-only";

/// A backend process backed by an SQLite file. The process is killed on drop.
pub struct Backend {
    child: Option<Child>,
    dir: PathBuf,
    url: String,
    _claim: Claim,
    http: reqwest::Client,
    settings: Vec<(String, String)>,
}

impl Backend {
    /// Starts a backend and waits until it is ready.
    pub async fn start(dir: &Path, prefers_fixed_port: bool) -> Result<Self> {
        Self::start_at(prefers_fixed_port.then_some(BACKEND_PORT).and_then(find_free), dir, &[]).await
    }

    /// Starts a backend on a random port, passing `settings` as environment variables (`BRIGADE_BACKEND_…`).
    pub async fn start_with(dir: &Path, settings: &[(&str, &str)]) -> Result<Self> {
        Self::start_at(None, dir, settings).await
    }

    async fn start_at(address: Option<SocketAddr>, dir: &Path, settings: &[(&str, &str)]) -> Result<Self> {
        let claim = Claim::of(1)?;
        let http = Dialer::plain().http().timeout(Duration::from_secs(10)).build()?;
        let settings = settings.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
        let mut backend = Self {
            child: None,
            dir: dir.to_owned(),
            url: format!("http://{}", address.unwrap_or(claim.addresses()[0])),
            _claim: claim,
            http,
            settings,
        };
        backend.run()?;
        backend.wait_until_ready().await?;
        Ok(backend)
    }

    /// Starts or restarts the process. The address and database stay the same across restarts.
    pub fn run(&mut self) -> Result<()> {
        let given = self.settings.iter().find(|(key, _)| key == "BRIGADE_BACKEND_DATABASE").map(|(_, url)| url.clone());
        let database = given.unwrap_or_else(|| format!("sqlite://{}", self.dir.join("backend.db").display()));
        let listen = self.url.trim_start_matches("http://");
        let args = ["backend", "--listen", listen, "--database", &database].map(str::to_owned);
        let settings = self.settings.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        let environment: Vec<(&str, &str)> = settings.chain([("BRIGADE_BACKEND_OPERATOR_TOKEN", OPERATOR)]).collect();
        self.child = Some(spawn_with(&args, &self.dir.join("backend.log"), &environment, Stdio::null())?);
        Ok(())
    }

    /// Kills the process (SIGKILL).
    pub async fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // The process may already have exited.
            let _ = child.kill().await;
        }
    }

    /// Freezes or thaws the process (SIGSTOP or SIGCONT).
    pub fn set_frozen(&self, is_frozen: bool) -> Result<()> {
        let pid = self
            .child
            .as_ref()
            .and_then(|child| Pid::from_raw(child.id()?.cast_signed()))
            .context("the backend is not running")?;
        Ok(kill_process(pid, if is_frozen { Signal::STOP } else { Signal::CONT })?)
    }

    /// Stops the process gracefully.
    pub async fn stop(&mut self) {
        if let Some(child) = &mut self.child {
            terminate(&mut [child]).await;
        }
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns a URL that opens the backend's web page and signs the visitor in as the operator.
    pub(crate) fn page_url(&self) -> String {
        format!("{}/#token={OPERATOR}", self.url)
    }

    async fn wait_until_ready(&self) -> Result<()> {
        let limit = Instant::now() + TIMEOUT;
        while Instant::now() < limit {
            let ready = self.http.get(format!("{}/readyz", self.url)).send().await;
            if ready.is_ok_and(|answer| answer.status() == StatusCode::OK) {
                return Ok(());
            }
            sleep(Duration::from_millis(50)).await;
        }
        bail!("the backend was not ready within {} s: see the log in {}", TIMEOUT.as_secs(), self.dir.display())
    }

    /// Registers a kitchen. Returns the backend settings for its nodes.
    pub async fn register(&self, kitchen: &str) -> Result<BackendConfig> {
        let answer = self.request(Method::PUT, &format!("/v1/kitchens/{kitchen}"), json!({ "name": kitchen })).await?;
        let token = answer["token"].as_str().context("the backend returned no token for the kitchen")?.to_owned();
        Ok(BackendConfig::pull(vec![self.url.clone()], token))
    }

    /// Registers a kitchen in poll mode. The backend polls `urls`, authenticating with the given API token.
    pub async fn register_polled(&self, kitchen: &str, urls: &[String], api_token: &str) -> Result<()> {
        let body = json!({ "name": kitchen, "mode": "poll", "urls": urls, "api_token": api_token });
        self.request(Method::PUT, &format!("/v1/kitchens/{kitchen}"), body).await.map(drop)
    }

    /// Places an order. Retries until it is accepted, which is safe because the client chooses the order's ID.
    pub async fn place(&self, order: &Placed) -> Result<()> {
        let limit = Instant::now() + TIMEOUT;
        let (path, body) = (format!("/v1/orders/{}", order.id), json!({ "items": order.items }));
        loop {
            match self.request(Method::PUT, &path, body.clone()).await {
                Ok(_) => return Ok(()),
                Err(error) if Instant::now() > limit => return Err(error),
                Err(_) => sleep(Duration::from_millis(100)).await,
            }
        }
    }

    /// Fetches an order from the backend.
    pub async fn order(&self, id: &str) -> Result<Value> {
        self.request(Method::GET, &format!("/v1/orders/{id}"), Value::Null).await
    }

    /// Fetches a kitchen from the backend.
    pub async fn kitchen(&self, id: &str) -> Result<Value> {
        self.request(Method::GET, &format!("/v1/kitchens/{id}"), Value::Null).await
    }

    /// Returns the history of an order.
    pub async fn history(&self, id: &str) -> Result<Value> {
        self.request(Method::GET, &format!("/v1/orders/{id}/history"), Value::Null).await
    }

    /// Returns the recipes that at least one kitchen can make now.
    pub async fn menu(&self) -> Result<Vec<String>> {
        let menu = self.request(Method::GET, "/v1/menu", Value::Null).await?;
        let items = menu["items"].as_array().into_iter().flatten().filter(|item| item["kind"] != "side");
        Ok(items.filter_map(|item| item["recipe"].as_str().or(item["id"].as_str()).map(ToOwned::to_owned)).collect())
    }

    /// Sends one request as the operator.
    pub async fn request(&self, method: Method, path: &str, body: Value) -> Result<Value> {
        let request = self.http.request(method, format!("{}{path}", self.url)).bearer_auth(OPERATOR);
        let request = if body.is_null() { request } else { request.json(&body) };
        let answer = request.send().await.with_context(|| format!("backend request for {path} failed"))?;
        let status = answer.status();
        let text = answer.text().await?;
        if !status.is_success() {
            bail!("the backend returned {status} for {path}: {text}");
        }
        Ok(serde_json::from_str(&text).unwrap_or(Value::Null))
    }
}
