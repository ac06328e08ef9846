//! Stores webhooks and their deliveries.
//!
//! The log entry that changes an order's status also queues the deliveries for that change, so a failover can't lose a delivery. The leader
//! sends the deliveries (`node::webhooks` in the controller), and records each result in a separate log entry. Cooking never depends on a
//! delivery.

mod alerts;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub use alerts::AlertAttempt;
pub use brigade_types::webhook::{
    AlertLog, Delivery, DeliveryState, Endpoint, FAILURES_MAX, Headers, Notice, Retry, Secret, SendResult, Webhook,
};

use crate::message::{Denial, Detail, Message, Violation};
use crate::state::clock::Clock;
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::{Millis, Order, Refusal, Reply, render_text};

/// Maximum number of webhooks. Every status change costs one extra log entry per webhook.
pub(crate) const WEBHOOKS_MAX: usize = 16;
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
    /// Like `Put`, but also replaces the headers that the receiver requires.
    PutWithHeaders { webhook: Webhook, rotate_secret: bool, headers: Headers },
    /// Like `RecordAttempt`, for a failure.
    RecordFailure { id: String, number: u64, attempts: u32, result: SendResult, retry: Retry },
    /// Records an attempt to send an alert or a heartbeat.
    RecordAlert(Box<AlertAttempt>),
}

impl WebhookChange {
    /// Returns the action, object and detail for the audit log.
    pub(crate) fn describe(&self) -> Option<(&'static str, String, Option<Message>)> {
        let (action, id, number) = match self {
            Self::Put { webhook, .. } | Self::PutWithHeaders { webhook, .. } => ("put_webhook", &webhook.id, None),
            Self::Remove { id } => ("remove_webhook", id, None),
            Self::Redeliver { id, number } => ("redeliver_webhook", id, *number),
            Self::RecordAttempt { .. } | Self::RecordFailure { .. } | Self::RecordAlert(_) => return None,
        };
        Some((action, format!("webhooks/{id}"), number.map(|number| Detail::WebhookDelivery { number }.into())))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookRow {
    pub webhook: Webhook,
    /// Number of stored deliveries in each state, in the order of `DeliveryState::ALL`.
    pub counts: [u64; 3],
    #[serde(default, skip_serializing_if = "Endpoint::is_default")]
    pub endpoint: Endpoint,
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub alerts: AlertLog,
}

/// Amount by which a restore advances webhook delivery numbers. The numbers must never go backwards, because a receiver may ignore any
/// delivery whose number is lower than one it has already seen.
const DELIVERIES_AHEAD: u64 = 1 << 32;

/// The webhook's ID, and the delivery's state and number.
pub(crate) type DeliveryKey = (String, DeliveryState, u64);

/// The webhooks and their deliveries.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Webhooks {
    rows: Table<String, WebhookRow>,
    pub(crate) deliveries: Deliveries,
    last_delivery: u64,
}

owns_rows!(Webhooks, String, WebhookRow);
keeps_in_meta!(Webhooks { last_delivery: deliveries });

/// The deliveries of all webhooks.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Deliveries {
    rows: Table<DeliveryKey, Delivery>,
}

owns_rows!(Deliveries, DeliveryKey, Delivery);

/// Returns the number that staff call out: the shop's own, or else the daily number.
fn find_called_number(order: &Order) -> String {
    let is_daily = order.ticket.display_number.is_empty() && order.daily_number > 0;
    if is_daily { order.daily_number.to_string() } else { order.ticket.display_number.clone() }
}

impl Webhooks {
    pub fn find(&self, id: &str) -> Result<&WebhookRow, Refusal> {
        self.rows.get(&id.to_owned()).ok_or_else(|| Refusal::UnknownWebhook { webhook: id.to_owned() })
    }

    /// Returns a webhook's deliveries in one state, oldest first.
    pub fn list_deliveries(&self, id: &str, state: DeliveryState) -> impl DoubleEndedIterator<Item = &Delivery> {
        self.deliveries.range((id.to_owned(), state, 0)..=(id.to_owned(), state, u64::MAX)).map(|(_, row)| row)
    }

    /// Returns the deliveries that may be sent at `now`. Only the oldest pending delivery of each order qualifies. Alerts are only
    /// recorded here, because they must also leave a kitchen without a majority.
    pub fn list_due_deliveries(&self, id: &str, now: Millis) -> impl Iterator<Item = &Delivery> {
        let mut orders = BTreeSet::new();
        let is_open = self.find(id).is_ok_and(|row| row.endpoint.takes_messages(now) && !row.webhook.is_for_alerts());
        self.list_deliveries(id, DeliveryState::Pending)
            .take_while(move |_| is_open)
            .filter(move |d| orders.insert(&d.notice.order) && d.due_at <= now)
    }

