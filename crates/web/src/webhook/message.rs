//! Formats and signs messages as specified by Standard Webhooks 1.0 (standardwebhooks.com).

use base64::prelude::{BASE64_STANDARD, Engine};
use hmac::{Hmac, KeyInit, Mac};
use serde_json::json;
use sha2::Sha256;

use brigade_api::fields::Extensible::Known;
use brigade_api::rfc3339;
use brigade_api::webhook::{WebhookMessage, WebhookOrder};
use brigade_types::webhook::{Content, Delivery, Notice, Secret};

use super::services::{Service, escape_entities};

pub(crate) fn build_message(delivery: &Delivery) -> WebhookMessage {
    let Notice { order, status, wall, reason, kitchen, display_number, reference, content } = delivery.notice.clone();
    let Content { daily_number, items, sum, lacks_prices, is_change, sum_before } = *content.unwrap_or_default();
    let sums = sum.as_ref().zip(sum_before).filter(|(new, old)| new.currency == old.currency);
    let difference = sums.map(|(new, old)| i64::from(new.amount) - i64::from(old.amount));
    let r#type = match () {
        () if delivery.notice.is_alert() => status.clone(),
        () if is_change => "order.changed".to_owned(),
        () => format!("order.{}", status.to_lowercase()),
    };
    let data = WebhookOrder {
        id: order,
        status,
        sequence: delivery.number,
        reason,
        kitchen,
        display_number,
        reference,
        daily_number,
        items: items.into_iter().map(Known).collect(),
        total: sum.clone().filter(|_| !lacks_prices).map(Known),
        subtotal: sum.filter(|_| lacks_prices).map(Known),
        difference,
    };
    WebhookMessage { r#type, timestamp: rfc3339(wall), data }
}

/// Returns the body of a request. An alert repeats its text at the top level, where Slack's incoming webhooks require it.
pub(super) fn format_body(delivery: &Delivery, service: Option<Service>) -> serde_json::Result<String> {
    let Notice { status, wall, reason, kitchen, .. } = &delivery.notice;
    if !delivery.notice.is_alert() {
        return serde_json::to_string(&build_message(delivery));
    }
    let text = format!("{}: {}", kitchen.as_deref().unwrap_or_default(), reason.as_deref().unwrap_or_default());
    if let Some(service) = service {
        return Ok(service.format_body(&text));
    }
    let text = escape_entities(&text);
    let data = json!({ "kitchen": kitchen, "text": reason });
    serde_json::to_string(&json!({ "type": status, "timestamp": rfc3339(*wall), "text": text, "data": data }))
}

/// Returns the `webhook-id` header, which is the same for every attempt. The delivery number alone can't serve as the ID, because the same
/// number can occur in another kitchen, or be reused after a restore.
pub(crate) fn identify_message(Delivery { number, notice, .. }: &Delivery) -> String {
    // An alert gets its number only after it has been sent.
    let key = if notice.is_alert() { format!("{:?} {:?}", notice.kitchen, notice.reason) } else { number.to_string() };
    format!("msg_{}", &brigade_host::secret::digest(&format!("{key} {} {}", notice.wall, notice.order))[..32])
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
