//! The state of a webhook's receiver: the headers that it requires, the secret that it may still use, and whether it takes messages.
//! The kitchen's state machine calls these functions, so any change to their behaviour requires a new rules version.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Delivery, Secret, Webhook};
use crate::Millis;

/// Time for which messages are also signed with a replaced secret.
const OVERLAP_MS: u64 = 24 * 3_600_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Endpoint {
    pub headers: Headers,
    /// The replaced secret, and the wall-clock time until which it is used.
    pub old_secret: Option<(Secret, u64)>,
    /// True after the receiver has answered 410 Gone.
    pub is_disabled: bool,
    /// The end of the receiver's `Retry-After`, on the clock of `Delivery::due_at`.
    pub paused_until: Millis,
}

/// Extra request headers, by name. The values are omitted from `Debug` output.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Headers(pub BTreeMap<String, String>);

impl fmt::Debug for Headers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

/// When to try again after a failed attempt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retry {
    /// Random percentage by which the pause is lengthened, so that retries don't arrive all at once.
    pub jitter_pct: u8,
    /// The receiver's `Retry-After`, or 0.
    pub after_ms: Millis,
    /// True if the receiver has answered 410 Gone.
    pub is_gone: bool,
}

impl Endpoint {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub fn takes_messages(&self, now: Millis) -> bool {
        !self.is_disabled && self.paused_until <= now
    }

    pub fn resume(&mut self) {
        (self.is_disabled, self.paused_until) = (false, 0);
    }

    /// Follows a change of the webhook. Without new headers, the old ones stay, but they are never sent to another URL.
    pub fn follow_change(&mut self, before: Option<&Webhook>, after: &Webhook, headers: Option<Headers>, wall: u64) {
        let kept = before.filter(|before| before.url == after.url).map(|_| self.headers.clone());
        self.headers = headers.or(kept).unwrap_or_default();
        if let Some(before) = before.filter(|before| before.secret != after.secret) {
            self.old_secret = Some((before.secret.clone(), wall.saturating_add(OVERLAP_MS)));
        }
        self.resume();
    }

    /// Postpones a delivery that `Delivery::record_attempt` has scheduled. `Retry-After` and 410 also hold back all other deliveries.
    pub fn postpone(&mut self, delivery: &mut Delivery, retry: Retry, now: Millis) {
        let pause_ms = delivery.due_at.saturating_sub(now).max(retry.after_ms);
        delivery.due_at = now.saturating_add(pause_ms.saturating_mul(100 + u64::from(retry.jitter_pct)) / 100);
        self.is_disabled |= retry.is_gone;
        if retry.after_ms > 0 {
            self.paused_until = self.paused_until.max(now.saturating_add(retry.after_ms));
        }
    }
}
