//! Refuses work early under overload, and watches the background tasks.

pub(crate) mod alerts;

use std::time::Duration;

use brigade_host::task;
use brigade_protocol::Millis;

use crate::core::Core;

/// A task counts as dead once it has made no progress for this many times `database_timeout_ms`.
pub(crate) const DEAD_CALLS: u64 = 30;

/// An overload lasts once work has been refused for this long, with no pause of `OVERLOAD_PAUSE_MS`.
const LASTING_OVERLOAD_MS: Millis = 3_000;
const OVERLOAD_PAUSE_MS: Millis = 1_000;
/// The delay at which a lasting overload refuses new orders. It is below that for reports, so that the kitchens' work passes.
const LASTING_ORDER_DELAY: Duration = Duration::from_millis(40);

/// The latest period in which work was refused.
#[derive(Default)]
pub(crate) struct Overload(Option<std::ops::Range<Millis>>);

impl Overload {
    fn find_start(&self, now_ms: Millis) -> Option<Millis> {
        self.0.as_ref().filter(|period| now_ms < period.end).map(|period| period.start)
    }

    fn note_refusal(&mut self, now_ms: Millis) {
        self.0 = Some(self.find_start(now_ms).unwrap_or(now_ms)..now_ms + OVERLOAD_PAUSE_MS);
    }

    /// Accepting an order is much less work than finishing it. A short burst is worth that debt, but a lasting one would crowd out the
    /// orders that have been accepted.
    fn limit_delay(&self, priority: Priority, now_ms: Millis) -> Duration {
        let is_lasting = self.find_start(now_ms).is_some_and(|start_ms| now_ms >= start_ms + LASTING_OVERLOAD_MS);
        if is_lasting && priority == Priority::Order { LASTING_ORDER_DELAY } else { priority.spec().1 }
    }
}

/// Kinds of work, in the order in which they are refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Priority {
    /// A kitchen's report or log lines.
    Report,
    /// Any request of a shop or an operator. It is refused first once the overload lasts.
    Order,
    /// A kitchen's request for its assignments.
    Poll,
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
            Self::Order | Self::Poll => ("order", Duration::from_millis(400), 2),
            Self::Outcome => ("outcome", Duration::from_millis(3_000), 1),
        }
    }
}

impl Core {
    pub(crate) fn has_room_for(&self, priority: Priority) -> bool {
        let now_ms = self.read_machine_clocks().ms;
        self.store().measure_delay() < self.overload.lock().limit_delay(priority, now_ms)
    }

    pub(crate) fn admit(&self, priority: Priority) -> Result<(), Overloaded> {
        if self.has_room_for(priority) {
            return Ok(());
        }
        let now_ms = self.read_machine_clocks().ms;
        self.overload.lock().note_refusal(now_ms);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_orders_are_refused_first_only_while_overload_lasts() {
        let mut overload = Overload::default();
        let is_order_first = |overload: &Overload, now_ms| {
            assert!(overload.limit_delay(Priority::Poll, now_ms) > overload.limit_delay(Priority::Report, now_ms));
            overload.limit_delay(Priority::Order, now_ms) < overload.limit_delay(Priority::Report, now_ms)
        };
        (0..=2_700).step_by(900).for_each(|now_ms| overload.note_refusal(now_ms));
        assert_eq!(
            [2_999, 3_000, 3_699, 3_700].map(|now_ms| is_order_first(&overload, now_ms)),
            [false, true, true, false]
        );
        overload.note_refusal(3_700);
        assert!(!is_order_first(&overload, 3_800), "a refusal after a pause begins a new overload");
    }
}
