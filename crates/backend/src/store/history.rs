//! The history of orders: one row for each change, written in the same transaction as the change.

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use crate::orders::explain::Explanation;
use crate::orders::order::State;
use brigade_protocol::Id;

use super::orders::{Change, word};
use super::{Error, Store, int, json, maybe_id, number, text, to_json};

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

pub(super) async fn add_history(
    connection: &mut AnyConnection,
    order: &Id,
    revision: u64,
    change: &Change,
    wall: u64,
) -> Result<(), Error> {
    let sql = "INSERT INTO history (order_id, revision, wall, state, kitchen, assignment, what, why) \
               VALUES ($1, $2, $3, $4, $5, $6, $7, $8)";
    let why = change.why.as_ref().map(to_json).unwrap_or_default();
    let query = sqlx::query(sql).bind(order.as_str()).bind(int(revision)).bind(int(wall));
    let query = query.bind(change.standing.state.as_str()).bind(word(&change.standing.kitchen));
    let query = query.bind(int(change.standing.assignment)).bind(&change.what).bind(why);
    query.execute(connection).await?;
    Ok(())
}
