//! Caches the latest events in memory, so that they are read and serialized only once for all streams and polls.
//!
//! Clients that are nearly up to date are served from memory. Others read the ring buffer in the database. The events in memory are a contiguous part
//! of that buffer, so both sources return the same events.

use std::collections::VecDeque;
use std::sync::Arc;

use tokio::sync::Mutex;

use brigade_replica::{Observed, RaftNode};

use super::views::event::EntryView;

/// Size of the cache, in log indexes. This is enough for pages that have just loaded, and for clients that have switched from another replica.
const INDEXES_KEPT: u64 = 1_024;

/// The events of one log entry.
#[derive(Clone)]
pub struct Line {
    pub index: u64,
    /// The entry, for polls.
    pub entry: Arc<EntryView>,
    /// `entry` serialized as JSON, for streams.
    pub text: Arc<str>,
}

impl Line {
    pub fn of(observed: &Observed) -> Self {
        Self::new(EntryView::of(observed))
    }

    pub fn new(entry: EntryView) -> Self {
        let text = serde_json::to_string(&entry).unwrap_or_default().into();
        Self { index: entry.index, entry: Arc::new(entry), text }
    }
}

/// The latest log entries with events.
#[derive(Default)]
pub struct Recent(Mutex<Window>);

#[derive(Default)]
struct Window {
    /// Exclusive lower bound of the cached range. `lines` holds every entry with events in `(after, upto]`.
    after: u64,
    upto: u64,
    lines: VecDeque<Line>,
}

impl Recent {
    /// Reads new entries up to log index `upto`, and returns at most `limit` entries after log index `after`. Returns None if some of those entries
    /// are no longer in memory.
    pub async fn entries_after(&self, node: &RaftNode, after: u64, upto: u64, limit: usize) -> Option<Vec<Line>> {
        // Hold the lock during the database read, because the other callers need the same entries.
        let mut window = self.0.lock().await;
        if window.upto < upto {
            window.read_on(node, upto).await;
        }
        window.entries_after(after, limit)
    }
}

impl Window {
    async fn read_on(&mut self, node: &RaftNode, upto: u64) {
        if upto - self.upto > INDEXES_KEPT {
            // The cache has been idle and has fallen behind. Skip entries that would be evicted anyway.
            *self = Self { after: upto - INDEXES_KEPT, upto: upto - INDEXES_KEPT, lines: VecDeque::new() };
        }
        let (node, after) = (node.clone(), self.upto);
        let read = tokio::task::spawn_blocking(move || node.events_after(after, INDEXES_KEPT as usize)).await;
        match read {
            Ok(Ok(entries)) => {
                self.lines.extend(entries.iter().map(Line::of));
                self.upto = entries.last().map_or(upto, |last| last.index.max(upto));
                self.forget();
            }
            // Events are missing, or the database failed. Callers then read the ring buffer directly and get the error.
            Ok(Err(_)) | Err(_) => *self = Self { after: upto, upto, lines: VecDeque::new() },
        }
    }

    fn forget(&mut self) {
        self.after = self.after.max(self.upto.saturating_sub(INDEXES_KEPT));
        while self.lines.front().is_some_and(|line| line.index <= self.after) {
            self.lines.pop_front();
        }
    }

    fn entries_after(&self, after: u64, limit: usize) -> Option<Vec<Line>> {
        let first = self.lines.partition_point(|line| line.index <= after);
        (after >= self.after).then(|| self.lines.range(first..).take(limit).cloned().collect())
    }
}