    pub fn find_delivery(&self, id: &str, number: u64) -> Option<&Delivery> {
        DeliveryState::ALL.into_iter().find_map(|state| self.deliveries.get(&(id.to_owned(), state, number)))
    }

    /// Queues one delivery for each webhook that is allowed to see the order. The delivery reports the order's status.
    pub(crate) fn queue_deliveries(&mut self, order: &Order, wall: u64) {
        let receivers = self.values().map(|row| &row.webhook).filter(|w| w.shop.is_none() || w.shop == order.placed_by);
        for id in receivers.map(|webhook| webhook.id.clone()).collect::<Vec<_>>() {
            let notice = Notice {
                order: order.id.to_string(),
                status: order.status.as_str().to_owned(),
                wall,
                reason: order.reason.clone(),
                kitchen: None,
                display_number: find_called_number(order),
                reference: order.ticket.reference.clone(),
                content: None,
            };
            self.last_delivery += 1;
            self.store_delivery(&id, Delivery { number: self.last_delivery, notice, ..Delivery::default() }, wall);
        }
    }

    /// Removes a typed reason from the deliveries about an order.
    pub(crate) fn erase_reasons_of(&mut self, order: &crate::OrderId) {
        let own =
            self.deliveries.iter().filter(|(_, it)| it.notice.reason.is_some() && it.notice.order == order.as_str());
        for key in Vec::from_iter(own.map(|(key, _)| key.clone())) {
            if let Some(Delivery { notice, .. }) = self.deliveries.rows.get_mut(&key) {
                notice.reason = notice.reason.as_deref().and_then(crate::orders::guests::erase_reason);
            }
        }
    }

    /// Skips the delivery numbers that may have been used since the backup was made.
    pub(crate) fn restart(&mut self) {
        if !self.is_empty() {
            self.last_delivery = self.last_delivery.saturating_add(DELIVERIES_AHEAD);
        }
    }

    pub(crate) fn change(&mut self, change: &WebhookChange, clock: &Clock) -> Result<Reply, Denial> {
        match change {
            WebhookChange::Put { webhook, rotate_secret } => {
                self.put(webhook.clone(), *rotate_secret, None, clock.wall())
            }
            WebhookChange::PutWithHeaders { webhook, rotate_secret, headers } => {
                self.put(webhook.clone(), *rotate_secret, Some(headers.clone()), clock.wall())
            }
            WebhookChange::Remove { id } => self.remove(id),
            WebhookChange::Redeliver { id, number } => self.redeliver(id, *number, clock.wall()),
            WebhookChange::RecordAttempt { id, number, attempts, result } => Ok(self
                .record_delivery(id, *number, *attempts, (result, Retry::default()), clock)
                .unwrap_or(Reply::Unchanged)),
            WebhookChange::RecordFailure { id, number, attempts, result, retry } => {
                Ok(self.record_delivery(id, *number, *attempts, (result, *retry), clock).unwrap_or(Reply::Unchanged))
            }
            WebhookChange::RecordAlert(attempt) => Ok(self.record_alert(attempt, clock)),
        }
    }

    fn put(
        &mut self,
        mut webhook: Webhook,
        rotate_secret: bool,
        headers: Option<Headers>,
        wall: u64,
    ) -> Result<Reply, Denial> {
        let known = self.rows.get(&webhook.id);
        if known.is_none() && self.rows.len() >= WEBHOOKS_MAX {
            return Err(Violation::TooManyWebhooks { max: WEBHOOKS_MAX }.into());
        }
        if let Some(known) = known.filter(|_| !rotate_secret) {
            webhook.secret = known.webhook.secret.clone();
        }
        let mut endpoint = known.map(|row| row.endpoint.clone()).unwrap_or_default();
        endpoint.follow_change(known.map(|row| &row.webhook), &webhook, headers, wall);
        if known.is_some_and(|row| row.webhook == webhook && row.endpoint == endpoint) {
            return Ok(Reply::Unchanged);
        }
        if known.is_some_and(|row| row.webhook.shop != webhook.shop) {
            // The webhook now belongs to a different shop, which must not receive deliveries that were meant for the old one.
            self.remove(&webhook.id)?;
        }
        let counts = self.rows.get(&webhook.id).map_or([0; 3], |row| row.counts);
        let alerts = self.rows.get(&webhook.id).map(|row| row.carry_alerts(&webhook, &endpoint)).unwrap_or_default();
        self.rows.insert(webhook.id.clone(), WebhookRow { webhook, counts, endpoint, alerts });
        Ok(Reply::Done)
    }

