//! The names of a report's statistics that are not counters. The backend needs them to read the counters, and adds none of them up.

use std::collections::BTreeMap;

use brigade_types::figures::DayFigures;
use brigade_types::hours::DAY_MS;

/// The minute of the UTC day at which the kitchen's business day begins. An older kitchen omits it.
pub const DAY_START_MINUTE: &str = "day_start_minute";
/// The part of `pizzas_discarded` that may include pizzas which were never started. If it is omitted, all of it may.
pub const EARLIER_DISCARDS: &str = "earlier_discards";
const DAY: &str = "day";
const CORRECTIONS: &str = "day_corrections";
const SALES: &str = "day_sales_";

/// Returns true for a statistic that is not a counter since the kitchen's creation.
pub fn is_fact(name: &str) -> bool {
    name == EARLIER_DISCARDS || name == DAY || name.starts_with("day_")
}

/// Returns a value that changes whenever the kitchen's past days do.
pub(crate) fn identify_past_days(statistics: &BTreeMap<String, u64>) -> [Option<&u64>; 2] {
    [DAY, CORRECTIONS].map(|name| statistics.get(name))
}

/// The business day of a kitchen's last log entry. It travels in the statistics, because it changes with every order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LatestDay {
    /// The local date, in days since 1970.
    pub day: u64,
    pub end_wall: u64,
    pub figures: DayFigures,
    /// The figures of all days are complete from this time on.
    pub since_wall: u64,
    /// Number of changes to days that had ended.
    pub corrections: u64,
}

impl LatestDay {
    /// Returns None for a kitchen from before rules version 10.
    pub fn read(statistics: &BTreeMap<String, u64>) -> Option<Self> {
        let mut latest = Self::default();
        for (name, value) in latest.list_numbers() {
            *value = *statistics.get(name)?;
        }
        let sales =
            statistics.iter().filter_map(|(name, amount)| Some((name.strip_prefix(SALES)?.to_owned(), *amount)));
        latest.figures.sales = sales.collect();
        Some(latest)
    }

    pub fn write(mut self, statistics: &mut BTreeMap<String, u64>) {
        statistics.extend(self.list_numbers().map(|(name, value)| (name.to_owned(), *value)));
        statistics.extend(self.figures.sales.iter().map(|(currency, amount)| (format!("{SALES}{currency}"), *amount)));
    }

    /// Returns the kitchen's business day at a time after its report.
    pub fn find_day(&self, wall: u64) -> u64 {
        self.day.saturating_add(wall.checked_sub(self.end_wall).map_or(0, |ms| 1 + ms / DAY_MS))
    }

    fn list_numbers(&mut self) -> [(&'static str, &mut u64); 8] {
        [
            (DAY, &mut self.day),
            ("day_end_wall", &mut self.end_wall),
            ("day_packed", &mut self.figures.packed),
            ("day_wasted", &mut self.figures.wasted),
            ("day_kept", &mut self.figures.kept),
            ("day_broken", &mut self.figures.broken),
            ("day_since_wall", &mut self.since_wall),
            (CORRECTIONS, &mut self.corrections),
        ]
    }
}
