//! Proposes an entry when one of the kitchen's deadlines has passed. Deadlines are part of the replicated state, and the state machine
//! decides which of them are due.
//!
//! While a deadline is pending, this task also proposes an entry every few seconds, even if nothing else happens. This keeps the last
//! entry's timestamp recent. A replica that has just started, or resumed after a pause, derives the kitchen time from that timestamp. Every
//! replica needs an accurate kitchen time, because any of them may be the next to take charge.

use std::time::Duration;

use tokio::time::Instant;

use brigade_host::task;
use brigade_kitchen::{Command, Epoch, Kitchen};
use brigade_replica::RaftNode;

use crate::leader::liveness::attention::Attention;

/// Maximum sleep duration. This limits the delay that a missed wake-up can cause.
const SLEEP_MAX: Duration = Duration::from_secs(1);

/// Time to wait if a deadline is still due after a proposal. This prevents retries from flooding the log.
const PAUSE: Duration = Duration::from_millis(100);

/// Maximum interval between log entries while a deadline is pending.
const QUIET_MAX: Duration = Duration::from_secs(5);

/// The same in an idle kitchen. The entry proves that every node can still store, so that the first guest does not find a fault.
const IDLE_MAX: Duration = Duration::from_secs(60);

/// Proposes `DeadlinesDue` whenever the earliest deadline has passed. Runs until a proposal fails. A failed proposal ends the tenure.
pub async fn run(node: RaftNode, epoch: Epoch) {
    run_while_attentive(node, epoch, &Attention::default()).await;
}

/// Like `run`, but also ends after a pause in which the devices' reports were not read.
pub(in crate::leader) async fn run_while_attentive(node: RaftNode, epoch: Epoch, attention: &Attention) {
    let mut applied = node.applied_watch();
    let (mut index, mut last_entry) = (*applied.borrow_and_update(), Instant::now());
    loop {
        let next = node.with_kitchen(Kitchen::next_deadline);
        let wait_ms = next.map(|at| at.saturating_sub(node.now()));
        let present = *applied.borrow_and_update();
        if present != index {
            (index, last_entry) = (present, Instant::now());
        }
        let quiet = last_entry.elapsed() >= if next.is_some() { QUIET_MAX } else { IDLE_MAX };
        if wait_ms == Some(0) || quiet {
            if attention.has_lapsed() || node.propose(Command::DeadlinesDue, Some(epoch)).await.is_err() {
                return;
            }
            if !quiet && node.with_kitchen(Kitchen::next_deadline) == next {
                tokio::time::sleep(PAUSE).await;
            }
            continue;
        }
        let wait = wait_ms.map_or(SLEEP_MAX, |ms| Duration::from_millis(ms).min(SLEEP_MAX));
        tokio::select! {
            () = task::pause(wait) => {}
            changed = applied.changed() => if changed.is_err() { return },
        }
    }
}
