//! Logs physical events for checks that must not rely on a controller. Each event is written immediately, as one line of JSON.

use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

use brigade_history::{DeviceFact, Fact, Writer};
use brigade_host::clock;
use brigade_protocol::Millis;

/// Destination for recorded physical events ("facts"): either a file or, in tests, an in-memory buffer.
#[derive(Debug)]
pub struct Record {
    file: Option<Writer>,
    /// In-memory buffer of facts, used if there is no file.
    kept: Mutex<Vec<DeviceFact>>,
    /// Timestamp for new facts, in simulations that don't use the real clock.
    set_time: Option<AtomicU64>,
}

impl Record {
    /// Creates a record that appends the facts to a file.
    pub(crate) fn to_file(path: &Path) -> io::Result<Self> {
        Ok(Self { file: Some(Writer::append_to(path)?), ..Self::in_memory() })
    }

    /// Creates an in-memory record.
    pub fn in_memory() -> Self {
        Self { file: None, kept: Mutex::default(), set_time: None }
    }

    /// Creates an in-memory record for simulations. Its timestamps come from `set_time`.
    pub fn in_virtual_time() -> Self {
        Self { set_time: Some(AtomicU64::new(0)), ..Self::in_memory() }
    }

    pub(crate) fn has_file(&self) -> bool {
        self.file.is_some()
    }

    /// Sets the virtual time. Does nothing if the real clock is used.
    pub fn set_time(&self, now: Millis) {
        if let Some(time) = &self.set_time {
            time.store(now, Ordering::Relaxed);
        }
    }

    /// Records a fact, timestamped with the current time.
    pub fn write(&self, fact: DeviceFact) {
        let set = self.set_time.as_ref().map(|time| time.load(Ordering::Relaxed));
        let fact = DeviceFact { t_ms: set.unwrap_or_else(clock::boottime_ms), ..fact };
        match &self.file {
            Some(file) => file.write(&[Fact::Device(fact)]),
            None => self.kept.lock().push(fact),
        }
    }

    /// Removes and returns the facts recorded in memory.
    pub fn take(&self) -> Vec<DeviceFact> {
        std::mem::take(&mut self.kept.lock())
    }

    /// Returns the facts recorded in memory.
    pub fn kept(&self) -> Vec<DeviceFact> {
        self.kept.lock().clone()
    }
}
