//! The options, the database and the time, which every part of the backend needs. `health` and `recovery` add methods.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use brigade_protocol::Millis;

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
    /// A copy of the row that all instances share.
    pub state: Mutex<BackendState>,
    /// When each background task last began its loop.
    pub pulses: Mutex<BTreeMap<&'static str, Millis>>,
}

impl Core {
    pub fn new(options: Options, store: Store, clock: Clock, wall_clock: Clock) -> Self {
        Self { options, store, clock, wall_clock, state: Mutex::default(), pulses: Mutex::default() }
    }

    pub fn options(&self) -> &Options {
        &self.options
    }

    pub fn store(&self) -> &Store {
        &self.store
    }

    pub fn now(&self) -> Now {
        Now { ms: (self.clock)(), wall: (self.wall_clock)() }
    }
}
