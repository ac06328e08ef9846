//! Webhooks and their deliveries, as stored by the kitchen and the main backend. The `webhook` crate sends the deliveries.

mod alerts;
mod endpoint;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::dish::Price;
use crate::{Item, Millis};
pub use alerts::AlertLog;
pub use endpoint::{Endpoint, Headers, Retry};

/// Maximum delay between attempts. The delay starts at one second, and doubles after each failure.
const PAUSE_MS_MAX: Millis = 600_000;
/// Number of failed attempts after which a delivery is abandoned. This corresponds to three days of retries.
pub const FAILURES_MAX: u32 = 442;

/// An endpoint that is notified of status changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    pub id: String,
    pub url: String,
    /// If set, the webhook covers only orders that were placed using an API token with this name. If None, it covers all orders.
    pub shop: Option<String>,
    pub secret: Secret,
}

/// The key used to sign a webhook's messages. It is omitted from `Debug` output.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Secret(pub [u8; 32]);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// A notification that an order has changed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Notice {
    pub order: String,
    pub status: String,
    /// Wall-clock time of the change.
    pub wall: u64,
    /// Reason for the cancellation, return or failure.
    pub reason: Option<String>,
    /// The kitchen that the main backend assigned the order to.
    pub kitchen: Option<String>,
    pub display_number: String,
    pub reference: String,
    /// Only the main backend sets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<Box<Content>>,
}

/// The part of an order that a shop needs for its books. It has nothing about the guest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Content {
    pub daily_number: Option<u32>,
    /// The items, without their notes.
    pub items: Vec<Item>,
    /// The sum of the items that have a price.
    pub sum: Option<Price>,
    pub lacks_prices: bool,
    /// True if the notice is about a change of the order's content, and not of its status.
    pub is_change: bool,
    /// The sum before that change.
    pub sum_before: Option<Price>,
}

/// The delivery of one notice to one webhook.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    /// Delivery number, unique across all webhooks. For any given order, later status changes have higher numbers.
    pub number: u64,
    pub notice: Notice,
    pub state: DeliveryState,
    /// Number of recorded attempts. It never decreases, so it can be used to detect outdated results.
    pub attempts: u32,
    /// Number of failed attempts since the delivery was last queued.
    pub failures: u32,
    /// Time of the next attempt. A kitchen uses its replicated time, and the backend uses wall-clock time.
    pub due_at: Millis,
    pub last: Option<SendResult>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum DeliveryState {
    #[default]
    Pending,
    Delivered,
    Failed,
}

impl DeliveryState {
    pub const ALL: [Self; 3] = [Self::Pending, Self::Delivered, Self::Failed];

    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// The result of one attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendResult {
    pub wall: u64,
    pub is_delivered: bool,
    /// HTTP status or error message. Only for an alert, it includes the start of the response's body.
    pub text: String,
}

impl Delivery {
    /// Records a delivery attempt, and schedules a retry if the attempt failed. The kitchen's state machine calls this function, so any
    /// change to the function's behaviour requires a new rules version.
    pub fn record_attempt(&mut self, result: SendResult, now: Millis) {
        self.attempts = self.attempts.saturating_add(1);
        self.due_at = now.saturating_add(PAUSE_MS_MAX.min(1_000 << self.failures.min(20)));
        self.failures = self.failures.saturating_add(u32::from(!result.is_delivered));
        self.state = match result.is_delivered {
            true => DeliveryState::Delivered,
            false if self.failures >= FAILURES_MAX => DeliveryState::Failed,
            false => DeliveryState::Pending,
        };
        self.last = Some(result);
    }
}
