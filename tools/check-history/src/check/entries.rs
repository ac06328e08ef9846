//! Checks invariant 4 and the kitchen's other invariants. Each replica checks its own state after every entry, as the kitchen's tests do,
//! and records any violations. This module relies on those records, because exit reservations are visible only inside the kitchen.

use super::Violation;
use crate::{History, ReplicaEvent};

/// Checks that no replica recorded a violation in its state.
pub(super) fn invariants_hold(history: &History) -> Result<(), Violation> {
    let wrong = history.replicas().find_map(|(line, fact)| match &fact.deed {
        ReplicaEvent::Applied { index, broken: Some(broken), .. } => {
            Some(Violation::new(format!("after entry {index} on replica {}: {broken}", fact.replica), [line]))
        }
        _ => None,
    });
    wrong.map_or(Ok(()), Err)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{history, replica};

    #[test]
    fn invalid_state_after_entry_is_detected() {
        let applied = |broken: Option<&str>| ReplicaEvent::Applied {
            index: 7,
            digest: 1,
            state: None,
            broken: broken.map(str::to_owned),
        };
        assert_eq!(invariants_hold(&history([replica(1, 2, applied(None))])), Ok(()));
        let found = invariants_hold(&history([replica(1, 2, applied(Some("no exit")))])).unwrap_err();
        assert_eq!(found.why, "after entry 7 on replica 2: no exit");
    }
}
