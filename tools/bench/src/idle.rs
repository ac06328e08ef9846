//! Measures the memory and CPU time of idle replicas, and how long a replica takes to restart.
//!
//! The kitchen runs at real-time speed, and its devices send only heartbeats. Its broker is a separate process.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use serde::Serialize;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::Spread;
use super::http1::Connection;
use super::intake::Customer;
use super::kitchen::RunningKitchen;
use super::load;
use super::process::{ResourceUsage, UsageMeasurement};

/// Time to let a newly started kitchen settle before measuring.
const SETTLING: Duration = Duration::from_secs(3);
/// Concurrency and duration of the load phase, which fills the kitchen with orders before the restarts.
const CLIENTS: usize = 16;
const LOAD: Duration = Duration::from_secs(4);
/// Number of restarts.
const RESTARTS: usize = 10;
/// Maximum duration of a restart.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Polling interval for readiness checks.
const RETRY_INTERVAL: Duration = Duration::from_millis(2);

/// Results of the idle and restart benchmarks.
#[derive(Debug, Serialize)]
pub(super) struct Figures {
    /// CPU usage of each replica, as a percentage of one core. The leader comes first.
    pub(super) cpu_pct: Vec<f64>,
    /// Resident memory of each replica, in MiB. The leader comes first.
    pub(super) resident_mib: Vec<f64>,
    /// Number of open orders that the restarted replica loads.
    pub(super) open_orders: Option<usize>,
    /// Time from process start until the replica is ready (`/readyz`).
    pub(super) restart_ms: Spread,
}

/// Observes an idle kitchen for `span`, then restarts a follower several times.
pub(super) async fn measure(span: Duration, stop: &CancellationToken) -> Result<Figures> {
    let mut open = RunningKitchen::start_without_admission(stop).await?;
    let leader = open.leader().await?;
    sleep(SETTLING).await;
    let watched = UsageMeasurement::begin(open.pids_from(leader))?;
    sleep(span).await;
    let ResourceUsage { cpu_pct, resident_mib } = watched.end()?;
    let (open_orders, restart_ms) = restarts(&mut open).await?;
    open.stop().await;
    Ok(Figures { cpu_pct, resident_mib, open_orders, restart_ms })
}

/// Fills the kitchen with orders, then kills and restarts a follower several times.
async fn restarts(open: &mut RunningKitchen) -> Result<(Option<usize>, Spread)> {
    let mut clients = Vec::new();
    for n in 0..CLIENTS {
        clients.push(Customer::open(open.leader_address().await?, n).await?);
    }
    load::run(clients, LOAD).await?;
    let (open_orders, follower) = (open.client.open_orders().await, open.follower().await?);
    let mut took = Vec::new();
    for _ in 0..RESTARTS {
        if !open.processes.kill(follower)? {
            bail!("can't kill node {follower}: it is not running");
        }
        // Wait until the process is gone and its ports and directory are free.
        sleep(Duration::from_millis(500)).await;
        let began = Instant::now();
        open.processes.restart(follower)?;
        took.push(wait_until_ready(open, follower, began).await?);
    }
    Ok((open_orders, Spread::of_spans(&took)))
}

async fn wait_until_ready(open: &RunningKitchen, node: u64, began: Instant) -> Result<Duration> {
    let address = open.address(node)?;
    while began.elapsed() < TIMEOUT {
        if let Ok(mut api) = Connection::open(address).await
            && api.send("GET", "/readyz", "").await.is_ok_and(|response| response.is_success())
        {
            return Ok(began.elapsed());
        }
        sleep(RETRY_INTERVAL).await;
    }
    bail!("node {node} was not ready within {} s", TIMEOUT.as_secs())
}
