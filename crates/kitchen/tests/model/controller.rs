//! Models one controller, mirroring `crates/controller/src/leader/`. A deposed leader keeps acting on its stale view until it learns that
//! it has been replaced.

use super::guards::{Bounds, Guards};
use super::kitchen::Kitchen;
use super::state::{ATTEMPTS, Span};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Controller {
    /// Epoch of the controller's tenure, or 0 while it is a follower.
    pub epoch: u8,
    /// Stale view of the kitchen, frozen when the controller was replaced. None while the controller is in charge, because it then reads
    /// the log directly.
    pub view: Option<Kitchen>,
    /// Time since another node was elected. Set only while this controller's quorum lease may still be valid.
    pub replaced: Option<Span>,
    /// For each device, the age of a heartbeat that a confirmation covers, but that has not been answered yet. The confirmation may still
    /// be on its way, or the controller may be paused. The answer can thus leave long after another node's election.
    pub admitted: [Option<Span>; 2],
    /// For each attempt, the time since it was last listed in a lease during this tenure.
    pub named: [Option<Span>; ATTEMPTS],
    /// Devices that receive no leases.
    pub withheld: [bool; 2],
    /// For each device, the pending `JudgeDevice` proposal, if any. It is stored as a copy of the `named` field, taken when the proposal
    /// was made.
    pub judged: [Option<[Option<Span>; ATTEMPTS]>; 2],
    /// Age of the pending `DeadlinesDue` proposal for each device.
    pub overdue: [Option<Span>; 2],
}

impl Controller {
    /// Starts a new tenure, discarding all state from earlier ones.
    pub fn take_charge(&mut self, epoch: u8) {
        *self = Self { epoch, ..Self::default() };
    }

    /// Handles the election of another node. Any of this controller's proposals that have not yet been applied are rejected.
    pub fn replaced(&mut self, kitchen: &Kitchen) {
        self.view = Some(kitchen.as_seen_by_former_leader());
        self.replaced = Some(0);
        (self.judged, self.overdue, self.named) = ([None; 2], [None; 2], [None; ATTEMPTS]);
    }

    /// Advances time by one unit. Heartbeats that can no longer be answered in time are dropped. A former leader is reset once its quorum
    /// lease has expired, because it can no longer send anything new.
    pub fn tick(&mut self, guards: &Guards, bounds: &Bounds) {
        let age = |span: &mut Option<Span>| *span = span.map(|s| (s + 1).min(bounds.proof(guards)));
        let judged = self.judged.iter_mut().flatten().flatten();
        self.named.iter_mut().chain(&mut self.overdue).chain(judged).for_each(age);
        let is_useful = |s: Span| s < bounds.lease || !guards.lease_from_sending;
        self.admitted = self.admitted.map(|sent| sent.map(|s| s + 1).filter(|s| is_useful(*s)));
        self.replaced = self.replaced.map(|s| (s + 1).min(bounds.cover(guards) + 1));
        if !self.quorum_holds(guards, bounds) && self.admitted == [None; 2] && guards.commit_first {
            *self = Self::default();
        }
    }

    /// Returns the kitchen as this controller sees it.
    pub fn sees<'a>(&'a self, kitchen: &'a Kitchen) -> &'a Kitchen {
        self.view.as_ref().unwrap_or(kitchen)
    }

    /// Mirrors `QuorumLease::find_covered_until`: returns true if a heartbeat that arrives now can be covered. A majority confirms only
    /// requests that left before it elected another node. Release 0.5.0 answers a subset of these heartbeats.
    pub fn quorum_holds(&self, guards: &Guards, bounds: &Bounds) -> bool {
        let lasts = self.replaced.is_none_or(|ago| ago <= bounds.cover(guards));
        self.epoch > 0 && (lasts || !guards.quorum_lease)
    }

    /// Mirrors `lease::answer`: returns the attempts that this device is allowed to start now, as a bitmask. Returns None if the device
    /// must not receive a lease.
    pub fn names(&mut self, device: u8, boot: u8, kitchen: &Kitchen, guards: &Guards) -> Option<u8> {
        let view = *self.sees(kitchen);
        let d = usize::from(device);
        if view.devices[d].boot != boot || (self.withheld[d] && guards.withheld) {
            return None;
        }
        let is_overdue = self.overdue[d].is_some() && guards.overdue_unnamed;
        let mut open = 0;
        for (n, attempt) in view.attempts.iter().enumerate().filter_map(|(n, a)| Some((n, a.as_ref()?))) {
            if attempt.device == device && attempt.boot == boot && attempt.is_in_outbox() && !is_overdue {
                open |= 1 << n;
                // Only the controller in charge needs to remember which attempts it has listed in leases.
                self.named[n] = (guards.names_remembered && self.view.is_none()).then_some(0);
            }
        }
        Some(open)
    }

    /// Records that the device is reporting again. Leases resume unless a `JudgeDevice` proposal for the device is still pending.
    pub fn heard(&mut self, device: usize) {
        self.withheld[device] &= self.judged[device].is_some();
    }
}
