//! Queues notifications for the main backend until they are acknowledged.

use serde::{Deserialize, Serialize};

use crate::Kitchen;
use crate::ids::{DeviceId, Millis, OrderId};
use crate::order::OrderStatus;
use crate::table::{Table, owns_rows};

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
        /// Reason for the cancellation, return or failure.
        reason: Option<String>,
    },
    /// The items of a backend order have changed, or a change was refused. Since rules version 6.
    Items {
        order: OrderId,
        assignment: u64,
        status: OrderStatus,
        items: Vec<crate::Item>,
        /// Sequence number of the last backend request that the kitchen has answered.
        answered: u64,
        refusal: Option<String>,
    },
    /// The kitchen is about to start a backend order. It will not start the order until the backend has acknowledged this notification.
    Starting { order: OrderId, assignment: u64 },
    /// The kitchen has a new status.
    Kitchen {
        /// NORMAL, DEGRADED, DRAINING or OUT_OF_ORDER, with the affected stages.
        status: String,
    },
    /// A device has failed too often.
    Escalation {
        device: DeviceId,
        /// Number of failures within the failure window.
        failures: u32,
        /// Length of the failure window, in milliseconds.
        within_ms: Millis,
    },
}

impl News {
    /// Returns true if this notification must never be dropped. Other notifications are safe to drop, because the kitchen's next state
    /// report carries the same information.
    fn must_be_kept(&self) -> bool {
        match self {
            Self::Order { .. } | Self::Items { .. } | Self::Starting { .. } => true,
            Self::Kitchen { .. } | Self::Escalation { .. } => false,
        }
    }
}

/// Unacknowledged outcomes, keyed by sequence number.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Feed {
    rows: Table<u64, Outcome>,
}

owns_rows!(Feed, u64, Outcome);

impl Feed {
    fn push(&mut self, outcome: Outcome) {
        self.rows.insert(outcome.number, outcome);
    }

    /// Removes the outcomes that the backend has stored, and returns them.
    pub(super) fn acknowledge_upto(&mut self, upto: u64) -> Vec<Outcome> {
        let known: Vec<u64> = self.rows.range(..=upto).map(|(number, _)| *number).collect();
        known.iter().filter_map(|number| self.rows.remove(number)).collect()
    }
}

impl Kitchen {
    /// Queues a notification for the backend. Does nothing if the kitchen has no backend.
    pub(crate) fn queue_backend_news(&mut self, news: News) {
        if !self.meta.backend.known {
            return;
        }
        if !news.must_be_kept() && self.feed.len() >= WAITING_MAX {
            self.meta.backend.dropped += 1;
            return;
        }
        self.meta.feed_last += 1;
        let outcome = Outcome { number: self.meta.feed_last, at: self.meta.now, wall: self.meta.wall, news };
        self.feed.push(outcome);
    }
}
