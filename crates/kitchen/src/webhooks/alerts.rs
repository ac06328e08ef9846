//! Records the attempts to send alerts, so that the next leader knows what each receiver has been told.

use serde::{Deserialize, Serialize};

use super::{
    AlertLog, Delivery, DeliveryState, Endpoint, Headers, Notice, Retry, SendResult, Webhook, WebhookRow, Webhooks,
};
use crate::Reply;
use crate::state::clock::Clock;

/// One attempt to send an alert or a heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertAttempt {
    pub id: String,
    /// Where the message went. The attempt is ignored if the webhook has changed since.
    pub url: String,
    pub headers: Headers,
    pub notice: Notice,
    pub result: SendResult,
    pub retry: Retry,
    /// True if a failure is not retried.
    pub is_last: bool,
}

impl WebhookRow {
    /// Returns the log that stays when this webhook is replaced.
    pub(super) fn carry_alerts(&self, webhook: &Webhook, endpoint: &Endpoint) -> AlertLog {
        let mut log = self.alerts.clone();
        if self.webhook.url != webhook.url || self.endpoint.headers != endpoint.headers {
            log.doubt();
        }
        log
    }
}

impl Webhooks {
    pub(super) fn record_alert(&mut self, attempt: &AlertAttempt, clock: &Clock) -> Reply {
        let AlertAttempt { id, url, headers, notice, result, retry, is_last } = attempt;
        let is_current = |row: &WebhookRow| row.webhook.url == *url && row.endpoint.headers == *headers;
        if !self.rows.get(id).is_some_and(|row| row.webhook.is_for_alerts() && is_current(row)) {
            return Reply::Unchanged;
        }
        let mut delivery = self.continue_delivery(id, notice, clock);
        delivery.record_attempt(result.clone(), clock.now());
        if *is_last && !result.is_delivered {
            delivery.state = DeliveryState::Failed;
        }
        let row = self.rows.get_mut(id).expect("it was found above");
        row.alerts.record(notice, result);
        match result.is_delivered {
            true => row.endpoint.resume(),
            false => row.endpoint.postpone(&mut delivery, *retry, clock.now()),
        }
        self.store_delivery(id, delivery, clock.wall());
        Reply::Done
    }

    /// Takes the topic's pending delivery if it reports the same state. Otherwise, that one has failed, and a new one begins.
    fn continue_delivery(&mut self, id: &str, notice: &Notice, clock: &Clock) -> Delivery {
        let pending = self.list_deliveries(id, DeliveryState::Pending).find(|old| old.notice.order == notice.order);
        match pending.map(|old| old.number).and_then(|number| self.take_delivery(id, number)) {
            Some(old) if old.notice.reference == notice.reference => return Delivery { notice: notice.clone(), ..old },
            Some(old) => self.store_delivery(id, Delivery { state: DeliveryState::Failed, ..old }, clock.wall()),
            None => {}
        }
        self.last_delivery += 1;
        Delivery { number: self.last_delivery, notice: notice.clone(), ..Delivery::default() }
    }
}