    fn remove(&mut self, id: &str) -> Result<Reply, Denial> {
        self.find(id)?;
        for number in self.list_delivery_numbers(id, &DeliveryState::ALL) {
            self.take_delivery(id, number);
        }
        self.rows.remove(&id.to_owned());
        Ok(Reply::Done)
    }

    fn redeliver(&mut self, id: &str, number: Option<u64>, wall: u64) -> Result<Reply, Denial> {
        self.find(id)?;
        let numbers = match number {
            Some(number) if self.find_delivery(id, number).is_none() => {
                return Err(Refusal::UnknownDelivery { number }.into());
            }
            Some(number) => vec![number],
            None => self.list_delivery_numbers(id, &[DeliveryState::Pending, DeliveryState::Failed]),
        };
        self.rows.get_mut(&id.to_owned()).expect("it was found above").endpoint.resume();
        // An old alert would report a state that has passed.
        let has_orders = !self.find(id)?.webhook.is_for_alerts();
        for number in numbers.into_iter().filter(|_| has_orders) {
            let Some(delivery) = self.take_delivery(id, number) else { continue };
            self.store_delivery(
                id,
                Delivery { state: DeliveryState::Pending, failures: 0, due_at: 0, ..delivery },
                wall,
            );
        }
        Ok(Reply::Done)
    }

    fn record_delivery(
        &mut self,
        id: &str,
        number: u64,
        attempts: u32,
        (result, retry): (&SendResult, Retry),
        clock: &Clock,
    ) -> Option<Reply> {
        self.find_delivery(id, number).filter(|d| d.state == DeliveryState::Pending && d.attempts == attempts)?;
        let mut delivery = self.take_delivery(id, number)?;
        delivery.record_attempt(result.clone(), clock.now());
        self.rows.get_mut(&id.to_owned())?.endpoint.postpone(&mut delivery, retry, clock.now());
        self.store_delivery(id, delivery, clock.wall());
        Some(Reply::Done)
    }

    fn list_delivery_numbers(&self, id: &str, states: &[DeliveryState]) -> Vec<u64> {
        states.iter().flat_map(|state| self.list_deliveries(id, *state)).map(|d| d.number).collect()
    }

    fn take_delivery(&mut self, id: &str, number: u64) -> Option<Delivery> {
        let key = (id.to_owned(), self.find_delivery(id, number)?.state, number);
        self.rows.get_mut(&key.0)?.counts[key.1 as usize] -= 1;
        self.deliveries.rows.remove(&key)
    }

    fn store_delivery(&mut self, id: &str, delivery: Delivery, wall: u64) {
        let state = delivery.state;
        let Some(row) = self.rows.get_mut(&id.to_owned()) else { return };
        row.counts[state as usize] += 1;
        self.deliveries.rows.insert((id.to_owned(), state, delivery.number), delivery);
        if row.counts[state as usize] > count_max(state) {
            self.evict_delivery(id, state, wall);
        }
    }

    fn evict_delivery(&mut self, id: &str, state: DeliveryState, wall: u64) {
        let oldest = self.list_deliveries(id, state).next().map(|d| d.number);
        let evicted = oldest.and_then(|number| self.take_delivery(id, number));
        if let Some(delivery) = evicted.filter(|_| state == DeliveryState::Pending) {
            let last = SendResult { wall, is_delivered: false, text: Message::from(Detail::QueueFull).store() };
            self.store_delivery(id, Delivery { state: DeliveryState::Failed, last: Some(last), ..delivery }, wall);
        }
    }
}

/// Returns a copy of a stored delivery whose texts are readable.
pub fn render_delivery(stored: &Delivery) -> Delivery {
    let mut delivery = stored.clone();
    let texts = delivery.notice.reason.iter_mut().chain(delivery.last.as_mut().map(|last| &mut last.text));
    texts.for_each(|text| *text = render_text(text));
    delivery
}

fn count_max(state: DeliveryState) -> u64 {
    if state == DeliveryState::Pending { PENDING_MAX } else { LOGGED_MAX }
}

/// Checks that every delivery belongs to a webhook and is included in that webhook's counts.
pub(crate) fn check_deliveries(kitchen: &crate::Kitchen) -> Result<(), String> {
    for WebhookRow { webhook, counts, .. } in kitchen.webhooks.values() {
        let stored =
            DeliveryState::ALL.map(|state| kitchen.webhooks.list_deliveries(&webhook.id, state).count() as u64);
        if stored != *counts {
            return Err(format!("webhook {} counts {counts:?}, but has {stored:?}", webhook.id));
        }
    }
    let counted: u64 = kitchen.webhooks.values().flat_map(|row| row.counts).sum();
    if counted == kitchen.webhooks.deliveries.len() as u64 {
        Ok(())
    } else {
        Err("a delivery has no webhook".to_owned())
    }
}
