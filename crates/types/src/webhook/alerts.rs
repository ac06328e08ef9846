//! The messages that a receiver of alerts has taken. The kitchen's state machine calls these functions, so any change to their
//! behaviour requires a new rules version.
//!
//! An alert is stored as a `Notice`: `order` is its topic, `status` its type, `reason` its text, and `reference` the state that it reports.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Notice, SendResult, Webhook};

/// Number of failures in a row after which a receiver is reported.
const FAILURES_REPORTED: u32 = 3;

/// The results of the messages to one receiver.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AlertLog {
    /// The state that each topic has reported. None means unknown. A missing topic has reported that all is well, or nothing.
    told: BTreeMap<String, Option<String>>,
    /// True once the receiver has taken a message at its present address.
    pub is_confirmed: bool,
    /// Number of attempts that have failed since the last success.
    pub failures: u32,
    /// The result of the last attempt, if it failed.
    pub failure: String,
}

impl AlertLog {
    /// A failed attempt may have arrived all the same, so the receiver's knowledge is then unknown.
    pub fn record(&mut self, notice: &Notice, result: &SendResult) {
        if result.is_delivered && notice.reference.is_empty() {
            self.told.remove(&notice.order);
        } else {
            self.told.insert(notice.order.clone(), result.is_delivered.then(|| notice.reference.clone()));
        }
        self.is_confirmed |= result.is_delivered;
        self.failures = if result.is_delivered { 0 } else { self.failures.saturating_add(1) };
        self.failure = if result.is_delivered { String::new() } else { result.text.clone() };
    }

    /// Follows a change of the address or the headers, after which the receiver may be another one.
    pub fn doubt(&mut self) {
        *self = Self { told: self.told.keys().map(|topic| (topic.clone(), None)).collect(), ..Self::default() };
    }

    /// Notes that the receiver may have got a message about this topic that is not in the log.
    pub fn doubt_topic(&mut self, topic: &str) {
        self.told.insert(topic.to_owned(), None);
    }

    /// Returns the state that the receiver knows, which is empty if all is well. Returns None if that is unknown.
    pub fn find_told(&self, topic: &str) -> Option<&str> {
        self.told.get(topic).map_or(Some(""), Option::as_deref)
    }

    /// Returns the topics about which the receiver may know of a problem.
    pub fn list_open_topics(&self) -> impl Iterator<Item = &str> {
        self.told.keys().map(String::as_str)
    }

    pub fn is_failing(&self) -> bool {
        self.failures >= FAILURES_REPORTED
    }
}

impl Notice {
    /// No order's ID can begin like a topic.
    pub fn is_alert(&self) -> bool {
        self.order.starts_with('#')
    }
}

impl Webhook {
    /// Returns true if the webhook gets alerts or heartbeats instead of orders.
    pub fn is_for_alerts(&self) -> bool {
        self.shop.as_deref().is_some_and(|shop| shop.starts_with('#'))
    }
}
