//! Notifications for other instances: one row for each changed kitchen and order, written in the same transaction as the change.

use sqlx::AnyConnection;

use brigade_protocol::Id;

use super::{Error, Store, int, number, text};

/// Special value of `kitchen` that marks a notification as a token revocation. It is not a valid ID.
pub const REVOCATION: &str = "!";

impl Store {
    /// Returns the changes after sequence number `after`, oldest first, as (sequence number, kitchen, order).
    pub async fn changes(&self, after: u64) -> Result<Vec<(u64, String, String)>, Error> {
        let sql = "SELECT seq, kitchen, order_id FROM changes WHERE seq > $1 ORDER BY seq LIMIT 10000";
        let rows = sqlx::query(sql).bind(int(after)).fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((number(row, "seq")?, text(row, "kitchen")?, text(row, "order_id")?))).collect()
    }

    /// Returns the sequence number of the last change, or 0.
    pub async fn last_change(&self) -> Result<u64, Error> {
        let sql = "SELECT CAST(COALESCE(MAX(seq), 0) AS BIGINT) AS seq FROM changes";
        number(&sqlx::query(sql).fetch_one(&self.read).await?, "seq")
    }
}

/// Notifies other backend instances that an order has changed, and tells them which kitchens are affected.
pub(super) async fn note(
    connection: &mut AnyConnection,
    kitchens: impl Iterator<Item = &Id>,
    order: &Id,
    wall: u64,
) -> Result<(), Error> {
    let mut kitchens: Vec<&str> = kitchens.map(Id::as_str).collect();
    if kitchens.is_empty() {
        kitchens.push("");
    }
    for kitchen in kitchens {
        add_change(connection, kitchen, order.as_str(), wall).await?;
    }
    Ok(())
}

pub(super) async fn add_change(
    connection: &mut AnyConnection,
    kitchen: &str,
    order: &str,
    wall: u64,
) -> Result<(), Error> {
    let sql = "INSERT INTO changes (kitchen, order_id, wall) VALUES ($1, $2, $3)";
    sqlx::query(sql).bind(kitchen).bind(order).bind(int(wall)).execute(connection).await?;
    Ok(())
}

/// Deletes changes that are old enough for every instance to have read them.
pub async fn prune_changes(connection: &mut AnyConnection, before_wall: u64) -> Result<u64, Error> {
    let done = sqlx::query("DELETE FROM changes WHERE wall < $1").bind(int(before_wall)).execute(connection).await?;
    Ok(done.rows_affected())
}
