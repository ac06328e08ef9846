//! An optional hook that receives a digest of every applied entry, so that replicas can be compared afterwards. Without
//! an observer, no digest is computed. Observers are called after the rows are written, and have no influence on the
//! replica.

use std::fmt::Debug;

use brigade_kitchen::state::invariants;
use brigade_kitchen::{Applied, Kitchen, Row};

use super::codec::encode;

/// Interval between full-state digests, in log indices. Computing a full-state digest requires reading all rows.
const STATE_EVERY: u64 = 64;

/// A hook that is notified of this replica's state changes. Its methods must not block.
pub trait Observer: Debug + Send + Sync {
    /// Called after kitchen entries have been applied and written.
    fn applied(&self, digests: &[Digest]);

    /// Called after a snapshot has been installed. `state` is the CRC-32 of the new state.
    fn installed(&self, index: u64, state: u32);
}

/// Digest of one applied entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Digest {
    /// The entry's log index.
    pub index: u64,
    /// CRC-32 of the entry's state changes, archive changes and events.
    pub change: u32,
    /// CRC-32 of the whole state after the entry. Set only if the index is a multiple of `STATE_EVERY`.
    pub state: Option<u32>,
    /// Invariant violation found after applying the entry, if any.
    pub broken: Option<String>,
}

impl Digest {
    /// Computes the digest of an entry that was just applied to this kitchen.
    pub(crate) fn of(index: u64, applied: &Applied, kitchen: &Kitchen) -> Self {
        let mut hasher = crc32fast::Hasher::new();
        let first = kitchen.first_row();
        for Row { key, value } in [&first].into_iter().chain(&applied.rows).chain(&applied.archive) {
            hasher.update(key);
            hasher.update(value.as_deref().unwrap_or(b"deleted"));
        }
        hasher.update(&encode(&applied.events));
        let state = index.is_multiple_of(STATE_EVERY).then(|| state(kitchen));
        let broken = invariants::check_cheap(kitchen).err();
        Self { index, change: hasher.finalize(), state, broken }
    }
}

/// Returns the CRC-32 of all rows of a kitchen.
pub(crate) fn state(kitchen: &Kitchen) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    for (key, value) in kitchen.rows() {
        hasher.update(&key);
        hasher.update(&value);
    }
    hasher.finalize()
}
