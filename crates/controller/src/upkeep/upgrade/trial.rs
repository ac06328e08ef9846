//! The trial of a node's program. It has passed once a node has led and cooked with it, and only then replaces the node's copy.
//!
//! `cluster/launch` starts that copy after a crash or a power cut. `turns` lets the first node with a new program lead.

use serde::{Deserialize, Serialize};
use tokio::task::spawn_blocking;
use tokio::time::sleep;
use tracing::{info, warn};

use brigade_host::clock::boottime_ms;
use brigade_host::program::{Program, ProvenCopy};
use brigade_kitchen::Millis;

use crate::upkeep::{ASK_EVERY, Member, Upkeep};

/// Time for which a node must be in charge without a break. It is longer than the watchdog needs to notice a hanging task.
const LEAD_MS: Millis = 30_000;

/// Tells programs apart without reading them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Build {
    release: String,
    architecture: String,
    bytes: u64,
}

impl Build {
    /// A witness never leads, so a build for another architecture must count for it too.
    fn vouches_for(&self, other: &Self) -> bool {
        self.release == other.release && (self.architecture != other.architecture || self.bytes == other.bytes)
    }
}

/// The start of this node's present tenure.
#[derive(Clone, Copy)]
struct Tenure {
    number: u64,
    since: Millis,
    packed: u64,
}

impl Upkeep {
    /// Returns once the running program has passed, and is this node's copy.
    pub(super) async fn run_trial(&self, program: &Program) {
        let (release, architecture) = (env!("CARGO_PKG_VERSION").to_owned(), std::env::consts::ARCH.to_owned());
        let build = Build { release, architecture, bytes: program.count_bytes() };
        self.upgrade.report.lock().build = Some(build.clone());
        let is_proven = spawn_blocking(|| ProvenCopy::find()?.is_running().ok()).await.ok().flatten();
        if is_proven != Some(true) {
            self.upgrade.report.lock().has_older_copy = is_proven.is_some();
            self.wait_until_passed(&build).await;
            match spawn_blocking(|| ProvenCopy::find().map(|copy| copy.replace())).await {
                Ok(Some(Ok(()))) => info!("This program has passed its trial, and will be started after a power cut"),
                Ok(Some(Err(error))) => warn!(%error, "This node has no copy of its program to fall back on: {error}"),
                Ok(None) | Err(_) => {}
            }
        }
        let mut report = self.upgrade.report.lock();
        (report.has_passed, report.has_older_copy) = (true, false);
    }

    async fn wait_until_passed(&self, build: &Build) {
        let vouches = |Member { report, .. }: &Member| {
            report.upgrade.has_passed && report.upgrade.build.as_ref().is_some_and(|own| own.vouches_for(build))
        };
        let mut tenure: Option<Tenure> = None;
        while !self.list_members().iter().any(vouches) {
            let (number, is_in_charge) = (self.status.borrow().tenures, self.status.borrow().in_charge);
            let (packed, is_idle) =
                self.node.with_kitchen(|it| (it.meta().packed, it.active_orders().next().is_none()));
            let present = tenure.filter(|known| known.number == number);
            tenure = is_in_charge.then(|| present.unwrap_or(Tenure { number, since: boottime_ms(), packed }));
            if tenure.is_some_and(|it| boottime_ms() >= it.since + LEAD_MS && (is_idle || packed > it.packed)) {
                return;
            }
            sleep(ASK_EVERY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_same_release_and_same_file_vouch_for_a_program() {
        let describe = |(release, architecture, bytes): (&str, &str, u64)| Build {
            release: release.to_owned(),
            architecture: architecture.to_owned(),
            bytes,
        };
        let own = describe(("0.7.0", "x86_64", 90));
        let others =
            [("0.7.0", "x86_64", 90), ("0.7.0", "aarch64", 80), ("0.7.0", "x86_64", 91), ("0.6.0", "x86_64", 90)];
        assert_eq!(others.map(|other| describe(other).vouches_for(&own)), [true, true, false, false]);
    }
}
