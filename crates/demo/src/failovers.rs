//! Feeds the devices' record to the score, and announces each failover.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;
use std::time::Duration;

use serde::Serialize;
use tokio::time::{sleep, timeout};

use brigade_host::clock::boottime_ms;

use super::kitchen::Kitchen;
use super::nodes::NodeFault;
use super::say;
use crate::local::Record;

const POLL: Duration = Duration::from_millis(100);
/// An ordinary failover ends well within this time.
const QUIET_MS: u64 = 3_000;

/// The latest failover after a kill.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Failover {
    /// Number of the kill that caused it, from 1.
    pub kill: usize,
    pub replica: u64,
    /// Time from the kill until the first device obeyed the new leader.
    pub ms: u64,
}

/// Never returns.
pub(crate) async fn follow_record(kitchen: &Kitchen, path: &Path) {
    let (mut offset, mut ready_at_ms) = (0, None);
    loop {
        sleep(POLL).await;
        // A strike holds this lock until the score knows of it, so that the score sees the fault before its effects.
        let kills = kitchen.kills.lock().await;
        if let Ok((record, length)) = read_lines(path, offset) {
            offset += length;
            let mut score = kitchen.score.lock();
            record.facts().iter().for_each(|fact| score.observe(fact));
        }
        // The record has had its chance to end the pause, because it was read after that time.
        if let Some(at_ms) = ready_at_ms.filter(|_| kitchen.outages.lock().is_empty()) {
            kitchen.score.lock().end_pause_without_failover(at_ms);
        }
        let kill = kills.len();
        drop(kills);
        announce_failover(kitchen, kill).await;
        ready_at_ms = find_quiet_recovery(kitchen).await;
    }
}

/// A leader that keeps its place and has no work leaves no trace in the record. Its pause ends once all nodes are ready.
async fn find_quiet_recovery(kitchen: &Kitchen) -> Option<u64> {
    let is_paused = kitchen.score.lock().measure_standstill(boottime_ms()).is_some_and(|ms| ms > QUIET_MS);
    let may_have_ended = is_paused && kitchen.outages.lock().is_empty();
    (may_have_ended && timeout(10 * POLL, kitchen.client.are_all_ready()).await == Ok(true)).then(boottime_ms)
}

/// A failover that the next one overtakes is not announced.
async fn announce_failover(kitchen: &Kitchen, kill: usize) {
    let Some(seen) = kitchen.score.lock().takeovers.front().filter(|it| it.successor.is_none()).cloned() else {
        return;
    };
    let Some(ms) = seen.first_fenced_ms else { return };
    let Ok(Some(replica)) = timeout(10 * POLL, kitchen.client.leader()).await else { return };
    let mut score = kitchen.score.lock();
    let Some(takeover) = score.takeovers.front_mut().filter(|it| **it == seen) else { return };
    takeover.successor = Some(replica);
    if takeover.fault == NodeFault::Kill {
        *kitchen.failover.lock() = Some(Failover { kill, replica, ms });
    }
    say(&format!("Node {replica} took over in {:.2} s", ms as f64 / 1_000.0));
}

/// Returns the complete lines from `offset` on, and their length in bytes.
fn read_lines(path: &Path, offset: u64) -> io::Result<(Record, u64)> {
    let (mut file, mut bytes) = (File::open(path)?, Vec::new());
    file.seek(SeekFrom::Start(offset))?;
    file.read_to_end(&mut bytes)?;
    bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1));
    Ok((Record::of(&String::from_utf8_lossy(&bytes)), bytes.len() as u64))
}
