//! Three boxes, opened with `brigade init` and `brigade join`.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::{Client, RequestBuilder};
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::process::Child;
use tokio::time::{sleep, timeout};

use crate::hosts::{HOSTS, Hosts};
use crate::process;
use brigade_controller::enrolment::keys::TOKEN;
use brigade_net::tls::{CA, Dialer};

pub(super) const BOXES: usize = HOSTS;
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
const PORT_OPTIONS: [&str; 3] = ["--api-port", "--peer-port", "--mqtt-port"];

pub(crate) struct Kitchen {
    pub dir: tempfile::TempDir,
    pub hosts: Hosts,
    /// The subcommand that starts each box, and its argument.
    commands: Vec<[String; 2]>,
    children: Vec<Child>,
    http: Client,
    token: String,
}

impl Kitchen {
    pub async fn open(hosts: Hosts) -> Result<Self> {
        let dir = tempfile::tempdir()?;
        let (commands, http) = (vec![["init", "bench"].map(str::to_owned)], Dialer::plain().http().build()?);
        let mut kitchen = Self { dir, hosts, commands, children: Vec::new(), http, token: String::new() };
        kitchen.children.push(kitchen.start(0).await?);
        let keys = kitchen.locate(0).join("keys");
        kitchen.http = Dialer::trusting(&keys.join(CA))?.http().timeout(PATIENCE).build()?;
        kitchen.token = std::fs::read_to_string(keys.join(TOKEN))?.trim().to_owned();
        for n in 1..BOXES {
            kitchen.commands.push(["join".to_owned(), kitchen.invite("node").await?]);
            kitchen.children.push(kitchen.start(n).await?);
        }
        Ok(kitchen)
    }

    fn locate(&self, n: usize) -> PathBuf {
        self.dir.path().join(format!("box{n}"))
    }

    /// Runs a box's command, and waits until it reports success.
    async fn start(&self, n: usize) -> Result<Child> {
        let (dir, log) = (self.locate(n), self.locate(n).with_extension("log"));
        let addresses = [0, 1, 2].map(|port| self.hosts.locate(n, port));
        let ports = PORT_OPTIONS.iter().zip(addresses).map(|(option, at)| format!("{option}={}", at.port()));
        let place = [format!("--address={}", addresses[0].ip()), format!("--dir={}", dir.display())];
        std::fs::write(&log, "")?;
        let words: Vec<_> = self.commands[n].iter().cloned().chain(place).chain(ports).collect();
        let child = self.hosts.start(n, &crate::program()?, &words, &log)?;
        let read_log = || std::fs::read_to_string(&log).unwrap_or_default();
        let started = wait_for("a box to start", async || read_log().contains("in the foreground").then_some(())).await;
        started.with_context(read_log).map(|()| child)
    }

    fn locate_api(&self, n: usize, path: &str) -> String {
        format!("https://{}{path}", self.hosts.locate(n, 0))
    }

    fn post(&self, n: usize, path: &str, body: &Value) -> RequestBuilder {
        self.http.post(self.locate_api(n, path)).bearer_auth(&self.token).json(body)
    }

    pub async fn invite(&self, kind: &str) -> Result<String> {
        let request = self.post(0, "/v1/invitations", &json!({ "kind": kind }));
        let answer = send(request.header("idempotency-key", format!("bench-{}", rand::random::<u32>()))).await?;
        Ok(answer["code"].as_str().context("the invitation has no code")?.to_owned())
    }

    pub fn hold(&self, n: usize) -> impl Future<Output = Result<()>> + use<> {
        let request = self.post(n, "/v1/kitchen/hold", &json!({}));
        async { send(request).await.map(drop) }
    }

    /// Sends an order. Returns true if the leader has decided it: a kitchen without robots may well refuse it.
    pub async fn is_order_answered(&self, n: usize, id: &str) -> bool {
        let request = self.http.put(self.locate_api(n, &format!("/v1/orders/{id}"))).bearer_auth(&self.token);
        let response = request.json(&json!({ "items": ["margherita"] })).send().await;
        response.is_ok_and(|response| !response.status().is_server_error())
    }

    /// Returns a box's own view of the cluster.
    pub async fn view_cluster(&self, n: usize) -> Result<Value> {
        send(self.http.get(self.locate_api(n, "/v1/cluster?consistency=stale")).bearer_auth(&self.token)).await
    }

    pub async fn resume(&self) -> Result<()> {
        send(self.post(self.find_leader().await?, "/v1/kitchen/resume", &json!({}))).await.map(drop)
    }

    /// Waits until a box is in charge, is connected to all brokers, and can be spared. Returns its index.
    pub async fn find_leader(&self) -> Result<usize> {
        let is_leading = async |n: usize| {
            let cluster = send(self.http.get(self.locate_api(n, "/v1/cluster")).bearer_auth(&self.token)).await.ok()?;
            let brokers = cluster["tenure"]["brokers"].as_array()?.iter().filter(|broker| broker["connected"] == true);
            (cluster["tolerates"] == 1 && brokers.count() == BOXES).then_some(n)
        };
        let find = async || futures::future::join_all((0..BOXES).map(is_leading)).await.into_iter().flatten().next();
        wait_for("a leader", find).await
    }

    pub fn signal(&self, n: usize, signal: Signal) -> Result<()> {
        process::signal(&self.children[n], signal)
    }

    pub async fn restart(&mut self, n: usize) -> Result<()> {
        self.children[n].kill().await?;
        self.children[n] = self.start(n).await?;
        Ok(())
    }

    pub async fn close(self) -> Result<()> {
        process::end(self.children).await
    }
}

async fn send(request: RequestBuilder) -> Result<Value> {
    let response = request.send().await?;
    ensure!(response.status().is_success(), "{}", response.text().await?);
    Ok(response.json().await?)
}

pub(crate) async fn wait_for<T>(what: &str, probe: impl AsyncFn() -> Option<T>) -> Result<T> {
    let poll = async {
        loop {
            if let Some(found) = probe().await {
                return found;
            }
            sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(PATIENCE, poll).await.with_context(|| format!("gave up waiting for {what}"))
}
