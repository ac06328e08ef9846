//! Keeps the demo's score, and times the steps of each failover. All times and counts come from the devices' record.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

use serde::Serialize;

use brigade_history::DeviceFact;

use super::nodes::NodeFault;

/// A leader that is cut off stops within this time, and a new one has reached the devices within it.
const LEASE_MS: u64 = 3_000;
/// The page shows this many failovers.
const FAILOVERS_MAX: usize = 3;

/// The steps after a leader was struck, in milliseconds since then. A step that has not happened yet is None.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct Takeover {
    pub node: u64,
    pub fault: NodeFault,
    pub successor: Option<u64>,
    /// A device has heard a new leader, and refuses the old one.
    pub first_fenced_ms: Option<u64>,
    /// A device has a lease for its work from the new leader. It stays None in a kitchen that has no work.
    pub leased_ms: Option<u64>,
    /// Each device that obeyed the old leader obeys the new one.
    pub all_fenced_ms: Option<u64>,
    #[serde(skip)]
    at_ms: u64,
    #[serde(skip)]
    epoch: u64,
    #[serde(skip)]
    awaited: BTreeSet<String>,
}

#[derive(Debug, Default)]
pub(super) struct Score {
    pub takeovers: VecDeque<Takeover>,
    pub longest_pause_ms: Option<u64>,
    /// The times in which the visitor had done more damage than a kitchen can bear without burning a pizza.
    pub outages: Vec<Range<u64>>,
    packed: BTreeSet<String>,
    epoch: u64,
    /// The devices that have power, and obey the present leader.
    obeying: BTreeSet<String>,
    /// When control was taken away, until the devices show that it is back.
    paused_at_ms: Option<u64>,
}

impl Score {
    pub(crate) fn count_made(&self) -> usize {
        self.packed.len()
    }

    /// Returns the length of the standstill that is going on, if any.
    pub(crate) fn measure_standstill(&self, now_ms: u64) -> Option<u64> {
        self.paused_at_ms.map(|at| now_ms.saturating_sub(at))
    }

    /// Notes that the leader or the majority is gone. A quiet record does not show that, because idle devices record nothing.
    pub(crate) fn begin_pause(&mut self, at_ms: u64) {
        self.paused_at_ms.get_or_insert(at_ms);
    }

    /// Notes a fault that may burn the pizzas in the ovens, and that lasts at most `span`.
    pub(crate) fn note_outage(&mut self, at_ms: u64, span: std::time::Duration) {
        self.outages.push(at_ms..at_ms + span.as_millis() as u64);
    }

    /// Ends the pause of a leader that has kept its place, so that its failover never comes.
    pub(crate) fn end_pause_without_failover(&mut self, at_ms: u64) {
        self.takeovers.retain(|it| it.first_fenced_ms.is_some() || it.at_ms > at_ms);
        self.end_pause(at_ms);
    }

    fn end_pause(&mut self, at_ms: u64) {
        if let Some(began) = self.paused_at_ms.take_if(|began| *began <= at_ms) {
            self.longest_pause_ms = self.longest_pause_ms.max(Some(at_ms - began));
        }
    }

    pub(crate) fn note_struck_leader(&mut self, node: u64, fault: NodeFault, at_ms: u64) {
        self.begin_pause(at_ms);
        self.takeovers.truncate(FAILOVERS_MAX - 1);
        self.takeovers.push_front(Takeover {
            node,
            fault,
            successor: None,
            first_fenced_ms: None,
            leased_ms: None,
            all_fenced_ms: None,
            at_ms,
            epoch: self.epoch,
            awaited: self.obeying.clone(),
        });
    }

