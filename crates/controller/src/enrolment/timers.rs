//! Chooses Raft's timers for a node's disk and network, and makes all nodes adopt the longest that any of them needs.
//!
//! Raft's timers are fixed while a node runs, so the node stores the new ones and restarts. Nodes with different timers are safe, because
//! the kitchen waits for the longest election timeout before it accepts elapsed time as a proof.

use std::path::Path;
use std::time::{Duration, Instant};

use tokio::time::sleep;
use tracing::{info, warn};

use brigade_host::files;
use brigade_kitchen::enrolment::Timers;
use brigade_replica::RaftNode;

use crate::config::{Config, RaftConfig};

/// Name of the file in the key directory that holds the adopted timers.
const FILE: &str = "timers.json";

/// Longest supported round trip between nodes, in milliseconds. Opening a connection takes four, and must end within a second.
pub(crate) const ROUND_TRIP_MS_MAX: u64 = 200;
/// Longest supported sync, in milliseconds.
pub const SYNC_MS_MAX: u64 = 1_000;

/// Heartbeat intervals are multiples of the default, so that a slightly slower node restarts no other.
const STEP_MS: u64 = 50;
const SYNC_SAMPLES: usize = 20;
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Delay before the leader restarts. The followers restart at once, and should be back by then.
const LEADER_DELAY: Duration = Duration::from_secs(2);

/// Returns timers with which a heartbeat and an append request are each answered in half their time limit, and the first election succeeds.
/// An election takes a round trip and up to three syncs in a row: the candidate's, one that the voter has already begun, and the voter's.
pub fn choose_timers(round_trip_ms: u64, sync_ms: u64) -> Timers {
    let heartbeat_ms = (2 * round_trip_ms).max(round_trip_ms + sync_ms).max(1).next_multiple_of(STEP_MS);
    let election_min_ms = 3 * heartbeat_ms;
    Timers { heartbeat_ms, election_min_ms, election_max_ms: election_min_ms + heartbeat_ms.max(3 * STEP_MS) }
}

/// Returns the time that nine in ten syncs in this directory stay within, in milliseconds. Blocks for twenty syncs.
pub fn measure_sync_ms(dir: &Path) -> std::io::Result<u64> {
    let mut file = tempfile::tempfile_in(dir)?;
    let mut samples = Vec::new();
    for _ in 0..SYNC_SAMPLES {
        let began = Instant::now();
        std::io::Write::write_all(&mut file, &[0x55; 4_096])?;
        file.sync_data()?;
        samples.push(began.elapsed());
    }
    samples.sort();
    Ok(samples[SYNC_SAMPLES * 9 / 10 - 1].as_micros().div_ceil(1_000) as u64)
}

/// Returns the shortest of three times to open a TCP connection, in milliseconds.
pub async fn measure_round_trip_ms(address: &str) -> std::io::Result<u64> {
    const LIMIT: Duration = Duration::from_millis(1_500);
    // Resolve the name first, so that the lookup is not measured.
    let resolved: Vec<_> = tokio::time::timeout(LIMIT, tokio::net::lookup_host(address)).await??.collect();
    let mut shortest = Duration::MAX;
    for _ in 0..3 {
        let began = Instant::now();
        tokio::time::timeout(LIMIT, tokio::net::TcpStream::connect(&resolved[..])).await??;
        shortest = shortest.min(began.elapsed());
    }
    Ok(shortest.as_micros().div_ceil(1_000) as u64)
}

impl RaftConfig {
    pub fn timers(&self) -> Timers {
        let Self { heartbeat_ms, election_min_ms, election_max_ms, .. } = *self;
        Timers { heartbeat_ms, election_min_ms, election_max_ms }
    }

    /// Returns this configuration with each timer at least as long as in `timers`.
    pub fn raised_to(&self, timers: Timers) -> Self {
        Self {
            heartbeat_ms: self.heartbeat_ms.max(timers.heartbeat_ms),
            election_min_ms: self.election_min_ms.max(timers.election_min_ms),
            election_max_ms: self.election_max_ms.max(timers.election_max_ms),
            ..*self
        }
    }
}

impl Config {
    /// Returns the Raft settings with the timers that this node has adopted. A lost file is written again from the replicated state.
    pub fn read_raft(&self) -> RaftConfig {
        let read = |options: &super::Options| serde_json::from_slice(&std::fs::read(options.dir.join(FILE)).ok()?).ok();
        self.enrolment.as_ref().and_then(read).map_or_else(|| self.raft.clone(), |timers| self.raft.raised_to(timers))
    }
}

/// Returns the kitchen's timers if they are longer than those with which this node runs.
pub(crate) fn find_longer_timers(node: &RaftNode, running: &RaftConfig) -> Option<Timers> {
    node.with_kitchen(|kitchen| kitchen.enrolment().timers()).filter(|timers| running.raised_to(*timers) != *running)
}

/// Returns once longer timers have been stored, and the node must restart.
pub(crate) async fn wait_for_longer_timers(node: &RaftNode, running: &RaftConfig, dir: &Path) {
    loop {
        sleep(CHECK_INTERVAL).await;
        let Some(timers) = find_longer_timers(node, running) else { continue };
        if node.is_leading() {
            sleep(LEADER_DELAY).await;
        }
        let text = serde_json::to_string(&timers).expect("numbers can be encoded");
        match files::replace(&dir.join(FILE), &text, files::PUBLIC) {
            Ok(()) => return info!("A new node needs longer timers, so this node restarts with {text}"),
            Err(error) => warn!(%error, "Could not store longer timers in {}: {error}", dir.display()),
        }
        sleep(10 * LEADER_DELAY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fast_hardware_gets_the_default_timers() {
        assert_eq!([choose_timers(0, 0), choose_timers(25, 25)], [RaftConfig::default().timers(); 2]);
    }

    #[test]
    fn slow_disk_or_link_gets_valid_timers_that_cover_it() {
        for (round_trip_ms, sync_ms) in [(1, 120), (81, 1), (ROUND_TRIP_MS_MAX, SYNC_MS_MAX)] {
            let Timers { heartbeat_ms, election_min_ms, election_max_ms } = choose_timers(round_trip_ms, sync_ms);
            assert!(2 * heartbeat_ms <= election_min_ms && election_min_ms < election_max_ms);
            assert!(heartbeat_ms >= 2 * round_trip_ms && election_min_ms * 3 / 4 >= 2 * (round_trip_ms + sync_ms));
            assert!(election_min_ms >= round_trip_ms + 3 * sync_ms, "an election fits into its timeout");
        }
    }
}
