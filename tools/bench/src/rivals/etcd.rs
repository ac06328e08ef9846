//! Benchmarks a three-member etcd cluster, with its defaults and at its best.
//!
//! A member responds to a put after a majority has stored it on disk (fdatasync) and the member has applied it. Puts are sent to the leader,
//! as orders are in the Brigade benchmark.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures::future::try_join_all;
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::process::Child;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::super::Spread;
use super::super::hosts::Hosts;
use super::super::http1::Connection;
use super::super::load::{self, CLIENTS, WriteClient};
use super::super::process;
use super::grpc::GrpcClient;
use super::{Rival, VALUE, version};

const PUT: &str = "/v3/kv/put";
/// Maximum time for an election.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Interval at which a new put request is sent to each surviving member after the leader has been killed. The requests run concurrently, so
/// a stuck request does not delay the others.
const RETRY_INTERVAL: Duration = Duration::from_millis(10);
/// Time for a restarted member to catch up.
pub(crate) const CATCH_UP: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tuning {
    /// Election timers of a second, and puts through the gateway that converts JSON to gRPC.
    Default,
    /// Election timers as short as a busy machine allows, and puts over gRPC.
    Best,
    /// Like `Best`, with timers so short that a busy machine causes elections.
    Hasty,
}

impl Tuning {
    /// The tunings that `faults` and `busy` compare.
    pub(crate) const ALL: [Self; 3] = [Self::Default, Self::Best, Self::Hasty];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Default => "etcd's defaults",
            Self::Best => "etcd 30/150 ms",
            Self::Hasty => "etcd 10/50 ms",
        }
    }

    fn list_options(self) -> &'static [&'static str] {
        match self {
            Self::Default => &[],
            Self::Best => &["--heartbeat-interval=30", "--election-timeout=150", "--pre-vote"],
            Self::Hasty => &["--heartbeat-interval=10", "--election-timeout=50", "--pre-vote"],
        }
    }
}

/// Measures etcd, or returns the reason why it can't be measured.
pub(super) async fn measure(tuning: Tuning, span: Duration, trials: u32) -> Result<Rival> {
    let Some(program) = process::installed("etcd") else {
        return Ok(Rival::left_out("not installed (Debian package: etcd-server)"));
    };
    // Under full load, short timers could cause elections, and so lower the rate.
    let mut members = Members::start(program.clone(), Hosts::on_loopback()?, Tuning::Default).await?;
    let mut steps = Vec::new();
    for count in CLIENTS {
        let leader = members.client_address(members.leader().await?);
        steps.push(match tuning {
            Tuning::Default => {
                load::run(try_join_all((0..count).map(|n| PutClient::open(leader, n))).await?, span).await?
            }
            Tuning::Best | Tuning::Hasty => {
                load::run(try_join_all((0..count).map(|_| GrpcClient::open(leader))).await?, span).await?
            }
        });
    }
    process::end(std::mem::take(&mut members.children)).await?;
    members = Members::start(program, Hosts::on_loopback()?, tuning).await?;
    let (mut killed, mut frozen) = (Vec::new(), Vec::new());
    for _ in 0..trials {
        killed.push(members.failover(Signal::KILL).await?);
        frozen.push(members.failover(Signal::STOP).await?);
    }
    let version = version(&members.program, "--version").await?;
    process::end(std::mem::take(&mut members.children)).await?;
    Ok(Rival {
        left_out: None,
        version,
        durability: "fdatasync on a majority".to_owned(),
        steps,
        killed_ms: Some(Spread::of_spans(&killed)),
        frozen_ms: Some(Spread::of_spans(&frozen)),
    })
}

/// A cluster of three members, which are killed when this value is dropped.
pub(crate) struct Members {
    program: PathBuf,
    tuning: Tuning,
    dir: tempfile::TempDir,
    pub hosts: Hosts,
    pub children: Vec<Child>,
}

impl Members {
    pub async fn start(program: PathBuf, hosts: Hosts, tuning: Tuning) -> Result<Self> {
        let mut members = Self { program, tuning, dir: tempfile::tempdir()?, hosts, children: Vec::new() };
        for n in 0..3 {
            let child = members.run(n)?;
            members.children.push(child);
        }
        members.leader().await?;
        Ok(members)
    }

    pub fn client_address(&self, member: usize) -> SocketAddr {
        self.hosts.locate(member, 0)
    }

