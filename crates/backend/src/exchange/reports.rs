//! Takes a kitchen's report into the directory, and decides how much of it must be stored.
//!
//! Most reports only move forecasts and quotes. They stay in memory, and reach other instances in a bulletin. The database needs the stock
//! and the bookings, because the transaction that accepts an order reads them there.

use brigade_protocol::exchange::{ExchangeRequest, Report};

use crate::store::{KitchenRow, ReportRow, StoredReport};

/// How much of a report has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Weight {
    Nothing,
    /// Only hints, which may be lost.
    Passing,
    /// The stock or the capacity for orders for later.
    Promise,
    /// The kitchen's state, its health, or the recipes that it can make.
    State,
    Catalogue,
}

/// Compares the request's report or update with the cached one. If `needs_catalogue` is true, a report that has no ID yet counts as new.
pub(super) fn weigh(row: &KitchenRow, request: &ExchangeRequest, needs_catalogue: bool) -> Weight {
    match (&row.report, &request.report, &request.update) {
        (None, Some(_), _) => Weight::Catalogue,
        (Some(_), Some(_), _) if needs_catalogue && row.catalogue.is_empty() => Weight::Catalogue,
        (Some(old), Some(new), _) if old == new => Weight::Nothing,
        (Some(old), Some(new), _) if !old.has_same_catalogue(new) => Weight::Catalogue,
        (Some(old), Some(new), _) => compare(old, new, old.list_left().eq(new.list_left())),
        (Some(old), None, Some(update)) if !row.catalogue.is_empty() && update.catalogue == row.catalogue => {
            compare(old, &update.report, old.list_left().eq(update.left.iter().map(|(id, left)| (id, *left))))
        }
        (_, None, _) => Weight::Nothing,
    }
}

/// Returns true if the request has a report, and its `health` differs from the cached one.
pub(super) fn has_other_health(row: &KitchenRow, request: &ExchangeRequest) -> bool {
    (request.report.is_some() || request.update.is_some()) && row.health != request.health
}

fn compare(old: &Report, new: &Report, has_same_left: bool) -> Weight {
    let rates = |report: &Report| (report.installed_milli_per_hour, report.limit_milli_per_hour);
    let (old_stock, new_stock) = (old.stock.as_ref(), new.stock.as_ref());
    let has_same_stock = old_stock.map(|s| (&s.free, &s.counted)) == new_stock.map(|s| (&s.free, &s.counted));
    if (&old.status, &old.state, old.rules) != (&new.status, &new.state, new.rules)
        || !old.quotes.keys().eq(new.quotes.keys())
    {
        Weight::State
    } else if !has_same_left || !has_same_stock || old.bookings != new.bookings || rates(old) != rates(new) {
        Weight::Promise
    } else {
        Weight::Passing
    }
}

/// Replaces the cached report. `weight` is the result of `weigh`.
pub(super) fn apply(row: &mut KitchenRow, request: &ExchangeRequest, weight: Weight) {
    match (weight, &mut row.report, &request.report, &request.update) {
        (Weight::Nothing, ..) | (_, None, None, _) | (_, _, None, None) => return,
        (Weight::Catalogue, _, Some(new), _) | (_, None, Some(new), _) => row.report = Some(new.clone()),
        (_, Some(old), Some(new), _) => old.apply_update(new.to_update("")),
        (_, Some(old), None, Some(update)) => old.apply_update((**update).clone()),
    }
    if let Some(report) = row.report.as_ref().filter(|report| weight >= Weight::State && !report.quotes.is_empty()) {
        row.menu = report.quotes.keys().cloned().collect();
    }
}

/// Gives the cached report a status that has arrived as an outcome. The full report may not arrive until later.
pub(super) fn apply_status(row: &mut KitchenRow, status: &str) -> Weight {
    let Some(report) = &mut row.report else { return Weight::Nothing };
    (report.state, report.status) = (status.split('(').next().unwrap_or_default().to_owned(), status.to_owned());
    Weight::State
}

/// Returns what to store after a change of this weight.
pub(super) fn encode(row: &KitchenRow, weight: Weight) -> ReportRow {
    match (weight, &row.report) {
        (Weight::Nothing | Weight::Passing, _) | (_, None) => ReportRow::Unchanged,
        (Weight::Promise, Some(report)) => ReportRow::Update(to_json(&report.to_update(&row.catalogue))),
        (Weight::State | Weight::Catalogue, Some(report)) => {
            let report = to_json(&StoredReport { report, health: row.health.as_ref() });
            ReportRow::Whole { report, menu: to_json(&row.menu), catalogue: row.catalogue.clone() }
        }
    }
}

pub(super) fn to_json(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).expect("all map keys are strings")
}
