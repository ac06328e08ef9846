//! Notifications for other instances: one row for each changed kitchen and order, written in the same transaction as the change.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use brigade_protocol::Id;

use super::{Error, Store, int, number, text};

/// Special value of `kitchen` that marks a notification as a token revocation. It is not a valid ID.
pub(crate) const REVOCATION: &str = "!";

/// Special value of `kitchen`: starts are held, and every instance must read the kitchens again.
pub(crate) const RECOVERY: &str = "?";
/// Special value of `kitchen` for a change that the order's kitchen has reported, and therefore need not hear of.
pub(crate) const UNHEARD: &str = "~";
/// Special value of `kitchen`: head office has a request for the kitchen whose ID takes the place of the order.
pub(crate) const RELAY: &str = "@";
/// Maximum number of notifications that are read at once.
pub(crate) const CHANGES_MAX: usize = 10_000;

/// Identifies a notification. If the database no longer has it, the database has gone back in time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Anchor {
    pub seq: u64,
    pub wall: u64,
}

pub(crate) struct Notification {
    pub anchor: Anchor,
    pub kitchen: String,
    /// The order. For a revocation, the name of the tokens' holder, if it is known.
    pub order: String,
}

impl Store {
    /// Returns the changes after sequence number `after`, oldest first, as (sequence number, kitchen, order).
    pub async fn changes(&self, after: u64) -> Result<Vec<(u64, String, String)>, Error> {
        let found = self.notifications(after.saturating_add(1)).await?;
        Ok(found.into_iter().map(|one| (one.anchor.seq, one.kitchen, one.order)).collect())
    }

    /// Returns the notifications from sequence number `first` on, oldest first.
    pub(crate) async fn notifications(&self, first: u64) -> Result<Vec<Notification>, Error> {
        let query = sqlx::query("SELECT * FROM changes WHERE seq >= $1 ORDER BY seq LIMIT $2");
        let read = |row: &AnyRow| {
            let anchor = Anchor { seq: number(row, "seq")?, wall: number(row, "wall")? };
            Ok(Notification { anchor, kitchen: text(row, "kitchen")?, order: text(row, "order_id")? })
        };
        query.bind(int(first)).bind(CHANGES_MAX as i64).fetch_all(&self.read).await?.iter().map(read).collect()
    }

    /// Returns the sequence number of the last change, or 0.
    pub(crate) async fn last_change(&self) -> Result<u64, Error> {
        let sql = "SELECT CAST(COALESCE(MAX(seq), 0) AS BIGINT) AS seq FROM changes";
        number(&sqlx::query(sql).fetch_one(&self.read).await?, "seq")
    }
}

/// Notifies other instances that a kitchen's registration has changed.
pub(crate) async fn note_kitchen(connection: &mut AnyConnection, kitchen: &Id, wall: u64) -> Result<(), Error> {
    add_change(connection, kitchen.as_str(), "", wall).await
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

/// Deletes changes that are old enough for every instance to have read them. The newest one stays, as the instances' anchor.
pub(crate) async fn prune_changes(connection: &mut AnyConnection, before_wall: u64) -> Result<u64, Error> {
    let query = sqlx::query("DELETE FROM changes WHERE wall < $1 AND seq < (SELECT MAX(seq) FROM changes)");
    Ok(query.bind(int(before_wall)).execute(connection).await?.rows_affected())
}
