//! Tells head office when the backend's clock, or a kitchen's, differs from the others.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::Mutex;

use brigade_protocol::Id;

use super::chain::WrongClock;
use crate::core::Core;
use crate::store::{self, Error};

pub(crate) struct ClockWatch {
    core: Arc<Core>,
    /// The wrong clocks that have been reported. None stands for the backend's.
    reported: Mutex<BTreeSet<Option<Id>>>,
}

impl ClockWatch {
    pub(crate) fn new(core: Arc<Core>) -> Self {
        Self { core, reported: Mutex::default() }
    }

    /// Raises one escalation for each time that a clock goes wrong.
    pub(crate) async fn report_wrong_clocks(&self) -> Result<(), Error> {
        let wrong = self.core.list_wrong_clocks();
        let own_ms = wrong.iter().find(|clock| clock.kitchen.is_none()).map_or(0, |clock| clock.ahead_ms);
        metrics::gauge!("brigade_backend_clock_error_seconds").set(own_ms as f64 / 1_000.0);
        let still_wrong: BTreeSet<_> = wrong.iter().map(|clock| &clock.kitchen).collect();
        self.reported.lock().retain(|clock| still_wrong.contains(clock));
        for clock in wrong.iter().filter(|clock| !self.reported.lock().contains(&clock.kitchen)) {
            let detail = describe(clock);
            let wall = self.core.now().wall;
            tracing::warn!("{detail}");
            let escalate = self
                .core
                .store()
                .write(move |c| Box::pin(async move { store::add_own_escalation(c, "clock", &detail, wall).await }));
            escalate.await?;
            self.reported.lock().insert(clock.kitchen.clone());
        }
        Ok(())
    }
}

fn describe(WrongClock { kitchen, ahead_ms }: &WrongClock) -> String {
    let direction = if *ahead_ms > 0 { "ahead of" } else { "behind" };
    let size = match (ahead_ms.unsigned_abs() + 500) / 1_000 {
        seconds @ ..120 => format!("{seconds} s"),
        seconds => format!("{} min", (seconds + 30) / 60),
    };
    match kitchen {
        None => format!(
            "The backend's clock is {size} {direction} the kitchens' clocks, so it uses theirs. Synchronize its machine with NTP"
        ),
        Some(kitchen) => format!(
            "The clocks of kitchen {kitchen} are {size} {direction} the backend's time, and decide when its orders for later are made. \
             Synchronize both with NTP"
        ),
    }
}
