//! Removes erased guests from the bytes of a SQLite database, and from a backup that is being restored.
//!
//! `secure_delete` overwrites a row where it is, but SQLite leaves a copy behind when it has moved the row to another page. Only `VACUUM`
//! removes those. It stops all writes for about a second for each 100 MB, so a large database waits for a quiet moment while it can.

use std::ops::Range;
use std::path::Path;

use sqlx::{AnyConnection, Connection, Executor};

use super::backup::to_url;
use crate::store::orders::erasures::{remember_erasure, remove_guest, remove_traces};
use crate::store::{Error, id, number, order_in, text};

/// A database up to this size is rewritten at once.
const SMALL_BYTES: u64 = 50 << 20;
/// A larger one is rewritten once no order has been placed for this long, in milliseconds.
const QUIET_MS: u64 = 15 * 60_000;

/// Returns false if the file has yet to be rewritten, or a reader has kept the write-ahead log from being emptied. An overdue purge does
/// not wait for a quiet moment.
pub(crate) async fn purge_file(database: &Path, wall: u64, is_overdue: bool) -> Result<bool, Error> {
    let mut connection = AnyConnection::connect(&to_url(database, "rw")).await?;
    // Emptying the log stops the writes while it waits for the readers.
    connection.execute("PRAGMA busy_timeout = 200").await?;
    let sql = "SELECT erased, purged, (SELECT page_count * page_size FROM pragma_page_count, pragma_page_size) AS bytes, \
               COALESCE((SELECT MAX(placed_wall) FROM orders), 0) AS placed_wall FROM retention";
    let state = connection.fetch_one(sql).await?;
    let erased = number(&state, "erased")?;
    let is_due = erased > number(&state, "purged")?;
    let is_quiet = wall.abs_diff(number(&state, "placed_wall")?) > QUIET_MS;
    let may_stop = is_overdue || is_quiet || number(&state, "bytes")? <= SMALL_BYTES;
    if is_due && may_stop {
        connection.execute("VACUUM").await?;
        connection.execute(sqlx::query("UPDATE retention SET purged = $1").bind(crate::store::int(erased))).await?;
    }
    let checkpoint = connection.fetch_one("PRAGMA wal_checkpoint(TRUNCATE)").await?;
    connection.close().await?;
    Ok((!is_due || may_stop) && number(&checkpoint, "busy")? == 0)
}

/// The erasures of a database.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Erased {
    /// The number of erasures on request, and of all erasures.
    pub requests: u64,
    pub count: u64,
}

pub(crate) async fn count_erasures(database: &Path) -> Result<Erased, Error> {
    let mut connection = AnyConnection::connect(&to_url(database, "ro")).await?;
    let row = connection.fetch_one("SELECT erased, (SELECT COUNT(*) FROM erasures) AS requests FROM retention").await?;
    connection.close().await?;
    Ok(Erased { requests: number(&row, "requests")?, count: number(&row, "erased")? })
}

/// Returns the times at which a copy has a guest who was erased on request, in seconds since 1970.
pub(crate) async fn list_erased_spans(database: &Path) -> Result<Vec<Range<u64>>, Error> {
    let requests = list_requests(database).await?;
    Ok(requests.into_iter().map(|(_, kept)| kept.start / 1_000..kept.end / 1_000 + 1).collect())
}

/// Returns each erasure on request, with the times between which the database had the guest.
async fn list_requests(database: &Path) -> Result<Vec<(String, Range<u64>)>, Error> {
    let mut connection = AnyConnection::connect(&to_url(database, "ro")).await?;
    let rows = connection.fetch_all("SELECT * FROM erasures").await?;
    connection.close().await?;
    rows.iter().map(|row| Ok((text(row, "order_id")?, number(row, "placed_wall")?..number(row, "wall")?))).collect()
}

/// Repeats the erasures of the present database in a backup that is about to replace it. A missing or damaged one knows of none.
pub(super) async fn repeat_erasures(staged: &mut AnyConnection, database: &Path) -> Result<(), Error> {
    let mut transaction = staged.begin().await?;
    for (order, kept) in list_requests(database).await.unwrap_or_default() {
        match order_in(&mut transaction, &id(&order)?).await? {
            // The ID may have been used again, after the retention had deleted the order.
            Some(row) if row.placed_wall > kept.end => continue,
            Some(mut row) => remove_guest(&mut transaction, &mut row).await?,
            None => remove_traces(&mut transaction, &order).await?,
        }
        remember_erasure(&mut transaction, &order, kept.start, kept.end).await?;
    }
    Ok(transaction.commit().await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn large_database_is_rewritten_once_it_is_quiet_or_overdue() {
        sqlx::any::install_default_drivers();
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("backend.db");
        let mut connection = AnyConnection::connect(&to_url(&path, "rwc")).await.unwrap();
        let create = "PRAGMA journal_mode = WAL; CREATE TABLE retention (erased BIGINT, purged BIGINT); \
                      CREATE TABLE orders (placed_wall BIGINT, body BLOB); \
                      INSERT INTO retention VALUES (0, 0); INSERT INTO orders VALUES (0, zeroblob(60000000))";
        connection.execute(create).await.unwrap();
        for (wall, is_overdue, is_purged) in [(1, false, false), (1, true, true), (QUIET_MS + 1, false, true)] {
            connection.execute("UPDATE retention SET erased = erased + 1").await.unwrap();
            assert_eq!(purge_file(&path, wall, is_overdue).await.unwrap(), is_purged);
            let left = connection.fetch_all("SELECT * FROM retention WHERE purged < erased").await.unwrap();
            assert_eq!(left.is_empty(), is_purged);
        }
    }
}
