//! Measures how long it takes until a device receives the next instruction after a leader or a broker fails. Also checks that no orders are
//! lost.
//!
//! The brokers are separate processes, so killing a leader does not kill a broker. Orders arrive continuously, so that the measurements
//! don't include time spent waiting for work. Each trial begins as soon as the kitchen has recovered from the previous one.

mod dinner;
mod trial;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use super::Spread;
use dinner::BusyKitchen;

/// The fault that is injected in a trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Fault {
    /// The leader is killed with SIGKILL, and restarted later.
    Killed,
    /// The leader is paused with SIGSTOP until another node is in charge.
    Frozen,
    /// The leader is asked to transfer its leadership.
    HandedOver,
    /// The broker with the most devices is killed, and restarted later.
    Broker,
    /// Both the leader and the busiest broker (the one with the most devices) are killed at the same time, as if a machine had failed.
    Machine,
}

impl Fault {
    /// All faults, in the order in which they are measured.
    pub(super) const ALL: [Self; 5] = [Self::Killed, Self::Frozen, Self::HandedOver, Self::Broker, Self::Machine];

    /// Returns the name shown in tables.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Killed => "leader killed",
            Self::Frozen => "leader frozen",
            Self::HandedOver => "leadership handed over",
            Self::Broker => "broker killed",
            Self::Machine => "leader and broker killed",
        }
    }
}

/// Results of the trials.
#[derive(Debug, Default, Serialize)]
pub(super) struct Figures {
    /// Time from the fault until a device receives an instruction. After a leader failure, only instructions with a new epoch count. If
    /// only a broker failed, only instructions to devices that have switched to another broker count.
    pub(super) instructed_ms: BTreeMap<Fault, Spread>,
    /// Number of trials in which no device received an instruction within ten seconds.
    pub(super) silent: BTreeMap<Fault, usize>,
    /// Number of unexpected tenures. The first tenure and those that a trial caused on purpose are not counted. A tenure caused by a broker
    /// failure is counted, because such a failure should not cause one.
    pub(super) unasked_tenures: u64,
    /// Number of accepted orders.
    pub(super) accepted: usize,
    /// Number of accepted orders that did not become ready.
    pub(super) lost: usize,
    /// Number of attempts that were started twice, plus the number of items that were delivered twice, according to the devices' records.
    pub(super) doubled: usize,
    /// Number of burnt pizzas, as recorded by the devices. At 200 times real-time speed, one second without instructions corresponds to
    /// more than three minutes in a hot oven.
    pub(super) burnt: usize,
}

/// Injects each fault `trials` times in a busy kitchen. If `keep` is given, the replicas' logs are kept there.
pub(super) async fn measure(
    trials: u32,
    keep: Option<&Path>,
    signed: bool,
    stop: &CancellationToken,
) -> Result<Figures> {
    let mut kitchen = BusyKitchen::begin(keep, signed, stop).await?;
    let mut figures = Figures::default();
    for fault in Fault::ALL {
        let (mut took, mut silent) = (Vec::new(), 0);
        for trial in 1..=trials {
            match kitchen.trial(fault).await? {
                Some(span) => took.push(span),
                None => {
                    silent += 1;
                    super::print_timestamped(&format!(
                        "{}, trial {trial}: no instruction within {PATIENCE:?}",
                        fault.name()
                    ));
                }
            }
        }
        figures.instructed_ms.insert(fault, Spread::of_spans(&took));
        figures.silent.insert(fault, silent);
    }
    figures.unasked_tenures = kitchen.unasked_tenures();
    kitchen.end(&mut figures).await?;
    Ok(figures)
}

impl Figures {
    /// Prints a summary of the orders in all trials.
    pub(super) fn print(&self) {
        let silent: usize = self.silent.values().sum();
        println!(
            "  {} orders accepted: {} lost, {} made twice, {} burnt; {silent} trials without an instruction, {} unexpected tenures",
            self.accepted, self.lost, self.doubled, self.burnt, self.unasked_tenures
        );
    }
}

/// Maximum time to wait for an instruction.
const PATIENCE: Duration = Duration::from_secs(10);
