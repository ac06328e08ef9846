//! Tracks the time and the log index of the last entry. This is the only clock that the kitchen reads.

use crate::state::meta::keeps_in_meta;
use crate::{Entry, Millis};

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Clock {
    now: Millis,
    wall: u64,
    index: u64,
}

keeps_in_meta!(Clock { now: now, wall: wall, index: index });

impl Clock {
    /// Moves to a new entry. Kitchen time never goes backwards, but wall-clock time may.
    pub(crate) fn advance(&mut self, index: u64, entry: &Entry) {
        *self = Self { now: self.now.max(entry.at), wall: entry.wall, index };
    }

    /// Sets the index after which the log of a restored kitchen continues.
    pub(super) fn continue_after(&mut self, index: u64) {
        self.index = index;
    }

    /// Returns the kitchen time.
    pub(crate) fn now(&self) -> Millis {
        self.now
    }

    /// Returns the wall-clock time, in milliseconds since 1970.
    pub(crate) fn wall(&self) -> u64 {
        self.wall
    }

    pub(crate) fn index(&self) -> u64 {
        self.index
    }
}
