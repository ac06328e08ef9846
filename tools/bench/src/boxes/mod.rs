//! Measures the failover of a kitchen made by `brigade init`, in which a failed box takes its broker with it.
//!
//! Right after the fault, the other boxes are asked to hold the kitchen. A trial ends when the last device has obeyed, so it includes the
//! election, a commit, and the move of a third of the devices to another broker.

pub(super) mod kitchen;
pub(super) mod probe;

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use rustix::process::Signal;
use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::Spread;
use super::hosts::Hosts;
use kitchen::{BOXES, Kitchen, PATIENCE};
use probe::Probes;

/// Interval at which each surviving box gets another request. Earlier requests stay open, so a stuck one delays nothing.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);
/// Time for which the devices stay connected before a fault. A device that has only just connected retries more slowly.
const SETTLE: Duration = Duration::from_millis(2_500);

/// Times from the fault until every device has obeyed a new instruction.
#[derive(Debug, Default, Serialize)]
pub(super) struct Figures {
    /// The leader's process is killed, so its connections are closed.
    pub(super) killed_ms: Spread,
    /// The leader's process is frozen, so its connections stay open and silent.
    pub(super) silent_ms: Spread,
}

pub(super) async fn measure(trials: u32) -> Result<Figures> {
    let mut kitchen = Kitchen::open(Hosts::on_loopback()?).await?;
    let pairing = Probes::pair(&kitchen).await?;
    let mut spans = [Vec::new(), Vec::new()];
    for (signal, spans) in [Signal::KILL, Signal::STOP].into_iter().zip(&mut spans) {
        for _ in 0..trials {
            // Devices don't return to a broker that has failed. New ones are spread evenly again.
            let probes = Probes::start(&pairing)?;
            spans.push(run_trial(&mut kitchen, &probes, signal).await?);
            probes.stop().await;
        }
    }
    kitchen.close().await?;
    let [killed_ms, silent_ms] = spans.map(|spans| Spread::of_spans(&spans));
    Ok(Figures { killed_ms, silent_ms })
}

/// Releases the devices, and returns the leader's box once they have settled.
pub(super) async fn prepare_trial(kitchen: &Kitchen, probes: &Probes) -> Result<usize> {
    kitchen.resume().await?;
    probes.wait_until_free().await?;
    // Don't fall into step with the devices' heartbeats.
    sleep(SETTLE + Duration::from_millis(rand::random_range(0..1_000))).await;
    let leader = kitchen.find_leader().await?;
    ensure!(probes.are_free(), "a device was on hold before the fault");
    Ok(leader)
}

async fn run_trial(kitchen: &mut Kitchen, probes: &Probes, signal: Signal) -> Result<Duration> {
    let leader = prepare_trial(kitchen, probes).await?;
    let (began, mut requests) = (Instant::now(), JoinSet::new());
    kitchen.signal(leader, signal)?;
    while !std::iter::from_fn(|| requests.try_join_next()).any(|sent| matches!(sent, Ok(Ok(())))) {
        ensure!(began.elapsed() < PATIENCE, "no box accepted a request within {PATIENCE:?}");
        (0..BOXES).filter(|n| *n != leader).for_each(|n| drop(requests.spawn(kitchen.hold(n))));
        sleep(RETRY_INTERVAL).await;
    }
    let obeyed = probes.wait_for_hold().await?;
    drop(requests);
    kitchen.restart(leader).await?;
    Ok(obeyed - began)
}
