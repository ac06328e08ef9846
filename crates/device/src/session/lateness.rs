//! Decides when a device leaves a broker whose leases expire on their way (rule 8). `pulse` reports each lease to it.
//!
//! A device can't tell a slow broker from a slow leader. It therefore tries each other broker once, and then stays for a growing time,
//! because a late connection still carries holds and reports.

use brigade_protocol::Millis;

/// Range of the time for which the device stays after it has tried all brokers.
const REST_MS_MIN: Millis = 30_000;
const REST_MS_MAX: Millis = 480_000;

#[derive(Debug, Default)]
pub(super) struct Lateness {
    /// Number of other brokers that the leader has announced.
    alternatives: usize,
    /// Time that the latest lease took, if it had expired. 0 otherwise.
    delay_ms: Millis,
    expired_at: Millis,
    /// Number of brokers left in this round.
    moves: usize,
    rest_ms: Millis,
    rests_until: Millis,
}

impl Lateness {
    pub(super) fn set_broker_count(&mut self, count: usize) {
        self.alternatives = count.saturating_sub(1);
    }

    /// Returns the extra time that the first lease of a new connection may take.
    pub(super) fn delay_ms(&self) -> Millis {
        self.delay_ms
    }

    pub(super) fn note_expired_lease(&mut self, now: Millis, sent_at: Millis) {
        self.delay_ms = now - sent_at;
        self.expired_at = now;
    }

    pub(super) fn note_usable_lease(&mut self, now: Millis) {
        self.delay_ms = 0;
        // A leader that is slow now and then must not cause a new round each time.
        if now >= self.expired_at + REST_MS_MIN {
            *self = Self { alternatives: self.alternatives, ..Self::default() };
        }
    }

    /// Returns true if the device may leave its broker now, and counts that move.
    pub(super) fn take_move(&mut self, now: Millis) -> bool {
        if self.alternatives == 0 || now < self.rests_until {
            return false;
        }
        self.moves += 1;
        if self.moves >= self.alternatives {
            self.moves = 0;
            self.rest_ms = (2 * self.rest_ms).clamp(REST_MS_MIN, REST_MS_MAX);
            self.rests_until = now + self.rest_ms;
        }
        true
    }
}
