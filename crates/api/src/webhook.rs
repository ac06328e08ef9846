//! Webhooks, which are the same in the kitchen and the main backend.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::Item;
use brigade_types::dish::Price;

use crate::fields::Extensible;

/// An endpoint that is notified of order status changes.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookBody {
    /// URL that receives the POST requests. Internal addresses are allowed only if they are listed in the `webhooks.allow` setting.
    #[schema(max_length = 1_000, example = "https://shop.example/brigade")]
    pub url: String,
    /// Report only orders that were placed using an API token with this name. Default: all orders. With `#alerts` or
    /// `#heartbeat`, the webhook gets these messages instead of orders.
    #[serde(default)]
    #[schema(max_length = 48, pattern = r"^([\w.@-]{1,48}|#alerts|#heartbeat)$")]
    pub shop: Option<String>,
    /// Replace the secret of an existing webhook. For 24 hours, messages are signed with both secrets.
    #[serde(default)]
    pub rotate_secret: bool,
    /// Up to 8 headers that the receiver requires, such as `Authorization`. Default: the present ones, unless the URL changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<std::collections::BTreeMap<String, String>>)]
    pub headers: Option<brigade_types::webhook::Headers>,
}

/// A webhook.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct WebhookView {
    /// Webhook ID.
    pub id: String,
    /// URL of the receiver.
    pub url: String,
    /// If set, only orders placed using an API token with this name are reported. Null means all orders.
    pub shop: Option<String>,
    /// Number of messages that are waiting to be sent or retried.
    pub pending: u64,
    /// Number of successfully delivered messages in the delivery log.
    pub delivered: u64,
    /// Number of abandoned messages in the delivery log.
    pub failed: u64,
    /// True after the receiver has answered 410. Messages then wait until the webhook is put again, or a redelivery is requested.
    #[serde(default)]
    pub disabled: bool,
    /// The rest of a pause that the receiver has asked for, in milliseconds. Omitted if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_for_ms: Option<u64>,
    /// Names of the extra headers. Their values are never returned.
    #[serde(default)]
    pub headers: Vec<String>,
    /// Key for verifying signatures. It is returned only once, when it is generated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
}

/// All webhooks.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct Webhooks {
    /// Webhooks, sorted by ID.
    pub items: Vec<WebhookView>,
}

/// A page of the delivery log.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookDeliveries {
    /// Deliveries, newest first.
    pub items: Vec<WebhookDelivery>,
}

/// The delivery of one message to one webhook.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookDelivery {
    /// Number of the delivery.
    pub number: u64,
    /// Value of the `webhook-id` header.
    pub message_id: String,
    /// `pending`, `delivered` or `failed`.
    pub state: String,
    /// Number of attempts so far.
    pub attempts: u32,
    /// Time of the last attempt.
    pub attempted_at: Option<String>,
    /// HTTP status or error of the last attempt.
    pub result: Option<String>,
    /// Time until a pending delivery is due, in milliseconds. Even when it is due, it is not sent while earlier messages about the same
    /// order are pending.
    pub due_in_ms: Option<u64>,
    /// The message sent to the receiver.
    pub message: WebhookMessage,
}

/// A request to resend messages. The messages keep their original IDs.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RedeliveryBody {
    /// Number of the delivery to resend. Default: all pending and failed deliveries.
    #[serde(default)]
    pub number: Option<u64>,
}

/// The body of a webhook request.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookMessage {
    /// `order.` followed by the lower-case status, such as `order.ready`. The main backend also sends `order.changed`.
    pub r#type: String,
    /// Time of the status change.
    pub timestamp: String,
    /// The order as it was at the time of the change.
    pub data: WebhookOrder,
}

/// An order in a webhook message.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WebhookOrder {
    /// Order ID.
    pub id: String,
    /// New status.
    pub status: String,
    /// Sequence number, which increases with each status change of the order. Use it to detect that a redelivered message carries an
    /// outdated status.
    pub sequence: u64,
    /// Reason for the cancellation, return or failure.
    pub reason: Option<String>,
    /// Kitchen that the order is assigned to. Set only by the main backend.
    pub kitchen: Option<String>,
    /// Short number for the guest; empty if there is none.
    pub display_number: String,
    /// The client's reference; empty if there is none.
    pub reference: String,
    /// The kitchen's number for the order. Only the main backend sends this field and the following ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub daily_number: Option<u32>,
    /// The items, without their notes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Item>)]
    pub items: Vec<Extensible<Item>>,
    /// Omitted unless every item has a price in the same currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Price>)]
    pub total: Option<Extensible<Price>>,
    /// Takes the place of `total` if some items have no price: the sum of the others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Price>)]
    pub subtotal: Option<Extensible<Price>>,
    /// For `order.changed`: the new total or subtotal minus the previous one, in minor units. Omitted if either is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub difference: Option<i64>,
}
