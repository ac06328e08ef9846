//! Keeps the newest log entries in memory. Entries are sent to followers and applied soon after they are written, so
//! they rarely have to be read from disk.
//!
//! For evicted entries, readers fall back to the database, which holds the whole log.

use std::collections::VecDeque;

use parking_lot::{Mutex, MutexGuard};

use crate::types::LogEntry;

/// Maximum number of entries kept in memory.
const ENTRIES_MAX: usize = 1_024;
/// Maximum total encoded size of the entries kept in memory, in bytes.
const BYTES_MAX: usize = 256 << 10;

/// A contiguous run of entries at the end of the log.
#[derive(Default)]
pub(crate) struct Tail(Mutex<Kept>);

#[derive(Default)]
struct Kept {
    /// The entries and their encoded sizes.
    entries: VecDeque<(LogEntry, usize)>,
    bytes: usize,
}

impl Tail {
    /// Appends newly written entries, each paired with its encoded size.
    pub(crate) fn push(&self, written: Vec<(LogEntry, usize)>) {
        let mut kept = self.kept();
        for (entry, bytes) in written {
            if kept.last().is_some_and(|last| last + 1 != entry.log_id.index) {
                *kept = Kept::default();
            }
            kept.bytes += bytes;
            kept.entries.push_back((entry, bytes));
            while kept.entries.len() > ENTRIES_MAX || kept.bytes > BYTES_MAX {
                let first = kept.entries.pop_front();
                kept.bytes -= first.map_or(0, |(_, bytes)| bytes);
            }
        }
    }

    /// Removes the entries after `index`, because they have been truncated from the log.
    pub(crate) fn truncate_after(&self, index: Option<u64>) {
        let mut kept = self.kept();
        while kept.last() > index {
            let last = kept.entries.pop_back();
            kept.bytes -= last.map_or(0, |(_, bytes)| bytes);
        }
    }

    /// Returns the entries `[from, to)`, or None if some of them are not in memory.
    pub(crate) fn read(&self, from: u64, to: u64) -> Option<Vec<LogEntry>> {
        let kept = self.kept();
        let first = kept.entries.front()?.0.log_id.index;
        let within = from.checked_sub(first)? as usize..to.checked_sub(first)? as usize;
        let is_here = within.start <= within.end && within.end <= kept.entries.len();
        is_here.then(|| kept.entries.range(within).map(|(entry, _)| entry.clone()).collect())
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.0.lock()
    }
}

impl Kept {
    fn last(&self) -> Option<u64> {
        self.entries.back().map(|(entry, _)| entry.log_id.index)
    }
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;
    use openraft::testing::log_id;

    use super::*;
    use crate::types::Types;

    fn entries(indices: impl IntoIterator<Item = u64>, bytes: usize) -> Vec<(LogEntry, usize)> {
        let blank = |index| LogEntry { log_id: log_id::<Types>(1, 1, index), payload: EntryPayload::Blank };
        indices.into_iter().map(|index| (blank(index), bytes)).collect()
    }

    fn read(tail: &Tail, from: u64, to: u64) -> Option<Vec<u64>> {
        tail.read(from, to).map(|found| found.iter().map(|entry| entry.log_id.index).collect())
    }

    #[test]
    fn tail_holds_only_newest_entries() {
        let tail = Tail::default();
        assert_eq!(read(&tail, 0, 9), None);
        tail.push(entries(5..=8, 10));
        tail.push(entries(9..=10, 10));
        assert_eq!(read(&tail, 5, 8), Some(vec![5, 6, 7]));
        assert_eq!(read(&tail, 9, 11), Some(vec![9, 10]));
        assert_eq!(read(&tail, 9, 12), None, "11 is not in memory");
        assert_eq!(read(&tail, 4, 8), None, "4 is only in the database");
        assert_eq!(read(&tail, 11, 12), None);
    }

    #[test]
    fn truncated_entries_are_removed_and_can_be_replaced() {
        let tail = Tail::default();
        tail.push(entries(5..=8, 10));
        tail.truncate_after(Some(6));
        assert_eq!(read(&tail, 5, 8), None);
        assert_eq!(read(&tail, 5, 7), Some(vec![5, 6]));
        tail.push(entries(7..=7, 10));
        assert_eq!(read(&tail, 5, 8), Some(vec![5, 6, 7]));
        tail.push(entries(20..=21, 10));
        assert_eq!(read(&tail, 7, 9), None, "entries before a gap are dropped");
        tail.truncate_after(None);
        assert_eq!(read(&tail, 20, 22), None);
    }

    #[test]
    fn tail_enforces_entry_and_byte_limits() {
        let tail = Tail::default();
        tail.push(entries(1..=5_000, 10));
        assert_eq!(read(&tail, 5_000 - ENTRIES_MAX as u64, 5_001), None);
        assert_eq!(read(&tail, 5_001 - ENTRIES_MAX as u64, 5_001).map(|found| found.len()), Some(ENTRIES_MAX));
        tail.push(entries(5_001..=5_020, BYTES_MAX / 4));
        assert_eq!(read(&tail, 5_016, 5_021), None);
        assert_eq!(read(&tail, 5_017, 5_021), Some(vec![5_017, 5_018, 5_019, 5_020]));
        tail.push(entries(5_021..=5_021, BYTES_MAX + 1));
        assert_eq!(read(&tail, 5_021, 5_022), None);
        tail.push(entries(5_022..=5_022, 10));
        assert_eq!(read(&tail, 5_022, 5_023), Some(vec![5_022]));
    }
}
