//! Model of a robot with one lane, based on `crates/device/src/session/`. The robot accepts, refuses, starts and ends tasks.

use super::bus::{Lease, Op};
use super::guards::{Bounds, Guards};
use super::state::{ATTEMPTS, Record, Span};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Device {
    pub boot: u8,
    /// Highest epoch seen in any message.
    pub fence: u8,
    /// Age of the most recent heartbeat that a controller has answered. None once that heartbeat is too old to affect the device's
    /// behaviour.
    pub answered: Option<Span>,
    pub tasks: [Task; ATTEMPTS],
}

/// The device's task for one attempt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Task {
    pub state: TaskState,
    /// The most recent lease, if it listed this task.
    pub named: Option<Named>,
    /// How long the task has been running.
    pub runs: Span,
}

/// The lease details that are stored with a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Named {
    pub epoch: u8,
    /// Age of the heartbeat for which the lease was granted.
    pub sent: Span,
    /// Age of the lease, as measured by the device. If the `lease_from_sending` guard is enabled, the age is measured from when the
    /// heartbeat was sent; otherwise, from when the lease arrived.
    pub lasts: Span,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TaskState {
    #[default]
    Missing,
    Waiting,
    Running,
    Finished,
    Failed,
    /// Refused, expired, or cancelled before it started.
    NotStarted,
}

impl TaskState {
    pub fn is_over(self) -> bool {
        matches!(self, Self::Finished | Self::Failed | Self::NotStarted)
    }
}

impl Task {
    pub fn is_open(&self) -> bool {
        matches!(self.state, TaskState::Waiting | TaskState::Running)
    }
}

impl Device {
    /// Creates a device that has seen the first epoch and received nothing else.
    pub fn new() -> Self {
        Self { boot: 0, fence: 1, answered: None, tasks: [Task::default(); ATTEMPTS] }
    }

    /// Handles an instruction, as `execute_instruction` does in the real device session. Returns true if a task changed.
    pub fn obey(&mut self, epoch: u8, boot: u8, attempt: usize, op: Op, guards: &Guards) -> bool {
        self.handle_epoch(epoch, guards);
        if boot != self.boot && guards.boot_check {
            return false;
        }
        if epoch < self.fence && guards.epoch_check {
            return false;
        }
        let is_busy = self.tasks.iter().any(Task::is_open);
        let task = &mut self.tasks[attempt];
        let state = match (op, task.state) {
            (Op::Start, TaskState::Missing) if is_busy => TaskState::NotStarted,
            (Op::Start, TaskState::Missing) => TaskState::Waiting,
            // If the task has not started yet, cancelling it prevents it from ever starting. This holds even if the cancellation arrives
            // before the start instruction.
            (Op::Cancel, TaskState::Missing | TaskState::Waiting) => TaskState::NotStarted,
            (Op::Cancel, TaskState::Running) => TaskState::Failed,
            (Op::Start | Op::Cancel, known) => known,
        };
        self.change(attempt, state)
    }

    /// Mirrors `apply_lease`: allows the listed tasks to start until the lease expires, and revokes that permission for all others.
    pub fn take_lease(&mut self, lease: &Lease, guards: &Guards, bounds: &Bounds) {
        self.handle_epoch(lease.epoch, guards);
        let is_ours = lease.boot == self.boot || !guards.boot_check;
        let is_stale = lease.epoch < self.fence && guards.epoch_check;
        if !is_ours || is_stale || self.answered.is_some_and(|answered| lease.sent > answered) {
            return;
        }
        self.answered = Some(lease.sent);
        let lasts = if guards.lease_from_sending { lease.sent } else { 0 };
        if lasts >= bounds.lease {
            return;
        }
        let named = Named { epoch: lease.epoch, sent: lease.sent, lasts };
        for (n, task) in self.tasks.iter_mut().enumerate().filter(|(_, t)| t.state == TaskState::Waiting) {
            task.named = (lease.open & (1 << n) != 0).then_some(named);
        }
    }

    /// Handles the epoch in a message. A higher epoch invalidates all leases from earlier epochs.
    pub fn handle_epoch(&mut self, epoch: u8, guards: &Guards) {
        if epoch > self.fence {
            self.fence = epoch;
            for task in self.tasks.iter_mut().filter(|_| guards.epoch_check) {
                task.named = None;
            }
        }
    }

    /// Mirrors `may_start`: returns true if the task is waiting, a valid lease lists it, and no other task is running.
    pub fn may_start(&self, attempt: usize, guards: &Guards, bounds: &Bounds) -> bool {
        let task = &self.tasks[attempt];
        let lasts = |n: Named| n.lasts < bounds.start();
        let is_moving = self.tasks.iter().any(|t| t.state == TaskState::Running);
        let is_named = task.named.is_some_and(lasts) || !guards.start_lease;
        task.state == TaskState::Waiting && is_named && !is_moving
    }

    /// Starts a task and records any violations, regardless of which guards are enabled.
    pub fn start(&mut self, attempt: usize, record: &mut Record, bounds: &Bounds) {
        let named = self.tasks[attempt].named;
        let is_leased = |n: Named| n.epoch == self.fence && n.sent < bounds.start();
        record.starts[attempt] += 1;
        record.below_fence |= named.is_some_and(|n| n.epoch < self.fence);
        record.unleased |= !named.is_some_and(is_leased);
        self.change(attempt, TaskState::Running);
    }

    /// Advances time by one unit. Leases expire, and the watchdog stops any task that has been running for `max_ms`.
    pub fn tick(&mut self, guards: &Guards, bounds: &Bounds) {
        self.answered = self.answered.map(|s| s + 1).filter(|s| *s < bounds.lease || !guards.lease_from_sending);
        for task in &mut self.tasks {
            let older = task.named.map(|n| Named { sent: (n.sent + 1).min(bounds.start()), lasts: n.lasts + 1, ..n });
            task.named = older.filter(|n| n.lasts < bounds.start());
            task.runs += u8::from(task.state == TaskState::Running);
        }
        let late = |t: &Task| t.runs >= bounds.max;
        if let Some(attempt) = self.tasks.iter().position(late) {
            self.change(attempt, TaskState::Failed);
        }
    }

    /// Sets a task's state and clears unused fields, so that equivalent states compare equal.
    pub fn change(&mut self, attempt: usize, state: TaskState) -> bool {
        let task = &mut self.tasks[attempt];
        if task.state == state {
            return false;
        }
        *task = Task { state, ..Task::default() };
        true
    }

    /// Reboots the device. It loses its state, and all motion stops.
    pub fn reboot(&mut self) {
        *self = Self { boot: self.boot + 1, ..Self::new() };
    }

    /// Returns the revision of the device's state. It increases whenever a task changes.
    pub fn rev(&self) -> u8 {
        let steps = |task: &Task| match task.state {
            TaskState::Missing => 0,
            TaskState::Waiting => 1,
            TaskState::Running => 2,
            TaskState::Finished | TaskState::Failed | TaskState::NotStarted => 3,
        };
        self.tasks.iter().map(steps).sum()
    }

    /// Returns the states of the tasks, as the device reports them.
    pub fn report(&self) -> [TaskState; ATTEMPTS] {
        self.tasks.map(|task| task.state)
    }
}
