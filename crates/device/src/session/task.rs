//! Tracks a single task's instruction, progress and deadlines.

use brigade_protocol::{
    Action, After, Attempt, DeviceKind, Facts, Hold, InstructionId, Lane, Millis, Photo, TaskLine, TaskStart, TaskState,
};

#[derive(Debug)]
pub(super) struct Task {
    /// Instructions that requested this task. The task may start if a lease lists any of them.
    pub(super) ids: Vec<InstructionId>,
    pub(super) attempt: Attempt,
    /// The task's parameters. None if the attempt was cancelled before its start instruction arrived.
    pub(super) order: Option<TaskStart>,
    pub(super) state: TaskState,
    pub(super) pct: Option<u8>,
    pub(super) code: String,
    pub(super) detail: String,
    /// Temperature measured when the task ended, in tenths of a degree Celsius.
    pub(super) temp_dc: Option<i32>,
    pub(super) photo: Option<Photo>,
    pub(super) accepted_at: Millis,
    pub(super) expires_at: Millis,
    /// False while the task is waiting for its slot to be loaded.
    pub(super) is_loaded: bool,
    /// Deadline for starting this task under the latest lease. None if that lease did not list the task.
    pub(super) named_until: Option<Millis>,
    pub(super) began_at: Option<Millis>,
    pub(super) ended_at: Option<Millis>,
    pub(super) max_ms: Millis,
}

impl Task {
    /// Creates a waiting task.
    pub(super) fn waiting(now: Millis, id: InstructionId, order: TaskStart, within_ms: Millis, max_ms: Millis) -> Self {
        let (expires_at, attempt) = (now.saturating_add(within_ms), order.attempt.clone());
        Self { expires_at, max_ms, order: Some(order), ..Self::named(now, id, attempt, TaskState::Waiting) }
    }

    /// Creates a placeholder task from just an attempt ID.
    pub(super) fn named(now: Millis, id: InstructionId, attempt: Attempt, state: TaskState) -> Self {
        Self {
            ids: vec![id],
            attempt,
            order: None,
            state,
            pct: None,
            code: String::new(),
            detail: String::new(),
            temp_dc: None,
            photo: None,
            accepted_at: now,
            expires_at: now,
            is_loaded: true,
            named_until: None,
            began_at: None,
            ended_at: None,
            max_ms: 0,
        }
    }

    pub(super) fn action(&self) -> Option<Action> {
        self.order.as_ref().and_then(|order| order.act.known())
    }

    pub(super) fn lane(&self) -> Option<Lane> {
        self.order.as_ref().map(|order| order.lane)
    }

    pub(super) fn delayed_until(&self) -> Option<Millis> {
        match self.order.as_ref().and_then(|order| order.after.as_ref()) {
            Some(After::Delay { ms }) => Some(self.accepted_at.saturating_add(*ms)),
            Some(After::Event { .. }) | None => None,
        }
    }

    pub(super) fn is_due(&self, now: Millis) -> bool {
        self.is_loaded && self.delayed_until().is_none_or(|at| now >= at)
    }

    pub(super) fn watchdog_at(&self) -> Option<Millis> {
        let is_moving = matches!(self.state, TaskState::Running | TaskState::Paused);
        let is_watched = is_moving && self.action() != Some(Action::Bake);
        self.began_at.filter(|_| is_watched).map(|began| began.saturating_add(self.max_ms))
    }

    /// Returns true if this task is waiting for a LOADED event, and the `hold` argument shows a pizza in the task's slot. If `hold`
    /// includes a pizza ID, that ID must match the task's pizza.
    pub(super) fn waits_for_loading(&self, hold: &Hold) -> bool {
        let Some(order) = self.order.as_ref().filter(|_| self.state == TaskState::Waiting) else { return false };
        let is_its_pizza = hold.pizza.as_ref().is_none_or(|pizza| *pizza == order.pizza);
        matches!(order.after, Some(After::Event { lane, .. }) if lane == hold.lane) && is_its_pizza
    }

    /// Returns the task as it appears in `state`. Times are relative to power-up.
    pub(super) fn line(&self, up_since: Millis) -> TaskLine {
        let up = |at: Millis| at.saturating_sub(up_since);
        TaskLine {
            attempt: self.attempt.clone(),
            pizza: self.order.as_ref().map(|order| order.pizza.clone()),
            act: self.order.as_ref().map(|order| order.act.clone()),
            lane: self.lane(),
            st: self.state,
            pct: self.pct,
            code: self.code.clone(),
            detail: self.detail.clone(),
            temp_dc: self.temp_dc,
            photo: self.photo.clone(),
            began_up: self.began_at.map(up),
            ended_up: self.ended_at.map(up),
        }
    }
}

/// Returns true if the lane's contents are compatible with the action. The `prep` and `unload` actions need an empty lane. For `load`,
/// `bake`, `finish` and `shelve`, the lane must hold the task's pizza.
pub(super) fn fits(facts: &Facts, order: &TaskStart, holds: &[Hold]) -> bool {
    let held = holds.iter().find(|hold| hold.lane == order.lane);
    let is_this_pizza = held.is_some_and(|hold| hold.pizza.as_ref() == Some(&order.pizza));
    match order.act.known() {
        _ if facts.kind == DeviceKind::Human => true,
        Some(Action::Prep | Action::Unload) => held.is_none(),
        Some(Action::Load | Action::Bake | Action::Finish | Action::Shelve) => is_this_pizza,
        Some(Action::Discard | Action::Inspect) | None => true,
    }
}
