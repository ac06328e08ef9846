//! State that is shared between the tablet's page and the session: the current task, the person's responses, and whether the person is
//! present.
//!
//! The person is considered present only while the page is polling, and receives no tasks at other times. This module does not send
//! messages or read the clock. The session decides when tasks may start and when they end.

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

use super::station::{Reason, holds_after, reasons};
use super::tickets::Tickets;
use brigade_api::Message;
use brigade_device::session::OpenTask;
use brigade_device::{DeviceEvent, End};
use brigade_protocol::{Action, Attempt, Id, Millis, TaskStart, TaskState, Verdict};

/// If the page does not poll for this long, the person is considered away: the page was closed or the tablet is off.
pub(crate) const AWAY_MS: Millis = 8_000;
/// Number of consecutive tasks that must expire before the person is marked unresponsive. This applies even if the page is still polling.
const UNANSWERED_MAX: u32 = 3;

/// The person's response to a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PersonAnswer {
    /// The person is starting the task.
    Start,
    /// The task is done. An inspection needs a verdict.
    Done(Option<Verdict>),
    /// The task failed, with a failure code and a human-readable explanation.
    Failed(String, String),
    /// The person has stopped the task, as requested.
    Stopped,
}

/// Reason for rejecting a response. The messages are full sentences because they appear on the tablet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refused {
    /// The task has ended, or this response is not valid in its current state.
    #[error("The task has changed. Check the tablet.")]
    NotNow,
    /// The failure code is not valid for this action.
    #[error("This reason does not apply to this task. Choose another one.")]
    NoReason,
    /// An inspection needs a verdict, and other tasks must not have one.
    #[error("An inspection needs a verdict: PASS, FAIL or UNSURE. Other tasks have no verdict.")]
    NoVerdict,
}

/// The person's availability. It depends on whether they are accepting work and whether the page is polling.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Presence {
    /// The person is not accepting work.
    #[default]
    Paused,
    /// Several consecutive tasks expired unanswered. The person must confirm that they are still available.
    Unresponsive,
    /// The person is accepting work, but the page is not polling.
    Away,
    /// The person is accepting work, and the page is polling.
    Present,
}

impl Presence {
    /// Returns true if the person has chosen to accept work.
    pub(crate) fn accepts_work(self) -> bool {
        matches!(self, Self::Away | Self::Present)
    }
}

/// Connection status, shown as an indicator light.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Light {
    /// A controller is responding to heartbeats.
    Kitchen,
    /// The device is connected to a broker, but no controller is responding.
    Broker,
    /// The device is not connected to a broker.
    #[default]
    Nobody,
}

/// The task that the tablet shows, if any.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Activity {
    #[default]
    Idle,
    /// The task is in progress, or is waiting for the person to start it.
    Assigned(OpenTask),
    /// The person has been told to stop the task.
    Stopping(OpenTask),
}

impl Activity {
    pub(crate) fn task(&self) -> Option<&OpenTask> {
        match self {
            Self::Idle => None,
            Self::Assigned(task) | Self::Stopping(task) => Some(task),
        }
    }

    pub(crate) fn is_stopping(&self) -> bool {
        matches!(self, Self::Stopping(_))
    }
}

/// The tablet's state: everything that the page and the session share.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Desk {
    pub presence: Presence,
    /// Connection status.
    pub light: Light,
    /// The kitchen's headline. None while no controller is responding.
    pub headline: Option<brigade_protocol::Headline>,
    /// True while the device is on hold.
    pub is_held: bool,
    pub activity: Activity,
    /// Pizza in the person's hands.
    pub hands: Option<Id>,
    /// Result of the last task, as shown on the tablet.
    pub last: Option<Message>,
    pub(super) tickets: Tickets,
    begins: Vec<Attempt>,
    events: Vec<DeviceEvent>,
    expired: u32,
    seen_at: Option<Millis>,
}

/// Shared handle to the tablet's state. Each change increments a revision number, which the page uses for long polling.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    desk: Mutex<Desk>,
    changes: watch::Sender<u64>,
}

impl Shared {
    /// Returns the current revision and a copy of the tablet's state.
    pub(crate) fn snapshot(&self) -> (u64, Desk) {
        let desk = self.lock();
        (*self.changes.borrow(), desk.clone())
    }

    /// Applies `change` to the tablet's state. If there is something new to show, wakes any pending long polls.
    pub(crate) fn change<T>(&self, change: impl FnOnce(&mut Desk) -> T) -> T {
        let mut desk = self.lock();
        let before = desk.clone();
        let result = change(&mut desk);
        // A poll changes only `seen_at`, which the page does not show.
        if *desk != (Desk { seen_at: desk.seen_at, ..before }) {
            self.changes.send_modify(|n| *n += 1);
        }
        result
    }

    /// Subscribes to revision changes.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    fn lock(&self) -> MutexGuard<'_, Desk> {
        self.desk.lock()
    }
}

/// Methods called by the HTTP handlers.
impl Desk {
    /// Records that the page has polled, which means that the person is present.
    pub(crate) fn record_poll(&mut self, now: Millis) {
        self.seen_at = Some(now);
        self.pass_time(now);
    }

    /// Sets whether the person accepts work.
    pub(crate) fn set_accepts_work(&mut self, now: Millis, accepts: bool) {
        self.presence = if accepts { Presence::Away } else { Presence::Paused };
        self.expired = 0;
        self.record_poll(now);
    }

    /// Records that the person's hands are empty. Refused while a task is running.
    pub(crate) fn empty_hands(&mut self) -> Result<(), Refused> {
        if self.is_moving() {
            return Err(Refused::NotNow);
        }
        self.hands = None;
        Ok(())
    }

