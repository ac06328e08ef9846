//! A read-only view of a session for user interfaces, such as the tablet page. No protocol decision depends on this view.

use super::Session;
use brigade_protocol::{Millis, TaskStart, TaskState};

/// A task that is waiting, running or paused.
#[derive(Clone, Debug, PartialEq)]
pub struct OpenTask {
    pub order: TaskStart,
    /// WAITING, RUNNING or PAUSED.
    pub state: TaskState,
    /// Time at which the task will expire or be stopped by the watchdog. The time is measured on the caller's clock.
    pub ends_at: Option<Millis>,
}

impl Session {
    /// Returns the tasks that have not ended, in the order in which they were accepted.
    pub fn open_tasks(&self) -> impl Iterator<Item = OpenTask> {
        self.tasks.open()
    }

    /// Returns true while the device is connected to a broker.
    pub fn is_connected(&self) -> bool {
        self.is_connected
    }

    /// Returns true while the device is on hold.
    pub fn is_held(&self) -> bool {
        self.holding.is_held()
    }

    /// Returns the interval between heartbeats, in milliseconds.
    pub fn heartbeat_ms(&self) -> Millis {
        self.pulse.interval_ms()
    }

    /// Returns the time at which a controller last answered a heartbeat in time.
    pub fn answered_at(&self) -> Option<Millis> {
        self.pulse.answered_at()
    }

    /// Returns the kitchen's headline from the latest lease. Only devices of kind `human` receive one.
    pub fn headline(&self) -> Option<&brigade_protocol::Headline> {
        self.headline.as_ref()
    }
}
