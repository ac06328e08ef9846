//! State shared between openraft and the rest of the program: the kitchen, the applied index, events and the clock.
//!
//! Only `state_machine` changes this state. The exception is the clock, which `server` also updates when a message from the leader arrives.
//! A slow observer never delays the state machine. Instead, the observer misses events, and must read them from the ring buffer later (see
//! `events`).

use std::sync::{Arc, RwLock, RwLockReadGuard};

use parking_lot::Mutex;
use tokio::sync::{broadcast, watch};

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{Kitchen, Millis};

use super::clock::{Anchor, ReplicatedClock, Stamp};
use super::conversion::Conversion;
use super::types::Observed;

/// How many entries an observer may fall behind before it must catch up from the ring buffer (`events_after`). A busy kitchen produces this
/// many entries in a few seconds.
const OBSERVERS_BEHIND_MAX: usize = 4096;

/// State that the state machine writes and `RaftNode` reads.
pub(crate) struct Replica {
    kitchen: RwLock<Kitchen>,
    applied: watch::Sender<u64>,
    observers: broadcast::Sender<Arc<Observed>>,
    clock: Mutex<ReplicatedClock>,
    pub conversion: Conversion,
}

impl Replica {
    pub(crate) fn new(kitchen: Kitchen, applied: u64, conversion: Conversion) -> Self {
        Self {
            clock: Mutex::new(ReplicatedClock::at_start(kitchen.now(), boottime_ms())),
            kitchen: RwLock::new(kitchen),
            applied: watch::Sender::new(applied),
            observers: broadcast::Sender::new(OBSERVERS_BEHIND_MAX),
            conversion,
        }
    }

    /// Returns a read guard for the kitchen. No entry can be applied while the guard is held, so never hold it across an await.
    pub(crate) fn kitchen(&self) -> RwLockReadGuard<'_, Kitchen> {
        self.kitchen.read().expect("a panic during apply is fatal and ends the process")
    }

    /// Returns true while this replica has data from before `Rules::OLDEST`.
    pub(crate) fn awaits_conversion(&self) -> bool {
        !self.conversion.is_cut() && self.kitchen().is_outdated()
    }

    /// Runs `change` with exclusive access to the kitchen.
    pub(crate) fn change<T>(&self, change: impl FnOnce(&mut Kitchen) -> T) -> T {
        change(&mut self.kitchen.write().expect("a panic during apply is fatal and ends the process"))
    }

    /// Announces that the entries up to `index` have been applied and written. First wakes the tasks that are waiting for that index, then
    /// notifies the observers.
    pub(crate) fn publish(&self, index: u64, observed: impl IntoIterator<Item = Arc<Observed>>) {
        self.applied.send_replace(index);
        for entry in observed {
            // Sending fails only if there are no observers.
            let _ = self.observers.send(entry);
        }
    }

    /// Updates the clock after entries have been applied. See `ReplicatedClock::after_apply` for the meaning of `measured` and `stamp`.
    pub(crate) fn update_clock(&self, measured: bool, stamp: Stamp) {
        let at = self.kitchen().now();
        self.clock.lock().after_apply(at, measured, stamp, boottime_ms());
    }

    /// Sets the clock to the leader's time. `at` comes from a message that this replica has accepted.
    pub(crate) fn follow_leader_time(&self, at: Millis) {
        self.clock.lock().follow_leader_time(at, boottime_ms());
    }

    pub(crate) fn anchor(&self) -> Anchor {
        self.clock.lock().anchor()
    }

    /// Returns a receiver that tracks the applied index.
    pub(crate) fn applied(&self) -> watch::Receiver<u64> {
        self.applied.subscribe()
    }

    /// Subscribes to every entry that is applied from now on.
    pub(crate) fn observe(&self) -> broadcast::Receiver<Arc<Observed>> {
        self.observers.subscribe()
    }
}
