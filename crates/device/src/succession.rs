//! Notices a broker on which no successor follows a leader that has resigned (rule 8). `runtime` then switches to another broker.
//!
//! A leader often resigns because its machine has a bad link, and the broker on that machine has the same link.

use brigade_protocol::{Epoch, Leader, LeaderState, Millis, decode};

/// Time for the successor's first lease. A handover normally takes a tenth of this.
const LEASE_MS: Millis = 600;

/// Time after a switch in which resignations are ignored. If leaders keep resigning, all machines are overloaded, and reconnecting would
/// only add work.
const REST_MS: Millis = 30_000;

#[derive(Default)]
pub(crate) struct Succession {
    resigned_at: Option<Millis>,
    rests_until: Millis,
}

impl Succession {
    /// Handles a leader message that is not a retained one. `fence` is the highest epoch seen.
    pub(crate) fn note_announcement(&mut self, now: Millis, payload: &[u8], fence: Epoch) {
        // A message with epoch 0 is a new cluster's probe.
        let is_current = |leader: &Leader| leader.epoch == fence && fence != Epoch(0);
        if decode::<Leader>(payload).is_ok_and(|leader| leader.st == LeaderState::Down && is_current(&leader)) {
            self.resigned_at = Some(now);
        }
    }

    pub(crate) fn note_lease(&mut self) {
        self.resigned_at = None;
    }

    pub(crate) fn note_switch(&mut self, now: Millis) {
        if self.is_overdue(now) {
            self.rests_until = now + REST_MS;
        }
        self.resigned_at = None;
    }

    pub(crate) fn is_overdue(&self, now: Millis) -> bool {
        self.resigned_at.is_some_and(|at| at >= self.rests_until && now >= at + LEASE_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_resignations_cause_one_switch() {
        let mut succession = Succession::default();
        let switches = [0, 5_000, 40_000].map(|at| {
            succession.resigned_at = Some(at);
            let is_overdue = succession.is_overdue(at + LEASE_MS);
            succession.note_switch(at + LEASE_MS);
            is_overdue
        });
        assert_eq!(switches, [true, false, true]);
    }

    #[test]
    fn only_resignation_of_current_leader_starts_the_wait() {
        let announce = |epoch, st| {
            let leader = Leader { epoch: Epoch(epoch), node: 1, st, brokers: Vec::new() };
            let mut succession = Succession::default();
            succession.note_announcement(0, &brigade_protocol::encode(&leader), Epoch(7));
            succession
        };
        assert!(!announce(6, LeaderState::Down).is_overdue(900) && !announce(7, LeaderState::Up).is_overdue(900));
        let mut succession = announce(7, LeaderState::Down);
        assert_eq!([599, 600].map(|now| succession.is_overdue(now)), [false, true]);
        succession.note_lease();
        assert!(!succession.is_overdue(900));
    }
}
