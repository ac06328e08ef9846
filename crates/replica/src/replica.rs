//! State shared between openraft and the rest of the program: the kitchen, the applied index, events and the clock.
//!
//! Only `state_machine` changes this state, except for the clock, which `server` also sets from the leader's messages.
//! A slow observer never delays the state machine. It misses events instead, and must read them from the ring later
//! (`events`).

use std::sync::{Arc, RwLock, RwLockReadGuard};

use parking_lot::Mutex;
use tokio::sync::{broadcast, watch};

use brigade_kitchen::{Kitchen, Millis};
use brigade_net::clock::boottime_ms;

use super::clock::{Anchor, ReplicatedClock, Stamp};
use super::types::Observed;

/// How many entries an observer may fall behind before it must read them from the ring (`events_after`). A busy kitchen
/// produces that many in a few seconds.
const OBSERVERS_BEHIND_MAX: usize = 4096;

/// State that the state machine writes and `RaftNode` reads.
pub(crate) struct Replica {
    kitchen: RwLock<Kitchen>,
    applied: watch::Sender<u64>,
    observers: broadcast::Sender<Arc<Observed>>,
    clock: Mutex<ReplicatedClock>,
    /// Index of the last entry in the log when this process started.
    last_log_at_start: Option<u64>,
}

impl Replica {
    pub fn new(kitchen: Kitchen, applied: u64, last_log_at_start: Option<u64>) -> Self {
        Self {
            clock: Mutex::new(ReplicatedClock::at_start(kitchen.now(), boottime_ms())),
            kitchen: RwLock::new(kitchen),
            applied: watch::Sender::new(applied),
            observers: broadcast::Sender::new(OBSERVERS_BEHIND_MAX),
            last_log_at_start,
        }
    }

    /// Returns the kitchen for reading. No entry can be applied while the guard exists, so never hold it across an await.
    pub fn kitchen(&self) -> RwLockReadGuard<'_, Kitchen> {
        self.kitchen.read().expect("a panic during apply is fatal and ends the process")
    }

    /// Runs `change` with exclusive access to the kitchen.
    pub fn change<T>(&self, change: impl FnOnce(&mut Kitchen) -> T) -> T {
        change(&mut self.kitchen.write().expect("a panic during apply is fatal and ends the process"))
    }

    /// Announces that the entries up to `index` have been applied and written. Wakes the tasks waiting for the index
    /// first, then notifies the observers.
    pub fn publish(&self, index: u64, observed: impl IntoIterator<Item = Arc<Observed>>) {
        self.applied.send_replace(index);
        for entry in observed {
            // Sending fails only if there are no observers.
            let _ = self.observers.send(entry);
        }
    }

    /// Updates the clock after entries have been applied. For `measured` and `stamp`, see `ReplicatedClock::after_apply`.
    pub fn update_clock(&self, measured: bool, stamp: Stamp) {
        let at = self.kitchen().now();
        self.clock.lock().after_apply(at, measured, stamp, boottime_ms());
    }

    /// Records that the leader sends its time with its messages.
    pub fn leader_sends_its_time(&self) {
        self.clock.lock().leader_sends_its_time();
    }

    /// Sets the clock to the leader's time, taken from a message that this replica accepted.
    pub fn follow_leader_time(&self, at: Millis) {
        self.clock.lock().follow_leader_time(at, boottime_ms());
    }

    /// Returns true once a leader has sent its time. Leaders running earlier releases never do.
    pub fn leaders_send_time(&self) -> bool {
        !self.clock.lock().relies_on_entries()
    }

    /// Returns true if an entry from the node in charge proves uninterrupted timekeeping up to its timestamp. An entry
    /// that this node proposed always proves this. An entry from another node may date from before an outage, so it
    /// counts only if it arrived after this process started, and only until a leader sends its time.
    pub fn proves_time(&self, index: u64, is_own: bool) -> bool {
        let clock = self.clock.lock();
        is_own || (clock.relies_on_entries() && Some(index) > self.last_log_at_start)
    }

    pub fn anchor(&self) -> Anchor {
        self.clock.lock().anchor()
    }

    /// Returns a receiver that tracks the applied index.
    pub fn applied(&self) -> watch::Receiver<u64> {
        self.applied.subscribe()
    }

    /// Subscribes to every entry that is applied from now on.
    pub fn observe(&self) -> broadcast::Receiver<Arc<Observed>> {
        self.observers.subscribe()
    }
}