    pub fn run(&self, member: usize) -> Result<Child> {
        let peer = |n: usize| format!("http://{}", self.hosts.locate(n, 1));
        let clients = format!("http://{}", self.client_address(member));
        let cluster = (0..3).map(|n| format!("m{n}={}", peer(n))).collect::<Vec<_>>().join(",");
        let (name, data) = (format!("m{member}"), self.dir.path().join(format!("m{member}")));
        let own = peer(member);
        let data = data.to_string_lossy();
        let args = [
            ["--name", &name],
            ["--data-dir", &data],
            ["--listen-client-urls", &clients],
            ["--advertise-client-urls", &clients],
            ["--listen-peer-urls", &own],
            ["--initial-advertise-peer-urls", &own],
            ["--initial-cluster", &cluster],
        ];
        let timers = self.tuning.list_options().iter().copied();
        let args: Vec<String> = args.into_iter().flatten().chain(timers).map(str::to_owned).collect();
        self.hosts.start(member, &self.program, &args, &log(self.dir.path(), member))
    }

    /// Waits until a member is the leader, and returns its index.
    pub async fn leader(&self) -> Result<usize> {
        let limit = Instant::now() + TIMEOUT;
        while Instant::now() < limit {
            for member in 0..3 {
                let asked = timeout(Duration::from_millis(500), status(self.client_address(member))).await;
                if let Ok(Ok(status)) = asked
                    && leads(&status)
                {
                    return Ok(member);
                }
            }
            sleep(Duration::from_millis(20)).await;
        }
        bail!("etcd elected no leader within {} s", TIMEOUT.as_secs())
    }

    /// Kills or freezes the leader, measures the time until another member acknowledges a put, and restarts the old leader.
    async fn failover(&mut self, signal: Signal) -> Result<Duration> {
        let leader = self.leader().await?;
        let survivors: Vec<_> = (0..3).filter(|n| *n != leader).map(|n| self.client_address(n)).collect();
        let killed = Instant::now();
        process::signal(&self.children[leader], signal)?;
        let mut puts = JoinSet::new();
        let took = loop {
            if killed.elapsed() > TIMEOUT {
                bail!("etcd accepted no puts within {} s", TIMEOUT.as_secs());
            }
            for survivor in &survivors {
                puts.spawn(put(*survivor));
            }
            sleep(RETRY_INTERVAL).await;
            let mut ended = std::iter::from_fn(|| puts.try_join_next());
            if let Some(answered) = ended.find_map(|put| put.ok()?.ok()) {
                break answered - killed;
            }
        };
        drop(puts);
        self.children[leader].kill().await?;
        self.children[leader] = self.run(leader)?;
        self.leader().await?;
        sleep(CATCH_UP).await;
        Ok(took)
    }
}

fn log(dir: &Path, member: usize) -> PathBuf {
    dir.join(format!("m{member}.log"))
}

pub(crate) async fn status(member: SocketAddr) -> Result<Value> {
    let response = Connection::open(member).await?.send("POST", "/v3/maintenance/status", "{}").await?;
    Ok(serde_json::from_slice(&response.body)?)
}

/// True if the member that returned this status is the leader.
pub(crate) fn leads(status: &Value) -> bool {
    let leader = status["leader"].as_str().filter(|id| *id != "0");
    leader.is_some() && leader == status.pointer("/header/member_id").and_then(Value::as_str)
}

/// Sends one put request on a new connection, and returns the time at which the response arrived.
pub(crate) async fn put(member: SocketAddr) -> Result<Instant> {
    let response = Connection::open(member).await?.send("POST", PUT, &body("failover")).await?;
    response.is_success().then(Instant::now).context("the put was refused")
}

fn body(key: &str) -> String {
    json!({ "key": BASE64_STANDARD.encode(key), "value": BASE64_STANDARD.encode(VALUE) }).to_string()
}

/// A client that sends put requests one at a time.
struct PutClient {
    connection: Connection,
    name: usize,
    puts: u64,
}

impl PutClient {
    async fn open(leader: SocketAddr, name: usize) -> Result<Self> {
        Ok(Self { connection: Connection::open(leader).await?, name, puts: 0 })
    }
}

impl WriteClient for PutClient {
    async fn send(&mut self) -> Result<bool> {
        self.puts += 1;
        let body = body(&format!("bench-{}-{}", self.name, self.puts));
        Ok(self.connection.send("POST", PUT, &body).await?.is_success())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leader_is_identified_by_matching_member_id() {
        let status = |leader: &str| json!({ "header": { "member_id": "17" }, "leader": leader });
        assert!(leads(&status("17")));
        assert!(!leads(&status("18")));
        assert!(!leads(&json!({ "header": { "member_id": "0" }, "leader": "0" })), "0 means no leader");
        assert!(!leads(&json!({ "header": {} })), "the field is missing if the member does not know who the leader is");
    }
}