    /// Applies the person's response. Fails if `attempt` is not the current attempt.
    pub(crate) fn apply_answer(&mut self, attempt: &Attempt, word: PersonAnswer) -> Result<(), Refused> {
        let task = self.activity.task().filter(|task| task.order.attempt == *attempt).ok_or(Refused::NotNow)?;
        let (order, is_waiting) = (task.order.clone(), task.state == TaskState::Waiting);
        let action = order.act.known().ok_or(Refused::NotNow)?;
        match word {
            PersonAnswer::Start if is_waiting => self.begin(attempt),
            PersonAnswer::Done(verdict) if !is_waiting => return self.done(&order, action, verdict),
            PersonAnswer::Failed(code, detail) if !is_waiting => {
                let reason = reasons(action).iter().find(|r| r.code == code).ok_or(Refused::NoReason)?;
                self.failed(&order, reason, detail);
            }
            PersonAnswer::Stopped if self.activity.is_stopping() => self.end(&order, End::Cancelled, "stopped"),
            PersonAnswer::Start | PersonAnswer::Done(_) | PersonAnswer::Failed(..) | PersonAnswer::Stopped => {
                return Err(Refused::NotNow);
            }
        }
        Ok(())
    }

    fn begin(&mut self, attempt: &Attempt) {
        self.expired = 0;
        self.begins = vec![attempt.clone()];
    }

    fn done(&mut self, order: &TaskStart, action: Action, verdict: Option<Verdict>) -> Result<(), Refused> {
        if (action == Action::Inspect) != verdict.is_some() {
            return Err(Refused::NoVerdict);
        }
        match holds_after(action) {
            Some(true) => self.hands = Some(order.pizza.clone()),
            Some(false) => self.hands = None,
            None => {}
        }
        let code = match verdict {
            Some(Verdict::Pass) => "PASS",
            Some(Verdict::Fail) => "FAIL",
            Some(Verdict::Unsure) => "UNSURE",
            None => "",
        };
        self.end(order, End::Finished { code: code.to_owned(), temp_dc: None }, "done");
        Ok(())
    }

    fn failed(&mut self, order: &TaskStart, reason: &Reason, detail: String) {
        if reason.empties {
            self.hands = None;
        }
        let detail = if detail.is_empty() { reason.text.to_owned() } else { detail };
        self.end(order, End::Failed { code: reason.code.to_owned(), detail }, "failed");
    }

    fn end(&mut self, order: &TaskStart, end: End, how: &str) {
        self.events.push(DeviceEvent::Ended { attempt: order.attempt.clone(), end });
        self.last = Some(describe_result(how, order));
        self.activity = Activity::Idle;
        self.begins.clear();
    }

    fn is_moving(&self) -> bool {
        self.activity.task().is_some_and(|task| task.state != TaskState::Waiting)
    }
}

/// Methods called on behalf of the device's MQTT session.
impl Desk {
    /// Advances time, and marks the person as away if the page has stopped polling.
    pub(crate) fn pass_time(&mut self, now: Millis) {
        let polls = self.seen_at.is_some_and(|at| now < at.saturating_add(AWAY_MS));
        if self.presence.accepts_work() {
            self.presence = if polls { Presence::Present } else { Presence::Away };
        }
    }

    /// Returns the attempts that the person has chosen to start.
    pub(crate) fn begins(&self) -> &[Attempt] {
        &self.begins
    }

    /// Returns the events since the last call.
    pub(crate) fn take_events(&mut self) -> Vec<DeviceEvent> {
        std::mem::take(&mut self.events)
    }

    /// Records that the session has started the task. For a prep task, the person is considered to be holding the pizza as soon as the task
    /// starts.
    pub(crate) fn started(&mut self, order: &TaskStart) {
        if order.act.known() == Some(Action::Prep) {
            self.hands = Some(order.pizza.clone());
        }
    }

    /// Tells the person to stop this task.
    pub(crate) fn stop(&mut self, attempt: &Attempt) {
        if let Some(task) = self.activity.task().filter(|task| task.order.attempt == *attempt) {
            self.activity = Activity::Stopping(task.clone());
        }
    }

    /// Updates the displayed task. A task that disappears without a response from the person has either timed out or been cancelled.
    pub(crate) fn show_task(&mut self, open: Option<OpenTask>) {
        // This closure returns true if the person has just ended the task, but the session has not processed that event yet.
        let ended = |task: &OpenTask| {
            self.events
                .iter()
                .any(|h| matches!(h, DeviceEvent::Ended { attempt, .. } if *attempt == task.order.attempt))
        };
        let open = open.filter(|task| !ended(task));
        let before = std::mem::take(&mut self.activity);
        let is_same = |before: &OpenTask| open.as_ref().is_some_and(|now| now.order.attempt == before.order.attempt);
        let is_stopping = before.is_stopping() && before.task().is_some_and(is_same);
        if let Some(gone) = before.task().filter(|before| !is_same(before)) {
            let why = if gone.state == TaskState::Waiting { "not_started" } else { "too_late" };
            self.last = Some(describe_result(why, &gone.order));
            self.begins.clear();
        }
        self.activity = open.map_or(Activity::Idle, if is_stopping { Activity::Stopping } else { Activity::Assigned });
    }

    /// Records that a task expired without a response. After several such tasks in a row, the person is marked unresponsive.
    pub(crate) fn expired(&mut self, attempt: &Attempt) {
        if self.begins.contains(attempt) {
            return;
        }
        self.expired += 1;
        if self.expired >= UNANSWERED_MAX {
            self.presence = Presence::Unresponsive;
        }
    }
}

fn describe_result(result: &str, task: &TaskStart) -> Message {
    Message::new(&format!("desk.last.{result}")).with("task", task.act.as_str()).with("pizza", &task.pizza)
}
