//! Measures how fast orders are accepted through the full API, with 1, 16, 64 and 256 clients. An order is acknowledged after a majority
//! has stored it on disk and the leader has applied it.
//!
//! Each concurrency level gets a fresh kitchen, because accepting an order takes longer when more orders are open. The kitchens are
//! configured never to refuse orders for lack of capacity.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use super::http1::Connection;
use super::kitchen::RunningKitchen;
use super::load::{self, CLIENTS, Step, WriteClient};
use super::process::{ResourceUsage, UsageMeasurement};

/// Request body of an order for one pizza.
pub(super) const ORDER: &str = r#"{"items":["margherita"]}"#;

/// Results of the order intake benchmark.
#[derive(Debug, Serialize)]
pub(super) struct Figures {
    /// One result per concurrency level.
    pub(super) steps: Vec<IntakeStep>,
}

/// Results for a given number of clients.
#[derive(Debug, Serialize)]
pub(super) struct IntakeStep {
    /// Order throughput and latency.
    #[serde(flatten)]
    pub(super) step: Step,
    /// Number of open orders at the end.
    open_orders: Option<usize>,
    /// Number of elections that occurred under load. Any election means that a busy leader was wrongly considered dead.
    pub(super) elections: u64,
    /// CPU usage of each replica under load, as a percentage of one core. The leader comes first.
    pub(super) cpu_pct: Vec<f64>,
    /// Resident memory of each replica after the load, in MiB. The leader comes first.
    pub(super) resident_mib: Vec<f64>,
}

/// Runs the benchmark for `span` at each concurrency level.
pub(super) async fn measure(span: Duration, stop: &CancellationToken) -> Result<Figures> {
    let mut steps = Vec::new();
    for clients in CLIENTS {
        steps.push(measure_clients(clients, span, stop).await?);
    }
    Ok(Figures { steps })
}

async fn measure_clients(count: usize, span: Duration, stop: &CancellationToken) -> Result<IntakeStep> {
    let open = RunningKitchen::start_without_admission(stop).await?;
    let (leader, address) = (open.leader().await?, open.leader_address().await?);
    let mut clients = Vec::new();
    for n in 0..count {
        clients.push(Customer::open(address, n).await?);
    }
    let before = term(address).await?;
    let watched = UsageMeasurement::begin(open.pids_from(leader))?;
    let step = load::run(clients, span).await?;
    let ResourceUsage { cpu_pct, resident_mib } = watched.end()?;
    let (open_orders, elections) = (open.client.open_orders().await, term(address).await?.saturating_sub(before));
    open.stop().await;
    Ok(IntakeStep { step, open_orders, elections, cpu_pct, resident_mib })
}

/// Returns the Raft term according to one replica. Each election increases it.
async fn term(address: SocketAddr) -> Result<u64> {
    let response = Connection::open(address).await?.send("GET", "/v1/cluster?consistency=stale", "").await?;
    let cluster: serde_json::Value = serde_json::from_slice(&response.body)?;
    cluster["term"].as_u64().context("the replica's status has no term")
}

/// A client that places orders sequentially.
pub(super) struct Customer {
    connection: Connection,
    name: usize,
    orders: u64,
}

impl Customer {
    /// Opens a connection. `name` is used to make this client's order IDs unique.
    pub(super) async fn open(address: SocketAddr, name: usize) -> Result<Self> {
        Ok(Self { connection: Connection::open(address).await?, name, orders: 0 })
    }
}

impl WriteClient for Customer {
    async fn send(&mut self) -> Result<bool> {
        self.orders += 1;
        let path = format!("/v1/orders/bench-{}-{}", self.name, self.orders);
        let response = self.connection.send("PUT", &path, ORDER).await?;
        if response.status.is_client_error() {
            bail!("the order was refused: {}", String::from_utf8_lossy(&response.body));
        }
        Ok(response.is_success())
    }
}
