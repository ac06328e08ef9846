//! Erases an order's guest, and keeps the request for each kitchen that has had the order, until that kitchen confirms it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sqlx::AnyConnection;

use brigade_protocol::Id;
use brigade_types::personal::erase_guest;

use super::late_edits::forget_order;
use crate::store::{Error, OrderRow, amend_order, id, json, text, to_json};

/// Number of confirmed erasures that a restored kitchen is sent again.
const REMEMBERED_MAX: usize = 500;

/// The erasures that concern one kitchen. They are read with its row, so that an exchange needs no query for them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Erasures {
    pub pending: BTreeSet<Id>,
    /// Oldest first.
    confirmed: Vec<Id>,
}

impl Erasures {
    pub(crate) fn confirm(&mut self, order: &Id) {
        self.pending.remove(order);
        self.confirmed.retain(|known| known != order);
        self.confirmed.push(order.clone());
        self.confirmed.drain(..self.confirmed.len().saturating_sub(REMEMBERED_MAX));
    }

    /// A kitchen's backup may be older than its erasures.
    pub(crate) fn repeat(&mut self) {
        self.pending.extend(self.confirmed.drain(..));
    }
}

/// Removes the guest from a closed order, and stores the result.
pub(crate) async fn remove_guest(connection: &mut AnyConnection, row: &mut OrderRow) -> Result<(), Error> {
    let erased = erase_guest(&(row.body.clone(), row.amendment.clone()));
    (row.body, row.amendment) = erased.map_err(|error| Error::Content(format!("order {}: {error}", row.id)))?;
    if std::mem::take(&mut row.amendment.has_late_edit) {
        forget_order(connection, row.id.as_str()).await?;
    }
    let query = sqlx::query("UPDATE orders SET body = $1, amendment = $2, has_guest = 0 WHERE id = $3");
    query.bind(to_json(&row.body)).bind(to_json(&row.amendment)).bind(row.id.as_str()).execute(connection).await?;
    Ok(())
}

/// Erases the guest of a locked order, and asks its kitchens to do the same, except for one that has done so.
pub(crate) async fn erase_on_request(
    connection: &mut AnyConnection,
    row: &mut OrderRow,
    (actor, done_in): (&str, Option<&Id>),
    wall: u64,
) -> Result<(), Error> {
    row.amendment.is_erased = true;
    remove_guest(connection, row).await?;
    amend_order(connection, row, format!("guest erased by {actor}"), wall).await?;
    for kitchen in list_past_kitchens(connection, &row.id).await?.iter().filter(|kitchen| Some(*kitchen) != done_in) {
        let lock = sqlx::query("UPDATE kitchens SET stamp = stamp + 1 WHERE id = $1");
        lock.bind(kitchen.as_str()).execute(&mut *connection).await?;
        let sql = "SELECT COALESCE(erasures, '{}') AS erasures FROM kitchens LEFT JOIN kitchen_requests ON kitchen = id WHERE id = $1";
        let Some(found) = sqlx::query(sql).bind(kitchen.as_str()).fetch_optional(&mut *connection).await? else {
            continue;
        };
        let mut erasures: Erasures = json(&text(&found, "erasures")?, "a kitchen's erasures")?;
        erasures.pending.insert(row.id.clone());
        save_erasures(connection, kitchen, &erasures).await?;
    }
    Ok(())
}

async fn list_past_kitchens(connection: &mut AnyConnection, order: &Id) -> Result<Vec<Id>, Error> {
    let sql = "SELECT DISTINCT kitchen FROM history WHERE order_id = $1 AND kitchen <> '' ORDER BY kitchen";
    let rows = sqlx::query(sql).bind(order.as_str()).fetch_all(connection).await?;
    rows.iter().map(|row| id(&text(row, "kitchen")?)).collect()
}

/// The caller has locked the kitchen's row, and changes its stamp.
pub(crate) async fn save_erasures(connection: &mut AnyConnection, kitchen: &Id, all: &Erasures) -> Result<(), Error> {
    let sql = "INSERT INTO kitchen_requests (erasures, kitchen) VALUES ($1, $2) \
               ON CONFLICT (kitchen) DO UPDATE SET erasures = excluded.erasures";
    sqlx::query(sql).bind(to_json(all)).bind(kitchen.as_str()).execute(connection).await?;
    Ok(())
}
