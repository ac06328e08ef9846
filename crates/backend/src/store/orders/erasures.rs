//! Erases an order's guest, and keeps the request for each kitchen that has had the order, until that kitchen confirms it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sqlx::AnyConnection;

use brigade_protocol::Id;
use brigade_types::personal::erase_guest;
use brigade_types::webhook::Notice;

use super::late_edits::forget_order;
use crate::store::{Error, OrderRow, Store, amend_order, id, int, json, number, text, to_json};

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

/// Removes the guest from an order, with the reasons that people have typed about it, and stores the result.
pub(crate) async fn remove_guest(connection: &mut AnyConnection, row: &mut OrderRow) -> Result<(), Error> {
    blank_guest(row)?;
    if std::mem::take(&mut row.amendment.has_late_edit) {
        forget_order(connection, row.id.as_str()).await?;
    }
    // An order that is open in a restored backup is made again, and may get a new allergy.
    let is_open = row.standing.state.is_open();
    row.amendment.is_erased = !is_open;
    row.amendment.refusal = None;
    row.reason.clear();
    let query = sqlx::query("UPDATE orders SET body = $1, amendment = $2, reason = '', has_guest = $3 WHERE id = $4");
    let query = query.bind(to_json(&row.body)).bind(to_json(&row.amendment)).bind(i64::from(is_open));
    query.bind(row.id.as_str()).execute(&mut *connection).await?;
    remove_traces(connection, row.id.as_str()).await
}

pub(super) fn blank_guest(row: &mut OrderRow) -> Result<(), Error> {
    let erased = erase_guest(&(row.body.clone(), row.amendment.clone()));
    (row.body, row.amendment) = erased.map_err(|error| Error::Content(format!("order {}: {error}", row.id)))?;
    Ok(())
}

/// Removes an order's guest from the other tables.
pub(crate) async fn remove_traces(connection: &mut AnyConnection, order: &str) -> Result<(), Error> {
    let statements = [
        "DELETE FROM refused_imports WHERE id = $1",
        "DELETE FROM early_cancellations WHERE order_id = $1",
        "UPDATE audit SET reason = '' WHERE object IN ('orders/' || $1, 'refused-imports/' || $1) AND reason <> ''",
        // The distances to the kitchens give the guest's place away.
        "UPDATE history SET why = '' WHERE order_id = $1 AND why <> ''",
    ];
    for sql in statements {
        sqlx::query(sql).bind(order).execute(&mut *connection).await?;
    }
    let sql = "SELECT revision, what FROM history WHERE order_id = $1 AND (what LIKE '%: %' OR what LIKE '% (%')";
    for row in sqlx::query(sql).bind(order).fetch_all(&mut *connection).await? {
        let query = sqlx::query("UPDATE history SET what = $1 WHERE order_id = $2 AND revision = $3");
        let query = query.bind(cut_reason(&text(&row, "what")?).to_owned()).bind(order);
        query.bind(int(number(&row, "revision")?)).execute(&mut *connection).await?;
    }
    let sql = "SELECT seq, notice FROM deliveries WHERE webhook IN (SELECT id FROM webhooks) AND order_id = $1";
    for row in sqlx::query(sql).bind(order).fetch_all(&mut *connection).await? {
        let mut notice: Notice = json(&text(&row, "notice")?, "a webhook's message")?;
        if notice.reason.take().is_some() {
            let query = sqlx::query("UPDATE deliveries SET notice = $1 WHERE seq = $2").bind(to_json(&notice));
            query.bind(int(number(&row, "seq")?)).execute(&mut *connection).await?;
        }
    }
    Ok(())
}

/// A line of the history has its reason after a colon, or in brackets.
fn cut_reason(what: &str) -> &str {
    &what[..[": ", " ("].iter().filter_map(|mark| what.find(mark)).min().unwrap_or(what.len())]
}

/// Notes that the database's files have an erased guest.
pub(crate) async fn count_erasure(connection: &mut AnyConnection) -> Result<(), Error> {
    Ok(sqlx::query("UPDATE retention SET erased = erased + 1").execute(connection).await.map(drop)?)
}

/// Records a guest's request. `placed_wall` is the time from which the database has had the guest.
pub(crate) async fn remember_erasure(
    connection: &mut AnyConnection,
    order: &str,
    placed_wall: u64,
    wall: u64,
) -> Result<(), Error> {
    let sql =
        "INSERT INTO erasures VALUES ($1, $2, $3) ON CONFLICT (order_id) DO UPDATE SET placed_wall = $2, wall = $3";
    sqlx::query(sql).bind(order).bind(int(placed_wall)).bind(int(wall)).execute(&mut *connection).await?;
    count_erasure(connection).await
}

impl Store {
    /// Returns true if the guest of this order, or of this refused import, has asked for an erasure.
    pub(crate) async fn is_erased(&self, order: &Id) -> Result<bool, Error> {
        let query = sqlx::query("SELECT wall FROM erasures WHERE order_id = $1").bind(order.as_str());
        Ok(query.fetch_optional(&self.read).await?.is_some())
    }
}

/// Erases the guest of a locked order, and asks its kitchens to do the same, except for one that has done so.
pub(crate) async fn erase_on_request(
    connection: &mut AnyConnection,
    row: &mut OrderRow,
    (actor, done_in): (&str, Option<&Id>),
    wall: u64,
) -> Result<(), Error> {
    let sql = "SELECT wall FROM refused_imports WHERE id = $1";
    let refused = sqlx::query(sql).bind(row.id.as_str()).fetch_optional(&mut *connection).await?;
    let first_wall = refused.map_or(Ok(u64::MAX), |refused| number(&refused, "wall"))?.min(row.placed_wall);
    remove_guest(connection, row).await?;
    remember_erasure(connection, row.id.as_str(), first_wall, wall).await?;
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

pub(crate) async fn list_past_kitchens(connection: &mut AnyConnection, order: &Id) -> Result<Vec<Id>, Error> {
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
