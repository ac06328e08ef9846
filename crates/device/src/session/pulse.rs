//! Schedules heartbeats and matches them with the leases sent in response (rules 4 and 8).

use std::collections::VecDeque;

use brigade_protocol::{Heartbeat, Lease, Millis};

use super::lateness::Lateness;

/// Number of recent heartbeats whose send times are kept. A device never sends more heartbeats than this within one lease period.
const REMEMBERED_MAX: usize = 64;
/// The device switches to the next broker after this many consecutive unanswered heartbeats.
const UNANSWERED_MAX: u32 = 3;
/// Longest wait for the answer to the last of these heartbeats.
const LAST_ANSWER_MS: Millis = 400;

/// Tracks sent heartbeats and their responses.
#[derive(Debug, Default)]
pub(super) struct Pulse {
    interval_ms: Millis,
    seq: u64,
    sent: VecDeque<(u64, Millis)>,
    next_at: Millis,
    /// Number of consecutive periodic heartbeats without a response. On-demand heartbeats don't count, because several may be sent within a
    /// millisecond, before the controller has had time to respond.
    unanswered: u32,
    /// Number of further heartbeats that may go unanswered on a new connection, because the last broker's leases were late.
    grace: u32,
    /// Number of periodic heartbeats on this connection since its last usable lease.
    unleased: u32,
    /// True if the latest lease on this connection had expired.
    is_late: bool,
    lateness: Lateness,
    /// Sequence number of the latest answered heartbeat. Leases for earlier heartbeats are stale.
    answered_seq: u64,
    /// Time at which the last usable lease arrived.
    answered_at: Option<Millis>,
}

impl Pulse {
    pub(super) fn new(interval_ms: Millis) -> Self {
        Self { interval_ms, ..Self::default() }
    }

    pub(super) fn interval_ms(&self) -> Millis {
        self.interval_ms
    }

    pub(super) fn answered_at(&self) -> Option<Millis> {
        self.answered_at
    }

    pub(super) fn set_interval(&mut self, interval_ms: Millis) {
        self.interval_ms = interval_ms;
    }

    pub(super) fn set_broker_count(&mut self, count: usize) {
        self.lateness.set_broker_count(count);
    }

    /// Resets the count of unanswered heartbeats for a new connection.
    pub(super) fn connected(&mut self, now: Millis) {
        self.unanswered = 0;
        self.grace = self.lateness.delay_ms().div_ceil(self.interval_ms.max(1)).min(REMEMBERED_MAX as u64) as u32;
        self.unleased = 0;
        self.is_late = false;
        self.next_at = now + self.interval_ms;
    }

    pub(super) fn is_due(&self, now: Millis) -> bool {
        now >= self.next_at
    }

    pub(super) fn next_at(&self) -> Millis {
        self.next_at
    }

    /// Returns true if the device must switch to the next broker, instead of sending the heartbeat that is due.
    pub(super) fn decide_switch(&mut self, now: Millis) -> bool {
        self.is_unanswered() || (self.is_late && self.unleased >= UNANSWERED_MAX && self.lateness.take_move(now))
    }

    fn is_unanswered(&self) -> bool {
        self.unanswered >= UNANSWERED_MAX + self.grace
    }

    /// Returns the next heartbeat, to be sent now.
    pub(super) fn beat(&mut self, now: Millis, boot: u64, rev: u64, up_ms: Millis) -> Heartbeat {
        if self.is_due(now) {
            self.unanswered += 1;
            self.unleased += 1;
            self.next_at =
                now + if self.is_unanswered() { self.interval_ms.min(LAST_ANSWER_MS) } else { self.interval_ms };
        }
        self.seq += 1;
        self.sent.push_back((self.seq, now));
        if self.sent.len() > REMEMBERED_MAX {
            self.sent.pop_front();
        }
        Heartbeat { boot, seq: self.seq, rev, up_ms }
    }

    /// Handles a lease sent in response to a heartbeat. Returns the heartbeat's send time, or None if the lease is stale or has expired.
    pub(super) fn answered(&mut self, now: Millis, lease: &Lease) -> Option<Millis> {
        let (_, sent_at) = *self.sent.iter().find(|(seq, _)| *seq == lease.seq)?;
        if lease.seq < self.answered_seq {
            return None;
        }
        self.answered_seq = lease.seq;
        self.unanswered = 0;
        self.grace = 0;
        self.is_late = now >= sent_at.saturating_add(lease.l_ms);
        if self.is_late {
            self.lateness.note_expired_lease(now, sent_at);
            return None;
        }
        self.lateness.note_usable_lease(now);
        self.unleased = 0;
        self.answered_at = Some(now);
        Some(sent_at)
    }
}
