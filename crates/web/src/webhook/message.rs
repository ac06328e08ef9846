//! Formats and signs messages as specified by Standard Webhooks 1.0 (standardwebhooks.com).

use base64::prelude::{BASE64_STANDARD, Engine};
use hmac::{Hmac, Mac};
use serde::Serialize;
use sha2::Sha256;
use utoipa::ToSchema;

use brigade_types::webhook::{Delivery, Notice, Secret};

/// The body of a webhook request.
#[derive(Debug, Serialize, ToSchema)]
pub struct WebhookMessage {
    /// `order.` followed by the lower-case status, such as `order.ready`.
    r#type: String,
    /// Time of the status change.
    timestamp: String,
    /// The order as it was at the time of the change.
    data: WebhookOrder,
}

/// An order in a webhook message.
#[derive(Debug, Serialize, ToSchema)]
struct WebhookOrder {
    /// Order ID.
    id: String,
    /// New status.
    status: String,
    /// Sequence number, which increases with each status change of the order. Use it to detect that a redelivered message carries an
    /// outdated status.
    sequence: u64,
    /// Reason for the cancellation, return or failure.
    reason: Option<String>,
    /// Kitchen that the order is assigned to. Set only by the main backend.
    kitchen: Option<String>,
    /// Short number for the guest; empty if there is none.
    display_number: String,
    /// The client's reference; empty if there is none.
    reference: String,
}

impl WebhookMessage {
    pub fn of(delivery: &Delivery) -> Self {
        let Notice { order, status, wall, reason, kitchen, display_number, reference } = delivery.notice.clone();
        Self {
            r#type: format!("order.{}", status.to_lowercase()),
            timestamp: crate::rfc3339(wall),
            data: WebhookOrder {
                id: order,
                status,
                sequence: delivery.number,
                reason,
                kitchen,
                display_number,
                reference,
            },
        }
    }
}

/// Returns the `webhook-id` header, which is the same for every attempt. The delivery number alone can't serve as the ID, because the same
/// number can occur in another kitchen, or be reused after a restore.
pub fn identify_message(Delivery { number, notice, .. }: &Delivery) -> String {
    format!("msg_{}", &brigade_net::secret::digest(&format!("{number} {} {}", notice.wall, notice.order))[..32])
}

/// Returns the `webhook-signature` header.
pub fn sign_message(secret: &Secret, id: &str, timestamp_s: u64, body: &str) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(&secret.0).expect("HMAC accepts keys of any length");
    mac.update(format!("{id}.{timestamp_s}.{body}").as_bytes());
    format!("v1,{}", BASE64_STANDARD.encode(mac.finalize().into_bytes()))
}

pub fn format_secret(secret: &Secret) -> String {
    format!("whsec_{}", BASE64_STANDARD.encode(secret.0))
}
