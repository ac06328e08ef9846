//! Stores webhooks and their deliveries. Since rules version 6.
//!
//! The log entry that changes an order's status also queues the deliveries for that change, so a failover can't lose a delivery. The leader
//! sends the deliveries (`node::webhooks` in the controller), and records each result in a separate log entry. Cooking never depends on a
//! delivery.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub use brigade_types::webhook::{Delivery, DeliveryState, FAILURES_MAX, Notice, Secret, SendResult, Webhook};

use crate::{Kitchen, Millis, Order, Refusal, Reply};

/// Maximum number of webhooks. Every status change costs one extra log entry per webhook.
pub const WEBHOOKS_MAX: usize = 16;
/// Maximum number of pending deliveries per webhook. The limit is needed because pending deliveries are held in memory. If the limit is
/// exceeded, the oldest delivery is marked as failed.
pub const PENDING_MAX: u64 = 10_000;
/// Number of successful deliveries that are kept for each webhook. The same limit applies separately to failed deliveries.
pub const LOGGED_MAX: u64 = 1_000;

/// A command that changes a webhook or its deliveries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookChange {
    /// Adds or changes a webhook. An existing one keeps its secret, unless `rotate_secret` is set.
    Put { webhook: Webhook, rotate_secret: bool },
    /// Removes a webhook and its deliveries.
    Remove { id: String },
    /// Requeues a delivery. If `number` is None, requeues all pending and failed deliveries.
    Redeliver { id: String, number: Option<u64> },
    /// Records the result of an attempt to send a delivery. Has no effect unless the delivery's attempt count still equals `attempts`.
    RecordAttempt { id: String, number: u64, attempts: u32, result: SendResult },
}

