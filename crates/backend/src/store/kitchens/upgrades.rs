//! Stores head office's orders to finish an upgrade, until each kitchen has carried out its own.

use sqlx::AnyConnection;

use brigade_protocol::Id;

use crate::store::{AuditEntry, Error, add_audit};

pub(crate) async fn order_switches(
    connection: &mut AnyConnection,
    orders: Vec<(Id, u32)>,
    entry: AuditEntry,
) -> Result<(), Error> {
    for (kitchen, rules) in orders {
        let query = sqlx::query("UPDATE kitchens SET stamp = stamp + 1 WHERE id = $1");
        query.bind(kitchen.as_str()).execute(&mut *connection).await?;
        let sql = "INSERT INTO kitchen_requests (ordered_rules, kitchen) VALUES ($1, $2) \
                   ON CONFLICT (kitchen) DO UPDATE SET ordered_rules = excluded.ordered_rules";
        sqlx::query(sql).bind(i64::from(rules)).bind(kitchen.as_str()).execute(&mut *connection).await?;
    }
    add_audit(connection, &entry).await
}

/// An order must not outlive its switch. A kitchen that is restored from the kept backup would otherwise switch again by itself.
pub(crate) async fn end_switch_order(connection: &mut AnyConnection, kitchen: &Id) -> Result<(), Error> {
    let query = sqlx::query("UPDATE kitchen_requests SET ordered_rules = 0 WHERE kitchen = $1");
    query.bind(kitchen.as_str()).execute(connection).await?;
    Ok(())
}
