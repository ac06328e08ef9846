//! Tracks a device's tasks from acceptance to acknowledgement (rules 3, 4, 6, 7, 8, 9).

use std::collections::BTreeMap;

use super::super::firmware::{End, Status};
use super::shown::OpenTask;
use super::task::{Task, fits};
use brigade_protocol::{
    Act, Action, After, Attempt, Facts, Hold, Id, InstructionId, Lane, Lease, Millis, Photo, TaskLine, TaskStart,
    TaskState,
};

/// Maximum number of ended but unacknowledged tasks per lane (rule 7). The same limit applies to the number of open tasks per lane, and to
/// the number of instruction IDs per task.
pub(super) const UNACKNOWLEDGED_MAX: usize = 8;
/// Maximum number of tasks a device remembers. This limits the size of `state`.
pub(super) const TASKS_MAX: usize = 64;
/// Progress is reported in steps of this size, in percent.
const PROGRESS_STEP: u8 = 10;

/// Summary of a task that has just ended.
#[derive(Debug)]
pub(super) struct Ended {
    pub(super) task: Id,
    pub(super) action: Option<Action>,
    pub(super) lane: Lane,
    pub(super) state: TaskState,
    pub(super) window_ms: Millis,
}

/// State of a task at the time of a cancellation request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Found {
    /// The attempt is unknown.
    Unknown,
    /// The task was waiting, and has been cancelled.
    Waiting,
    Running(Option<Act>),
    /// The task had already ended.
    Over,
}

/// The tasks of a device, in the order in which they were accepted.
#[derive(Debug)]
pub(super) struct Tasks {
    tasks: Vec<Task>,
    is_oven: bool,
    /// ID of the pizza in each oven slot. The ID comes from the bake task, because the oven's sensor can't identify pizzas.
    names: BTreeMap<Lane, Id>,
    occupied: Vec<Lane>,
}

impl Tasks {
    pub(super) fn new(is_oven: bool, holds: &[Hold]) -> Self {
        let occupied = holds.iter().map(|hold| hold.lane).collect();
        Self { tasks: Vec::new(), is_oven, names: BTreeMap::new(), occupied }
    }

    /// Accepts a task. The caller must have checked that the task is acceptable.
    pub(super) fn accept(
        &mut self,
        now: Millis,
        id: InstructionId,
        order: TaskStart,
        within_ms: Millis,
        max_ms: Millis,
    ) {
        let is_loaded = match order.after {
            Some(After::Event { lane, .. }) => self.occupied.contains(&lane),
            Some(After::Delay { .. }) | None => true,
        };
        if is_loaded && self.is_oven {
            self.names.insert(order.lane, order.pizza.clone());
        }
        let task = Task::waiting(now, id, order, within_ms, max_ms);
        self.tasks.push(Task { is_loaded, ..task });
    }

    /// Records an attempt as cancelled, so that it never starts. Used when the cancellation arrives before the start instruction.
    pub(super) fn accept_cancelled(&mut self, now: Millis, id: InstructionId, attempt: Attempt) {
        self.tasks.push(Task::named(now, id, attempt, TaskState::Cancelled));
    }

    /// Returns true if this attempt is known. If so, also associates instruction `id` with the attempt's task.
    pub(super) fn is_known(&mut self, id: InstructionId, attempt: &Attempt) -> bool {
        let Some(task) = self.tasks.iter_mut().find(|task| task.attempt == *attempt) else { return false };
        if !task.ids.contains(&id) && task.ids.len() < UNACKNOWLEDGED_MAX {
            task.ids.push(id);
        }
        true
    }

    /// Returns true if any known task was requested by this instruction.
    pub(super) fn knows(&self, id: InstructionId) -> bool {
        self.tasks.iter().any(|task| task.ids.contains(&id))
    }

    /// Cancels the task if it is waiting. Returns its previous state.
    pub(super) fn cancel(&mut self, attempt: &Attempt) -> Found {
        let Some(task) = self.tasks.iter_mut().find(|task| task.attempt == *attempt) else { return Found::Unknown };
        match task.state {
            TaskState::Waiting => {
                task.state = TaskState::Cancelled;
                Found::Waiting
            }
            TaskState::Running | TaskState::Paused => {
                Found::Running(task.order.as_ref().map(|order| order.act.clone()))
            }
            TaskState::Finished | TaskState::Failed | TaskState::Cancelled | TaskState::Expired => Found::Over,
        }
    }

    /// Forgets an ended task. Returns the instructions that requested it, or None if there is no such task.
    pub(super) fn acknowledge(&mut self, attempt: &Attempt) -> Option<Vec<InstructionId>> {
        let at = self.tasks.iter().position(|task| task.attempt == *attempt && task.state.is_over())?;
        Some(self.tasks.remove(at).ids)
    }

    /// Returns true while a task is waiting, running or paused.
    pub(super) fn is_active(&self) -> bool {
        self.tasks.iter().any(|task| !task.state.is_over())
    }

    /// Returns true while a task is running.
    pub(super) fn is_moving(&self) -> bool {
        self.tasks.iter().any(|task| task.state == TaskState::Running)
    }