impl WebhookChange {
    /// Returns the action, object and detail for the audit log.
    pub(crate) fn describe(&self) -> Option<(&'static str, String, String)> {
        let (action, id, number) = match self {
            Self::Put { webhook, .. } => ("put_webhook", &webhook.id, None),
            Self::Remove { id } => ("remove_webhook", id, None),
            Self::Redeliver { id, number } => ("redeliver_webhook", id, *number),
            Self::RecordAttempt { .. } => return None,
        };
        Some((action, format!("webhooks/{id}"), number.map(|n| format!("delivery {n}")).unwrap_or_default()))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookRow {
    pub webhook: Webhook,
    /// Number of stored deliveries in each state, in the order of `DeliveryState::ALL`.
    pub counts: [u64; 3],
}

/// The webhook's ID, and the delivery's state and number.
pub(crate) type DeliveryKey = (String, DeliveryState, u64);

impl Kitchen {
    pub fn webhooks(&self) -> impl Iterator<Item = &WebhookRow> {
        self.webhooks.values()
    }

    pub fn find_webhook(&self, id: &str) -> Result<&WebhookRow, Refusal> {
        self.webhooks.get(&id.to_owned()).ok_or_else(|| Refusal::UnknownWebhook { webhook: id.to_owned() })
    }

    /// Returns a webhook's deliveries in one state, oldest first.
    pub fn list_deliveries(&self, id: &str, state: DeliveryState) -> impl DoubleEndedIterator<Item = &Delivery> {
        self.deliveries.range((id.to_owned(), state, 0)..=(id.to_owned(), state, u64::MAX)).map(|(_, row)| row)
    }

    /// Returns the deliveries that may be sent at `now`. Only the oldest pending delivery of each order qualifies.
    pub fn list_due_deliveries(&self, id: &str, now: Millis) -> impl Iterator<Item = &Delivery> {
        let mut orders = BTreeSet::new();
        self.list_deliveries(id, DeliveryState::Pending)
            .filter(move |d| orders.insert(&d.notice.order) && d.due_at <= now)
    }

    pub fn find_delivery(&self, id: &str, number: u64) -> Option<&Delivery> {
        DeliveryState::ALL.into_iter().find_map(|state| self.deliveries.get(&(id.to_owned(), state, number)))
    }

    /// Queues one delivery for each webhook that is allowed to see the order. The delivery reports the order's status.
    pub(crate) fn queue_deliveries(&mut self, order: &Order) {
        let receivers =
            self.webhooks().map(|row| &row.webhook).filter(|w| w.shop.is_none() || w.shop == order.placed_by);
        for id in receivers.map(|webhook| webhook.id.clone()).collect::<Vec<_>>() {
            let notice = Notice {
                order: order.id.to_string(),
                status: order.status.as_str().to_owned(),
                wall: self.meta.wall,
                reason: order.reason.clone(),
                kitchen: None,
                display_number: order.ticket.display_number.clone(),
                reference: order.ticket.reference.clone(),
            };
            self.meta.deliveries += 1;
            self.store_delivery(&id, Delivery { number: self.meta.deliveries, notice, ..Delivery::default() });
        }
    }

    pub(crate) fn change_webhook(&mut self, change: &WebhookChange) -> Result<Reply, Refusal> {
        match change {
            WebhookChange::Put { webhook, rotate_secret } => self.put_webhook(webhook.clone(), *rotate_secret),
            WebhookChange::Remove { id } => self.remove_webhook(id),
            WebhookChange::Redeliver { id, number } => self.redeliver(id, *number),
            WebhookChange::RecordAttempt { id, number, attempts, result } => {
                Ok(self.record_delivery(id, *number, *attempts, result).unwrap_or(Reply::Unchanged))
            }
        }
    }

    fn put_webhook(&mut self, mut webhook: Webhook, rotate_secret: bool) -> Result<Reply, Refusal> {
        let known = self.webhooks.get(&webhook.id);
        if known.is_none() && self.webhooks.len() >= WEBHOOKS_MAX {
            return Err(Refusal::Invalid {
                what: format!("there are already {WEBHOOKS_MAX} webhooks: remove one first"),
            });
        }
        if let Some(known) = known.filter(|_| !rotate_secret) {
            webhook.secret = known.webhook.secret.clone();
        }
        if known.is_some_and(|row| row.webhook == webhook) {
            return Ok(Reply::Unchanged);
        }
        if known.is_some_and(|row| row.webhook.shop != webhook.shop) {
            // The webhook now belongs to a different shop, which must not receive deliveries that were meant for the old one.
            self.remove_webhook(&webhook.id)?;
        }
        let counts = self.webhooks.get(&webhook.id).map_or([0; 3], |row| row.counts);
        self.webhooks.insert(webhook.id.clone(), WebhookRow { webhook, counts });
        Ok(Reply::Done)
    }

    fn remove_webhook(&mut self, id: &str) -> Result<Reply, Refusal> {
        self.find_webhook(id)?;
        for number in self.list_delivery_numbers(id, &DeliveryState::ALL) {
            self.take_delivery(id, number);
        }
        self.webhooks.remove(&id.to_owned());
        Ok(Reply::Done)
    }

    fn redeliver(&mut self, id: &str, number: Option<u64>) -> Result<Reply, Refusal> {
        self.find_webhook(id)?;
        let numbers = match number {
            Some(number) if self.find_delivery(id, number).is_none() => {
                return Err(Refusal::UnknownDelivery { number });
            }
            Some(number) => vec![number],
            None => self.list_delivery_numbers(id, &[DeliveryState::Pending, DeliveryState::Failed]),
        };
        for number in numbers {
            let Some(delivery) = self.take_delivery(id, number) else { continue };
            self.store_delivery(id, Delivery { state: DeliveryState::Pending, failures: 0, due_at: 0, ..delivery });
        }
        Ok(Reply::Done)
    }

    fn record_delivery(&mut self, id: &str, number: u64, attempts: u32, result: &SendResult) -> Option<Reply> {
        self.find_delivery(id, number).filter(|d| d.state == DeliveryState::Pending && d.attempts == attempts)?;
        let mut delivery = self.take_delivery(id, number)?;
        delivery.record_attempt(result.clone(), self.meta.now);
        self.store_delivery(id, delivery);
        Some(Reply::Done)
    }

    fn list_delivery_numbers(&self, id: &str, states: &[DeliveryState]) -> Vec<u64> {
        states.iter().flat_map(|state| self.list_deliveries(id, *state)).map(|d| d.number).collect()
    }

    fn take_delivery(&mut self, id: &str, number: u64) -> Option<Delivery> {
        let key = (id.to_owned(), self.find_delivery(id, number)?.state, number);
        self.webhooks.get_mut(&key.0)?.counts[key.1 as usize] -= 1;
        self.deliveries.remove(&key)
    }

    fn store_delivery(&mut self, id: &str, delivery: Delivery) {
        let state = delivery.state;
        let Some(row) = self.webhooks.get_mut(&id.to_owned()) else { return };
        row.counts[state as usize] += 1;
        self.deliveries.insert((id.to_owned(), state, delivery.number), delivery);
        if row.counts[state as usize] > count_max(state) {
            self.evict_delivery(id, state);
        }
    }

    fn evict_delivery(&mut self, id: &str, state: DeliveryState) {
        let oldest = self.list_deliveries(id, state).next().map(|d| d.number);
        let evicted = oldest.and_then(|number| self.take_delivery(id, number));
        if let Some(delivery) = evicted.filter(|_| state == DeliveryState::Pending) {
            let last = SendResult { wall: self.meta.wall, is_delivered: false, text: "the queue was full".to_owned() };
            self.store_delivery(id, Delivery { state: DeliveryState::Failed, last: Some(last), ..delivery });
        }
    }
}

fn count_max(state: DeliveryState) -> u64 {
    if state == DeliveryState::Pending { PENDING_MAX } else { LOGGED_MAX }
}

/// Checks that every delivery belongs to a webhook and is included in that webhook's counts.
pub(crate) fn check_deliveries(kitchen: &Kitchen) -> Result<(), String> {
    for WebhookRow { webhook, counts } in kitchen.webhooks() {
        let stored = DeliveryState::ALL.map(|state| kitchen.list_deliveries(&webhook.id, state).count() as u64);
        if stored != *counts {
            return Err(format!("webhook {} counts {counts:?}, but has {stored:?}", webhook.id));
        }
    }
    let counted: u64 = kitchen.webhooks().flat_map(|row| row.counts).sum();
    if counted == kitchen.deliveries.len() as u64 { Ok(()) } else { Err("a delivery has no webhook".to_owned()) }
}