    pub(crate) fn observe(&mut self, fact: &DeviceFact) {
        match (fact.event.as_str(), fact.epoch, &fact.pizza) {
            ("packed", _, Some(pizza)) => drop(self.packed.insert(pizza.clone())),
            (_, _, Some(pizza)) if fact.is_unfit() => drop(self.packed.remove(pizza)),
            ("fenced", Some(epoch), _) => self.note_fence(fact, epoch),
            ("leased", Some(epoch), _) => self.note_lease(fact, epoch),
            ("unpowered", ..) => drop(self.obeying.remove(&fact.device)),
            _ => {}
        }
    }

    fn note_fence(&mut self, fact: &DeviceFact, epoch: u64) {
        if epoch > self.epoch {
            self.epoch = epoch;
            self.obeying.clear();
            self.end_pause(fact.t_ms);
        }
        self.obeying.insert(fact.device.clone());
        for takeover in self.takeovers.iter_mut().filter(|it| epoch > it.epoch && fact.t_ms >= it.at_ms) {
            let ms = fact.t_ms - takeover.at_ms;
            takeover.first_fenced_ms.get_or_insert(ms);
            if takeover.awaited.remove(&fact.device) && takeover.awaited.is_empty() {
                takeover.all_fenced_ms = Some(ms);
            }
        }
    }

    fn note_lease(&mut self, fact: &DeviceFact, epoch: u64) {
        if epoch == self.epoch && self.paused_at_ms.is_some_and(|at| fact.t_ms > at + LEASE_MS) {
            self.end_pause_without_failover(fact.t_ms);
        }
        for takeover in self.takeovers.iter_mut().filter(|it| epoch > it.epoch && fact.t_ms >= it.at_ms) {
            let ms = fact.t_ms - takeover.at_ms;
            if takeover.first_fenced_ms.is_some_and(|first| ms <= first + LEASE_MS) {
                takeover.leased_ms.get_or_insert(ms);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn observe(score: &mut Score, facts: &[(u64, &str, &str, u64)]) {
        for &(t_ms, device, event, epoch) in facts {
            score.observe(&DeviceFact { t_ms, epoch: Some(epoch), ..DeviceFact::new(device, event) });
        }
    }

    fn start() -> Score {
        let mut score = Score::default();
        observe(&mut score, &[(1, "oven", "fenced", 1), (2, "arm", "fenced", 1), (3, "arm", "leased", 1)]);
        observe(&mut score, &[(1_000, "arm", "leased", 1)]);
        score
    }

    #[test]
    fn failover_is_timed_from_the_fault() {
        let mut score = start();
        assert_eq!(score.longest_pause_ms, None, "the time between two renewals is not a pause");
        score.note_struck_leader(1, NodeFault::Kill, 1_500);
        observe(&mut score, &[(1_640, "arm", "fenced", 2), (1_660, "arm", "leased", 2), (1_700, "oven", "fenced", 2)]);
        let Takeover { first_fenced_ms, leased_ms, all_fenced_ms, .. } = score.takeovers[0];
        assert_eq!([first_fenced_ms, leased_ms, all_fenced_ms, score.longest_pause_ms], [140, 160, 200, 140].map(Some));
    }

    #[test]
    fn standstill_counts_without_a_change_of_leader() {
        let mut score = start();
        assert_eq!(score.measure_standstill(60_000), None, "an idle kitchen does not stand still");
        score.begin_pause(1_000);
        observe(&mut score, &[(1_100, "arm", "leased", 1)]);
        assert_eq!(score.measure_standstill(9_000), Some(8_000));
        observe(&mut score, &[(10_000, "arm", "leased", 1)]);
        assert_eq!((score.longest_pause_ms, score.measure_standstill(10_001)), (Some(9_000), None));
    }

    #[test]
    fn rejected_pizza_does_not_count_as_made() {
        let mut score = Score::default();
        for (event, pizza) in [("packed", "1.0.0"), ("rejected", "1.0.0"), ("packed", "1.0.1")] {
            score.observe(&DeviceFact { pizza: Some(pizza.to_owned()), ..DeviceFact::new("arm", event) });
        }
        assert_eq!(score.count_made(), 1);
    }
}