    pub(super) fn list_running(&self) -> impl Iterator<Item = Attempt> {
        self.tasks.iter().filter(|task| task.state == TaskState::Running).map(|task| task.attempt.clone())
    }

    /// Returns true if this lane has a task that is waiting, running or paused.
    pub(super) fn is_busy(&self, lane: Lane) -> bool {
        self.tasks.iter().any(|task| task.lane() == Some(lane) && !task.state.is_over())
    }

    /// Returns true if the lane or the device has reached its maximum number of tasks (rule 7).
    pub(super) fn is_full(&self, lane: Lane) -> bool {
        let of_lane = |is_over: bool| {
            self.tasks.iter().filter(|task| task.lane() == Some(lane) && task.state.is_over() == is_over).count()
        };
        of_lane(true) >= UNACKNOWLEDGED_MAX || of_lane(false) >= UNACKNOWLEDGED_MAX || self.is_full_device()
    }

    /// Returns true if the device has reached its maximum number of tasks.
    pub(super) fn is_full_device(&self) -> bool {
        self.tasks.len() >= TASKS_MAX
    }

    /// Applies a lease. A waiting task may start only if the lease lists it, and only until the lease expires. Returns true if any waiting
    /// task is not listed.
    pub(super) fn apply_lease(&mut self, lease: &Lease, sent_at: Millis) -> bool {
        let mut left_out = false;
        for task in self.tasks.iter_mut().filter(|task| task.state == TaskState::Waiting) {
            let is_named = task.ids.iter().any(|id| lease.open.contains(id));
            task.named_until = is_named.then(|| sent_at.saturating_add(lease.l_ms));
            left_out |= !is_named;
        }
        left_out
    }

    /// Invalidates all leases, because a higher epoch has been seen.
    pub(super) fn forget_leases(&mut self) {
        for task in &mut self.tasks {
            task.named_until = None;
        }
    }

    /// Starts the first task that may start now, if any.
    pub(super) fn start_next(&mut self, now: Millis, facts: &Facts, status: &Status) -> Option<TaskStart> {
        let holds = self.named(&status.holds);
        let is_begun = |task: &Task| status.begins.as_ref().is_none_or(|begun| begun.contains(&task.attempt));
        let may = |task: &Task| is_begun(task) && self.may_start(task, now, facts, &holds);
        let at = self.tasks.iter().position(may)?;
        let task = &mut self.tasks[at];
        task.state = TaskState::Running;
        task.began_at = Some(now);
        task.pct = Some(0);
        task.order.clone()
    }

    fn may_start(&self, task: &Task, now: Millis, facts: &Facts, holds: &[Hold]) -> bool {
        let Some(order) = task.order.as_ref().filter(|_| task.state == TaskState::Waiting) else { return false };
        // Rule 8: a task with an `after` condition has a grace period of `orphan_ms` in which it may still start after its lease expires.
        // Other tasks have no grace period.
        let grace_ms = if order.after.is_some() { facts.orphan_ms } else { 0 };
        let is_named = task.named_until.is_some_and(|until| now < until.saturating_add(grace_ms));
        let lane_moves = |other: &Task| {
            let is_moving = matches!(other.state, TaskState::Running | TaskState::Paused);
            other.lane() == Some(order.lane) && is_moving
        };
        is_named && task.is_due(now) && !self.tasks.iter().any(lane_moves) && fits(facts, order, holds)
    }

    /// Marks tasks that have not started in time as expired, and returns them.
    pub(super) fn expire(&mut self, now: Millis) -> Vec<Attempt> {
        let is_late = |task: &&mut Task| task.state == TaskState::Waiting && now >= task.expires_at;
        let expire = |task: &mut Task| {
            task.state = TaskState::Expired;
            task.attempt.clone()
        };
        self.tasks.iter_mut().filter(is_late).map(expire).collect()
    }

    /// Fails the tasks that have exceeded their time limit, and returns them (rule 9). Bakes are exempt.
    pub(super) fn watch(&mut self, now: Millis) -> Vec<Attempt> {
        let is_late = |task: &&mut Task| task.watchdog_at().is_some_and(|at| now >= at);
        let fail = |task: &mut Task| {
            task.state = TaskState::Failed;
            task.code = "WATCHDOG".to_owned();
            task.detail = format!("still running after {} ms", task.max_ms);
            task.ended_at = Some(now);
            task.attempt.clone()
        };
        self.tasks.iter_mut().filter(is_late).map(fail).collect()
    }

    pub(super) fn next_watchdog(&self) -> Option<Millis> {
        self.tasks.iter().filter_map(Task::watchdog_at).min()
    }

    /// Returns the time at which the next waiting task expires or becomes due.
    pub(super) fn next_due(&self, now: Millis) -> Option<Millis> {
        let waiting = self.tasks.iter().filter(|task| task.state == TaskState::Waiting);
        // Skip start times that have already passed. If such a task has not started, it is waiting for a message or for its lane, so a
        // timer would not help.
        let due_at = |task: &Task| task.delayed_until().filter(|at| *at > now);
        waiting.flat_map(|task| [Some(task.expires_at), due_at(task)]).flatten().min()
    }

