//! Coverage requirements. A run is inconclusive if a required event never occurred, even if all invariants hold.

use std::fmt;
use std::str::FromStr;

use super::{BrokerEvent, Fact, Fault, History, ReplicaEvent, calls};

/// An event that must occur during a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// A controller was killed while a client was waiting for the response to a write.
    Kill,
    /// A device refused an instruction from an earlier tenure or for an earlier boot.
    StaleCommand,
    /// A replica replaced its state with a snapshot from another replica.
    Snapshot,
    /// The node in charge changed during the run.
    Failover,
    /// A controller was paused, and resumed later.
    Pause,
    /// A network link was cut.
    Cut,
    /// A broker was killed.
    BrokerKill,
    /// A broker lost its stored data.
    BrokerWipe,
    /// A client never learned the outcome of a write.
    UnknownOutcome,
    /// All devices lost power.
    PowerCut,
    /// The backend failed to store some outcomes. It also received some outcomes twice, because its response had been lost.
    BackendFails,
}

impl Need {
    /// All variants, with their names.
    pub const ALL: [(Self, &str); 11] = [
        (Self::Kill, "kill"),
        (Self::StaleCommand, "stale-command"),
        (Self::Snapshot, "snapshot"),
        (Self::Failover, "failover"),
        (Self::Pause, "pause"),
        (Self::Cut, "cut"),
        (Self::BrokerKill, "broker-kill"),
        (Self::BrokerWipe, "broker-wipe"),
        (Self::UnknownOutcome, "unknown-outcome"),
        (Self::PowerCut, "power-cut"),
        (Self::BackendFails, "backend-fails"),
    ];

    /// Returns true if this event occurred.
    pub fn is_met(self, history: &History) -> bool {
        match self {
            Self::Kill => has_kill_with_open_write(history),
            Self::StaleCommand => history
                .devices()
                .any(|(_, f)| f.event == "refused" && matches!(f.code.as_deref(), Some("StaleEpoch" | "StaleBoot"))),
            Self::Snapshot => history.replicas().any(|(_, f)| matches!(f.deed, ReplicaEvent::Installed { .. })),
            Self::Failover => has_failover(history),
            Self::Pause => has(history, Fault::Pause) && has(history, Fault::Resume),
            Self::Cut => has(history, Fault::Cut),
            Self::BrokerKill => has_broker(history, BrokerEvent::Killed),
            Self::BrokerWipe => has_broker(history, BrokerEvent::Wiped),
            Self::UnknownOutcome => calls(history).iter().any(|call| call.is_write() && call.is_open()),
            Self::PowerCut => has(history, Fault::PowerCut),
            Self::BackendFails => has_backend_failure(history),
        }
    }
}

fn has(history: &History, fault: Fault) -> bool {
    history.faults().any(|(_, fact)| fact.fault == fault)
}

fn has_broker(history: &History, deed: BrokerEvent) -> bool {
    history.all().any(|numbered| matches!(&numbered.fact, Fact::Broker(fact) if fact.did == deed))
}

fn has_backend_failure(history: &History) -> bool {
    let exchanges = || history.backends().filter(|(_, fact)| !fact.outcomes.is_empty());
    let refuses = exchanges().any(|(_, fact)| !fact.kept);
    let mut kept = std::collections::BTreeSet::new();
    let numbers =
        exchanges().filter(|(_, fact)| fact.kept).flat_map(|(_, f)| f.outcomes.iter().map(|o| (&f.series, o.number)));
    refuses && numbers.filter(|outcome| !kept.insert(*outcome)).count() > 0
}

fn has_failover(history: &History) -> bool {
    let charges = history.replicas().filter(|(_, f)| matches!(f.deed, ReplicaEvent::TookCharge { .. }));
    let nodes: std::collections::BTreeSet<u64> = charges.map(|(_, f)| f.replica).collect();
    nodes.len() > 1
}

fn has_kill_with_open_write(history: &History) -> bool {
    let calls = calls(history);
    let is_open_at =
        |at: u64| calls.iter().any(|c| c.is_write() && c.from_ms <= at && c.to_ms.is_none_or(|to| to >= at));
    history.faults().any(|(_, f)| f.fault == Fault::Kill && is_open_at(f.t_ms))
}

impl fmt::Display for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = Self::ALL.iter().find(|(need, _)| need == self).map_or("", |(_, name)| name);
        f.write_str(name)
    }
}

impl FromStr for Need {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.iter().find(|(_, name)| *name == text).map(|(need, _)| *need);
        let names = || Self::ALL.map(|(_, name)| name).join(", ");
        found.ok_or_else(|| format!("unknown event {text:?}: use one of {}", names()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{call, fault, history, place, placed, unknown};

    #[test]
    fn kill_requirement_needs_a_write_in_flight() {
        let kill = fault(10, Fault::Kill);
        let waits = call(1, 9, 11, place("quick"), placed(true));
        let answered = call(1, 8, 9, place("quick"), placed(true));
        let given_up = call(1, 8, 9, place("quick"), unknown());
        assert!(Need::Kill.is_met(&history(waits.into_iter().chain([kill.clone()]))));
        assert!(!Need::Kill.is_met(&history(answered.into_iter().chain([kill.clone()]))));
        assert!(Need::Kill.is_met(&history(given_up.into_iter().chain([kill]))));
    }

    #[test]
    fn requirements_parse_by_name_and_empty_history_meets_none() {
        for (need, name) in Need::ALL {
            assert!(!need.is_met(&History::default()), "{name}");
            assert_eq!(name.parse(), Ok(need));
        }
    }
}
