//! The parts of the endpoints under `/v1/webhooks` that the kitchen and the main backend share.

use reqwest::Url;
use serde::Deserialize;
use utoipa::IntoParams;

use brigade_api::rfc3339;
use brigade_api::webhook::{WebhookBody, WebhookDelivery, WebhookView};
use brigade_types::webhook::{Delivery, DeliveryState, Endpoint, Secret, Webhook};

use super::alerts::{ALERTS, HEARTBEAT};
use super::message::{build_message, format_secret, identify_message};
use super::services::Service;
use crate::access::token::check_name;
use crate::{Fault, page_limit};

/// Builds the webhook with a newly generated secret. `url` is the result of `Options::check_target`.
pub fn build_webhook(body: &WebhookBody, id: &str, url: &Url) -> Result<Webhook, String> {
    let shop = body.shop.as_deref().filter(|shop| ![ALERTS, HEARTBEAT].contains(shop));
    shop.map(check_name).transpose().map_err(|why| format!("shop: {why}"))?;
    if Service::find(url)?.is_some() && body.shop.as_deref() != Some(ALERTS) {
        return Err("url: only a webhook for alerts can name a service".to_owned());
    }
    body.headers.as_ref().map(super::headers::convert_headers).transpose()?;
    Ok(Webhook { id: id.to_owned(), url: url.to_string(), shop: body.shop.clone(), secret: Secret(rand::random()) })
}

/// Describes the request for the audit log. The URL's path and query are omitted, because they may contain a secret.
pub fn describe_change(body: &WebhookBody, url: &Url) -> String {
    let describe = |shop: &str| shop.strip_prefix('#').map_or_else(|| format!("orders of {shop}"), str::to_owned);
    let orders = body.shop.as_deref().map_or("all orders".to_owned(), describe);
    format!("{}, {orders}{}", url.origin().ascii_serialization(), if body.rotate_secret { ", new secret" } else { "" })
}

/// Creates the API view of a webhook. The `generated` parameter is the secret that the current request created, if any. The view
/// includes the webhook's secret only if that secret equals `generated`. `now` is on the clock of `Delivery::due_at`.
pub fn build_webhook_view(
    webhook: &Webhook,
    [pending, delivered, failed]: [u64; 3],
    generated: Option<&Secret>,
    endpoint: &Endpoint,
    now: u64,
) -> WebhookView {
    let Webhook { id, url, shop, secret } = webhook.clone();
    let secret = generated.filter(|generated| **generated == secret).map(format_secret);
    let headers = endpoint.headers.0.keys().cloned().collect();
    let disabled = endpoint.is_disabled;
    let paused_for_ms = endpoint.paused_until.checked_sub(now).filter(|ms| *ms > 0);
    WebhookView { id, url, shop, pending, delivered, failed, disabled, paused_for_ms, headers, secret }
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
    /// Only deliveries with a number lower than this. To get the next page, pass the last number from the previous page.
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

/// Creates the API view of a delivery. The `now` argument must come from the same clock as `Delivery::due_at`.
pub fn describe_delivery(delivery: &Delivery, now: u64) -> WebhookDelivery {
    WebhookDelivery {
        number: delivery.number,
        message_id: identify_message(delivery),
        state: delivery.state.as_str().to_owned(),
        attempts: delivery.attempts,
        attempted_at: delivery.last.as_ref().map(|last| rfc3339(last.wall)),
        result: delivery.last.as_ref().map(|last| last.text.clone()),
        due_in_ms: (delivery.state == DeliveryState::Pending).then(|| delivery.due_at.saturating_sub(now)),
        message: build_message(delivery),
    }
}
