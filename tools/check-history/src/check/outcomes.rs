//! Invariant 7: the backend receives each kitchen's outcomes in order and without gaps.
//!
//! Outcomes are delivered at least once: the kitchen resends them unchanged until they are acknowledged. An order's status only moves
//! forward, and an order reaches a final status only once.

use std::collections::BTreeMap;

use super::Violation;
use crate::{BackendFact, History, Outcome};

/// The outcomes that the backend has received for one `series`. Each series has its own sequence numbers.
#[derive(Default)]
struct Feed {
    /// Sequence number of the last outcome that the backend stored.
    last: u64,
    /// Line number of the fact that recorded outcome `last`.
    line: usize,
    /// Content and line number of each outcome that the backend received, including those that it failed to store.
    received: BTreeMap<u64, (Outcome, usize)>,
}

/// Finds outcomes that are missing, changed or out of order, and orders whose status moved backwards.
pub(super) fn outcomes_in_order(history: &History) -> Result<(), Violation> {
    let mut feeds: BTreeMap<&str, Feed> = BTreeMap::new();
    for (line, fact) in history.backends() {
        let feed = feeds.entry(&fact.series).or_default();
        check_outcomes(feed, fact, line)?;
        if fact.kept {
            check_gap(feed, fact, line)?;
        }
    }
    feeds.values().try_for_each(orders_go_forward)
}

/// Checks that the outcomes are numbered consecutively from `fact.first`, and that any resent outcome is unchanged.
fn check_outcomes(feed: &mut Feed, fact: &BackendFact, line: usize) -> Result<(), Violation> {
    for (number, outcome) in (fact.first..).zip(&fact.outcomes) {
        if outcome.number != number {
            let why =
                format!("outcome {} of series {} was sent in place of outcome {number}", outcome.number, fact.series);
            return Err(Violation::new(why, [line]));
        }
        let (before, there) = feed.received.entry(number).or_insert_with(|| (outcome.clone(), line));
        if before != outcome {
            let why = format!("outcome {number} of series {} changed from {before:?} to {outcome:?}", fact.series);
            return Err(Violation::new(why, [*there, line]));
        }
    }
    Ok(())
}

fn check_gap(feed: &mut Feed, fact: &BackendFact, line: usize) -> Result<(), Violation> {
    if fact.first > feed.last + 1 {
        let why = format!("outcomes {} to {} of series {} are missing", feed.last + 1, fact.first - 1, fact.series);
        return Err(Violation::new(why, [feed.line, line]));
    }
    if let Some(outcome) = fact.outcomes.last().filter(|outcome| outcome.number > feed.last) {
        (feed.last, feed.line) = (outcome.number, line);
    }
    Ok(())
}

/// Returns a rank that shows how far an order with this status has progressed. RETURNED has the same rank as the other final statuses,
/// although a kitchen returns only orders that it has not started.
fn rank(status: &str) -> u8 {
    match status {
        "ACCEPTED" => 1,
        "STARTING" => 2,
        "IN_PROGRESS" => 3,
        "COLLECTED" => 5,
        _ => 4,
    }
}

fn orders_go_forward(feed: &Feed) -> Result<(), Violation> {
    let mut orders: BTreeMap<&str, (&Outcome, usize)> = BTreeMap::new();
    for (outcome, line) in feed.received.range(..=feed.last).map(|(_, received)| (&received.0, received.1)) {
        let Some(order) = outcome.order.as_deref() else { continue };
        if let Some((before, there)) =
            orders.insert(order, (outcome, line)).filter(|(b, _)| is_status_regression(b, outcome))
        {
            let why = format!("order {order} was {}, and later {}", before.status, outcome.status);
            return Err(Violation::new(why, [there, line]));
        }
    }
    let open = orders.iter().find(|(_, (outcome, _))| rank(&outcome.status) < 4);
    open.map_or(Ok(()), |(order, (outcome, line))| {
        Err(Violation::new(
            format!("the backend was never told that order {order} ended: its last status was {}", outcome.status),
            [*line],
        ))
    })
}

/// Returns true if the status moved backwards or was repeated. Any status may follow RETURNED, because a returned order may be assigned to
/// this kitchen again.
fn is_status_regression(before: &Outcome, after: &Outcome) -> bool {
    before.status != "RETURNED" && rank(&after.status) <= rank(&before.status)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Fact;
    use crate::testing::history;

    fn exchange(first: u64, statuses: &[&str], kept: bool) -> Fact {
        let outcome = |(number, status): (u64, &&str)| Outcome {
            number,
            order: (!status.starts_with("NORMAL")).then(|| "a".to_owned()),
            status: (*status).to_owned(),
        };
        let outcomes = (first..).zip(statuses).map(outcome).collect();
        let (backend, series) = ("b".to_owned(), "s".to_owned());
        Fact::Backend(BackendFact { t_ms: 1, backend, series, first, outcomes, kept })
    }

    fn judge(facts: impl IntoIterator<Item = Fact>) -> Result<(), Violation> {
        outcomes_in_order(&history(facts))
    }

    #[test]
    fn repeated_outcomes_are_allowed() {
        let story = [
            exchange(1, &["NORMAL", "ACCEPTED"], false),
            exchange(1, &["NORMAL", "ACCEPTED", "IN_PROGRESS"], true),
            exchange(1, &["NORMAL", "ACCEPTED", "IN_PROGRESS"], true),
            exchange(4, &[], true),
            exchange(4, &["READY", "COLLECTED"], true),
        ];
        assert_eq!(judge(story), Ok(()));
        assert_eq!(judge([exchange(1, &["ACCEPTED", "RETURNED", "ACCEPTED", "STARTING", "FAILED"], true)]), Ok(()));
    }

    #[test]
    fn missing_outcome_is_detected() {
        let missing =
            judge([exchange(1, &["NORMAL"], true), exchange(2, &["NORMAL"], false), exchange(3, &["NORMAL"], true)]);
        assert_eq!(missing.unwrap_err().lines, vec![1, 3]);
        let Fact::Backend(mut inside) = exchange(1, &["NORMAL", "NORMAL"], true) else { unreachable!() };
        inside.outcomes[1].number = 3;
        assert!(judge([Fact::Backend(inside)]).unwrap_err().why.contains("in place of outcome 2"));
    }

    #[test]
    fn changed_outcome_is_detected() {
        let changed = judge([exchange(1, &["NORMAL"], false), exchange(1, &["ACCEPTED"], true)]);
        assert_eq!(changed.unwrap_err().lines, vec![1, 2]);
    }

    #[test]
    fn invalid_status_sequence_is_detected() {
        for wrong in [&["READY", "ACCEPTED"][..], &["READY", "FAILED"], &["STARTING", "STARTING"], &["ACCEPTED"]] {
            assert!(judge([exchange(1, wrong, true)]).is_err(), "{wrong:?}");
        }
    }
}
