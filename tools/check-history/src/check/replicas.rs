//! Invariant 9: replicas that have applied the same log index have identical state, as shown by their digests.

use std::collections::BTreeMap;

use super::Violation;
use crate::{History, ReplicaEvent};

/// Maps each log index to three values: its digest, the replica that first recorded the digest, and the line number of that record.
type Digests = BTreeMap<u64, (u32, u64, usize)>;

/// Checks that the replicas agree at each log index. Two digests are compared: the first covers the changes made by the entry, and the
/// second covers the whole state.
pub(super) fn replicas_agree(history: &History) -> Result<(), Violation> {
    let (mut changes, mut states) = (Digests::new(), Digests::new());
    for (line, fact) in history.replicas() {
        let (index, digest, state) = match &fact.deed {
            ReplicaEvent::Applied { index, digest, state, .. } => (*index, Some(*digest), *state),
            ReplicaEvent::Installed { index, state } => (*index, None, Some(*state)),
            ReplicaEvent::Began | ReplicaEvent::TookCharge { .. } | ReplicaEvent::TenureEnded { .. } => continue,
        };
        check_same_digest(&mut changes, index, digest, fact.replica, line, "the changes made at")?;
        check_same_digest(&mut states, index, state, fact.replica, line, "the state after")?;
    }
    Ok(())
}

fn check_same_digest(
    known: &mut Digests,
    index: u64,
    digest: Option<u32>,
    replica: u64,
    line: usize,
    what: &str,
) -> Result<(), Violation> {
    let Some(digest) = digest else { return Ok(()) };
    let (other, first, since) = *known.entry(index).or_insert((digest, replica, line));
    if other != digest {
        let why = format!("replicas {first} and {replica} disagree on {what} log index {index}");
        return Err(Violation::new(why, [since, line]));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{history, replica};

    fn applied(index: u64, digest: u32, state: Option<u32>) -> ReplicaEvent {
        ReplicaEvent::Applied { index, digest, state, broken: None }
    }

    #[test]
    fn matching_digests_pass() {
        let facts = [(1, 7, Some(3)), (2, 7, Some(3)), (3, 7, None)].map(|(n, d, s)| replica(n, n, applied(9, d, s)));
        assert_eq!(replicas_agree(&history(facts)), Ok(()));
    }

    #[test]
    fn digest_mismatch_is_detected() {
        let facts = [replica(1, 1, applied(9, 7, None)), replica(2, 2, applied(9, 8, None))];
        assert_eq!(replicas_agree(&history(facts)).unwrap_err().lines, vec![1, 2]);
    }

    #[test]
    fn snapshot_with_wrong_state_is_detected() {
        let facts =
            [replica(1, 1, applied(9, 7, Some(3))), replica(2, 2, ReplicaEvent::Installed { index: 9, state: 4 })];
        assert!(replicas_agree(&history(facts)).is_err());
    }
}
