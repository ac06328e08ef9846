//! Measures how long database calls have been waiting, so that the backend can refuse work before its callers time out.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// This many calls may be slow without counting as a backlog. They may be waiting for one lock, or belong to one burst.
const TOLERATED: usize = 96;

/// The calls that are under way. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Backlog(Arc<Mutex<Calls>>);

#[derive(Debug, Default)]
struct Calls {
    began: BTreeMap<u64, Instant>,
    count: u64,
}

/// Counts as a call until it is dropped.
pub(crate) struct Ticket(Backlog, u64);

impl Backlog {
    pub(crate) fn enter(&self) -> Ticket {
        let mut calls = self.0.lock();
        let number = calls.count;
        calls.count += 1;
        calls.began.insert(number, Instant::now());
        Ticket(self.clone(), number)
    }

    /// Returns the age of the oldest call beyond those that are tolerated.
    pub(crate) fn measure_delay(&self) -> Duration {
        self.0.lock().began.values().nth(TOLERATED).map_or(Duration::ZERO, Instant::elapsed)
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.0.0.lock().began.remove(&self.1);
    }
}
