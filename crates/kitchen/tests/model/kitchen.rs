//! Models the replicated state machine in `crates/kitchen/src/` for a single step of one pizza. Replicas that have applied the same entries
//! have made the same decisions.

use super::device::TaskState;
use super::guards::{Bounds, Guards};
use super::state::{ATTEMPTS, BOTH, Span};

/// The replicated state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Kitchen {
    /// Current epoch.
    pub epoch: u8,
    /// Age of the current epoch.
    pub since: Span,
    /// Attempts, in the order in which they were opened.
    pub attempts: [Option<Attempt>; ATTEMPTS],
    pub devices: [Known; 2],
}

/// The kitchen's record of a device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Known {
    pub boot: u8,
    pub rev: u8,
    /// True if the device is LOST or STUCK, in which case it receives no new work.
    pub is_lost: bool,
}

/// One attempt at the step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Attempt {
    pub device: u8,
    pub boot: u8,
    pub epoch: u8,
    pub state: AttemptState,
    /// Time until the attempt is proven to have ended, if its state is UNKNOWN.
    pub proof_in: Span,
    /// True if the outbox contains the attempt's cancel instruction instead of its start instruction.
    pub is_cancelled: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum AttemptState {
    Planned,
    Accepted,
    Running,
    Unknown,
    Over(Outcome),
}

/// Proof that an attempt has ended. The letters (a) to (d) refer to the first four kinds of proof listed in `work::doubt`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// (a) The device reported success.
    Succeeded,
    /// (a) The device reported a failure.
    Failed,
    /// (b) The device reported that the attempt was cancelled, refused or expired.
    NotStarted,
    /// (b) The device has rebooted.
    Rebooted,
    /// (c) No lease ever listed the attempt.
    NeverNamed,
    /// (d) Enough time has passed.
    ByTime,
    /// No proof. Only possible if the `proof` guard is disabled.
    Guessed,
}

impl Attempt {
    pub fn is_over(&self) -> bool {
        matches!(self.state, AttemptState::Over(_))
    }

    /// Returns true if the attempt's start instruction is in the outbox. The instruction can then be sent and listed in leases.
    pub fn is_in_outbox(&self) -> bool {
        !self.is_cancelled && !matches!(self.state, AttemptState::Unknown | AttemptState::Over(_))
    }

    /// Mirrors `end_attempt`. Clears unused fields, so that equivalent states compare equal.
    fn end(&mut self, outcome: Outcome) {
        let state = AttemptState::Over(outcome);
        *self = Self { device: self.device, boot: 0, epoch: 0, state, proof_in: 0, is_cancelled: false };
    }
}

impl Kitchen {
    /// Creates a kitchen whose first leader has been in charge for a long time.
    pub fn new() -> Self {
        Self { epoch: 1, since: Span::MAX, attempts: [None; ATTEMPTS], devices: [Known::default(); 2] }
    }

    /// Returns the node in charge. The two nodes take turns, starting with node 0.
    pub fn node(&self) -> u8 {
        (self.epoch + 1) % 2
    }

    /// Mirrors `take_charge`: begins the next epoch.
    pub fn take_charge(&mut self) {
        self.epoch += 1;
        self.since = 0;
    }

    /// Advances time by one unit. Once the epoch is old enough to prove that an attempt has ended, its exact age is no longer tracked.
    pub fn tick(&mut self, guards: &Guards, bounds: &Bounds) {
        self.since = self.since.saturating_add(1);
        if self.since >= bounds.proof(guards) {
            self.since = Span::MAX;
        }
        for attempt in self.attempts.iter_mut().flatten() {
            attempt.proof_in = attempt.proof_in.saturating_sub(1);
        }
    }

    /// Returns the outdated copy of the state that a deposed leader still has. That leader uses only the outbox, so the timers are cleared.
    pub fn as_seen_by_former_leader(mut self) -> Self {
        self.since = 0;
        self.attempts.iter_mut().flatten().for_each(|attempt| attempt.proof_in = 0);
        self
    }

