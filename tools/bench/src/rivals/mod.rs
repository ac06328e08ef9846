//! Benchmarks the baseline systems that are installed: etcd, NATS JetStream and RabbitMQ. Each runs as three processes on this machine.
//! The load generator, concurrency levels and payload size are the same as for orders. See each submodule for its setup.

pub(super) mod etcd;
mod grpc;
mod nats;
mod rabbitmq;

use std::time::Duration;

use anyhow::Result;
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use super::Spread;
use super::load::Step;
use etcd::Tuning;

/// Payload of each write, sized so that a request roughly matches an order's log entry.
const VALUE: [u8; 128] = [b'7'; 128];

/// Reduces the number of failover trials for etcd, because each etcd trial takes several seconds. The requested number of trials is divided
/// by this value. This value is also the minimum number of trials.
const TRIALS_DIVISOR: u32 = 5;

/// Results for all baseline systems.
#[derive(Debug, Default, Serialize)]
pub(super) struct Figures {
    pub(super) etcd: Rival,
    /// With gRPC for the load, and with short timers for the failovers.
    pub(super) best_etcd: Rival,
    pub(super) nats: Rival,
    pub(super) rabbitmq: Rival,
}

/// Results for one system.
#[derive(Debug, Default, Serialize)]
pub(super) struct Rival {
    /// Reason the system was skipped, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) left_out: Option<String>,
    /// Installed version.
    pub(super) version: String,
    /// Description of the durability guarantee for acknowledged writes.
    pub(super) durability: String,
    /// One result per concurrency level.
    pub(super) steps: Vec<Step>,
    /// Time from when the leader is killed until another node acknowledges a write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) killed_ms: Option<Spread>,
    /// The same time for a leader that is frozen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) frozen_ms: Option<Spread>,
}

impl Rival {
    fn left_out(why: impl Into<String>) -> Self {
        Self { left_out: Some(why.into()), ..Self::default() }
    }
}

/// Measures every installed system. If one can't be measured, the reason is recorded, and the others are still measured.
pub(super) async fn measure(span: Duration, trials: u32, stop: &CancellationToken) -> Result<Figures> {
    let trials = (trials / TRIALS_DIVISOR).max(TRIALS_DIVISOR);
    let or_reason = |measured: Result<Rival>| measured.unwrap_or_else(|error| Rival::left_out(format!("{error:#}")));
    let mut figures = Figures::default();
    if !stop.is_cancelled() {
        figures.etcd = or_reason(etcd::measure(Tuning::Default, span, trials).await);
        figures.best_etcd = or_reason(etcd::measure(Tuning::Best, span, trials).await);
        figures.nats = or_reason(nats::measure(span).await);
        figures.rabbitmq = or_reason(rabbitmq::measure(span).await);
    }
    Ok(figures)
}

impl Figures {
    /// Prints the version and durability of each system, or the reason why it was skipped.
    pub(super) fn print(&self) {
        println!();
        for (name, rival) in self.all() {
            match &rival.left_out {
                Some(why) => println!("  {name}: skipped, {why}"),
                None => println!("  {name}: {}; durability of a write: {}", rival.version, rival.durability),
            }
        }
    }

    /// Returns all systems with their names.
    pub(super) fn all(&self) -> [(&'static str, &Rival); 4] {
        [
            ("etcd", &self.etcd),
            ("etcd at its best", &self.best_etcd),
            ("NATS JetStream", &self.nats),
            ("RabbitMQ quorum queue", &self.rabbitmq),
        ]
    }
}

/// Returns the first line of a program's version output.
async fn version(program: &std::path::Path, argument: &str) -> Result<String> {
    let output = tokio::process::Command::new(program).arg(argument).kill_on_drop(true).output().await?;
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(text.lines().next().unwrap_or_default().trim().to_owned())
}
