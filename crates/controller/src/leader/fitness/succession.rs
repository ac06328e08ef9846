//! The rule that gives the lead away: if work waits at a stage, the lead goes to a node that has not failed there. Once all have, it moves
//! on after a pause that grows with each round. Pure functions without I/O, called by the tenure's monitor.

use std::fmt;

use brigade_kitchen::{Millis, NodeId};
use brigade_replica::{Diagnosis, Stage};

/// Pause before the lead returns to a node that has failed once. It doubles with each further failure.
const PAUSE_MS_MIN: Millis = 8_000;
const PAUSE_MS_MAX: Millis = 120_000;

/// A detector's report that work waits on the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// No other node can call it, and so none can pass an order on.
    Uncallable,
    /// Its file may make it refuse the orders that the other nodes admit and pass on.
    OddAccess,
    /// Its disk is too full for new orders.
    LowDisk,
    /// An order waits for the backend's permission to start, although the backend answers.
    Unacknowledged,
    /// It reaches no broker, but another node does.
    NoBroker,
    /// Another node hears from more devices.
    Deaf,
    /// The devices ask for leases, but confirm none, or no instruction.
    Unheard,
    /// A due order waits, and no pizza advances, for no known reason.
    NoProgress,
    /// Labels wait for a printer that answers another node.
    NoPrinter,
}

/// A node that could be elected, and has a broker.
#[derive(Clone, Debug, Default)]
pub(in crate::leader) struct Candidate {
    pub node: NodeId,
    /// The number of devices that it hears.
    pub heard: usize,
    /// True if its file admits other clients than those of most nodes.
    pub has_odd_access: bool,
    pub diagnosis: Diagnosis,
}

/// Returns the node that should take over now. `own` describes the leader, which has been in charge for `in_charge_ms`.
pub(in crate::leader) fn choose_successor(
    trouble: Trouble,
    own: &Candidate,
    in_charge_ms: Millis,
    others: &[Candidate],
) -> Option<NodeId> {
    let is_due = |other: &&Candidate| trouble.measure_pause_ms(own, other).is_some_and(|ms| ms <= in_charge_ms);
    let rank = |other: &&Candidate| {
        let Diagnosis { is_disk_low, lacks_backend, .. } = other.diagnosis;
        let failures = other.diagnosis.count_failures(trouble.stage());
        (std::cmp::Reverse(other.heard), failures, other.has_odd_access, is_disk_low, lacks_backend)
    };
    others.iter().filter(is_due).min_by_key(rank).map(|other| other.node)
}

impl Trouble {
    pub(in crate::leader) fn stage(self) -> Stage {
        match self {
            Self::Uncallable | Self::OddAccess => Stage::Received,
            Self::LowDisk => Stage::Stored,
            Self::Unacknowledged => Stage::Acknowledged,
            Self::NoBroker | Self::Deaf | Self::Unheard | Self::NoProgress => Stage::Confirmed,
            Self::NoPrinter => Stage::Printed,
        }
    }

