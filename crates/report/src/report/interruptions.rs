//! Lists the changes of leader, the standstills, the outages and the stops, and counts what happened to the orders of that time.

use std::ops::Range;

use brigade_api::kitchen::report::Interruption;
use brigade_api::{Message, rfc3339};
use brigade_kitchen::DiscardReason;
use brigade_kitchen::journal::Note;

use crate::Source;
use crate::history::History;
use crate::history::closed::{Cause, Closed, Waste};
use crate::history::journal::{Notes, States};
use crate::spans::{Spans, measure};

/// The kitchen may need this long to learn that a pizza is spoilt.
const AFTERMATH_MS: u64 = 60_000;

/// The log records the devices' return up to this long after their first lease.
const LAG_MS: u64 = 2_000;

/// A longer pause is a standstill that a failover has ended. It matters only during service.
const FAILOVER_MS: u64 = 5_000;

/// A time in which the kitchen did not work normally.
pub(crate) struct Break {
    pub kind: &'static str,
    pub span: Range<u64>,
    pub message: Message,
}

impl Break {
    /// Returns false for a failover that the devices did not notice. Its span is only a gap in the log.
    pub fn is_pause(&self) -> bool {
        self.message.key != "interruption.failover"
    }
}

/// Returns the breaks, oldest first.
pub(crate) fn list_breaks(notes: &Notes, states: &States) -> Vec<Break> {
    let takeovers = notes.iter().filter_map(|(wall, note)| {
        let Note::TookCharge { node, last_wall, is_outage } = note else { return None };
        let kind = if *is_outage { "outage" } else { "failover" };
        Some(Break {
            kind,
            span: *last_wall..wall,
            message: Message::new(&format!("interruption.{kind}")).with("node", node),
        })
    });
    let stops = states.list_stops().into_iter().map(|(span, stop)| Break {
        kind: "stop",
        span,
        message: Message::new(&format!("interruption.stop.{}", stop.as_str())),
    });
    let mut breaks: Vec<_> = takeovers.chain(stops).collect();
    for (_, note) in notes.iter() {
        if let Note::Standstill { from_wall, to_wall } = note {
            add_standstill(&mut breaks, *from_wall..*to_wall);
        }
    }
    breaks.sort_by_key(|it| it.span.start);
    breaks
}

/// Adds a time without leases. The log's view of the same event gives way to it, so that the event is listed once.
fn add_standstill(breaks: &mut Vec<Break>, span: Range<u64>) {
    let is_part = |it: &Break| {
        let is_own_event = it.kind == "stop" && (it.span.start < span.start || it.message.key.ends_with(".hold"));
        it.span.start < span.end && (span.start + 1..span.end + LAG_MS).contains(&it.span.end) && !is_own_event
    };
    let parts: Vec<Break> = breaks.extract_if(.., |it| is_part(it)).collect();
    let find = |kind| parts.iter().rfind(|it| it.kind == kind);
    let ending = find("failover").filter(|it| span.end <= it.span.end + FAILOVER_MS);
    breaks.push(match (find("outage"), ending) {
        // A node that has restarted can't date a lease from before its start.
        (Some(outage), _) => {
            Break { kind: "outage", span: outage.span.start.min(span.start)..span.end, message: outage.message.clone() }
        }
        (None, Some(failover)) => {
            let mut message = failover.message.clone();
            message.key = "interruption.late_failover".to_owned();
            Break { kind: "failover", span, message }
        }
        (None, None) => Break { kind: "standstill", span, message: Message::new("interruption.standstill") },
    });
}

/// Devices and nodes are switched off at night, so stops and outages count only between a day's first order and its last.
pub(super) fn list_interruptions(source: &dyn Source, history: &History, states: &States) -> Vec<Interruption> {
    let open = list_open_orders(source, history);
    let service: Spans = history.find_service().iter().chain(open.iter().cloned()).collect();
    let is_plain_failover = |it: &Break| it.kind == "failover" && (!it.is_pause() || measure(&it.span) <= FAILOVER_MS);
    let is_relevant = |it: &Break| is_plain_failover(it) || service.clip(it.span.clone()).next().is_some();
    let breaks = list_breaks(&history.notes, states).into_iter().filter(is_relevant);
    breaks.map(|it| assess(it, history, &open)).collect()
}

/// Returns the times of the orders that are still open.
fn list_open_orders(source: &dyn Source, history: &History) -> Vec<Range<u64>> {
    source.read_kitchen(|kitchen| {
        let waiting = kitchen.active_orders().filter(|order| order.ready_wall.is_none());
        waiting.map(|order| order.placed_wall..history.period.now).collect()
    })
}

fn assess(it: Break, history: &History, still_open: &[Range<u64>]) -> Interruption {
    let is_pause = it.is_pause();
    let Break { kind, span, message } = it;
    let is_hit = |open: &Range<u64>| open.start <= span.end && span.start < open.end;
    let hit: Vec<&Closed> =
        history.orders.iter().filter(|order| order.find_span().is_some_and(|open| is_hit(&open))).collect();
    let orders = (hit.len() + still_open.iter().filter(|open| is_hit(open)).count()) as u64;
    let is_cost = |waste: &&Waste| {
        let has_other_cause = matches!(waste.reason, DiscardReason::Cancelled | DiscardReason::JudgedBad)
            || (kind == "failover" && matches!(waste.cause, Cause::Device(_)));
        (span.start..=span.end + AFTERMATH_MS).contains(&waste.wall) && !has_other_cause
    };
    // An idle kitchen writes no entries, so the last one says nothing about the start of a failover.
    let is_timed = is_pause || orders > 0;
    build!(Interruption {
        kind: kind.to_owned(),
        text: message.to_english(),
        message,
        at: rfc3339(if is_timed { span.start } else { span.end }),
        duration_ms: is_timed.then(|| measure(&span)),
        orders,
        late_orders: hit.iter().filter_map(|order| order.find_delay_ms()).count() as u64,
        late_ms: hit.iter().filter_map(|order| order.find_delay_ms()).sum(),
        wasted_pizzas: hit.iter().flat_map(|order| &order.waste).filter(is_cost).count() as u64,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn merge(
        logged: &[(&'static str, &str, Range<u64>)],
        standstills: &[Range<u64>],
    ) -> Vec<(&'static str, Range<u64>)> {
        let build = |(kind, key, span): (_, &str, _)| Break { kind, span, message: Message::new(key) };
        let mut breaks = logged.iter().cloned().map(build).collect();
        standstills.iter().for_each(|span| add_standstill(&mut breaks, span.clone()));
        breaks.into_iter().map(|it| (it.kind, it.span)).collect()
    }

    #[test]
    fn standstill_replaces_what_the_log_saw_of_it() {
        let logged = [
            ("failover", "interruption.failover", 16_800..16_930),
            ("stop", "interruption.stop.prep", 13_000..17_200),
            ("stop", "interruption.stop.hold", 14_000..15_000),
        ];
        let merged = merge(&logged, &[10_000..17_000, 10_000..17_000, 30_000..34_000]);
        assert_eq!(merged, [("stop", 14_000..15_000), ("failover", 10_000..17_000), ("standstill", 30_000..34_000)]);
    }
}
