//! Cancellations that arrived before their orders.

use sqlx::AnyConnection;

use brigade_protocol::Id;
use brigade_types::ticket::{EARLY_CANCELLATION_MS, EARLY_CANCELLATIONS_MAX};

use crate::store::{Error, int, text};

/// Stores a cancellation. If the client now has too many stored cancellations, deletes the oldest ones. `client` is empty for an operator.
pub(crate) async fn add_early_cancellation(
    connection: &mut AnyConnection,
    client: &str,
    order: &Id,
    reason: &str,
    wall: u64,
) -> Result<(), Error> {
    lock_order_id(connection, order).await?;
    let sql = "INSERT INTO early_cancellations (client, order_id, reason, wall) VALUES ($1, $2, $3, $4) \
               ON CONFLICT (client, order_id) DO UPDATE SET reason = $3, wall = $4";
    sqlx::query(sql).bind(client).bind(order.as_str()).bind(reason).bind(int(wall)).execute(&mut *connection).await?;
    let sql = "DELETE FROM early_cancellations WHERE client = $1 AND order_id NOT IN \
               (SELECT order_id FROM early_cancellations WHERE client = $1 ORDER BY wall DESC LIMIT $2)";
    sqlx::query(sql).bind(client).bind(EARLY_CANCELLATIONS_MAX as i64).execute(connection).await?;
    Ok(())
}

/// Returns the cancellation reason if this client or an operator cancelled the order before the order arrived.
pub(crate) async fn find_early_cancellation(
    connection: &mut AnyConnection,
    client: &str,
    order: &Id,
    wall: u64,
) -> Result<Option<String>, Error> {
    lock_order_id(connection, order).await?;
    let sql = "SELECT reason FROM early_cancellations WHERE client IN ($1, '') AND order_id = $2 AND wall >= $3";
    let query =
        sqlx::query(sql).bind(client).bind(order.as_str()).bind(int(wall.saturating_sub(EARLY_CANCELLATION_MS)));
    query.fetch_optional(connection).await?.map(|row| text(&row, "reason")).transpose()
}

/// Locks an order ID, so that an order and its cancellation can't be stored concurrently. Otherwise, each transaction could miss the
/// other's write. SQLite needs no lock, because it has only one writer.
async fn lock_order_id(connection: &mut AnyConnection, order: &Id) -> Result<(), Error> {
    if crate::store::is_postgres(connection) {
        let sql = "SELECT 1 AS one FROM pg_advisory_xact_lock(hashtext($1))";
        sqlx::query(sql).bind(order.as_str()).execute(connection).await?;
    }
    Ok(())
}
