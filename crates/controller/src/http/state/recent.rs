//! Caches the latest events in memory, so that they are read and serialized only once for all streams and polls.
//!
//! Clients that are nearly up to date are served from the cache. All other clients are served from the ring buffer in the database. The
//! cache holds a contiguous range of that buffer, so both sources return the same events.

use std::collections::VecDeque;
use std::sync::Arc;

use tokio::sync::Mutex;

use brigade_replica::{Observed, RaftNode};

use crate::http::views::event::{EntryView, describe_entry};

/// Number of log entries that the cache covers. This is enough to serve web pages that have just been loaded, and clients that have just
/// switched over from another replica.
const INDEXES_KEPT: u64 = 1_024;

/// The events of one log entry.
#[derive(Clone)]
pub(crate) struct Line {
    pub index: u64,
    /// The log entry and its events, as returned to long polls.
    pub entry: Arc<EntryView>,
    /// `entry` serialized as JSON, for streams.
    pub text: Arc<str>,
}

impl Line {
    pub(crate) fn of(observed: &Observed) -> Self {
        Self::new(describe_entry(observed))
    }

    pub(crate) fn new(entry: EntryView) -> Self {
        let text = serde_json::to_string(&entry).unwrap_or_default().into();
        Self { index: entry.index, entry: Arc::new(entry), text }
    }
}

/// Cache of the most recent log entries that produced events.
#[derive(Default)]
pub(crate) struct Recent(Mutex<Window>);

#[derive(Default)]
struct Window {
    /// Exclusive lower bound of the cached range. `lines` holds every entry with events in `(after, upto]`.
    after: u64,
    upto: u64,
    lines: VecDeque<Line>,
}

impl Recent {
    /// Fills the cache up to log index `upto`, then returns at most `limit` entries, starting after log index `after`. Returns None if some
    /// of the requested entries are no longer in the cache.
    pub(crate) async fn entries_after(
        &self,
        node: &RaftNode,
        after: u64,
        upto: u64,
        limit: usize,
    ) -> Option<Vec<Line>> {
        // Hold the lock during the database read. Concurrent callers need the same entries, so they can wait instead of repeating the read.
        let mut window = self.0.lock().await;
        if window.upto < upto {
            window.read_new_events(node, upto).await;
        }
        window.entries_after(after, limit)
    }
}

impl Window {
    async fn read_new_events(&mut self, node: &RaftNode, upto: u64) {
        if upto - self.upto > INDEXES_KEPT {
            // The cache has not been used for a while and is far behind the log. Skip entries that would be evicted anyway.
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
            // Some events are missing, or the database read failed. Reset the cache, so that callers read the ring buffer directly and see
            // the error themselves.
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
