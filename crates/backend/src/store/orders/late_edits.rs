//! Finds the READY orders whose note or allergy may still have to reach their kitchen.

use sqlx::AnyConnection;

use brigade_protocol::Id;

use super::order_of;
use crate::orders::order::Standing;
use crate::store::{Error, OrderRow, int, number};

/// Keeps the table in step with an order that has just been written with this standing.
pub(crate) async fn track_order(
    connection: &mut AnyConnection,
    row: &OrderRow,
    standing: &Standing,
    wall: u64,
) -> Result<(), Error> {
    let Some(kitchen) = standing.kitchen.as_ref().filter(|_| standing.awaits_hand_out()) else {
        return forget_order(connection, row.id.as_str()).await;
    };
    let sql = "INSERT INTO late_edits VALUES ($1, $2, $3, $4) \
               ON CONFLICT (order_id) DO UPDATE SET kitchen = $2, pending = $3, wall = $4";
    let query = sqlx::query(sql).bind(row.id.as_str()).bind(kitchen.as_str());
    query.bind(i64::from(row.amendment.requested.is_some())).bind(int(wall)).execute(connection).await?;
    Ok(())
}

pub(crate) async fn forget_order(connection: &mut AnyConnection, order: &str) -> Result<(), Error> {
    sqlx::query("DELETE FROM late_edits WHERE order_id = $1").bind(order).execute(connection).await?;
    Ok(())
}

/// A kitchen's open orders, and its READY ones with an unanswered edit.
pub(crate) struct ActiveOrders {
    /// Oldest first.
    pub rows: Vec<OrderRow>,
    /// The database's last recovery when the rows were read. It is 0 if there was none, or if there are no rows.
    pub recovered_wall: u64,
}

/// Reads a kitchen's active orders. The concatenation hides the indexes on the state.
pub(crate) async fn list_active_orders(connection: &mut AnyConnection, kitchen: &Id) -> Result<ActiveOrders, Error> {
    let sql = "SELECT *, (SELECT recovered_wall FROM backend_state) AS recovered_wall FROM ( \
               SELECT * FROM orders WHERE kitchen = $1 AND state IN ('ASSIGNED', 'ACCEPTED', 'STARTING', 'IN_PROGRESS') UNION ALL \
               SELECT o.* FROM late_edits l CROSS JOIN orders o WHERE l.kitchen = $1 AND l.pending = 1 AND o.id = l.order_id \
               AND o.state || o.kitchen = 'READY' || l.kitchen) active";
    let rows = sqlx::query(sql).bind(kitchen.as_str()).fetch_all(connection).await?;
    let mut orders = rows.iter().map(order_of).collect::<Result<Vec<_>, _>>()?;
    orders.sort_by(|one, other| (one.placed_wall, &one.id).cmp(&(other.placed_wall, &other.id)));
    let recovered_wall = rows.first().map_or(Ok(0), |row| number(row, "recovered_wall"))?;
    Ok(ActiveOrders { rows: orders, recovered_wall })
}

/// Returns a kitchen's READY orders that have had a late edit, and have changed after the given time.
pub(crate) async fn list_edited_ready_orders(
    connection: &mut AnyConnection,
    kitchen: &Id,
    after_wall: u64,
) -> Result<Vec<OrderRow>, Error> {
    let sql = "SELECT o.* FROM late_edits l CROSS JOIN orders o WHERE l.kitchen = $1 AND l.wall > $2 AND o.id = l.order_id \
               AND o.state || o.kitchen = 'READY' || l.kitchen";
    let rows = sqlx::query(sql).bind(kitchen.as_str()).bind(int(after_wall)).fetch_all(connection).await?;
    rows.iter().map(order_of).collect()
}
