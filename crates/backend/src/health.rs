//! Refuses work early under overload, and watches the background tasks.

use std::time::Duration;

use crate::core::Core;

/// Kinds of work, in the order in which they are refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Priority {
    /// A kitchen's report or log lines.
    Report,
    /// Any request of a shop or an operator.
    Order,
    /// A kitchen's outcomes. They finish the orders that have been accepted.
    Outcome,
}

/// A request was refused before any of its work was done.
#[derive(Debug, thiserror::Error)]
#[error("the backend is overloaded, and has changed nothing: try again in {retry_after_s} s")]
pub struct Overloaded {
    pub retry_after_s: u32,
}

impl Priority {
    /// Returns the name, the delay of the database at which this work is refused, and the pause to ask for in seconds.
    fn spec(self) -> (&'static str, Duration, u32) {
        match self {
            Self::Report => ("report", Duration::from_millis(100), 5),
            Self::Order => ("order", Duration::from_millis(400), 2),
            Self::Outcome => ("outcome", Duration::from_millis(3_000), 1),
        }
    }
}

impl Core {
    pub(crate) fn has_room_for(&self, priority: Priority) -> bool {
        self.store().measure_delay() < priority.spec().1
    }

    pub(crate) fn admit(&self, priority: Priority) -> Result<(), Overloaded> {
        if self.has_room_for(priority) {
            return Ok(());
        }
        let (kind, _, retry_after_s) = priority.spec();
        metrics::counter!("brigade_backend_requests_shed_total", "kind" => kind).increment(1);
        Err(Overloaded { retry_after_s })
    }

    pub(crate) fn note_pulse(&self, task: &'static str) {
        self.pulses.lock().insert(task, self.now().ms);
    }

    /// Returns a background task that has made no progress for the time of this many database calls.
    pub(crate) fn find_stalled_task(&self, calls: u64) -> Option<&'static str> {
        let oldest_ms = self.now().ms.saturating_sub(calls * self.options().database_timeout_ms);
        self.pulses.lock().iter().find(|(_, pulse_ms)| **pulse_ms < oldest_ms).map(|(task, _)| *task)
    }
}
