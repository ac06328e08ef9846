//! Follows the `changes` table, in order to wake this instance's waiting tasks when another instance changes an order or a kitchen.
//!
//! The newest row that has been read is the anchor. If the database no longer has it, the database has gone back in time.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use parking_lot::Mutex;

use brigade_protocol::Millis;

use crate::Backend;
use crate::signals::Tail;
use crate::store::{self, Anchor, CHANGES_MAX, Error, Notification};

/// How long notifications are kept so that other instances can read them, in milliseconds.
pub(crate) const CHANGES_KEEP_MS: u64 = 300_000;
/// An anchor that is older than this may have been deleted because of its age.
const ANCHOR_AGE_MS_MAX: u64 = CHANGES_KEEP_MS - 60_000;
/// The feed counts as current for this long after it was read.
const CURRENT_MS: Millis = 3_000;

#[derive(Default)]
pub(crate) struct Feed {
    position: Mutex<Position>,
    fresh_starts: AtomicU64,
}

#[derive(Default)]
struct Position {
    tail: Tail,
    anchor: Option<Anchor>,
    /// When the last successful read began.
    read_ms: Option<Millis>,
}

impl Backend {
    /// Runs until the future is dropped.
    pub(crate) async fn follow_changes(self) {
        loop {
            self.note_pulse("feed");
            if let Err(error) = self.read_changes().await {
                tracing::debug!(%error, "Failed to read changes made by other instances: {}", error.explain());
            }
            tokio::time::sleep(Duration::from_millis(self.store().poll_interval_ms())).await;
        }
    }

    /// Forgets everything that this instance has cached, and continues at the end of the feed.
    pub(crate) async fn start_over(&self) -> Result<(), Error> {
        let last = self.store().last_change().await?;
        let anchor = self.store().notifications(last).await?.first().map(|first| first.anchor);
        self.load_state().await?;
        self.reload_directory().await?;
        *self.0.feed.position.lock() = Position { tail: Tail::after(last), anchor, read_ms: None };
        self.0.feed.fresh_starts.fetch_add(1, Relaxed);
        self.0.kitchen_tokens.forget(None);
        self.0.sessions.end_all();
        self.signals().signal_all();
        Ok(())
    }

    /// Only one task may call this at a time.
    pub(crate) async fn read_changes(&self) -> Result<(), Error> {
        let (began_ms, (low, anchor)) = (self.now().ms, self.0.feed.locate());
        let found = self.store().notifications(low).await?;
        if let Some(anchor) = anchor.filter(|anchor| is_missing(*anchor, &found)) {
            return self
                .recover_from_lost_anchor(
                    self.is_young(anchor),
                    found.last().is_some_and(|last| last.anchor.seq > anchor.seq),
                )
                .await;
        }
        let newest = found.last().map(|last| last.anchor);
        for notification in found {
            if !self.0.feed.position.lock().tail.is_new(notification.anchor.seq) {
                continue;
            }
            if notification.kitchen == store::RECOVERY {
                // If this fails, the notification must be read again.
                self.0.feed.position.lock().tail = Tail::after(low);
                return self.start_over().await;
            }
            self.follow_notification(notification).await?;
        }
        let mut position = self.0.feed.position.lock();
        position.tail.advance(self.now().ms);
        (position.anchor, position.read_ms) = (position.anchor.max(newest), Some(began_ms));
        Ok(())
    }

    async fn follow_notification(&self, Notification { kitchen, order, .. }: Notification) -> Result<(), Error> {
        match kitchen.as_str() {
            store::REVOCATION => {
                self.forget_tokens(Some(order.as_str()).filter(|name| !name.is_empty()));
                return Ok(());
            }
            // The configuration has changed, or an order is waiting. The keeper's next round handles both.
            "*" | "" => self.0.keeper.notify_one(),
            store::UNHEARD => {}
            _ if !order.is_empty() => self.signals().signal_kitchen(&kitchen),
            // The kitchen's registration or configuration has changed.
            _ => {
                self.0.keeper.notify_one();
                if let Ok(kitchen) = kitchen.parse() {
                    self.reload_kitchen(&kitchen).await?;
                }
            }
        }
        if !order.is_empty() {
            self.signals().signal_order(&order);
        }
        Ok(())
    }

    /// Returns the anchor, unless it may have been deleted because of its age.
    pub(crate) fn find_anchor(&self) -> Option<Anchor> {
        self.0.feed.locate().1.filter(|anchor| self.is_young(*anchor))
    }

    fn is_young(&self, anchor: Anchor) -> bool {
        self.now().wall.abs_diff(anchor.wall) < ANCHOR_AGE_MS_MAX
    }

    /// Returns true if this instance would have heard of a recent revocation.
    pub(crate) fn is_feed_current(&self) -> bool {
        self.0.feed.position.lock().read_ms.is_some_and(|ms| self.now().ms.saturating_sub(ms) < CURRENT_MS)
    }

    pub(crate) fn count_fresh_starts(&self) -> u64 {
        self.0.feed.fresh_starts.load(Relaxed)
    }
}

impl Feed {
    fn locate(&self) -> (u64, Option<Anchor>) {
        let position = self.position.lock();
        (position.tail.low, position.anchor)
    }
}

fn is_missing(anchor: Anchor, found: &[Notification]) -> bool {
    let is_beyond_page = found.len() == CHANGES_MAX && found.last().is_some_and(|last| last.anchor.seq < anchor.seq);
    !is_beyond_page && !found.iter().any(|notification| notification.anchor == anchor)
}
