//! Invariant 6: once a write is acknowledged, every later read reflects it, whatever faults occur.

use std::collections::BTreeMap;

use super::Violation;
use crate::{Answer, Ask, Call, History, calls};

/// Time and line number of an acknowledgement.
type Acknowledged = (u64, usize);

/// The acknowledged writes to one order.
#[derive(Default)]
struct Promises {
    placed: Option<Acknowledged>,
    cancelled: Option<Acknowledged>,
    collected: Option<Acknowledged>,
}

/// Checks each response against earlier writes. A write is taken into account if it was acknowledged before the request was sent.
pub(super) fn acknowledged_writes_persist(history: &History) -> Result<(), Violation> {
    let calls = calls(history);
    let mut promises: BTreeMap<&str, Promises> = BTreeMap::new();
    for call in &calls {
        let (Some(answer), Some(line), Some(to_ms)) = (call.answer, call.answer_line, call.to_ms) else { continue };
        let known = promises.entry(call.ask.order()).or_default();
        let promise = match (call.ask, answer) {
            (Ask::Place { .. }, Answer::Placed { .. }) => &mut known.placed,
            (Ask::Cancel { .. }, Answer::Done) => &mut known.cancelled,
            (Ask::Collect { .. }, Answer::Done) => &mut known.collected,
            _ => continue,
        };
        let first = promise.get_or_insert((to_ms, line));
        *first = (*first).min((to_ms, line));
    }
    // If a client tried to undo an order's collection, don't require the order to stay COLLECTED. The linearisability check covers that
    // case.
    for call in calls.iter().filter(|call| matches!(call.ask, Ask::UndoCollection { .. })) {
        promises.entry(call.ask.order()).or_default().collected = None;
    }
    calls.iter().try_for_each(|call| judge_call(call, &promises))
}

fn judge_call(call: &Call<'_>, promises: &BTreeMap<&str, Promises>) -> Result<(), Violation> {
    if matches!(call.ask, Ask::Show { stale: true, .. }) {
        return Ok(());
    }
    let (Some(answer), Some(promises)) = (call.answer, promises.get(call.ask.order())) else { return Ok(()) };
    let before = |promise: Option<Acknowledged>| promise.filter(|(at, _)| *at < call.from_ms);
    let broken = |promise: Acknowledged, what: &str| {
        let why = format!("order {} was {what}, but a later response contradicts this", call.ask.order());
        Err(Violation::new(why, [promise.1].into_iter().chain(call.answer_line)))
    };
    match answer {
        Answer::Refused { problem, .. } if problem == "unknown-order" => {
            before(promises.placed).map_or(Ok(()), |promise| broken(promise, "accepted"))
        }
        Answer::Placed { created: true, .. } => {
            before(promises.placed).map_or(Ok(()), |promise| broken(promise, "accepted"))
        }
        Answer::Shown { status, .. } => {
            let cancelled = before(promises.cancelled).filter(|_| status != "CANCELLED");
            let collected = before(promises.collected).filter(|_| status != "COLLECTED");
            match (cancelled, collected) {
                (Some(promise), _) => broken(promise, "cancelled"),
                (None, Some(promise)) => broken(promise, "collected"),
                (None, None) => Ok(()),
            }
        }
        Answer::Placed { .. }
        | Answer::Done
        | Answer::Refused { .. }
        | Answer::NotApplied { .. }
        | Answer::Unknown { .. } => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{call, cancel, history, place, placed, refused, show, shown};

    #[test]
    fn consistent_and_concurrent_reads_pass() {
        let calls = [call(1, 1, 2, place("quick"), placed(true)), call(2, 3, 4, show(), shown("ACCEPTED"))];
        assert_eq!(acknowledged_writes_persist(&history(calls.concat())), Ok(()));
        let concurrent =
            [call(1, 1, 5, place("quick"), placed(true)), call(2, 3, 4, show(), refused("unknown-order", None))];
        assert_eq!(
            acknowledged_writes_persist(&history(concurrent.concat())),
            Ok(()),
            "the order was not acknowledged yet"
        );
    }

    #[test]
    fn lost_order_is_detected() {
        let denied =
            [call(1, 1, 2, place("quick"), placed(true)), call(2, 3, 4, show(), refused("unknown-order", None))];
        assert_eq!(acknowledged_writes_persist(&history(denied.concat())).unwrap_err().lines, vec![2, 4]);
        let again = [call(1, 1, 2, place("quick"), placed(true)), call(2, 3, 4, place("quick"), placed(true))];
        assert!(acknowledged_writes_persist(&history(again.concat())).is_err(), "the order was created a second time");
    }

    #[test]
    fn lost_cancellation_is_detected() {
        let denied = [call(1, 1, 2, cancel(), Answer::Done), call(2, 3, 4, show(), shown("IN_PROGRESS"))];
        assert!(acknowledged_writes_persist(&history(denied.concat())).unwrap_err().why.contains("cancelled"));
    }
}
