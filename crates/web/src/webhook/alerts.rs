//! Messages about a kitchen's health. They are not queued like those about orders, because they must also leave a kitchen that has lost
//! its majority, and because a late one is useless. A receiver can get a message twice.

use std::time::Duration;

use serde_json::json;

use brigade_net::clock::wall_ms;
use brigade_types::webhook::{Endpoint, Webhook};

use super::Sender;

/// The `shop` of a webhook that receives alerts instead of orders. No token can have this name.
pub const ALERTS: &str = "#alerts";
/// The `shop` of a webhook that is called every minute, so that its receiver notices a silence.
pub const HEARTBEAT: &str = "#heartbeat";

/// Timeout for one message. A test must end before its request does.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A webhook, with the headers that its receiver requires.
pub type Receiver = (Webhook, Endpoint);

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Alert {
    id: String,
    body: String,
}

impl Alert {
    /// `kind` is the message's type, such as `kitchen.alarm`. `source` names the kitchen or kitchens that it is about.
    pub fn new(kind: &str, source: &str, text: &str) -> Self {
        let data = json!({ "kitchen": source, "text": text });
        let body = json!({ "type": kind, "timestamp": crate::rfc3339(wall_ms()), "data": data }).to_string();
        Self { id: format!("msg_{:032x}", rand::random::<u128>()), body }
    }

    pub fn test(source: &str) -> Self {
        Self::new("kitchen.test", source, "This is a test. Alerts reach you.")
    }

    /// Sends the message to all receivers at once. Returns those that did not take it, each with the reason.
    pub async fn send(&self, sender: &Sender, receivers: Vec<Receiver>) -> Vec<(Receiver, String)> {
        let send = async |receiver: Receiver| {
            let posting = sender.post_body(&receiver.0, &receiver.1, &self.id, self.body.clone());
            let why = match tokio::time::timeout(TIMEOUT, posting).await {
                Ok(Ok(response)) if response.status().is_success() => return None,
                Ok(Ok(response)) => response.status().to_string(),
                Ok(Err(error)) => super::sender::describe_cause(&*error),
                Err(_) => format!("no response within {TIMEOUT:?}"),
            };
            Some((receiver, why))
        };
        futures::future::join_all(receivers.into_iter().map(send)).await.into_iter().flatten().collect()
    }
}

/// Returns one sentence about the receivers that did not take a message, or None if all did.
pub fn describe_failures(failures: &[(Receiver, String)]) -> Option<String> {
    let each: Vec<_> =
        failures.iter().map(|((webhook, _), why)| format!("webhook {} failed: {why}", webhook.id)).collect();
    (!each.is_empty()).then(|| each.join("; "))
}

/// The latest alert, until every receiver has taken it. A newer one replaces it.
#[derive(Default)]
#[non_exhaustive]
pub struct Outbox {
    waiting: Option<(Alert, Vec<Receiver>)>,
    failures: u32,
    due_ms: u64,
}

impl Outbox {
    /// Longest pause between attempts, in milliseconds.
    const PAUSE_MS_MAX: u64 = 60_000;

    pub fn replace(&mut self, alert: Alert, receivers: Vec<Receiver>) {
        *self = Self { waiting: Some((alert, receivers)), ..Self::default() };
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_none()
    }

    /// Sends the alert if an attempt is due. `current` are the receivers that still exist.
    pub async fn send_if_due(&mut self, sender: &Sender, current: &[Receiver], now_ms: u64) {
        let Some((alert, mut receivers)) = self.waiting.take_if(|_| now_ms >= self.due_ms) else { return };
        receivers.retain(|(webhook, _)| current.iter().any(|(known, _)| known == webhook));
        let failed = alert.send(sender, receivers).await;
        let Some(why) = describe_failures(&failed) else { return };
        if self.failures == 0 {
            tracing::warn!("An alert will be sent again, because {why}");
        }
        self.failures += 1;
        self.due_ms = now_ms + Self::PAUSE_MS_MAX.min(1_000 << self.failures.min(16));
        self.waiting = Some((alert, failed.into_iter().map(|(receiver, _)| receiver).collect()));
    }
}
