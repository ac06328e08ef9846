//! Measures how long a majority takes to answer this replica's greetings.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use brigade_kitchen::NodeId;

/// The median of this many greetings counts, so that one pause or one new connection changes nothing.
const SAMPLES: usize = 3;

#[derive(Default)]
pub(super) struct RoundTrips {
    samples: BTreeMap<NodeId, VecDeque<Duration>>,
    /// The result of the latest `conclude`.
    pub to_majority: Duration,
    /// True if too few voters have answered. They may only be slower than the timeout.
    pub lacks_majority: bool,
}

impl RoundTrips {
    pub(crate) fn record(&mut self, node: NodeId, took: Duration) {
        let samples = self.samples.entry(node).or_default();
        samples.push_front(took);
        samples.truncate(SAMPLES);
    }

    /// Updates `to_majority` from the other voters that have just answered. It stays as it was if they are too few.
    pub(crate) fn conclude(&mut self, answering: impl Iterator<Item = NodeId>, voters: usize) {
        let measured = self.measure_majority(answering, voters);
        self.lacks_majority = measured.is_none();
        self.to_majority = measured.unwrap_or(self.to_majority);
    }

    /// Returns the time until this replica and enough of `others` form a majority, or None if they are too few.
    pub(crate) fn measure_majority(&self, others: impl Iterator<Item = NodeId>, voters: usize) -> Option<Duration> {
        let find_median = |node| {
            let mut samples: Vec<Duration> = self.samples.get(&node)?.iter().copied().collect();
            samples.sort_unstable();
            samples.get((samples.len() - 1) / 2).copied().filter(|_| samples.len() > 1)
        };
        let mut all: Vec<Duration> = others.filter_map(find_median).chain([Duration::ZERO]).collect();
        all.sort_unstable();
        all.get(voters / 2).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delay_counts_once_it_is_repeated_on_the_way_to_a_majority() {
        let mut trips = RoundTrips::default();
        let rounds = [[900, 900], [1, 1], [1, 400], [1, 400], [400, 400], [400, 400], [1, 400], [1, 400]];
        let concluded = rounds.map(|round| {
            (2..).zip(round).for_each(|(node, ms)| trips.record(node, Duration::from_millis(ms)));
            trips.conclude([2, 3].into_iter(), 3);
            trips.to_majority.as_millis()
        });
        assert_eq!(concluded, [0, 1, 1, 1, 1, 400, 400, 1]);
    }

    #[test]
    fn majority_without_near_node_needs_distant_one() {
        let mut trips = RoundTrips::default();
        for (node, ms) in [(2, 1), (3, 80), (2, 1), (3, 80)] {
            trips.record(node, Duration::from_millis(ms));
        }
        let measure = |others: &[NodeId]| trips.measure_majority(others.iter().copied(), 3).map(|it| it.as_millis());
        assert_eq!([measure(&[2, 3]), measure(&[3]), measure(&[])], [Some(1), Some(80), None]);
    }
}
