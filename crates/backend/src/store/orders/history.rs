//! The history of orders: one row for each change, written in the same transaction as the change.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use crate::orders::explain::Explanation;
use crate::orders::order::State;
use brigade_protocol::Id;
use brigade_protocol::exchange::Held;

use crate::store::{Error, Store, int, json, maybe_id, number, text};

/// A row of an order's history.
#[derive(Clone, Debug)]
pub struct HistoryRow {
    /// Revision of the order after the change.
    pub revision: u64,
    /// Wall-clock time of the change, in milliseconds since 1970.
    pub wall: u64,
    /// State after the change.
    pub state: State,
    /// Kitchen that was responsible for the order after this change.
    pub kitchen: Option<Id>,
    /// Assignment number after the change.
    pub assignment: u64,
    /// Human-readable description of the change.
    pub what: String,
    /// Why this kitchen was chosen.
    pub why: Option<Explanation>,
}

impl Store {
    /// Returns the history of an order, oldest first.
    pub async fn history(&self, order: &Id) -> Result<Vec<HistoryRow>, Error> {
        let sql = "SELECT * FROM history WHERE order_id = $1 ORDER BY revision";
        let rows = sqlx::query(sql).bind(order.as_str()).fetch_all(&self.read).await?;
        rows.iter().map(history_of).collect()
    }
}

fn history_of(row: &AnyRow) -> Result<HistoryRow, Error> {
    let why = text(row, "why")?;
    Ok(HistoryRow {
        revision: number(row, "revision")?,
        wall: number(row, "wall")?,
        state: text(row, "state")?.parse().map_err(Error::Content)?,
        kitchen: maybe_id(&text(row, "kitchen")?)?,
        assignment: number(row, "assignment")?,
        what: text(row, "what")?,
        why: if why.is_empty() { None } else { Some(json(&why, "an explanation")?) },
    })
}

/// Returns true if the order has ever been assigned to this kitchen under this number.
pub(crate) async fn knows_assignment(connection: &mut AnyConnection, kitchen: &Id, held: &Held) -> Result<bool, Error> {
    let sql = "SELECT revision FROM history WHERE order_id = $1 AND kitchen = $2 AND assignment = $3 LIMIT 1";
    let query = sqlx::query(sql).bind(held.order.as_str()).bind(kitchen.as_str()).bind(int(held.assignment));
    Ok(query.fetch_optional(connection).await?.is_some())
}

/// Returns true if the kitchen has ever announced the start of this assignment.
pub(crate) async fn knows_start(connection: &mut AnyConnection, kitchen: &Id, held: &Held) -> Result<bool, Error> {
    let sql = "SELECT revision FROM history WHERE order_id = $1 AND kitchen = $2 AND assignment = $3 \
               AND state NOT IN ('ASSIGNED', 'ACCEPTED') LIMIT 1";
    let query = sqlx::query(sql).bind(held.order.as_str()).bind(kitchen.as_str()).bind(int(held.assignment));
    Ok(query.fetch_optional(connection).await?.is_some())
}