    /// Records a task's progress. Returns true if the progress has reached the next reporting step and must be published.
    pub(super) fn progress(&mut self, attempt: &Attempt, pct: u8) -> bool {
        let running = self.tasks.iter_mut().find(|task| task.attempt == *attempt && !task.state.is_over());
        let Some(task) = running else { return false };
        let step = pct.min(100) / PROGRESS_STEP * PROGRESS_STEP;
        let is_further = task.pct.is_none_or(|before| step > before);
        if is_further {
            task.pct = Some(step);
        }
        is_further
    }

    pub(super) fn attach_photo(&mut self, attempt: &Attempt, photo: Photo) {
        if let Some(task) = self.tasks.iter_mut().find(|task| task.attempt == *attempt && !task.state.is_over()) {
            task.photo = Some(photo).filter(Photo::is_valid);
        }
    }

    /// Ends a task. Returns None if the task had already ended, because tasks never return to an earlier state (rule 6).
    pub(super) fn end(&mut self, now: Millis, attempt: &Attempt, end: End) -> Option<Ended> {
        let is_running = |task: &&mut Task| matches!(task.state, TaskState::Running | TaskState::Paused);
        let task = self.tasks.iter_mut().filter(is_running).find(|task| task.attempt == *attempt)?;
        (task.state, task.code, task.detail, task.temp_dc) = match end {
            End::Finished { code, temp_dc } => (TaskState::Finished, code, String::new(), temp_dc),
            End::Failed { code, detail } => (TaskState::Failed, code, detail, None),
            End::Cancelled => (TaskState::Cancelled, String::new(), String::new(), None),
        };
        task.ended_at = Some(now);
        if task.state == TaskState::Finished {
            task.pct = Some(100);
        }
        let window_ms = task.order.as_ref().and_then(|order| order.params.window_ms).unwrap_or(0);
        let (action, lane) = (task.action(), task.lane().unwrap_or(0));
        Some(Ended { task: task.attempt.id.clone(), action, lane, state: task.state, window_ms })
    }

    /// Pauses or resumes running tasks. Bakes are never paused.
    pub(super) fn pause(&mut self, is_held: bool) {
        for task in self.tasks.iter_mut().filter(|task| task.action() != Some(Action::Bake)) {
            match (task.state, is_held) {
                (TaskState::Running, true) => task.state = TaskState::Paused,
                (TaskState::Paused, false) => task.state = TaskState::Running,
                _ => {}
            }
        }
    }

    /// Handles changes in lane occupancy. When a slot is loaded, marks its waiting bake tasks as ready. When a lane is emptied, forgets its
    /// pizza ID.
    pub(super) fn lanes_changed(&mut self, holds: &[Hold]) {
        for hold in holds.iter().filter(|hold| !self.occupied.contains(&hold.lane)) {
            for task in self.tasks.iter_mut().filter(|task| task.waits_for_loading(hold)) {
                task.is_loaded = true;
                self.names.extend(task.order.as_ref().map(|order| (hold.lane, order.pizza.clone())));
            }
        }
        self.occupied = holds.iter().map(|hold| hold.lane).collect();
        self.names.retain(|lane, _| self.occupied.contains(lane));
    }

    /// Returns the contents of each lane, filling in the pizza IDs that an oven's sensor can't provide.
    pub(super) fn named(&self, holds: &[Hold]) -> Vec<Hold> {
        let name = |hold: &Hold| hold.pizza.clone().or_else(|| self.names.get(&hold.lane).cloned());
        holds.iter().map(|hold| Hold { lane: hold.lane, pizza: name(hold) }).collect()
    }

    /// Returns the open tasks, for display.
    pub(super) fn open(&self) -> impl Iterator<Item = OpenTask> {
        let open = |task: &Task| {
            let ends_at = if task.state == TaskState::Waiting { Some(task.expires_at) } else { task.watchdog_at() };
            let order = task.order.clone().filter(|_| !task.state.is_over())?;
            Some(OpenTask { order, state: task.state, ends_at })
        };
        self.tasks.iter().filter_map(open)
    }

    /// Returns the tasks as they appear in `state`.
    pub(super) fn lines(&self, up_since: Millis) -> Vec<TaskLine> {
        self.tasks.iter().map(|task| task.line(up_since)).collect()
    }

    /// Returns true if this attempt is known and has not ended yet.
    pub(super) fn is_open(&self, attempt: &Attempt) -> bool {
        self.tasks.iter().any(|task| task.attempt == *attempt && !task.state.is_over())
    }

    /// Cancels waiting and running bakes in a slot whose heat is being switched off.
    pub(super) fn end_bakes(&mut self, now: Millis, lane: Lane) {
        let bakes = |task: &&mut Task| task.action() == Some(Action::Bake) && task.lane() == Some(lane);
        for task in self.tasks.iter_mut().filter(bakes).filter(|task| !task.state.is_over()) {
            task.state = TaskState::Cancelled;
            task.ended_at = task.began_at.and(Some(now));
        }
    }
}
