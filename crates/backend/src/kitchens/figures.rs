//! Computes each kitchen's output, sales, punctuality and waste over its own last business days.
//!
//! A kitchen counts its days itself. For the time before it did so, the backend has only its tallies of the kitchen's counters.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::backend::overview::{Figures, KitchenResults};
use brigade_api::rfc3339;
use brigade_protocol::Id;
use brigade_protocol::exchange::Report;
use brigade_protocol::statistics::LatestDay;
use brigade_types::figures::DayFigures;
use brigade_types::hours::DAY_MS;

use crate::store::{self, Error, Store, Tally};

/// The stored figures of a period.
pub(super) struct Baseline {
    wall: u64,
    days: u64,
    /// By first day. A kitchen's present business day began either today or yesterday in UTC, so there are two.
    tallies: BTreeMap<u64, BTreeMap<Id, (u64, Tally)>>,
    /// The sums of the kitchens' past days, by first day.
    past: BTreeMap<u64, BTreeMap<Id, DayFigures>>,
}

impl Baseline {
    /// `todays` are the kitchens' present business days.
    pub(crate) async fn read(store: &Store, days: u64, wall: u64, todays: BTreeSet<u64>) -> Result<Self, Error> {
        let mut baseline = Self { wall, days, tallies: BTreeMap::new(), past: BTreeMap::new() };
        for day in [wall / DAY_MS, wall / DAY_MS + 1].map(|next| next.saturating_sub(days)) {
            baseline.tallies.insert(day, store.tallies(day).await?);
        }
        // No time zone is further from UTC.
        for today in todays.into_iter().filter(|today| today.abs_diff(wall / DAY_MS) <= 2) {
            let first_day = (today + 1).saturating_sub(days);
            baseline.past.insert(first_day, store.sum_kitchen_days(first_day).await?);
        }
        Ok(baseline)
    }

    /// Returns the wall-clock time at which the period began for a kitchen.
    pub(crate) fn find_start(&self, report: Option<&Report>) -> u64 {
        self.find_first_day(report) * DAY_MS + Tally::find_day_start_ms(report)
    }

    pub(crate) fn compute_figures(&self, kitchen: &Id, report: &Report) -> (Figures, KitchenResults) {
        let start = self.find_start(Some(report));
        let name_gap = |since_wall: u64| (since_wall > start).then(|| rfc3339(since_wall));
        let counted = self.sum_own_days(kitchen, report);
        let tally = self.tallies.get(&self.find_first_day(Some(report))).and_then(|tallies| tallies.get(kitchen));
        let tallied_since = tally.map(|(day, _)| day * DAY_MS + Tally::find_day_start_ms(Some(report)));
        let mut results = KitchenResults::default();
        results.sales = counted.as_ref().map(|(_, figures)| figures.sales.clone());
        results.sales_since = counted.as_ref().and_then(|(since_wall, _)| name_gap(*since_wall));
        let is_best =
            |(since_wall, _): &(u64, _)| *since_wall <= start || tallied_since.is_none_or(|it| *since_wall <= it);
        if let Some((since_wall, it)) = counted.filter(is_best) {
            results.figures_since = name_gap(since_wall);
            let tally = Tally { packed: it.packed, discarded: it.wasted, kept: it.kept, broken: it.broken };
            return (to_figures(tally, true), results);
        }
        results.figures_since = tallied_since.and_then(name_gap);
        let is_waste_known = tally.is_none_or(|(_, start)| start.precedes_only_waste(report));
        (
            to_figures(tally.map(|(_, start)| Tally::of(report).since(*start)).unwrap_or_default(), is_waste_known),
            results,
        )
    }

    /// Returns the time since which the kitchen has counted its days, and their sum. None if it does not count them.
    fn sum_own_days(&self, kitchen: &Id, report: &Report) -> Option<(u64, DayFigures)> {
        let latest = LatestDay::read(&report.statistics)?;
        let first_day = latest.find_day(self.wall).saturating_add(1).saturating_sub(self.days);
        let mut sum = self.past.get(&first_day)?.get(kitchen).cloned().unwrap_or_default();
        if latest.day >= first_day {
            sum.add(&latest.figures);
        }
        sum.sales.retain(|currency, _| store::is_code(currency));
        Some((latest.since_wall.min(self.wall), sum))
    }

    fn find_first_day(&self, report: Option<&Report>) -> u64 {
        (Tally::find_day(report, self.wall) + 1).saturating_sub(self.days)
    }
}

/// Returns a kitchen's present business day. None if it does not count its days.
pub(super) fn find_today(report: &Report, wall: u64) -> Option<u64> {
    LatestDay::read(&report.statistics).map(|latest| latest.find_day(wall))
}

fn to_figures(tally: Tally, is_waste_known: bool) -> Figures {
    Figures {
        pizzas_packed: tally.packed,
        pizzas_discarded: tally.discarded,
        punctual_permille: brigade_types::figures::compute_permille(tally.kept, tally.broken),
        waste_permille: brigade_types::figures::compute_permille(tally.discarded, tally.packed)
            .filter(|_| is_waste_known),
    }
}
