//! Checks that the order API is linearizable for each order. It must be possible to arrange the order's calls in a sequence that the
//! specification allows, with each call taking effect between its request and its response. A call with an unknown result may take effect
//! at any later time, or never.
//!
//! The search uses the algorithm by Wing and Gong ("Testing and verifying concurrent objects", 1993) with Lowe's cache of visited states
//! ("Testing for linearizability", 2017). This is fast enough, because the history of a single order is short.

use std::collections::{BTreeMap, HashSet};

use super::Violation;
use super::specification::Order;
use crate::{Answer, Ask, Call, History, calls};

/// Maximum number of calls per order. The search represents a set of calls as a bit mask with this many bits.
const CALLS_MAX: usize = 128;

/// The sequential specification of an object.
pub(super) trait Model: Clone + Default + Eq + std::hash::Hash {
    /// Returns the state after the call, or None if the call's response is impossible in this state.
    fn follow_call(&self, call: &Call<'_>) -> Option<Self>;
}

impl Model for Order {
    fn follow_call(&self, call: &Call<'_>) -> Option<Self> {
        self.after(call.ask, call.answer)
    }
}

/// Checks each order separately.
pub(super) fn linearizable_orders(history: &History) -> Result<(), Violation> {
    let mut by_order: BTreeMap<&str, Vec<Call<'_>>> = BTreeMap::new();
    for call in calls(history).into_iter().filter(can_affect_result) {
        by_order.entry(call.ask.order()).or_default().push(call);
    }
    by_order.iter().try_for_each(|(order, calls)| judge_calls::<Order>(&format!("order {order}"), calls))
}

/// Returns false for calls that can't affect the result: calls that were not applied, stale reads, and reads without a response.
pub(super) fn can_affect_result(call: &Call<'_>) -> bool {
    let has_no_effect = matches!(call.answer, Some(Answer::NotApplied { .. }));
    let is_stale_read = matches!(call.ask, Ask::Show { stale: true, .. });
    !has_no_effect && !is_stale_read && (call.is_write() || !call.is_open())
}

pub(super) fn judge_calls<M: Model>(object: &str, calls: &[Call<'_>]) -> Result<(), Violation> {
    if calls.len() > CALLS_MAX {
        let why = format!("{object} has {} calls; at most {CALLS_MAX} can be checked", calls.len());
        return Err(Violation::new(why, []));
    }
    if Search::<M>::new(calls).finds_sequence() {
        return Ok(());
    }
    let without_unneeded_reads = without_unneeded_reads::<M>(calls.to_vec());
    let why = format!("no ordering of the calls for {object} is consistent with their responses");
    Err(Violation::new(why, without_unneeded_reads.iter().flat_map(Call::lines)))
}

/// Minimises a counterexample by removing unneeded reads. Writes are kept, because other responses may depend on them.
fn without_unneeded_reads<M: Model>(mut calls: Vec<Call<'_>>) -> Vec<Call<'_>> {
    let mut at = 0;
    while at < calls.len() {
        let without: Vec<Call<'_>> =
            calls.iter().enumerate().filter(|(n, _)| *n != at).map(|(_, c)| c.clone()).collect();
        let is_unneeded = !calls[at].is_write() && !Search::<M>::new(&without).finds_sequence();
        if is_unneeded {
            calls = without;
        } else {
            at += 1;
        }
    }
    calls
}

struct Search<'a, M> {
    calls: &'a [Call<'a>],
    /// Set of calls that the sequence must contain.
    needed: u128,
    tried: HashSet<(u128, M)>,
}

impl<'a, M: Model> Search<'a, M> {
    fn new(calls: &'a [Call<'a>]) -> Self {
        let needed = calls.iter().enumerate().filter(|(_, call)| !call.is_open());
        Self { calls, needed: needed.fold(0, |set, (at, _)| set | 1 << at), tried: HashSet::new() }
    }

    fn finds_sequence(&mut self) -> bool {
        self.extend_sequence(0, &M::default())
    }

