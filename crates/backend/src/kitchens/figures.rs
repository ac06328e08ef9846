//! Computes each kitchen's output, punctuality and waste over its own last business days.

use std::collections::BTreeMap;

use brigade_api::backend::overview::Figures;
use brigade_protocol::Id;
use brigade_protocol::exchange::Report;
use brigade_types::hours::DAY_MS;

use crate::store::{Error, Store, Tally};

/// The kitchens' counters at the start of a period.
pub(super) struct Baseline {
    wall: u64,
    days: u64,
    /// By first day. A kitchen's present business day began either today or yesterday in UTC, so there are two.
    tallies: BTreeMap<u64, BTreeMap<Id, Tally>>,
}

impl Baseline {
    pub async fn read(store: &Store, days: u64, wall: u64) -> Result<Self, Error> {
        let mut tallies = BTreeMap::new();
        for day in [wall / DAY_MS, wall / DAY_MS + 1].map(|next| next.saturating_sub(days)) {
            tallies.insert(day, store.tallies(day).await?);
        }
        Ok(Self { wall, days, tallies })
    }

    /// Returns the wall-clock time at which the period began for a kitchen.
    pub fn find_start(&self, report: Option<&Report>) -> u64 {
        self.find_first_day(report) * DAY_MS + Tally::find_day_start_ms(report)
    }

    pub fn compute_figures(&self, kitchen: &Id, report: &Report) -> Figures {
        let start = self.tallies.get(&self.find_first_day(Some(report))).and_then(|tallies| tallies.get(kitchen));
        let tally = start.map(|start| Tally::of(report).since(*start)).unwrap_or_default();
        let is_waste_known = start.is_none_or(|start| start.precedes_only_waste(report));
        Figures {
            pizzas_packed: tally.packed,
            pizzas_discarded: tally.discarded,
            punctual_permille: compute_share(tally.kept, tally.broken),
            waste_permille: compute_share(tally.discarded, tally.packed).filter(|_| is_waste_known),
        }
    }

    fn find_first_day(&self, report: Option<&Report>) -> u64 {
        (Tally::find_day(report, self.wall) + 1).saturating_sub(self.days)
    }
}

fn compute_share(part: u64, rest: u64) -> Option<u64> {
    (u128::from(part) * 1_000).checked_div(u128::from(part) + u128::from(rest)).map(|permille| permille as u64)
}
