//! Monitors the free space on the disk that contains the data directory. The database can't operate on a full disk, so the program stops
//! accepting new orders before the disk fills up. Open orders are still completed.
//!
//! If the file system does not report its free space, this module assumes that there is enough. The callers decide what to do when space is
//! low.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use brigade_host::task::{self, Task};

use crate::node::{Inner, RaftNode};

/// How often the background task checks the free space. The task logs a message when space runs low, and when there is enough again.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// How long the result of a free-space check is cached. At thousands of orders per second, a separate check for each order would be
/// wasteful. The cache is not used while space is low.
const CACHE_TTL: Duration = Duration::from_millis(2);

/// Time and result of the most recent free-space check for a new order.
#[derive(Debug, Default)]
pub(crate) struct LastSpaceCheck(Mutex<Option<(Instant, Space)>>);

/// Free disk space, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Space {
    /// Space available to this program. None if the file system does not report it.
    pub free_bytes: Option<u64>,
    /// The disk is considered nearly full if `free_bytes` is below this value.
    pub free_min_bytes: u64,
}

impl Space {
    /// Returns true if there is too little free space to accept new orders.
    pub fn is_low(&self) -> bool {
        self.free_bytes.is_some_and(|free| free < self.free_min_bytes)
    }
}

impl RaftNode {
    /// Returns the free space, for deciding whether to accept an order. The result may be cached for up to `CACHE_TTL`.
    pub fn cached_space(&self) -> Space {
        let mut last = self.last_space_check().0.lock();
        match *last {
            Some((at, found)) if !found.is_low() && at.elapsed() < CACHE_TTL => found,
            _ => last.insert((Instant::now(), self.space())).1,
        }
    }

    /// Returns the current free space.
    pub fn space(&self) -> Space {
        let found = rustix::fs::statvfs(&self.options().data_dir);
        let free_bytes = found.ok().map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
        Space { free_bytes, free_min_bytes: self.options().free_min_bytes }
    }
}

/// Logs a message when disk space runs low, and another when there is enough again. Runs until the replica stops.
pub(crate) async fn follow(inner: Weak<Inner>) {
    let mut was_low = false;
    while let Some(node) = inner.upgrade().map(RaftNode::of) {
        let (space, dir) = (node.space(), node.options().data_dir.display().to_string());
        drop(node);
        let (free, min) = (space.free_bytes.unwrap_or(0) >> 20, space.free_min_bytes >> 20);
        match (was_low, space.is_low()) {
            (false, true) => {
                tracing::warn!(
                    free_mb = free,
                    "The disk that contains {dir} is nearly full: {free} MB are free, but {min} MB are needed. Free up space before it runs out"
                );
            }
            (true, false) => {
                tracing::info!(free_mb = free, "The disk that contains {dir} has enough free space again: {free} MB")
            }
            (false, false) | (true, true) => {}
        }
        was_low = space.is_low();
        task::pause(CHECK_INTERVAL).await;
    }
}

pub(crate) fn watch(inner: &Arc<Inner>) {
    let inner = Arc::downgrade(inner);
    Task::restartable("disk-space", move || follow(inner.clone())).spawn();
}
