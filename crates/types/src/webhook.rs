//! Webhooks and their deliveries, as stored by the kitchen and the main backend. The `webhook` crate sends them.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Millis;

/// Maximum pause between two attempts. The first pause is one second, and each further one is twice as long.
const PAUSE_MS_MAX: Millis = 600_000;
/// Number of failed attempts after which a delivery is abandoned. Reaching this limit takes three days.
pub const FAILURES_MAX: u32 = 442;

/// A receiver of status changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    pub id: String,
    pub url: String,
    /// Only orders placed with a token of this name are reported. If None, all orders are reported.
    pub shop: Option<String>,
    pub secret: Secret,
}

/// The key that signs a webhook's messages. `Debug` does not show it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Secret(pub [u8; 32]);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// The new status of an order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Notice {
    pub order: String,
    pub status: String,
    /// Wall-clock time of the change.
    pub wall: u64,
    /// Reason for the cancellation, return or failure.
    pub reason: Option<String>,
    /// Kitchen that the main backend has chosen.
    pub kitchen: Option<String>,
    pub display_number: String,
    pub reference: String,
}

/// One notice for one webhook.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivery {
    /// Unique among all webhooks. A later status of an order has a higher number.
    pub number: u64,
    pub notice: Notice,
    pub state: DeliveryState,
    /// Number of recorded attempts. It never decreases, so it can be used to detect outdated results.
    pub attempts: u32,
    /// Number of failed attempts since the delivery was last queued.
    pub failures: u32,
    /// Time of the next attempt: kitchen time in a kitchen, and wall-clock time in the backend.
    pub due_at: Millis,
    pub last: Option<SendResult>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DeliveryState {
    #[default]
    Pending,
    Delivered,
    Failed,
}

impl DeliveryState {
    pub const ALL: [Self; 3] = [Self::Pending, Self::Delivered, Self::Failed];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Delivered => "delivered",
            Self::Failed => "failed",
        }
    }
}

/// The result of one attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendResult {
    pub wall: u64,
    pub is_delivered: bool,
    /// HTTP status or error message. It never contains the response's body.
    pub text: String,
}

impl Delivery {
    /// Records an attempt, and schedules a retry if it failed. The kitchen calls this function, so changing its behaviour requires a
    /// new rules version.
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