    /// Returns how long the leader must stay before `other` gets the lead. None if `other` is known to fail there too.
    fn measure_pause_ms(self, own: &Candidate, other: &Candidate) -> Option<Millis> {
        let failures = other.diagnosis.count_failures(self.stage());
        // A wrong file, a full disk or a lost printer stops no device. A successor that has failed at any stage might.
        let all_failures = (other.heard >= own.heard).then(|| other.diagnosis.failures.values().sum());
        let failures = match self {
            // The other node's present findings outweigh its past.
            Self::Uncallable | Self::NoBroker => 0,
            Self::Deaf => (other.heard > own.heard).then_some(0)?,
            // Only a turn as the leader can tell. A node that has failed no more often than the leader has not had its turn in this round.
            Self::Unacknowledged | Self::Unheard | Self::NoProgress => {
                if failures <= own.diagnosis.count_failures(self.stage()) { 0 } else { failures }
            }
            Self::OddAccess => all_failures.filter(|_| !other.has_odd_access && !other.diagnosis.is_disk_low)?,
            Self::LowDisk => all_failures.filter(|_| !other.diagnosis.is_disk_low)?,
            Self::NoPrinter => all_failures
                .filter(|_| other.diagnosis.reaches_printer == Some(true) && !other.diagnosis.is_disk_low)?,
        };
        Some(failures.checked_sub(1).map_or(0, |doublings| PAUSE_MS_MAX.min(PAUSE_MS_MIN << doublings.min(16))))
    }
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Uncallable => "the other replicas can't call its peer port",
            Self::OddAccess => "its file admits other clients than the other replicas' files",
            Self::LowDisk => "its disk is nearly full, and another replica's is not",
            Self::Unacknowledged => "the backend does not let its orders start",
            Self::NoBroker => "it can't reach any broker, but another replica can",
            Self::Deaf => "another replica hears from more devices",
            Self::Unheard => "the devices do not receive its leases or its instructions",
            Self::NoProgress => "orders are waiting, but no pizza advances",
            Self::NoPrinter => "it can't reach the label printer, but another replica can",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list_nodes() -> Vec<Candidate> {
        (1..=3).map(|node| Candidate { node, heard: 8, ..Candidate::default() }).collect()
    }

    /// Returns the seconds for which the leader stays, and its successor.
    fn hand_over(trouble: Trouble, leader: NodeId, nodes: &mut [Candidate]) -> Option<(Millis, NodeId)> {
        let others: Vec<Candidate> = nodes.iter().filter(|it| it.node != leader).cloned().collect();
        let own = &mut nodes[leader as usize - 1];
        let turn = (0..1_000).find_map(|s| Some((s, choose_successor(trouble, own, s * 1_000, &others)?)))?;
        *own.diagnosis.failures.entry(trouble.stage().as_str().to_owned()).or_default() += 1;
        Some(turn)
    }

    #[test]
    fn lead_goes_round_with_growing_pause_and_never_stops() {
        let mut nodes = list_nodes();
        let mut leader = 1;
        let turns: Vec<(Millis, NodeId)> = (0..300)
            .map(|_| hand_over(Trouble::Unheard, leader, &mut nodes).inspect(|(_, next)| leader = *next).unwrap())
            .collect();
        assert_eq!(turns[..6], [(0, 2), (0, 3), (8, 1), (0, 2), (0, 3), (16, 1)]);
        let pauses: Vec<Millis> = turns.iter().skip(2).step_by(3).map(|(seconds, _)| *seconds).collect();
        assert_eq!(pauses[..5], [8, 16, 32, 64, 120]);
        assert_eq!(pauses.last(), Some(&120));
    }

    #[test]
    fn node_that_is_known_to_do_no_better_never_gets_the_lead() {
        let mut nodes = list_nodes();
        nodes[1].diagnosis.is_disk_low = true;
        nodes[2].heard = 7;
        for trouble in [Trouble::OddAccess, Trouble::LowDisk, Trouble::Deaf, Trouble::NoPrinter] {
            assert_eq!(hand_over(trouble, 1, &mut nodes), None, "{trouble:?}");
        }
        nodes[2].heard = 8;
        assert_eq!(hand_over(Trouble::LowDisk, 1, &mut nodes), Some((0, 3)));
    }

    #[test]
    fn past_failures_delay_only_handover_that_might_stop_the_cooking() {
        let mut nodes = list_nodes();
        nodes.truncate(2);
        nodes[1].diagnosis.failures.insert(Stage::Confirmed.as_str().to_owned(), 3);
        assert_eq!(hand_over(Trouble::LowDisk, 1, &mut nodes), Some((32, 2)));
        assert_eq!(hand_over(Trouble::NoBroker, 1, &mut nodes), Some((0, 2)));
    }
}
