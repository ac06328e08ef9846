//! The options, the database and the time, which every part of the backend needs. `health` and `recovery` add methods.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use brigade_protocol::{Id, Millis};

use crate::clock::chain::{ChainClock, WrongClock};
use crate::health::Overload;
use crate::kitchens::directory::Now;
use crate::options::Options;
use crate::store::{BackendState, Store};

/// A clock in milliseconds.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

pub(crate) struct Core {
    options: Options,
    store: Store,
    clock: Clock,
    wall_clock: Clock,
    chain_clock: Mutex<ChainClock>,
    /// The ID of the latest hold, and the monotonic time at which this instance first saw it.
    pub hold_seen: Mutex<Option<(u64, Millis)>>,
    /// A copy of the row that all instances share.
    pub state: Mutex<BackendState>,
    /// When each background task last began its loop.
    pub pulses: Mutex<BTreeMap<&'static str, Millis>>,
    pub overload: Mutex<Overload>,
}

impl Core {
    pub(crate) fn new(options: Options, store: Store, clock: Clock, wall_clock: Clock) -> Self {
        let (chain_clock, hold_seen, state, pulses, overload) = Default::default();
        Self { options, store, clock, wall_clock, chain_clock, hold_seen, state, pulses, overload }
    }

    pub(crate) fn options(&self) -> &Options {
        &self.options
    }

    pub(crate) fn store(&self) -> &Store {
        &self.store
    }

    /// Returns the monotonic time, and the wall-clock time on which the chain agrees.
    pub(crate) fn now(&self) -> Now {
        let mut chain_clock = self.chain_clock.lock();
        let machine = self.read_machine_clocks();
        Now { wall: chain_clock.correct(machine), ..machine }
    }

    pub(crate) fn read_machine_clocks(&self) -> Now {
        Now { ms: (self.clock)(), wall: (self.wall_clock)() }
    }

    /// A serverless instance ignores the kitchens' clocks, because its monotonic clock may stop between requests.
    pub(crate) fn note_kitchen_clock(&self, kitchen: &Id, wall: u64, has_sole_kitchen: bool) {
        if !self.options.serverless {
            self.chain_clock.lock().note_kitchen(kitchen, wall, (self.clock)(), has_sole_kitchen);
        }
    }

    pub(crate) fn is_time_disputed(&self) -> bool {
        self.chain_clock.lock().is_disputed()
    }

    pub(crate) fn list_wrong_clocks(&self) -> Vec<WrongClock> {
        self.chain_clock.lock().list_wrong_clocks(self.read_machine_clocks())
    }
}
