//! Records each kitchen's counters once a day, so that kitchens of different ages can be compared over the same period.

use std::collections::BTreeMap;

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;
use brigade_protocol::exchange::Report;

use super::{Error, Store, id, int, number, text};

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
    pub fn of(report: &Report) -> Self {
        let [packed, discarded, kept, broken] =
            ["pizzas_packed", "pizzas_discarded", "promises_kept", "promises_broken"]
                .map(|name| report.statistics.get(name).copied().unwrap_or(0));
        Self { packed, discarded, kept, broken }
    }

    pub fn since(self, earlier: Self) -> Self {
        Self {
            packed: self.packed.saturating_sub(earlier.packed),
            discarded: self.discarded.saturating_sub(earlier.discarded),
            kept: self.kept.saturating_sub(earlier.kept),
            broken: self.broken.saturating_sub(earlier.broken),
        }
    }
}

impl Store {
    /// Returns each kitchen's counters at the start of a day. A kitchen that has not reported since then is omitted.
    pub(crate) async fn tallies(&self, day: u64) -> Result<BTreeMap<Id, Tally>, Error> {
        let sql = "SELECT kitchen, CAST(MIN(packed) AS BIGINT) AS packed, CAST(MIN(discarded) AS BIGINT) AS discarded, \
                   CAST(MIN(kept) AS BIGINT) AS kept, CAST(MIN(broken) AS BIGINT) AS broken FROM tallies WHERE day >= $1 GROUP BY kitchen";
        let read = |row: &AnyRow| {
            let (packed, discarded) = (number(row, "packed")?, number(row, "discarded")?);
            let tally = Tally { packed, discarded, kept: number(row, "kept")?, broken: number(row, "broken")? };
            Ok((id(&text(row, "kitchen")?)?, tally))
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
