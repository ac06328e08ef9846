//! Follows the `changes` table, in order to wake this instance's waiting tasks when another instance changes an order or a kitchen.
//!
//! The newest row that has been read is the anchor. If the database no longer has it, the database has gone back in time.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;

use brigade_protocol::Millis;

use crate::access::token_cache::TokenCache;
use crate::core::Core;
use crate::kitchens::Kitchens;
use crate::kitchens::session::Sessions;
use crate::signals::ChangeSignals;
use crate::signals::Tail;
use crate::store::{self, Anchor, CHANGES_MAX, Error, Notification};

/// How long notifications are kept so that other instances can read them, in milliseconds.
pub(crate) const CHANGES_KEEP_MS: u64 = 300_000;
/// An anchor that is older than this may have been deleted because of its age.
const ANCHOR_AGE_MS_MAX: u64 = CHANGES_KEEP_MS - 60_000;
/// The feed counts as current for this long after it was read.
const CURRENT_MS: Millis = 3_000;

#[derive(Default)]
pub(crate) struct Position {
    tail: Tail,
    anchor: Option<Anchor>,
    /// When the last successful read began.
    read_ms: Option<Millis>,
}

/// This instance's place in the `changes` table, and the caches that follow it.
pub(crate) struct Feed {
    pub core: Arc<Core>,
    pub kitchens: Arc<Kitchens>,
    pub sessions: Arc<Sessions>,
    pub signals: ChangeSignals,
    pub kitchen_tokens: Arc<TokenCache>,
    /// Wakes the keeper before its next scheduled round.
    pub keeper_wake: Arc<Notify>,
    pub position: Mutex<Position>,
    pub fresh_starts: AtomicU64,
}

impl Feed {
    /// Runs until the future is dropped.
    pub(crate) async fn follow_changes(&self) {
        loop {
            self.core.note_pulse("feed");
            if let Err(error) = self.read_changes().await {
                tracing::debug!(%error, "Failed to read changes made by other instances: {}", error.explain());
            }
            tokio::time::sleep(Duration::from_millis(self.core.store().poll_interval_ms())).await;
        }
    }

    /// Forgets everything that this instance has cached, and continues at the end of the feed.
    pub(crate) async fn start_over(&self) -> Result<(), Error> {
        let last = self.core.store().last_change().await?;
        let anchor = self.core.store().notifications(last).await?.first().map(|first| first.anchor);
        self.core.load_state().await?;
        self.kitchens.reload_directory().await?;
        *self.position.lock() = Position { tail: Tail::after(last), anchor, read_ms: None };
        self.fresh_starts.fetch_add(1, Relaxed);
        self.kitchen_tokens.forget(None);
        self.sessions.end_all();
        self.signals.signal_all();
        Ok(())
    }

    /// Only one task may call this at a time.
    pub(crate) async fn read_changes(&self) -> Result<(), Error> {
        let (began_ms, (low, anchor)) = (self.core.now().ms, self.locate());
        let found = self.core.store().notifications(low).await?;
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
            if !self.position.lock().tail.is_new(notification.anchor.seq) {
                continue;
            }
            if notification.kitchen == store::RECOVERY {
                // If this fails, the notification must be read again.
                self.position.lock().tail = Tail::after(low);
                return self.start_over().await;
            }
            self.follow_notification(notification).await?;
        }
        let mut position = self.position.lock();
        position.tail.advance(self.core.now().ms);
        (position.anchor, position.read_ms) = (position.anchor.max(newest), Some(began_ms));
        Ok(())
    }

    async fn follow_notification(&self, Notification { kitchen, order, .. }: Notification) -> Result<(), Error> {
        match kitchen.as_str() {
            store::REVOCATION => {
                self.forget_tokens(Some(order.as_str()).filter(|name| !name.is_empty()));
                return Ok(());
            }
            store::RELAY => {
                order.parse().iter().for_each(|kitchen| self.sessions.note_request(kitchen, self.core.now().ms));
                self.signals.signal_kitchen(&order);
                return Ok(());
            }
            // The configuration has changed, or an order is waiting. The keeper's next round handles both.
            "*" | "" => self.keeper_wake.notify_one(),
            store::UNHEARD => {}
            _ if !order.is_empty() => self.signals.signal_kitchen(&kitchen),
            // The kitchen's registration or configuration has changed.
            _ => {
                self.keeper_wake.notify_one();
                if let Ok(kitchen) = kitchen.parse() {
                    self.kitchens.reload_kitchen(&kitchen).await?;
                }
            }
        }
        if !order.is_empty() {
            self.signals.signal_order(&order);
        }
        Ok(())
    }

    /// Returns the anchor, unless it may have been deleted because of its age.
    pub(crate) fn find_anchor(&self) -> Option<Anchor> {
        self.locate().1.filter(|anchor| self.is_young(*anchor))
    }

    fn locate(&self) -> (u64, Option<Anchor>) {
        let position = self.position.lock();
        (position.tail.low, position.anchor)
    }

    fn is_young(&self, anchor: Anchor) -> bool {
        self.core.now().wall.abs_diff(anchor.wall) < ANCHOR_AGE_MS_MAX
    }

    /// Returns true if this instance would have heard of a recent revocation.
    pub(crate) fn is_feed_current(&self) -> bool {
        self.position.lock().read_ms.is_some_and(|ms| self.core.now().ms.saturating_sub(ms) < CURRENT_MS)
    }

    pub(crate) fn count_fresh_starts(&self) -> u64 {
        self.fresh_starts.load(Relaxed)
    }

    /// An old anchor may simply have been deleted, but only once it has a successor.
    async fn recover_from_lost_anchor(&self, is_young: bool, has_successor: bool) -> Result<(), Error> {
        let wall = self.core.now().wall;
        if is_young || !has_successor {
            // `brigade backend restore`, or another instance, may have just begun the recovery.
            let unless_since = Some(wall.saturating_sub(3_000));
            self.core
                .store()
                .write(move |c| Box::pin(store::begin_recovery(c, "it has gone back in time", unless_since, wall)))
                .await?;
        }
        self.start_over().await
    }

    /// Acts on the revocation of a kitchen's tokens, or of any token if `kitchen` is None. Waiting requests check their tokens again.
    pub(crate) fn forget_tokens(&self, kitchen: Option<&str>) {
        self.kitchen_tokens.forget(kitchen);
        match kitchen {
            Some(kitchen) => self.signals.signal_kitchen(kitchen),
            None => self.signals.wake_all(),
        }
    }
}

fn is_missing(anchor: Anchor, found: &[Notification]) -> bool {
    let is_beyond_page = found.len() == CHANGES_MAX && found.last().is_some_and(|last| last.anchor.seq < anchor.seq);
    !is_beyond_page && !found.iter().any(|notification| notification.anchor == anchor)
}
