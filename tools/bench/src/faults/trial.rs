//! One trial: a fault of the leader, the wait for a new one, and the repair.

use std::time::{Duration, Instant};

use anyhow::Result;
use rustix::process::Signal;
use tokio::time::{sleep, timeout};

use crate::hosts::Hosts;

/// Interval at which the surviving hosts are asked whether they lead, and at which a failed request is repeated.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Shortest power cut. The kitchen would take a briefer one for a pause of the leader, and become more patient in the next trials.
const CUT_MIN: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Kill,
    Freeze,
    /// The leader's machine drops all packets, as after a power cut.
    Cut,
    /// The leader runs for 30 ms in every 200 ms.
    Starve,
    Loss,
    /// The leader's machine drops all MQTT traffic. Raft still works.
    NoBrokers,
}

/// The moments or times at which a failover has reached its two ends. They are the same for etcd, which has no devices.
#[derive(Clone, Copy)]
pub(super) struct Ends<T> {
    /// Another host has answered a write.
    pub write: T,
    /// Every device has obeyed, too.
    pub all: T,
}

/// A system under test.
pub(super) trait Cluster {
    fn hosts(&mut self) -> &mut Hosts;

    /// Waits until the cluster is healthy, and returns the leader's host.
    async fn prepare(&mut self) -> Result<usize>;

    fn signal(&self, host: usize, signal: Signal) -> Result<()>;

    /// Waits until another host has replaced `leader` and serves.
    async fn wait_for_failover(&self, leader: usize) -> Result<Ends<Instant>>;

    /// Waits for a leader, and returns its Raft term.
    async fn read_term(&self) -> Result<u64>;

    /// Says why a failover has not finished.
    async fn explain_failure(&self) -> Result<()>;

    async fn restart(&mut self, host: usize) -> Result<()>;
}

/// Returns None if the failover takes longer than `patience`.
pub(super) async fn run_trial(
    cluster: &mut impl Cluster,
    fault: Fault,
    patience: Duration,
) -> Result<Option<Ends<Duration>>> {
    let leader = cluster.prepare().await?;
    let began = Instant::now();
    match fault {
        Fault::Kill => cluster.signal(leader, Signal::KILL)?,
        Fault::Freeze | Fault::Starve => cluster.signal(leader, Signal::STOP)?,
        Fault::Cut => cluster.hosts().set_loss(leader, 100).await?,
        Fault::Loss => cluster.hosts().set_loss(leader, 20).await?,
        Fault::NoBrokers => cluster.hosts().set_brokers_cut(leader, true).await?,
    }
    // Packets are lost only once the rule is in place, which takes two programs.
    let began = if fault == Fault::Cut { Instant::now() } else { began };
    let ended = tokio::select! {
        ended = timeout(patience, cluster.wait_for_failover(leader)) => ended.ok().transpose()?,
        Err(error) = starve(cluster, leader), if fault == Fault::Starve => return Err(error),
    };
    if ended.is_none() {
        cluster.explain_failure().await?;
    }
    if fault == Fault::Cut {
        sleep(CUT_MIN.saturating_sub(began.elapsed())).await;
    }
    match fault {
        Fault::Cut | Fault::Loss => cluster.hosts().set_loss(leader, 0).await?,
        Fault::NoBrokers => cluster.hosts().set_brokers_cut(leader, false).await?,
        Fault::Kill | Fault::Freeze | Fault::Starve => {}
    }
    cluster.restart(leader).await?;
    Ok(ended.map(|ends| Ends { write: ends.write - began, all: ends.all - began }))
}

async fn starve(cluster: &impl Cluster, host: usize) -> Result<()> {
    loop {
        for (signal, span_ms) in [(Signal::STOP, 170), (Signal::CONT, 30)] {
            cluster.signal(host, signal)?;
            sleep(Duration::from_millis(span_ms)).await;
        }
    }
}
