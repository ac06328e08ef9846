//! Notices a broker that has frozen, or lost its power or its network (rule 8). Such a broker closes no connection, so the device would
//! otherwise wait for three heartbeats, although a new leader exists after the first.
//!
//! A broker that responds is kept, even if no controller answers. An election therefore makes no device reconnect.

use brigade_protocol::Millis;

/// Time after a heartbeat without any packet from the broker, until the broker is probed.
const PROBE_AFTER_MS: Millis = 150;
/// Time that the broker has for the probe. The time that it took to connect is added, so that a distant broker gets more.
const PROBE_MS: Millis = 400;
/// A longer interval between two checks means that the device itself stood still. The excess does not count against the broker.
const CHECK_MS_MAX: Millis = 50;

/// Watches one connection.
pub(crate) struct Silence {
    limit_ms: Millis,
    checked_at: Millis,
    /// Number of packets that the broker had sent at the last check.
    received: u64,
    /// Time since the first heartbeat after the broker's last packet.
    waited_ms: Option<Millis>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Remedy {
    Probe,
    Switch,
}

impl Silence {
    /// `connect_ms` is the time that it took to connect and subscribe.
    pub fn new(now: Millis, connect_ms: Millis) -> Self {
        Self { limit_ms: PROBE_AFTER_MS + PROBE_MS + connect_ms, checked_at: now, received: 0, waited_ms: None }
    }

    pub fn note_heartbeat(&mut self) {
        self.waited_ms.get_or_insert(0);
    }

    /// `received` is the number of packets that the broker has sent so far.
    pub fn check(&mut self, now: Millis, received: u64) -> Option<Remedy> {
        let passed_ms = (now - std::mem::replace(&mut self.checked_at, now)).min(CHECK_MS_MAX);
        let has_heard = std::mem::replace(&mut self.received, received) != received;
        let before_ms = self.waited_ms.take().filter(|_| !has_heard)?;
        match *self.waited_ms.insert(before_ms + passed_ms) {
            waited_ms if waited_ms >= self.limit_ms => Some(Remedy::Switch),
            waited_ms if waited_ms >= PROBE_AFTER_MS && before_ms < PROBE_AFTER_MS => Some(Remedy::Probe),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends a heartbeat at time 0. Returns the first two remedies with their times.
    fn watch(connect_ms: Millis, checks: impl Iterator<Item = Millis>, packet_at: Millis) -> Vec<(Millis, Remedy)> {
        let mut silence = Silence::new(0, connect_ms);
        silence.note_heartbeat();
        checks.filter_map(|now| Some((now, silence.check(now, u64::from(now >= packet_at))?))).take(2).collect()
    }

    #[test]
    fn only_broker_that_ignores_probe_is_left() {
        let checks = || (0..3_000).step_by(10);
        assert_eq!(watch(0, checks(), 100), []);
        assert_eq!(watch(0, checks(), 500), [(150, Remedy::Probe)]);
        assert_eq!(watch(0, checks(), 9_000), [(150, Remedy::Probe), (550, Remedy::Switch)]);
        assert_eq!(watch(900, checks(), 9_000), [(150, Remedy::Probe), (1_450, Remedy::Switch)]);
    }

    #[test]
    fn pause_of_device_does_not_count_against_broker() {
        let checks = (0..200).chain(5_000..6_000).step_by(10);
        assert_eq!(watch(0, checks, 5_020), [(150, Remedy::Probe)]);
    }
}
