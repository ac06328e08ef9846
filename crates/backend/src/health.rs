//! Refuses work early under overload, and watches the background tasks.

use std::time::Duration;

use brigade_net::task;

use crate::core::Core;

/// A task counts as dead once it has made no progress for this many times `database_timeout_ms`.
pub(crate) const DEAD_CALLS: u64 = 30;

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

    /// Fails the process once a background task is dead. It must stay so for a while, because all seem dead after a freeze.
    pub(crate) async fn fail_on_dead_task(&self) {
        let interval = Duration::from_millis(self.options().database_timeout_ms);
        let mut checks = 0;
        loop {
            task::pause(interval.min(Duration::from_secs(1))).await;
            let dead = self.find_stalled_task(DEAD_CALLS);
            checks = dead.map_or(0, |_| checks + 1);
            if let Some(name) = dead.filter(|_| checks == DEAD_CALLS) {
                task::fail(&format!("the {name} has stalled"));
            }
        }
    }

    /// Returns a background task that has made no progress for the time of this many database calls.
    pub(crate) fn find_stalled_task(&self, calls: u64) -> Option<&'static str> {
        let oldest_ms = self.now().ms.saturating_sub(calls * self.options().database_timeout_ms);
        self.pulses.lock().iter().find(|(_, pulse_ms)| **pulse_ms < oldest_ms).map(|(task, _)| *task)
    }
}
