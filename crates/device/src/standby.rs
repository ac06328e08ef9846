//! Decides about a device's second connection, which waits on another broker (rule 8). `runtime` switches to it without any delay.
//!
//! The standby publishes nothing, and only the leader's announcements are read from it. A failed leader usually takes its broker with it,
//! so its successor's announcement arrives only here. That is the sign to switch.

use std::collections::BTreeMap;

use brigade_protocol::{Epoch, Millis};

/// Age of the connection in use before a standby is opened. The handshake would otherwise compete with a failover.
pub(crate) const SETTLE_MS: Millis = 500;
/// Range of the pause after a standby has failed. It doubles with each failure.
const RETRY_MS_MIN: Millis = 250;
const RETRY_MS_MAX: Millis = 30_000;
/// A standby that has lasted this long counts as having worked.
const STABLE_MS: Millis = 10_000;
/// Time that the connection in use has to deliver an announcement that the standby has delivered.
const LEAD_MS: Millis = 10;
/// If the connection in use ends this soon after the standby was subscribed, the standby may have displaced it.
pub(crate) const DISPLACEMENT_MS: Millis = 1_000;
/// Time for which two brokers are not used together after such an end, unless the broker has named the cause.
const SEPARATION_MS: Millis = 600_000;

#[derive(Default)]
pub(crate) struct Standby {
    retry_at: Millis,
    failures: u32,
    /// Since when the standby knows of a newer leader than the connection in use.
    ahead_since: Option<Millis>,
    /// Pairs of addresses that lead to one broker, or to one cluster of brokers. It allows only one connection for each client ID.
    shared_until: BTreeMap<[String; 2], Millis>,
}

impl Standby {
    /// Returns the broker to dial now. `others` are the alternatives to `current`, in order of preference.
    pub(crate) fn choose_broker<'a>(&self, current: &str, mut others: Vec<&'a str>, now: Millis) -> Option<&'a str> {
        others.retain(|url| self.shared_until.get(&pair(current, url)).is_none_or(|until| now >= *until));
        let choice = (self.failures as usize).checked_rem(others.len())?;
        (now >= self.retry_at).then(|| others[choice])
    }

    pub(crate) fn note_failure(&mut self, dialled_at: Millis, now: Millis) {
        self.failures = if now >= dialled_at + STABLE_MS { 1 } else { self.failures.saturating_add(1) };
        self.retry_at = now + RETRY_MS_MIN.saturating_mul(2_u64.saturating_pow(self.failures - 1)).min(RETRY_MS_MAX);
        self.ahead_since = None;
    }

    pub(crate) fn note_displacement(&mut self, urls: [&str; 2], is_certain: bool, now: Millis) {
        self.shared_until.insert(pair(urls[0], urls[1]), if is_certain { Millis::MAX } else { now + SEPARATION_MS });
    }

    /// Begins anew, because the device has left its broker.
    pub(crate) fn note_switch(&mut self) {
        *self = Self { shared_until: std::mem::take(&mut self.shared_until), ..Self::default() };
    }

    /// Records the latest leader that each connection has announced.
    pub(crate) fn note_epochs(&mut self, in_use: Epoch, standby: Epoch, now: Millis) {
        self.ahead_since = (standby > in_use).then(|| self.ahead_since.unwrap_or(now));
    }

    /// Returns the time at which the device must follow a leader that it hears only through the standby.
    pub(crate) fn find_switch_time(&self) -> Option<Millis> {
        self.ahead_since.map(|since| since + LEAD_MS)
    }
}

fn pair(one: &str, other: &str) -> [String; 2] {
    [one.min(other), one.max(other)].map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_brokers_are_tried_in_turn_with_growing_pauses() {
        let mut standby = Standby::default();
        let mut now = 0;
        let tries = [(); 10].map(|()| {
            let choose = |at| Some((at, standby.choose_broker("a", vec!["b", "c"], at)?));
            let (at, url) = (now..).find_map(choose).unwrap();
            standby.note_failure(at, at);
            format!("{url}{}", at - std::mem::replace(&mut now, at))
        });
        assert_eq!(tries.join(" "), "b0 c250 b500 c1000 b2000 c4000 b8000 c16000 b30000 c30000");
    }

    #[test]
    fn two_addresses_of_one_broker_are_not_used_together() {
        let mut standby = Standby::default();
        standby.note_displacement(["b", "a"], true, 0);
        standby.note_displacement(["a", "c"], false, 0);
        standby.note_switch();
        assert_eq!([0, SEPARATION_MS].map(|now| standby.choose_broker("a", vec!["b", "c"], now)), [None, Some("c")]);
    }

    #[test]
    fn device_switches_only_while_its_broker_lacks_new_leader() {
        let mut standby = Standby::default();
        let mut note = |(in_use, spare, now)| {
            standby.note_epochs(Epoch(in_use), Epoch(spare), now);
            standby.find_switch_time()
        };
        let notes = [(2, 1, 0), (2, 3, 100), (2, 3, 105), (3, 3, 108)];
        assert_eq!(notes.map(&mut note), [None, Some(110), Some(110), None]);
    }
}
