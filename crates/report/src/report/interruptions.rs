//! Lists the changes of leader, the standstills, the outages and the stops, and counts what happened to the orders of that time.

use std::ops::Range;

use brigade_api::kitchen::report::Interruption;
use brigade_api::{Message, rfc3339};
use brigade_kitchen::DiscardReason;
use brigade_kitchen::journal::Note;

use crate::history::History;
use crate::history::closed::{Cause, Closed, Waste};
use crate::history::journal::{Notes, States};
use crate::history::service::Service;
use crate::spans::{Spans, measure};

/// The kitchen may need this long to learn that a pizza is spoilt.
const AFTERMATH_MS: u64 = 60_000;

/// The log records the devices' return up to this long after their first lease.
const LAG_MS: u64 = 2_000;

/// A longer pause is a standstill that a failover has ended. It matters only during service.
const FAILOVER_MS: u64 = 5_000;

/// Staff may switch the kitchen on or off this much within its hours. Such a time is listed only if an order waits.
const SWITCHING_MS: u64 = 300_000;
/// A shorter stop is not listed, unless an order was open.
const MOMENT_MS: u64 = 2_500;

/// A time in which the kitchen did not work normally.
pub(crate) struct Break {
    pub kind: &'static str,
    pub span: Range<u64>,
    pub message: Message,
}

impl Break {
    /// Returns false for a failover that the devices did not notice. Its span is only a gap in the log.
    pub(crate) fn is_pause(&self) -> bool {
        self.message.key != "interruption.failover"
    }
}