    fn extend_sequence(&mut self, done: u128, state: &M) -> bool {
        if done & self.needed == self.needed {
            return true;
        }
        if !self.tried.insert((done, state.clone())) {
            return false;
        }
        let left = |at: &usize| done & (1 << at) == 0;
        // If one call returned before another began, it must come first.
        let first_answer = (0..self.calls.len()).filter(left).filter_map(|at| self.calls[at].to_ms).min();
        let may_be_next = |at: &usize| first_answer.is_none_or(|answer| self.calls[*at].from_ms <= answer);
        let next: Vec<usize> = (0..self.calls.len()).filter(left).filter(may_be_next).collect();
        next.into_iter().any(|at| {
            let call = &self.calls[at];
            state.follow_call(call).is_some_and(|state| self.extend_sequence(done | 1 << at, &state))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Fact;
    use crate::testing::{call, cancel, collect, history, place, placed, refused, show, shown, unknown};

    fn holds(calls: &[[Fact; 2]]) -> bool {
        linearizable_orders(&history(calls.concat())).is_ok()
    }

    #[test]
    fn sequential_calls_are_linearizable() {
        assert!(holds(&[
            call(1, 1, 2, show(), refused("unknown-order", None)),
            call(2, 3, 4, place("quick"), placed(true)),
            call(3, 5, 6, place("quick"), placed(false)),
            call(4, 7, 8, place("other"), refused("idempotency-key-reused", None)),
            call(5, 9, 10, show(), shown("IN_PROGRESS")),
            call(6, 11, 12, collect(), refused("not-ready", Some("IN_PROGRESS"))),
            call(7, 13, 14, collect(), Answer::Done),
            call(8, 15, 16, cancel(), refused("point-of-no-return", Some("COLLECTED"))),
        ]));
    }

    #[test]
    fn indeterminate_write_may_apply_late_or_never() {
        let lost = call(1, 1, 2, place("quick"), unknown());
        assert!(holds(&[lost.clone(), call(2, 3, 4, show(), refused("unknown-order", None))]));
        let late = call(3, 5, 6, show(), shown("ACCEPTED"));
        assert!(holds(&[lost.clone(), call(2, 3, 4, show(), refused("unknown-order", None)), late.clone()]));
        assert!(
            !holds(&[lost, late, call(4, 7, 8, show(), refused("unknown-order", None))]),
            "an order never disappears"
        );
    }

    #[test]
    fn stale_read_after_acknowledged_write_is_detected() {
        let placed = call(1, 1, 2, place("quick"), placed(true));
        assert!(!holds(&[placed.clone(), call(2, 3, 4, show(), refused("unknown-order", None))]));
        assert!(holds(&[placed, call(2, 2, 4, show(), refused("unknown-order", None))]), "the calls overlap");
    }

    #[test]
    fn violation_lists_only_necessary_lines() {
        let calls = [
            call(1, 1, 2, place("quick"), placed(true)),
            call(2, 3, 4, show(), shown("ACCEPTED")),
            call(3, 5, 6, show(), shown("IN_PROGRESS")),
            call(4, 7, 8, show(), shown("ACCEPTED")),
        ];
        let found = linearizable_orders(&history(calls.concat())).unwrap_err();
        assert_eq!(found.lines, vec![1, 2, 5, 6, 7, 8], "{}", found.why);
    }

    #[test]
    fn cancelled_order_shown_as_ready_is_detected() {
        let calls = [call(1, 1, 2, place("quick"), placed(true)), call(2, 3, 4, cancel(), Answer::Done)];
        assert!(holds(&calls));
        assert!(!holds(&[calls[0].clone(), calls[1].clone(), call(3, 5, 6, show(), shown("READY"))]));
    }

    fn holds_in_sequence<const N: usize>(steps: [(Ask, Answer); N]) -> bool {
        let calls = (1..).zip(steps).map(|(n, (ask, answer))| call(n, 2 * n, 2 * n + 1, ask, answer));
        holds(&calls.collect::<Vec<_>>())
    }

    #[test]
    fn lost_cancellation_is_detected_even_if_sent_before_order() {
        let ends_as = |status| {
            holds_in_sequence([
                (cancel(), refused("unknown-order", None)),
                (place("quick"), placed(true)),
                (show(), shown(status)),
            ])
        };
        assert!(ends_as("CANCELLED") && !ends_as("ACCEPTED"));
    }

    #[test]
    fn order_shown_as_collected_after_collection_was_undone_is_detected() {
        let undo = || (Ask::UndoCollection { order: "a".into() }, Answer::Done);
        let ends_as = |status| {
            holds_in_sequence([
                (place("quick"), placed(true)),
                (collect(), Answer::Done),
                undo(),
                (show(), shown(status)),
            ])
        };
        assert!(ends_as("READY") && !ends_as("COLLECTED"));
    }

    #[test]
    fn lost_or_duplicated_change_is_detected() {
        let ends_with = |count| {
            let change = (Ask::Change { order: "a".into(), items: vec!["quick".into(); 3] }, Answer::Done);
            let cancel =
                (Ask::CancelPizza { order: "a".into(), pizza: "5.0.0".into(), recipe: "quick".into() }, Answer::Done);
            let shown = Answer::Shown { number: 5, status: "READY".into(), items: vec![(1, "quick".into()); count] };
            holds_in_sequence([(place("quick"), placed(true)), change, cancel.clone(), cancel, (show(), shown)])
        };
        assert_eq!([1, 2, 3].map(ends_with), [false, true, false]);
    }

    #[test]
    fn order_created_twice_is_detected() {
        assert!(!holds(&[call(1, 1, 2, place("quick"), placed(true)), call(2, 3, 4, place("quick"), placed(true)),]));
    }

    #[test]
    fn changed_order_content_is_detected() {
        assert!(!holds(&[call(1, 1, 2, place("quick"), placed(true)), call(2, 3, 4, place("other"), placed(false)),]));
    }
}
