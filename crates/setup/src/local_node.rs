//! The API of the node on this machine, with the credentials that `init` or `join` has stored.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, bail};
use reqwest::{Method, RequestBuilder};
use serde::de::DeserializeOwned;
use serde_json::Value;

use brigade_controller::config::Config;
use brigade_controller::enrolment::keys;
use brigade_net::tls::{CA, Dialer};

use super::home::{Home, Server};

const TIMEOUT: Duration = Duration::from_secs(5);

pub struct LocalNode {
    /// The API's URL on this node, followed by those of the other members, and of the other nodes in its configuration.
    pub urls: Vec<String>,
    pub ca: PathBuf,
    pub token_file: PathBuf,
}

impl LocalNode {
    /// Returns this machine's node, if `init` or `join` has set one up.
    pub fn find() -> Option<Self> {
        Self::read(&Home::find(Server::Node, None)?.config)
    }

    pub fn find_id() -> Option<u64> {
        Some(Config::read(&Home::find(Server::Node, None)?.config).ok()?.node)
    }

    /// Returns true if this machine's node has been removed from its kitchen.
    pub fn is_removed() -> bool {
        let config = Home::find(Server::Node, None).and_then(|home| Config::read(&home.config).ok());
        config.is_some_and(|config| brigade_replica::is_removed(&config.data_dir))
    }

    pub fn read(path: &Path) -> Option<Self> {
        Self::of(&Config::read(path).ok()?)
    }

    pub fn of(config: &Config) -> Option<Self> {
        let (dir, own) = (&config.enrolment.as_ref()?.dir, config.nodes.iter().find(|node| node.id == config.node)?);
        // The public address may belong to a router that does not forward this machine's own requests.
        let local =
            config.listen_api.filter(|at| at.ip().is_unspecified()).map(|at| format!("127.0.0.1:{}", at.port()));
        let others = config.nodes.iter().filter(|node| node.id != config.node).map(|node| node.api.clone());
        let members = std::fs::read_to_string(dir.join(keys::MEMBERS)).unwrap_or_default();
        let mut seen = BTreeSet::new();
        let others = members.lines().map(str::to_owned).chain(others).filter(|at| seen.insert(at.clone()));
        let addresses = [local.unwrap_or_else(|| own.api.clone())].into_iter().chain(others);
        let token_file = dir.join(keys::TOKEN);
        Some(Self { urls: addresses.map(|at| format!("https://{at}")).collect(), ca: dir.join(CA), token_file })
    }

    /// Prepares a request to a URL of this kitchen.
    pub fn request(&self, method: Method, url: &str) -> Result<RequestBuilder> {
        let request = Dialer::trusting(&self.ca)?.http().timeout(TIMEOUT).build()?.request(method, url);
        Ok(request.bearer_auth(brigade_host::input::read_text(&self.token_file)?.trim()))
    }

    pub async fn get<T: DeserializeOwned>(&self, url: &str) -> Result<T> {
        read_response(self.request(Method::GET, url)?).await
    }
}

pub(crate) async fn read_response<T: DeserializeOwned>(request: RequestBuilder) -> Result<T> {
    let response = request.send().await?;
    if response.status().is_success() {
        return Ok(response.json().await?);
    }
    let (status, problem) = (response.status(), response.json::<Value>().await.unwrap_or_default());
    bail!("{}", problem["detail"].as_str().or(problem["reasons"][0].as_str()).unwrap_or(status.as_str()))
}

/// Repeats `attempt` until it succeeds. After `patience`, returns its last error.
pub(crate) async fn retry<T, F: Future<Output = Result<T>>>(patience: Duration, attempt: impl Fn() -> F) -> Result<T> {
    let limit = tokio::time::Instant::now() + patience;
    loop {
        match attempt().await {
            Err(_) if tokio::time::Instant::now() < limit => tokio::time::sleep(Duration::from_millis(200)).await,
            result => return result,
        }
    }
}
