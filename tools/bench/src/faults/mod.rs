//! Measures each row of the table of failover times (docs/develop/reliability.md) with real processes. A kitchen and three etcd clusters get the
//! same faults, side by side.

pub(super) mod busy;
mod etcd;
mod kitchen;
mod trial;

use std::time::Duration;

use anyhow::{Context, Result};
use futures::future::try_join_all;
use serde::Serialize;

use super::Spread;
use super::hosts::Hosts;
use super::rivals::etcd::{Members, Tuning};
use kitchen::ProbedKitchen;
use trial::{Cluster, Ends, Fault, run_trial};

/// These cases get all trials, and the others a share of them.
const QUICK_CASES: [u8; 3] = [1, 2, 9];
const SLOW_TRIALS_PCT: u32 = 15;

#[derive(Clone, Copy)]
struct Case {
    name: &'static str,
    fault: Fault,
    /// Delay of each sync while the cluster is set up, and during the trials.
    sync_delays_ms: [u64; 2],
    goal_ms: u64,
}

impl Case {
    fn applies_to(self, tuning: Tuning) -> bool {
        // With a timeout of 50 ms, each election ends before its votes are synced, so a restarted member never serves.
        let is_too_hasty = tuning == Tuning::Hasty && self.sync_delays_ms[1] >= 200;
        self.fault != Fault::NoBrokers && !is_too_hasty
    }
}

const CASES: [Case; 9] = [
    Case { name: "killed", fault: Fault::Kill, sync_delays_ms: [0, 0], goal_ms: 500 },
    Case { name: "frozen", fault: Fault::Freeze, sync_delays_ms: [0, 0], goal_ms: 500 },
    Case { name: "starved", fault: Fault::Starve, sync_delays_ms: [0, 0], goal_ms: 5_000 },
    Case { name: "loses 20% of packets", fault: Fault::Loss, sync_delays_ms: [0, 0], goal_ms: 5_000 },
    Case { name: "killed, 40 ms syncs", fault: Fault::Kill, sync_delays_ms: [0, 40], goal_ms: 3_000 },
    Case { name: "killed, 200 ms after init", fault: Fault::Kill, sync_delays_ms: [0, 200], goal_ms: 15_000 },
    Case { name: "killed, 200 ms since init", fault: Fault::Kill, sync_delays_ms: [200, 200], goal_ms: 15_000 },
    Case { name: "leader without brokers", fault: Fault::NoBrokers, sync_delays_ms: [0, 0], goal_ms: 5_000 },
    Case { name: "without power or cable", fault: Fault::Cut, sync_delays_ms: [0, 0], goal_ms: 500 },
];

#[derive(Debug, Serialize)]
pub(super) struct Figures(Vec<Comparison>);

#[derive(Debug, Serialize)]
struct Comparison {
    fault: &'static str,
    goal_ms: u64,
    brigade: Trials,
    /// The name and the trials of each tuning. Empty if etcd has no such fault.
    etcd: Vec<(&'static str, Trials)>,
}

#[derive(Debug, Serialize)]
struct Trials {
    failover_ms: Spread,
    /// The part of a failover until another host has answered a write.
    write_ms: Spread,
    /// Number of trials in which no new leader served in time.
    unfinished: usize,
}

pub(super) async fn measure(trials: u32, rows: &[u8]) -> Result<Figures> {
    let mut comparisons = Vec::new();
    let selected = (1..).zip(CASES).filter(|(row, _)| rows.is_empty() || rows.contains(row));
    let slow_trials = (trials * SLOW_TRIALS_PCT).div_ceil(100);
    // Several cases at once would compete for two cores, and so lengthen each other's failovers.
    for (row, case) in selected {
        comparisons.push(compare(case, if QUICK_CASES.contains(&row) { trials } else { slow_trials }).await?);
    }
    Ok(Figures(comparisons))
}

async fn compare(case: Case, count: u32) -> Result<Comparison> {
    let tunings = Tuning::ALL.into_iter().filter(|tuning| case.applies_to(*tuning));
    let (brigade, etcd) = tokio::try_join!(
        async { run_trials(ProbedKitchen::open(prepare_hosts(case).await?).await?, case, count).await },
        try_join_all(tunings.map(|tuning| measure_etcd(case, count, tuning))),
    )
    .context(case.name)?;
    let comparison = Comparison { fault: case.name, goal_ms: case.goal_ms, brigade, etcd };
    super::print_timestamped(&comparison.to_string());
    Ok(comparison)
}

async fn measure_etcd(case: Case, count: u32, tuning: Tuning) -> Result<(&'static str, Trials)> {
    Ok((tuning.name(), run_trials(start_etcd(prepare_hosts(case).await?, tuning).await?, case, count).await?))
}

async fn start_etcd(hosts: Hosts, tuning: Tuning) -> Result<Members> {
    let program = super::process::installed("etcd").context("etcd is not installed (Debian package: etcd-server)")?;
    Members::start(program, hosts, tuning).await
}

async fn prepare_hosts(case: Case) -> Result<Hosts> {
    let mut hosts = Hosts::in_namespaces().await?;
    hosts.sync_delay_ms = case.sync_delays_ms[0];
    Ok(hosts)
}

async fn run_trials(mut cluster: impl Cluster, case: Case, count: u32) -> Result<Trials> {
    if case.sync_delays_ms[0] != case.sync_delays_ms[1] {
        cluster.hosts().sync_delay_ms = case.sync_delays_ms[1];
        for host in 0..super::hosts::HOSTS {
            cluster.restart(host).await?;
        }
    }
    let (patience, mut spans) = (Duration::from_millis((2 * case.goal_ms).max(10_000)), Vec::new());
    for _ in 0..count {
        spans.extend(run_trial(&mut cluster, case.fault, patience).await?);
    }
    let spread = |end: fn(&Ends<Duration>) -> Duration| Spread::of_spans(&Vec::from_iter(spans.iter().map(end)));
    Ok(Trials {
        failover_ms: spread(|ends| ends.all),
        write_ms: spread(|ends| ends.write),
        unfinished: count as usize - spans.len(),
    })
}

impl Figures {
    pub(super) fn print(&self) {
        println!("\n  Failover after a fault of the leader, in ms: median / p99 / maximum");
        self.0.iter().for_each(|comparison| println!("  {comparison}"));
    }
}

impl std::fmt::Display for Comparison {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let super::Distribution { p50, max, .. } = self.brigade.write_ms.distribution;
        write!(f, "{}, goal {}", self.fault, self.goal_ms)?;
        write!(
            f,
            "
    {:15} {}; next order {p50:.0}, at most {max:.0}",
            "Brigade", self.brigade
        )?;
        self.etcd.iter().try_for_each(|(name, trials)| {
            write!(
                f,
                "
    {name:15} {trials}"
            )
        })
    }
}

impl std::fmt::Display for Trials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let super::Distribution { count, p50, p99, max, .. } = self.failover_ms.distribution;
        write!(f, "{p50:>5.0} / {p99:>5.0} / {max:>5.0} in {count:>3} trials, {:>2} unfinished", self.unfinished)
    }
}