/// Returns the breaks, oldest first.
pub(crate) fn list_breaks(notes: &[(u64, &Note)], states: &States) -> Vec<Break> {
    let takeovers = notes.iter().filter_map(|&(wall, note)| {
        let Note::TookCharge { node, last_wall, is_outage, predecessor } = note else { return None };
        // A node takes charge again after a restart for new settings, or a loss of its majority. Any pause has a note of its own.
        if !is_outage && *predecessor == Some(*node) {
            return None;
        }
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
    breaks.iter_mut().for_each(|it| name_missing_majority(it, notes));
    breaks.dedup_by(|later, earlier| absorb_aftermath(earlier, later));
    breaks
}

/// Without a majority, the log has a gap until a node takes charge. A fault of the brokers or the devices would be in the log.
fn name_missing_majority(it: &mut Break, notes: &[(u64, &Note)]) {
    let is_long = it.is_pause() && ["standstill", "failover"].contains(&it.kind) && measure(&it.span) > FAILOVER_MS;
    let find_node = |&(wall, note): &(u64, &Note)| match note {
        Note::TookCharge { node, last_wall, .. } => {
            let is_gap = *last_wall <= it.span.start + LAG_MS && wall.abs_diff(it.span.end) <= FAILOVER_MS;
            is_gap.then_some(*node)
        }
        _ => None,
    };
    if let Some(node) = notes.iter().filter(|_| is_long).find_map(find_node) {
        it.message = Message::new("interruption.no_majority").with("node", node);
    }
}

/// Counts the devices' return and further elections as part of the outage that they follow. Returns true if `later` is such a part.
fn absorb_aftermath(outage: &mut Break, later: &Break) -> bool {
    let is_part = outage.kind == "outage"
        && !later.message.key.ends_with(".hold")
        && later.span.start <= outage.span.end + LAG_MS
        && later.span.end <= outage.span.end + AFTERMATH_MS;
    if is_part {
        outage.span.end = outage.span.end.max(later.span.end);
    }
    is_part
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

/// Devices and nodes are switched off at night, so only the time in service counts. `later` has the first notes after the period.
pub(super) fn list_interruptions(
    history: &History,
    later: &Notes,
    states: &States,
    service: &Service,
) -> Vec<Interruption> {
    let notes: Vec<_> = history.notes.iter().chain(later.iter()).collect();
    let breaks = list_breaks(&notes, states).into_iter();
    let breaks: Vec<_> = breaks.filter_map(|it| Some((find_part_in_service(&it, history, service)?, it))).collect();
    let mut wasted = vec![0; breaks.len()];
    for waste in &history.waste {
        // The latest break is the likeliest cause.
        if let Some(n) = breaks.iter().rposition(|(_, it)| it.may_have_caused(waste)) {
            wasted[n] += 1;
        }
    }
    let assess = |((part, it), wasted_pizzas): ((Spans, Break), u64)| {
        let hit: Vec<&Closed> =
            history.orders.iter().filter(|order| order.find_span().is_some_and(|open| it.hits(&open))).collect();
        let orders = (hit.len() + service.open_orders.iter().filter(|open| it.hits(open)).count()) as u64;
        let is_switching = orders == 0
            && part.sum_ms() < SWITCHING_MS
            && [it.span.start, it.span.end].into_iter().any(|wall| service.was_closed(wall));
        // Devices that are paired one by one leave a stage empty for a moment.
        let is_moment = orders == 0 && it.kind == "stop" && part.sum_ms() < MOMENT_MS;
        // An idle kitchen writes no entries, so the last one says nothing about the start of a failover.
        let is_timed = it.is_pause() || orders > 0;
        let start = part.iter().next().map_or(it.span.start, |first| first.start);
        let delays = || hit.iter().filter_map(|order| order.find_delay_ms());
        let interruption = build!(Interruption {
            kind: it.kind.to_owned(),
            text: it.message.to_english(),
            at: rfc3339(if is_timed { start } else { it.span.end }),
            duration_ms: is_timed.then(|| part.sum_ms()),
            orders,
            late_orders: delays().count() as u64,
            late_ms: delays().sum(),
            wasted_pizzas,
            message: it.message.clone(),
        });
        (!(is_switching || is_moment) || !is_timed).then_some(interruption)
    };
    breaks.into_iter().zip(wasted).filter_map(assess).collect()
}

/// Returns None for a break that does not concern the period's service.
fn find_part_in_service(it: &Break, history: &History, service: &Service) -> Option<Spans> {
    if it.kind == "failover" && (!it.is_pause() || measure(&it.span) <= FAILOVER_MS) {
        let is_relevant = history.period.span().contains(&it.span.end) && !service.was_closed(it.span.end);
        return is_relevant.then(|| Spans::from_iter([it.span.clone()]));
    }
    Some(service.spans.clip(it.span.clone()).collect()).filter(|part: &Spans| part.sum_ms() > 0)
}

impl Break {
    fn hits(&self, open: &Range<u64>) -> bool {
        open.start <= self.span.end && self.span.start < open.end
    }

    fn may_have_caused(&self, waste: &Waste) -> bool {
        let has_other_cause = matches!(waste.reason, DiscardReason::Cancelled | DiscardReason::JudgedBad)
            || (self.kind == "failover" && matches!(waste.cause, Cause::Device(_)));
        (self.span.start..=self.span.end + AFTERMATH_MS).contains(&waste.wall) && !has_other_cause
    }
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
    fn power_cut_is_listed_once_and_missing_majority_is_named() {
        let take_charge =
            |last_wall, is_outage| Note::TookCharge { node: 1, last_wall, is_outage, predecessor: Some(1) };
        let notes = [
            (40_000, take_charge(10_000, true)),
            (42_000, take_charge(40_500, true)),
            (130_000, take_charge(100_000, false)),
            (130_500, Note::Standstill { from_wall: 100_200, to_wall: 130_200 }),
            (230_000, Note::Standstill { from_wall: 200_000, to_wall: 229_000 }),
        ];
        let notes: Vec<_> = notes.iter().map(|(wall, note)| (*wall, note)).collect();
        let found = list_breaks(&notes, &States::default());
        let found: Vec<_> = found.iter().map(|it| (it.message.key.as_str(), it.span.end)).collect();
        let wanted = [
            ("interruption.outage", 42_000),
            ("interruption.no_majority", 130_200),
            ("interruption.standstill", 229_000),
        ];
        assert_eq!(found, wanted);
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
