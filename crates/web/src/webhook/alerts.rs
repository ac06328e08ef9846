//! Messages about a kitchen's health. They follow the delivery rules of all webhooks, but wait in an `Outbox` instead of a stored queue,
//! because they must also leave a kitchen that has lost its majority. A receiver can get a message twice.

use std::time::Duration;

use futures::future::join_all;

use brigade_host::clock::wall_ms;
use brigade_types::webhook::{Delivery, Endpoint, Notice, Retry, SendResult, Webhook};

use super::{Job, Sender};

pub use super::outbox::{Attempt, Outbox, convert_pause};

/// The `shop` of a webhook that receives alerts instead of orders. No token can have this name.
pub const ALERTS: &str = "#alerts";
/// The `shop` of a webhook that is called every minute, so that its receiver notices a silence. It is also the topic of those calls.
pub const HEARTBEAT: &str = "#heartbeat";
/// The topic of the problems that don't affect the cooking yet, such as a failing backup.
pub const UPKEEP: &str = "#upkeep";

/// The types that must wake the owner. A test shows whether they would.
const URGENT: [&str; 3] = ["kitchen.alarm", "kitchen.silent", "kitchen.test"];
/// A test must end before its request does.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(10);

/// A webhook, with the headers that its receiver requires.
pub type Receiver = (Webhook, Endpoint);

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Alert(pub(super) Notice);

impl Alert {
    /// `kind` is the message's type, such as `kitchen.alarm`. `source` names the kitchen or kitchens that it is about.
    pub fn new(kind: &str, source: &str, text: &str) -> Self {
        Self(Notice {
            order: ALERTS.to_owned(),
            status: kind.to_owned(),
            wall: wall_ms(),
            reason: Some(text.to_owned()),
            kitchen: Some(source.to_owned()),
            reference: kind.to_owned(),
            ..Notice::default()
        })
    }

    /// Sets the topic, and the state that the message reports. The state is empty if all is well. A receiver gets each change once.
    pub fn reporting(self, topic: &str, state: &str) -> Self {
        Self(Notice { order: topic.to_owned(), reference: state.to_owned(), ..self.0 })
    }

    pub fn test(source: &str) -> Self {
        Self::test_from(source, source)
    }

    /// Like `test`, but the text names the machine that sends it.
    pub fn test_from(source: &str, machine: &str) -> Self {
        Self::new("kitchen.test", source, &format!("This is a test. Alerts from {machine} reach you."))
            .reporting("#test", "")
    }

    /// Sends the message to all receivers at once, without a retry.
    pub async fn try_once(&self, sender: &Sender, receivers: Vec<Receiver>) -> Vec<Attempt> {
        let send = async |receiver: Receiver| {
            let delivery = Delivery { notice: self.0.clone(), ..Delivery::default() };
            let job = Job { webhook: receiver.0.clone(), delivery };
            let sent = tokio::time::timeout(TEST_TIMEOUT, sender.send_to_endpoint(&job, &receiver.1)).await;
            let (result, retry) = sent.unwrap_or_else(|_| {
                let text = format!("no response within {TEST_TIMEOUT:?}");
                (SendResult { wall: wall_ms(), is_delivered: false, text }, Retry::default())
            });
            Attempt { number: 0, receiver, notice: job.delivery.notice, result, retry }
        };
        join_all(receivers.into_iter().map(send)).await
    }
}

pub(super) fn is_urgent(notice: &Notice) -> bool {
    notice.is_alert() && URGENT.contains(&notice.status.as_str())
}

/// Returns the receivers that did not take a message, each with the reason.
pub fn list_failures(attempts: &[Attempt]) -> Vec<(Receiver, String)> {
    let failed = attempts.iter().filter(|attempt| !attempt.result.is_delivered);
    failed.map(|attempt| (attempt.receiver.clone(), attempt.result.text.clone())).collect()
}

/// Returns one sentence about the receivers that did not take a message, or None if all did.
pub fn describe_failures(failures: &[(Receiver, String)]) -> Option<String> {
    let each: Vec<_> =
        failures.iter().map(|((webhook, _), why)| format!("webhook {} failed: {why}", webhook.id)).collect();
    (!each.is_empty()).then(|| each.join("; "))
}
