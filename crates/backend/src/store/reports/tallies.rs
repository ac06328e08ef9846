//! Records each kitchen's counters once each business day, so that kitchens of different ages can be compared over the same period.

use std::collections::BTreeMap;

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;
use brigade_protocol::exchange::Report;
use brigade_protocol::statistics::{DAY_START_MINUTE, EARLIER_DISCARDS};
use brigade_types::hours::DAY_MS;

use crate::store::{Error, Store, id, int, number, text};

/// Counts of pizzas and of promises.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    pub packed: u64,
    pub discarded: u64,
    pub kept: u64,
    pub broken: u64,
}

impl Tally {
    /// Returns the counts since the kitchen was created.
    pub(crate) fn of(report: &Report) -> Self {
        let [packed, discarded, kept, broken] =
            ["pizzas_packed", "pizzas_discarded", "promises_kept", "promises_broken"]
                .map(|name| report.statistics.get(name).copied().unwrap_or(0));
        Self { packed, discarded, kept, broken }
    }

    /// Returns the kitchen's business day, as the day of UTC on which it began. It is the day of UTC if the kitchen names none.
    pub(crate) fn find_day(report: Option<&Report>, wall: u64) -> u64 {
        wall.saturating_sub(Self::find_day_start_ms(report)) / DAY_MS
    }

    /// Returns the time of day in UTC at which the kitchen's business day begins.
    pub(crate) fn find_day_start_ms(report: Option<&Report>) -> u64 {
        let minute = report.and_then(|report| report.statistics.get(DAY_START_MINUTE));
        minute.map_or(0, |minute| minute.saturating_mul(60_000) % DAY_MS)
    }

    /// Returns true if all discards since this tally were pizzas that had been started. Release 0.3.0 also counted the others.
    pub(crate) fn precedes_only_waste(self, report: &Report) -> bool {
        report.statistics.get(EARLIER_DISCARDS).copied().unwrap_or(Self::of(report).discarded) <= self.discarded
    }

    pub(crate) fn since(self, earlier: Self) -> Self {
        Self {
            packed: self.packed.saturating_sub(earlier.packed),
            discarded: self.discarded.saturating_sub(earlier.discarded),
            kept: self.kept.saturating_sub(earlier.kept),
            broken: self.broken.saturating_sub(earlier.broken),
        }
    }
}

impl Store {
    /// Returns each kitchen's first tally from a day on, and the day of that tally. A kitchen that has not reported since then is omitted.
    pub(crate) async fn tallies(&self, day: u64) -> Result<BTreeMap<Id, (u64, Tally)>, Error> {
        let sql = "SELECT kitchen, CAST(MIN(day) AS BIGINT) AS day, CAST(MIN(packed) AS BIGINT) AS packed, CAST(MIN(discarded) AS BIGINT) AS discarded, \
                   CAST(MIN(kept) AS BIGINT) AS kept, CAST(MIN(broken) AS BIGINT) AS broken FROM tallies WHERE day >= $1 GROUP BY kitchen";
        let read = |row: &AnyRow| {
            let (packed, discarded) = (number(row, "packed")?, number(row, "discarded")?);
            let tally = Tally { packed, discarded, kept: number(row, "kept")?, broken: number(row, "broken")? };
            Ok((id(&text(row, "kitchen")?)?, (number(row, "day")?, tally)))
        };
        sqlx::query(sql).bind(int(day)).fetch_all(&self.read).await?.iter().map(read).collect()
    }
}

pub(crate) async fn add_tally(
    connection: &mut AnyConnection,
    kitchen: &Id,
    day: u64,
    tally: Tally,
) -> Result<(), Error> {
    let sql = "INSERT INTO tallies (kitchen, day, packed, discarded, kept, broken) VALUES ($1, $2, $3, $4, $5, $6) \
               ON CONFLICT DO NOTHING";
    let numbers = [day, tally.packed, tally.discarded, tally.kept, tally.broken];
    let query = numbers.into_iter().fold(sqlx::query(sql).bind(kitchen.as_str()), |query, n| query.bind(int(n)));
    query.execute(&mut *connection).await?;
    let query = sqlx::query("UPDATE kitchens SET tallied_day = $1 WHERE id = $2");
    query.bind(int(day)).bind(kitchen.as_str()).execute(connection).await?;
    Ok(())
}

pub(crate) async fn prune_tallies(connection: &mut AnyConnection, before_day: u64) -> Result<(), Error> {
    sqlx::query("DELETE FROM tallies WHERE day < $1").bind(int(before_day)).execute(connection).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn day_begins_at_kitchens_own_time() {
        let report = Report { statistics: [(DAY_START_MINUTE.to_owned(), 180)].into(), ..Report::default() };
        let days =
            [DAY_MS - 1, DAY_MS + 179 * 60_000, DAY_MS + 180 * 60_000].map(|wall| Tally::find_day(Some(&report), wall));
        assert_eq!((days, Tally::find_day(None, DAY_MS)), ([0, 0, 1], 1));
    }
}
