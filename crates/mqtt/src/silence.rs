//! Notices a broker that has frozen, or lost its power or its network. Devices and nodes use this.
//!
//! Such a broker closes no connection. The MQTT keep-alive does not reveal it either, because the library postpones its ping at every write.

type Millis = u64;

/// Watches one connection.
#[derive(Debug)]
pub struct Silence {
    probe_after_ms: Millis,
    limit_ms: Millis,
    checked_at: Millis,
    /// Number of responses that the broker had sent at the last check.
    received: u64,
    /// Time since a response was first expected after the broker's last one.
    waited_ms: Option<Millis>,
}

/// The next step for the owner of a silent connection.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Remedy {
    /// Send a packet that the broker must acknowledge.
    Probe,
    /// Close the connection.
    Switch,
}

impl Silence {
    /// The broker is probed after `probe_after_ms` without a response, and then has `probe_ms` for the probe.
    pub fn new(now: Millis, probe_after_ms: Millis, probe_ms: Millis) -> Self {
        Self { probe_after_ms, limit_ms: probe_after_ms + probe_ms, checked_at: now, received: 0, waited_ms: None }
    }

    pub fn expect_response(&mut self) {
        self.waited_ms.get_or_insert(0);
    }

    /// `received` is the number of responses so far. Call this at least three times within `probe_after_ms`. A longer interval
    /// means that this process stood still, and the excess does not count against the broker.
    pub fn check(&mut self, now: Millis, received: u64) -> Option<Remedy> {
        let passed_ms = (now - std::mem::replace(&mut self.checked_at, now)).min(self.probe_after_ms / 3);
        let has_heard = std::mem::replace(&mut self.received, received) != received;
        let before_ms = self.waited_ms.take().filter(|_| !has_heard)?;
        match *self.waited_ms.insert(before_ms + passed_ms) {
            waited_ms if waited_ms >= self.limit_ms => Some(Remedy::Switch),
            waited_ms if waited_ms >= self.probe_after_ms && before_ms < self.probe_after_ms => Some(Remedy::Probe),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends a heartbeat at time 0. Returns the first two remedies with their times.
    fn watch(connect_ms: Millis, checks: impl Iterator<Item = Millis>, packet_at: Millis) -> Vec<(Millis, Remedy)> {
        let mut silence = Silence::new(0, 150, 400 + connect_ms);
        silence.expect_response();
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
