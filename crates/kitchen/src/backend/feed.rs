//! Queues notifications for the main backend until they are acknowledged.

use serde::{Deserialize, Serialize};

use crate::ids::{DeviceId, Millis, OrderId};
use crate::orders::guests::erase_reason;
use crate::orders::order::OrderStatus;
use crate::personal::erase_guest;
use crate::state::clock::Clock;
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::{BackendAnswer, BackendStanding};

/// Soft limit on the number of unacknowledged outcomes. Once the limit is reached, only notifications about orders are queued. The queue
/// stays bounded even if the backend is down for weeks, because the kitchen receives no new backend orders during that time.
pub const WAITING_MAX: usize = 10_000;

/// An entry in the backend feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// Sequence number, starting at 1.
    pub number: u64,
    /// Kitchen time.
    pub at: Millis,
    /// Wall-clock time, for display.
    pub wall: u64,
    pub news: News,
}

/// A notification for the backend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "news", rename_all = "snake_case")]
pub enum News {
    /// A backend order has a new status.
    Order {
        order: OrderId,
        /// Assignment number.
        assignment: u64,
        status: OrderStatus,
        /// Reason for the cancellation, return or failure. Use `render_text` to read it.
        reason: Option<String>,
        #[serde(default, skip_serializing_if = "crate::is_zero")]
        daily_number: u32,
        /// True if the order was READY, and is in progress again.
        #[serde(default, skip_serializing_if = "crate::is_zero")]
        is_reopened: bool,
    },
    /// The items of a backend order have changed, or a change was refused.
    Items {
        order: OrderId,
        assignment: u64,
        status: OrderStatus,
        items: Vec<crate::Item>,
        /// Sequence number of the last backend request that the kitchen has answered.
        answered: u64,
        /// Reason why the change was refused. Use `render_text` to read it.
        refusal: Option<String>,
        /// The order's note, labels and time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        details: Option<Box<crate::ticket::OrderDetails>>,
        /// The guest's allergy.
        #[serde(default, skip_serializing_if = "crate::is_zero")]
        allergy: Box<crate::allergens::Allergy>,
        /// The price of each different item. Since rules version 12.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        prices: Vec<(crate::Item, crate::dish::Price)>,
        /// The destination and the phone number, if they have been corrected. Since rules version 12.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        handover: Option<Box<crate::handover::Handover>>,
    },
    /// The kitchen is about to start a backend order. It will not start the order until the backend has acknowledged this notification.
    Starting { order: OrderId, assignment: u64 },
    /// The kitchen has a new status.
    Kitchen {
        /// NORMAL, DEGRADED, DRAINING or OUT_OF_ORDER, with the affected stages.
        status: String,
    },
    /// A device has failed too often. With no failures, a question about the device has stayed unanswered for `within_ms`.
    Escalation {
        device: DeviceId,
        /// Number of failures within the failure window.
        failures: u32,
        /// Length of the failure window, in milliseconds.
        within_ms: Millis,
    },
    /// The guest of a backend order has been erased on request.
    Erased {
        order: OrderId,
        /// The exchange has no outcome of this kind, so it sends one that repeats the kitchen's status.
        kitchen_status: String,
    },
}

impl News {
    /// Returns true if this notification must never be dropped. Other notifications are safe to drop, because the kitchen's next state
    /// report carries the same information.
    fn must_be_kept(&self) -> bool {
        match self {
            Self::Order { .. } | Self::Items { .. } | Self::Starting { .. } | Self::Erased { .. } => true,
            Self::Kitchen { .. } | Self::Escalation { .. } => false,
        }
    }
}

/// Unacknowledged outcomes, keyed by sequence number, and the kitchen's view of the backend.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Feed {
    rows: Table<u64, Outcome>,
    pub(super) last: u64,
    pub(super) standing: BackendStanding,
}

owns_rows!(Feed, u64, Outcome);
keeps_in_meta!(Feed { last: feed_last, standing: backend });

impl Feed {
    /// Queues a notification for the backend. Does nothing if the kitchen has no backend.
    pub(crate) fn push(&mut self, news: News, clock: &Clock) {
        if !self.standing.known {
            return;
        }
        if !news.must_be_kept() && self.len() >= WAITING_MAX {
            self.standing.dropped += 1;
            return;
        }
        self.last += 1;
        self.rows.insert(self.last, Outcome { number: self.last, at: clock.now(), wall: clock.wall(), news });
    }

    /// Removes an order's guest from the notifications that still wait.
    pub(crate) fn erase_guest_of(&mut self, id: &OrderId) {
        let is_own =
            |it: &&Outcome| matches!(&it.news, News::Order { order, .. } | News::Items { order, .. } if order == id);
        for mut outcome in Vec::from_iter(self.values().filter(is_own).filter_map(|it| erase_guest(it).ok())) {
            if let News::Order { reason: text, .. } | News::Items { refusal: text, .. } = &mut outcome.news {
                *text = text.as_deref().and_then(erase_reason);
            }
            self.rows.insert(outcome.number, outcome);
        }
    }

    /// Updates the lease, the stored log index and the configuration version. A delayed response never moves them back.
    pub(super) fn note_answer(&mut self, answer: &BackendAnswer) {
        let standing = &mut self.standing;
        standing.known = true;
        standing.staying.clone_from(&answer.staying);
        standing.needs_ready &= answer.since_backup.is_none();
        standing.lease_until = standing.lease_until.max(answer.lease_until);
        standing.logged = standing.logged.max(answer.logged.unwrap_or(0));
        if let Some(followed) = answer.configuration.as_ref().filter(|f| f.version >= standing.configuration.version) {
            standing.configuration = followed.clone();
            standing.needs_baseline = false;
        }
    }

    pub(crate) fn must_stay(&self, order: &OrderId) -> bool {
        self.standing.staying.contains(order)
    }

    pub(crate) fn pause_ends_at(&self) -> Option<Millis> {
        self.standing.pause_ends_at
    }

    pub(crate) fn set_pause_end(&mut self, at: Option<Millis>) {
        self.standing.pause_ends_at = at;
    }

    /// Asks the backend for the recipes that the kitchen has applied. After a refusal, it is unknown which those are.
    pub(crate) fn request_baseline(&mut self) {
        let applied = &self.standing.configuration;
        self.standing.needs_baseline = applied.version > 0 && applied.refused.is_none();
    }

    /// Asks the backend for the orders that have become READY since the backup.
    pub(crate) fn request_ready_orders(&mut self) {
        self.standing.needs_ready = true;
    }

    /// Ends the assignment lease at `now`, unless it has already ended.
    pub(crate) fn end_lease(&mut self, now: Millis) {
        self.standing.lease_until = self.standing.lease_until.min(now);
    }

    /// Removes the outcomes that the backend has stored, and returns them.
    pub(super) fn acknowledge_upto(&mut self, upto: u64) -> Vec<Outcome> {
        let known: Vec<u64> = self.rows.range(..=upto).map(|(number, _)| *number).collect();
        known.iter().filter_map(|number| self.rows.remove(number)).collect()
    }
}
