//! The protocol's guards, each of which can be switched off, and the bounds of the search. Switching a guard off tests the model itself:
//! the checker must then find the violation that the guard prevents.

use super::state::Span;

/// Safeguards that prevent a step from running twice. All are enabled in the real protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Guards {
    /// A device refuses messages whose epoch is lower than the highest it has seen (`Session::execute_instruction`, `apply_lease`).
    pub epoch_check: bool,
    /// A device refuses instructions and leases with a different boot ID (`Session::execute_instruction`, `apply_lease`).
    pub boot_check: bool,
    /// A device starts a task only if it is listed in a valid lease (`Tasks::may_start`).
    pub start_lease: bool,
    /// A device counts a lease's duration from the time it sent the heartbeat, not from the time the lease arrived (`Pulse::answered`).
    pub lease_from_sending: bool,
    /// A controller answers only the heartbeats that a majority's confirmation covers (`serve::answer_covered_beats`).
    pub quorum_lease: bool,
    /// A confirmation counts from the time its request left, not from the time its response arrived (`QuorumLease::find_covered_until`).
    pub covers_from_request: bool,
    /// A controller remembers which attempts it has listed in leases (`lease::answer`). `Outcome::NeverNamed` and `Outcome::ByTime` rely on
    /// this record.
    pub names_remembered: bool,
    /// A device that is considered lost receives no lease until it is live again (`Memory::withheld`).
    pub withheld: bool,
    /// Leases do not list overdue attempts (`lease::answer`). The wait that proves that an attempt has ended starts at the entry that marks
    /// the attempt as overdue. A lease granted after that entry must therefore not allow the attempt to start.
    pub overdue_unnamed: bool,
    /// Attempts on a lost device stay UNKNOWN until there is proof that they have ended (`work::doubt::mark_attempt_unknown`).
    pub proof: bool,
    /// If an attempt dates from a previous tenure, the kitchen assumes the worst case: that the attempt was listed in a lease granted at
    /// the very end of that tenure (`work::doubt::mark_attempts_unknown`).
    pub former_names: bool,
    /// The proof deadline includes a safety margin (`work::doubt::proof_by_time`).
    pub margin: bool,
    /// For tasks with `after`, the proof deadline also includes `orphan_ms` (`work::doubt::proof_by_time`).
    pub orphan: bool,
    /// Instructions are sent only after they have been committed and applied.
    pub commit_first: bool,
}

impl Guards {
    /// The real protocol.
    pub const ALL: Self = Self {
        epoch_check: true,
        boot_check: true,
        start_lease: true,
        lease_from_sending: true,
        quorum_lease: true,
        covers_from_request: true,
        names_remembered: true,
        withheld: true,
        overdue_unnamed: true,
        proof: true,
        former_names: true,
        margin: true,
        orphan: true,
        commit_first: true,
    };
}

/// Protocol durations, in ticks, and search limits.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// Duration of a lease: `l_ms`.
    pub lease: Span,
    /// Watchdog limit of a task: `max_ms`.
    pub max: Span,
    /// Maximum election timeout: how long a former leader can still believe that it has a quorum.
    pub margin: Span,
    /// `orphan_ms` for tasks with `after`; 0 if there are none.
    pub orphan: Span,
    /// Longest time that a majority's response may take. It is longer than `margin`, which allows for no delay.
    pub delay: Span,
    /// Maximum number of tenures.
    pub tenures: u8,
    /// Maximum number of reboots across all devices.
    pub reboots: u8,
}

impl Bounds {
    /// Returns how long to wait before `Outcome::ByTime` applies: lease + watchdog + margin, plus `orphan_ms` for tasks with `after`. The
    /// wait is measured from the last lease that listed the attempt.
    pub fn proof(&self, guards: &Guards) -> Span {
        let margin = if guards.margin { self.margin } else { 0 };
        let orphan = if guards.orphan { self.orphan } else { 0 };
        self.lease + self.max + margin + orphan
    }

    /// Returns how long after another node's election a heartbeat may arrive, and still be covered by a former leader's confirmation.
    pub fn cover(&self, guards: &Guards) -> Span {
        self.margin + if guards.covers_from_request { 0 } else { self.delay }
    }

    /// Returns the length of the period in which a lease allows a task to start. The period begins with the heartbeat that requested the
    /// lease.
    pub fn start(&self) -> Span {
        self.lease + self.orphan
    }
}
