//! Tells an owner in a few sentences how a period went, and what went wrong.

use std::collections::BTreeMap;

use brigade_api::Message;
use brigade_api::kitchen::report::{KitchenReport, ReportSentence, ReportVolume};
use brigade_kitchen::journal::Note;

use crate::history::History;
use crate::wording::{to_sentence, with_time, with_value};

pub(super) fn summarize(report: &KitchenReport, history: &History) -> Vec<ReportSentence> {
    let totals = &report.totals;
    let is_running = history.period.now < history.period.span().end;
    let mut messages = vec![describe_orders("summary.orders", totals.orders, totals.value, report)];
    if let Some(earlier) = &report.week_before {
        let key = if is_running { "summary.earlier_so_far" } else { "summary.earlier" };
        messages.push(describe_orders(key, earlier.orders, earlier.value, report));
        messages.extend(describe_change(report, earlier));
    }
    let troubles = list_troubles(report, history);
    // Without the journal, or with deleted orders, a period may have had troubles that the report can't see.
    if troubles.is_empty() && totals.orders > 0 && history.is_journaled && report.is_complete {
        messages.push(Message::new("summary.fine"));
    }
    messages.into_iter().chain(troubles).map(to_sentence).collect()
}

fn describe_orders(key: &str, count: u64, value: Option<u64>, report: &KitchenReport) -> Message {
    match value.zip(report.currency.as_ref()).filter(|_| count > 0) {
        Some((amount, currency)) => with_value(Message::new(&format!("{key}.worth")), amount, currency),
        None => Message::new(key),
    }
    .with("count", count)
}

/// Compares the values, or else the numbers of orders.
fn describe_change(report: &KitchenReport, earlier: &ReportVolume) -> Option<Message> {
    let (subject, now, before) = match report.totals.value.zip(earlier.value) {
        Some((now, before)) => ("sales", now, before),
        None => ("orders", report.totals.orders, earlier.orders),
    };
    let percent = (now.abs_diff(before) * 100 + before / 2).checked_div(before).filter(|percent| *percent > 0)?;
    let direction = if now > before { "up" } else { "down" };
    Some(Message::new(&format!("summary.{subject}.{direction}")).with("percent", percent))
}

fn list_troubles(report: &KitchenReport, history: &History) -> Vec<Message> {
    let totals = &report.totals;
    let count = |key: &str, count: u64| (count > 0).then(|| Message::new(key).with("count", count));
    let pauses = report.interruptions.iter().flatten().filter(|it| it.message.key != "interruption.failover");
    let pauses_ms: Vec<u64> = pauses.filter_map(|it| it.duration_ms).collect();
    let hand_outs = history.notes.iter().filter(|(_, note)| matches!(note, Note::HandedOutLate { .. })).count();
    let mut reasons = BTreeMap::<&str, u64>::new();
    report.waste.iter().for_each(|cause| *reasons.entry(&cause.reason).or_default() += cause.pizzas);
    let commonest = reasons.into_iter().max_by_key(|(_, pizzas)| *pizzas).map_or("", |(reason, _)| reason);
    let troubles = [
        count("summary.failed", totals.failed_orders),
        count("summary.late", totals.late_orders).map(|it| with_time(it, totals.late_ms)),
        count("summary.waste", totals.wasted_pizzas).map(|it| it.with("reason", commonest)),
        count("summary.hand_outs", hand_outs as u64),
        count("summary.pauses", pauses_ms.len() as u64)
            .map(|it| with_time(it, pauses_ms.iter().copied().max().unwrap_or(0))),
    ];
    troubles.into_iter().flatten().collect()
}
