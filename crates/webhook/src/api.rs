//! Requests and responses below `/v1/webhooks`. They are the same in the kitchen and the main backend.

use reqwest::Url;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use brigade_types::webhook::{Delivery, DeliveryState, Secret, Webhook};
use brigade_web::access::token::check_name;
use brigade_web::{Fault, page_limit, rfc3339};

use crate::message::{WebhookMessage, format_secret, identify_message};

/// A receiver for the status changes of orders.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookBody {
    /// URL that receives POST requests. An internal address must be listed in the setting `webhooks.allow`.
    #[schema(max_length = 1_000, example = "https://shop.example/brigade")]
    pub url: String,
    /// Report only orders placed with a token of this name. Default: all orders.
    #[serde(default)]
    #[schema(max_length = 48, pattern = r"^[\w.@-]{1,48}$")]
    pub shop: Option<String>,
    /// Replace the secret of an existing webhook. Messages that the receiver rejects in the meantime are retried.
    #[serde(default)]
    pub rotate_secret: bool,
}

impl WebhookBody {
    /// Returns the webhook, with a new secret. `url` comes from `Options::check_target`.
    pub fn build_webhook(&self, id: &str, url: &Url) -> Result<Webhook, String> {
        self.shop.as_deref().map(check_name).transpose().map_err(|why| format!("shop: {why}"))?;
        Ok(Webhook { id: id.to_owned(), url: url.to_string(), shop: self.shop.clone(), secret: Secret(rand::random()) })
    }

    /// Describes the request for the audit log. The URL's path and query are omitted, because they may contain a key.
    pub fn describe_change(&self, url: &Url) -> String {
        let orders = self.shop.as_ref().map_or("all orders".to_owned(), |shop| format!("orders of {shop}"));
        format!(
            "{}, {orders}{}",
            url.origin().ascii_serialization(),
            if self.rotate_secret { ", new secret" } else { "" }
        )
    }
}

/// A webhook.
#[derive(Serialize, ToSchema)]
pub struct WebhookView {
    /// Webhook ID.
    id: String,
    /// URL of the receiver.
    url: String,
    /// Name of the token whose orders are reported. Null for all orders.
    shop: Option<String>,
    /// Number of messages that are waiting to be sent or retried.
    pending: u64,
    /// Number of delivered messages in the log.
    delivered: u64,
    /// Number of abandoned messages in the log.
    failed: u64,
    /// Key for verifying signatures. It is returned only once, when it is generated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
}

impl WebhookView {
    /// The view contains the webhook's secret only if it equals `generated`, the secret that this request has generated.
    pub fn of(webhook: &Webhook, [pending, delivered, failed]: [u64; 3], generated: Option<&Secret>) -> Self {
        let Webhook { id, url, shop, secret } = webhook.clone();
        let secret = generated.filter(|generated| **generated == secret).map(format_secret);
        Self { id, url, shop, pending, delivered, failed, secret }
    }
}

/// All webhooks.
#[derive(Serialize, ToSchema)]
pub struct Webhooks {
    /// Webhooks, sorted by ID.
    pub items: Vec<WebhookView>,
}

/// A request to send messages again, with their original IDs.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RedeliveryBody {
    /// Number of the delivery. Default: all pending and failed deliveries.
    #[serde(default)]
    pub number: Option<u64>,
}

/// Selects a page of the delivery log.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct DeliveryQuery {
    /// Only deliveries in this state.
    #[param(value_type = Option<String>, pattern = "^(pending|delivered|failed)$")]
    pub state: Option<DeliveryState>,
    /// Only deliveries for this order.
    #[param(value_type = Option<String>, pattern = r"^[A-Za-z0-9_.:-]{1,48}$")]
    pub order: Option<brigade_types::OrderId>,
    /// Only deliveries with a lower number. Pass the last number of the previous page.
    pub before: Option<u64>,
    /// Maximum number of deliveries. Default: 100.
    #[param(minimum = 1, maximum = 1_000)]
    limit: Option<usize>,
}

impl DeliveryQuery {
    pub fn check_limit(&self) -> Result<usize, Fault> {
        page_limit(self.limit, 100, 1_000)
    }

    pub fn selects(&self, delivery: &Delivery) -> bool {
        self.state.is_none_or(|state| state == delivery.state)
            && self.order.as_ref().is_none_or(|order| order.as_str() == delivery.notice.order)
            && self.before.is_none_or(|before| delivery.number < before)
    }
}

/// A page of the delivery log.
#[derive(Debug, Serialize, ToSchema)]
pub struct WebhookDeliveries {
    /// Deliveries, newest first.
    pub items: Vec<WebhookDelivery>,
}

/// One message for one webhook.
#[derive(Debug, Serialize, ToSchema)]
pub struct WebhookDelivery {
    /// Number of the delivery.
    number: u64,
    /// Value of the `webhook-id` header.
    message_id: String,
    /// `pending`, `delivered` or `failed`.
    state: String,
    /// Number of attempts so far.
    attempts: u32,
    /// Time of the last attempt.
    attempted_at: Option<String>,
    /// HTTP status or error of the last attempt.
    result: Option<String>,
    /// Time until a pending delivery is due, in milliseconds. The delivery also waits for earlier messages about the same order.
    due_in_ms: Option<u64>,
    /// Body of the request.
    message: WebhookMessage,
}

impl WebhookDelivery {
    /// `now` must come from the same clock as `Delivery::due_at`.
    pub fn of(delivery: &Delivery, now: u64) -> Self {
        Self {
            number: delivery.number,
            message_id: identify_message(delivery),
            state: delivery.state.as_str().to_owned(),
            attempts: delivery.attempts,
            attempted_at: delivery.last.as_ref().map(|last| rfc3339(last.wall)),
            result: delivery.last.as_ref().map(|last| last.text.clone()),
            due_in_ms: (delivery.state == DeliveryState::Pending).then(|| delivery.due_at.saturating_sub(now)),
            message: WebhookMessage::of(delivery),
        }
    }
}
