//! Deletes old data in batches, so that no transaction holds up the orders for long. Each function returns true if more may be due.

use sqlx::{AnyConnection, AssertSqlSafe};

use super::orders::erasures::{count_erasure, remove_guest, remove_traces};
use super::orders::late_edits::forget_order;
use super::orders::order_of;
use super::reports::log_batches::delete_old_batches;
use super::{Error, int, number, text};

const ORDERS_MAX: usize = 200;
const LINES_MAX: u64 = 5_000;

/// Deletes orders that were closed before the given time, with their history.
pub(crate) async fn delete_old_orders(connection: &mut AnyConnection, before_wall: u64) -> Result<bool, Error> {
    let sql = format!("DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE {}) RETURNING id", select_closed());
    let rows = sqlx::query(AssertSqlSafe(sql)).bind(int(before_wall)).fetch_all(&mut *connection).await?;
    for row in &rows {
        forget_order(connection, &text(row, "id")?).await?;
        sqlx::query("DELETE FROM history WHERE order_id = $1").bind(text(row, "id")?).execute(&mut *connection).await?;
        remove_traces(connection, &text(row, "id")?).await?;
    }
    Ok(rows.len() == ORDERS_MAX)
}

/// Erases the guests of orders that were closed before the given time.
pub(crate) async fn erase_guests(connection: &mut AnyConnection, before_wall: u64) -> Result<bool, Error> {
    let sql = format!("SELECT * FROM orders WHERE has_guest = 1 AND {}", select_closed());
    let rows = sqlx::query(AssertSqlSafe(sql)).bind(int(before_wall)).fetch_all(&mut *connection).await?;
    for row in &rows {
        remove_guest(connection, &mut order_of(row)?).await?;
    }
    if !rows.is_empty() {
        count_erasure(connection).await?;
    }
    Ok(rows.len() == ORDERS_MAX)
}

/// The concatenation hides the indexes on the state, which would have to be read to their end.
fn select_closed() -> String {
    format!(
        "placed_wall < $1 AND changed_wall < $1 AND state || '' IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED') \
         ORDER BY placed_wall LIMIT {ORDERS_MAX}"
    )
}

/// Deletes log lines that were received before the given time. Lines are numbered as they arrive, so only the oldest are read.
pub(crate) async fn delete_old_logs(connection: &mut AnyConnection, before_wall: u64) -> Result<bool, Error> {
    let sql = "DELETE FROM logs WHERE seq IN (SELECT seq FROM logs ORDER BY seq LIMIT $2) AND received_wall < $1";
    let done = sqlx::query(sql).bind(int(before_wall)).bind(int(LINES_MAX)).execute(&mut *connection).await?;
    Ok(delete_old_batches(connection, before_wall).await? || done.rows_affected() == LINES_MAX)
}

/// Merges the rows of `order_counts` into one per state.
pub(crate) async fn merge_counts(connection: &mut AnyConnection) -> Result<(), Error> {
    let all =
        sqlx::query("SELECT CAST(COUNT(*) AS BIGINT) AS total FROM order_counts").fetch_one(&mut *connection).await?;
    if number(&all, "total")? < ORDERS_MAX as u64 {
        return Ok(());
    }
    let mut sums = std::collections::BTreeMap::<String, i64>::new();
    for row in sqlx::query("DELETE FROM order_counts RETURNING state, orders").fetch_all(&mut *connection).await? {
        *sums.entry(text(&row, "state")?).or_default() += sqlx::Row::try_get::<i64, _>(&row, "orders")?;
    }
    for (state, orders) in sums {
        sqlx::query("INSERT INTO order_counts VALUES ($1, $2)")
            .bind(state)
            .bind(orders)
            .execute(&mut *connection)
            .await?;
    }
    Ok(())
}
