//! Benchmarks the replicated log on its own (the "bare log"): openraft and RocksDB, configured as in a kitchen, behind a single HTTP route.
//! The difference between writing to this log and placing an order is Brigade's own overhead.

pub mod node;

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde::Serialize;
use tokio::process::Child;
use tokio::time::{Instant, sleep};

use super::http1::Connection;
use super::intake::ORDER;
use super::load::{self, CLIENTS, Step, WriteClient};
use super::process;
use brigade_net::loopback::Claim;

/// Maximum time for the three nodes to elect a leader.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Results of the bare log benchmark.
#[derive(Debug, Serialize)]
pub(super) struct Figures {
    /// One result per concurrency level.
    pub(super) steps: Vec<Step>,
}

/// Runs the benchmark for `span` at each concurrency level.
pub(super) async fn measure(span: Duration) -> Result<Figures> {
    let dir = tempfile::tempdir()?;
    let claim = Claim::of(6)?;
    let children = start(dir.path(), claim.addresses())?;
    let mut steps = Vec::new();
    for count in CLIENTS {
        let leader = leader(&claim.addresses()[3..]).await?;
        let mut clients = Vec::new();
        for _ in 0..count {
            clients.push(Writer(Connection::open(leader).await?));
        }
        steps.push(load::run(clients, span).await?);
    }
    process::end(children).await?;
    Ok(Figures { steps })
}

fn start(dir: &Path, addresses: &[SocketAddr]) -> Result<Vec<Child>> {
    let program = std::env::current_exe()?;
    let peers = addresses[..3].iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",");
    let run = |n: usize| {
        let data = dir.join(format!("node{n}"));
        let (number, listen, data) = (n.to_string(), addresses[2 + n].to_string(), data.to_string_lossy());
        let args = ["bare-replica", "--node", &number, "--peers", &peers, "--listen", &listen, "--data-dir", &data];
        process::start(&program, args, &[], &dir.join(format!("node{n}.log")))
    };
    (1..=3).map(run).collect()
}

/// Waits until a node accepts writes, and returns its address.
async fn leader(addresses: &[SocketAddr]) -> Result<SocketAddr> {
    let limit = Instant::now() + TIMEOUT;
    while Instant::now() < limit {
        for address in addresses {
            let Ok(mut connection) = Connection::open(*address).await else { continue };
            if connection.send("PUT", node::PATH, ORDER).await.is_ok_and(|response| response.is_success()) {
                return Ok(*address);
            }
        }
        sleep(Duration::from_millis(50)).await;
    }
    bail!("the bare log accepted no writes within {} s", TIMEOUT.as_secs())
}

/// A client that writes entries sequentially.
struct Writer(Connection);

impl WriteClient for Writer {
    async fn send(&mut self) -> Result<bool> {
        let response = self.0.send("PUT", node::PATH, ORDER).await.context("request to the bare log")?;
        Ok(response.is_success())
    }
}