    /// Returns the devices on which the next attempt may be opened. Returns no devices if an earlier attempt is still open or has
    /// succeeded.
    pub fn openings(&self) -> impl Iterator<Item = u8> + use<> {
        let open = |a: &Attempt| !a.is_over() || a.state == AttemptState::Over(Outcome::Succeeded);
        let is_wanted = self.attempts.iter().any(Option::is_none) && !self.attempts.iter().flatten().any(open);
        // The two robots are identical, so the first attempt always runs on the first robot. This halves the number of states.
        let is_first = self.attempts[0].is_none();
        let devices = self.devices;
        BOTH.into_iter().filter(move |d| is_wanted && !devices[usize::from(*d)].is_lost && !(is_first && *d == 1))
    }

    /// Mirrors `open_attempt`: opens an attempt and queues its start instruction, which is addressed to the device's current boot ID.
    pub fn open_attempt(&mut self, device: u8) {
        let (boot, epoch) = (self.devices[usize::from(device)].boot, self.epoch);
        let state = AttemptState::Planned;
        let free = self.attempts.iter_mut().find(|a| a.is_none()).expect("the caller has checked `openings`");
        *free = Some(Attempt { device, boot, epoch, state, proof_in: 0, is_cancelled: false });
    }

    /// Returns the attempts on a device that have not ended.
    pub fn open_on(&mut self, device: u8) -> impl Iterator<Item = (usize, &mut Attempt)> {
        let open = self.attempts.iter_mut().enumerate().filter_map(|(n, a)| Some((n, a.as_mut()?)));
        open.filter(move |(_, a)| a.device == device && !a.is_over())
    }

    /// Mirrors `record_report`: ignores older revisions. A new boot ID ends all attempts from the previous boot.
    pub fn record_report(&mut self, device: u8, boot: u8, rev: u8, tasks: &[TaskState; ATTEMPTS]) {
        let known = &mut self.devices[usize::from(device)];
        let is_news = boot > known.boot || rev > known.rev || (rev == known.rev && known.is_lost);
        if boot < known.boot || !is_news {
            return;
        }
        let rebooted = boot > known.boot;
        *known = Known { boot, rev, is_lost: false };
        for (n, attempt) in self.open_on(device) {
            if rebooted {
                attempt.end(Outcome::Rebooted);
            } else {
                attempt.merge(tasks[n]);
            }
        }
    }

    /// Mirrors `handle_lost_device` and `handle_stuck_device`: marks the device's attempts as UNKNOWN. If the kitchen knows that no lease has ever listed
    /// an attempt, that attempt is ended instead.
    pub fn mark_attempts_unknown(
        &mut self,
        device: u8,
        named: [Option<Span>; ATTEMPTS],
        guards: &Guards,
        bounds: &Bounds,
    ) {
        let (epoch, since) = (self.epoch, self.since);
        self.devices[usize::from(device)].is_lost = true;
        for (n, attempt) in self.open_on(device) {
            let of_this_tenure = attempt.epoch == epoch || !guards.former_names;
            if !guards.proof {
                attempt.end(Outcome::Guessed);
            } else if attempt.state == AttemptState::Planned && of_this_tenure && named[n].is_none() {
                attempt.end(Outcome::NeverNamed);
            } else {
                attempt.state = AttemptState::Unknown;
                attempt.proof_in = bounds.proof(guards).saturating_sub(named[n].unwrap_or(since).min(since));
            }
        }
    }

    /// Mirrors `proven_by_time`: ends an attempt once enough time has passed to prove that it is no longer running.
    pub fn prove(&mut self) {
        let due = |a: &&mut Attempt| a.state == AttemptState::Unknown && a.proof_in == 0;
        if let Some(attempt) = self.attempts.iter_mut().flatten().find(due) {
            attempt.end(Outcome::ByTime);
        }
    }
}

impl Attempt {
    /// Mirrors `merge_task` and `merge_missing`.
    fn merge(&mut self, task: TaskState) {
        match (task, self.state) {
            (TaskState::Waiting, AttemptState::Planned) => self.state = AttemptState::Accepted,
            (TaskState::Missing | TaskState::Waiting, AttemptState::Unknown) => self.is_cancelled = true,
            (TaskState::Missing, AttemptState::Accepted | AttemptState::Running) => self.end(Outcome::Failed),
            (TaskState::Missing | TaskState::Waiting, _) => {}
            (TaskState::Running, _) => {
                self.state = AttemptState::Running;
                self.proof_in = 0;
            }
            (TaskState::Finished, _) => self.end(Outcome::Succeeded),
            (TaskState::Failed, _) => self.end(Outcome::Failed),
            (TaskState::NotStarted, _) => self.end(Outcome::NotStarted),
        }
    }
}
