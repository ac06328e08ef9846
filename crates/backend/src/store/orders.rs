//! Reads and writes orders. `order.rs` decides on each change, and this module stores it with a compare-and-set.

use sqlx::any::AnyRow;
use sqlx::{AnyConnection, AssertSqlSafe};

use crate::orders::explain::Explanation;
use crate::orders::new_order::NewOrder as Body;
use crate::orders::order::{Standing, State};
use crate::orders::returns::Returns;
use brigade_protocol::Id;
use brigade_web::guest::Failure;

use super::changes::note;
use super::deliveries::queue_deliveries;
use super::history::add_history;
use super::{Error, Store, flag, id, int, json, maybe_id, number, text, to_json};

/// A row of the `orders` table.
#[derive(Clone, Debug)]
pub struct OrderRow {
    /// ID chosen by the client.
    pub id: Id,
    /// The client's request.
    pub body: Body,
    /// Owner of the order: see `Holder::owner`.
    pub client: String,
    pub standing: Standing,
    pub(crate) amendment: crate::orders::amendment::Amendment,
    /// Reason for the order's most recent cancellation, failure, or return by a kitchen. Empty if no reason was given.
    pub reason: String,
    /// Kitchen that last returned the order.
    pub returned_by: Option<Id>,
    /// The kitchens that have returned the order.
    pub(crate) returns: Returns,
    /// Why the backend gave the order up, if it did.
    pub(crate) failure: Option<Failure>,
    /// Incremented by every change.
    pub revision: u64,
    /// Wall-clock time when the order was placed, in milliseconds since 1970.
    pub placed_wall: u64,
    /// Wall-clock time of the last change, in milliseconds since 1970.
    pub changed_wall: u64,
}

/// A new order, to be inserted.
#[derive(Clone, Debug)]
pub struct NewOrder {
    pub id: Id,
    /// The client's request.
    pub body: Body,
    /// Owner of the order: see `Holder::owner`.
    pub client: String,
    /// Kitchen that the order is assigned to. None if the order has to wait.
    pub kitchen: Option<Id>,
    /// Why this kitchen was chosen.
    pub why: Option<Explanation>,
}

/// A change to an order.
#[derive(Clone, Debug)]
pub struct Change {
    /// The order's `Standing` after the change.
    pub standing: Standing,
    /// Human-readable description of the change.
    pub what: String,
    /// Reason for the change. If None, the existing reason is left unchanged.
    pub reason: Option<String>,
    /// Kitchen that returned the order. If None, the existing value is left unchanged.
    pub returned_by: Option<Id>,
    /// Why the new kitchen was chosen.
    pub why: Option<Explanation>,
}

/// Selects the orders for one page, newest first.
#[derive(Clone, Debug, Default)]
pub struct OrderFilter {
    /// States to include; empty for all.
    pub states: Vec<State>,
    /// Only this owner's orders.
    pub owner: Option<String>,
    /// Only this kitchen's orders.
    pub kitchen: Option<Id>,
    /// Only the orders that this group's kitchens have or had last, and those of this owner.
    pub group: Option<(Id, String)>,
    /// Pagination cursor, as (wall-clock placement time, ID). Only orders that sort before this pair are returned.
    pub before: Option<(u64, Id)>,
    /// Maximum number of orders.
    pub limit: u32,
}

fn order_of(row: &AnyRow) -> Result<OrderRow, Error> {
    let state = text(row, "state")?.parse().map_err(Error::Content)?;
    let standing = Standing {
        state,
        kitchen: maybe_id(&text(row, "kitchen")?)?,
        assignment: number(row, "assignment")?,
        cancel_requested: flag(row, "cancel_requested")?,
    };
    Ok(OrderRow {
        id: id(&text(row, "id")?)?,
        body: json(&text(row, "body")?, "an order's body")?,
        amendment: json(&text(row, "amendment")?, "an order's changes")?,
        client: text(row, "client")?,
        standing,
        reason: text(row, "reason")?,
        returned_by: maybe_id(&text(row, "returned_by")?)?,
        returns: json(&text(row, "returns")?, "an order's returns")?,
        failure: Failure::from_word(&text(row, "failure")?),
        revision: number(row, "revision")?,
        placed_wall: number(row, "placed_wall")?,
        changed_wall: number(row, "changed_wall")?,
    })
}

pub(super) fn word(kitchen: &Option<Id>) -> &str {
    kitchen.as_ref().map_or("", Id::as_str)
}

impl Store {
    pub async fn order(&self, order: &Id) -> Result<Option<OrderRow>, Error> {
        order_in(&mut *self.read.acquire().await?, order).await
    }

    /// Returns the open orders of a kitchen, oldest first.
    pub async fn orders_of(&self, kitchen: &Id) -> Result<Vec<OrderRow>, Error> {
        let mut connection = self.read.acquire().await?;
        list_open_orders(&mut connection, kitchen).await
    }

    /// Returns the oldest orders in a state.
    pub async fn orders_in(&self, state: State, limit: u32) -> Result<Vec<OrderRow>, Error> {
        let sql = "SELECT * FROM orders WHERE state = $1 ORDER BY placed_wall, id LIMIT $2";
        let rows = sqlx::query(sql).bind(state.as_str()).bind(i64::from(limit)).fetch_all(&self.read).await?;
        rows.iter().map(order_of).collect()
    }

    /// Returns, for each kitchen, the number of assigned pizzas that the kitchen has not confirmed yet.
    pub async fn unconfirmed(&self) -> Result<Vec<(Id, u64)>, Error> {
        let sql = "SELECT kitchen, CAST(SUM(pizzas) AS BIGINT) AS pizzas FROM orders WHERE state = 'ASSIGNED' GROUP BY kitchen";
        let rows = sqlx::query(sql).fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((id(&text(row, "kitchen")?)?, number(row, "pizzas")?))).collect()
    }

    /// Returns the number of orders in each state.
    pub async fn orders_by_state(&self) -> Result<Vec<(State, u64)>, Error> {
        let sql = "SELECT state, CAST(COUNT(*) AS BIGINT) AS orders FROM orders GROUP BY state";
        let rows = sqlx::query(sql).fetch_all(&self.read).await?;
        let one = |row: &AnyRow| Ok((text(row, "state")?.parse().map_err(Error::Content)?, number(row, "orders")?));
        rows.iter().map(one).collect()
    }

    /// Returns one page of orders, newest first.
    pub async fn orders(&self, filter: &OrderFilter) -> Result<Vec<OrderRow>, Error> {
        let mut sql = "SELECT * FROM orders WHERE 1 = 1".to_owned();
        if !filter.states.is_empty() {
            // The state names are compile-time constants, so it is safe to interpolate them into the SQL.
            let words: Vec<String> = filter.states.iter().map(|s| format!("'{s}'")).collect();
            sql += &format!(" AND state IN ({})", words.join(", "));
        }
        let (wall, before) = filter.before.clone().map_or((0, String::new()), |(w, id)| (w, id.to_string()));
        let kitchen = word(&filter.kitchen);
        // Every variant of the statement uses all parameters, so the bindings are always the same.
        sql += " AND ($1 = '' OR kitchen = $1) AND ($2 = '' OR placed_wall < $3 OR (placed_wall = $3 AND id < $2))";
        // Choose the owner filter in Rust instead of using OR in the SQL. This lets the database use its index on the owner column.
        sql += if filter.owner.is_some() { " AND client = $5" } else { " AND $5 = ''" };
        sql += match filter.group {
            Some(_) => {
                " AND (client = $7 OR EXISTS (SELECT 1 FROM memberships m WHERE m.name = $6 \
                        AND m.kitchen = CASE WHEN orders.kitchen = '' THEN orders.returned_by ELSE orders.kitchen END))"
            }
            None => " AND $6 = '' AND $7 = ''",
        };
        sql += " ORDER BY placed_wall DESC, id DESC LIMIT $4";
        let query =
            sqlx::query(AssertSqlSafe(sql)).bind(kitchen).bind(&before).bind(int(wall)).bind(i64::from(filter.limit));
        let (group, own) = filter.group.as_ref().map_or(("", ""), |(group, own)| (group.as_str(), own));
        let query = query.bind(filter.owner.as_deref().unwrap_or("")).bind(group).bind(own);
        query.fetch_all(&self.read).await?.iter().map(order_of).collect()
    }
}

/// Reads one order within a transaction.
pub async fn order_in(connection: &mut AnyConnection, order: &Id) -> Result<Option<OrderRow>, Error> {
    let row = sqlx::query("SELECT * FROM orders WHERE id = $1").bind(order.as_str()).fetch_optional(connection).await?;
    row.as_ref().map(order_of).transpose()
}

/// Returns the open orders of a kitchen, oldest first.
pub async fn list_open_orders(connection: &mut AnyConnection, kitchen: &Id) -> Result<Vec<OrderRow>, Error> {
    let sql = "SELECT * FROM orders WHERE kitchen = $1 AND state IN ('ASSIGNED', 'ACCEPTED', 'STARTING', 'IN_PROGRESS') \
               ORDER BY placed_wall, id";
    let rows = sqlx::query(sql).bind(kitchen.as_str()).fetch_all(connection).await?;
    rows.iter().map(order_of).collect()
}

/// Inserts an order. Returns false if its ID already exists.
pub async fn insert_order(connection: &mut AnyConnection, new: &NewOrder, wall: u64) -> Result<bool, Error> {
    let standing = Standing::new(new.kitchen.clone());
    let sql = "INSERT INTO orders (id, body, client, pizzas, state, kitchen, assignment, cancel_requested, reason, returned_by, \
               revision, placed_wall, changed_wall) VALUES ($1, $2, $3, $4, $5, $6, $7, 0, '', '', 1, $8, $8) \
               ON CONFLICT (id) DO NOTHING";
    let query = sqlx::query(sql).bind(new.id.as_str()).bind(to_json(&new.body)).bind(&new.client);
    let query = query.bind(int(new.body.items.len() as u64)).bind(standing.state.as_str());
    let query = query.bind(word(&standing.kitchen)).bind(int(standing.assignment)).bind(int(wall));
    if query.execute(&mut *connection).await?.rows_affected() == 0 {
        return Ok(false);
    }
    let change = Change { standing, what: "placed".to_owned(), reason: None, returned_by: None, why: new.why.clone() };
    add_history(connection, &new.id, 1, &change, wall).await?;
    queue_deliveries(connection, &new.id, &new.body, &new.client, &change, wall).await?;
    note(connection, new.kitchen.iter(), &new.id, wall).await?;
    Ok(true)
}

/// Updates an order if its revision still matches `row`. Returns false on a conflict.
pub async fn change_order(
    connection: &mut AnyConnection,
    row: &OrderRow,
    change: &Change,
    wall: u64,
) -> Result<bool, Error> {
    let sql = "UPDATE orders SET state = $1, kitchen = $2, assignment = $3, cancel_requested = $4, reason = $5, \
               returned_by = $6, revision = revision + 1, changed_wall = $7 WHERE id = $8 AND revision = $9";
    let standing = &change.standing;
    let reason = change.reason.as_ref().unwrap_or(&row.reason);
    let returned_by = change.returned_by.as_ref().or(row.returned_by.as_ref()).map_or("", Id::as_str);
    let query = sqlx::query(sql).bind(standing.state.as_str()).bind(word(&standing.kitchen));
    let query = query.bind(int(standing.assignment)).bind(i64::from(standing.cancel_requested)).bind(reason);
    let query = query.bind(returned_by).bind(int(wall)).bind(row.id.as_str()).bind(int(row.revision));
    if query.execute(&mut *connection).await?.rows_affected() == 0 {
        return Ok(false);
    }
    add_history(connection, &row.id, row.revision + 1, change, wall).await?;
    if (standing.state, &standing.kitchen) != (row.standing.state, &row.standing.kitchen) {
        queue_deliveries(connection, &row.id, &row.body, &row.client, change, wall).await?;
    }
    let (before, after) = (row.standing.kitchen.iter(), standing.kitchen.iter());
    let after = after.filter(|kitchen| row.standing.kitchen.as_ref() != Some(kitchen));
    note(connection, before.chain(after), &row.id, wall).await?;
    Ok(true)
}

/// Reads an order, and locks its row until the transaction ends.
pub async fn lock_order(connection: &mut AnyConnection, order: &Id) -> Result<Option<OrderRow>, Error> {
    sqlx::query("UPDATE orders SET revision = revision WHERE id = $1")
        .bind(order.as_str())
        .execute(&mut *connection)
        .await?;
    order_in(connection, order).await
}

/// Updates a locked order's items and amendment record, and appends `what` to its history.
pub async fn amend_order(
    connection: &mut AnyConnection,
    row: &mut OrderRow,
    what: String,
    wall: u64,
) -> Result<(), Error> {
    let sql = "UPDATE orders SET body = $1, pizzas = $2, amendment = $3 WHERE id = $4";
    let query = sqlx::query(sql).bind(to_json(&row.body)).bind(int(row.body.items.len() as u64));
    query.bind(to_json(&row.amendment)).bind(row.id.as_str()).execute(&mut *connection).await?;
    let change = Change { standing: row.standing.clone(), what, reason: None, returned_by: None, why: None };
    change_order(connection, row, &change, wall).await?;
    (row.revision, row.changed_wall) = (row.revision + 1, wall);
    Ok(())
}

/// Stores which kitchens have returned an order. The caller has just changed the order, so its row is locked.
pub(crate) async fn save_returns(connection: &mut AnyConnection, order: &Id, returns: &Returns) -> Result<(), Error> {
    let query = sqlx::query("UPDATE orders SET returns = $1 WHERE id = $2");
    query.bind(to_json(returns)).bind(order.as_str()).execute(connection).await?;
    Ok(())
}

/// Stores why the backend gave an order up. `kitchen` had the order last, so its operators can still see it.
pub(crate) async fn save_failure(
    connection: &mut AnyConnection,
    order: &Id,
    failure: Failure,
    kitchen: &Option<Id>,
) -> Result<(), Error> {
    let query = sqlx::query("UPDATE orders SET failure = $1, returned_by = $2 WHERE id = $3").bind(failure.as_str());
    query.bind(word(kitchen)).bind(order.as_str()).execute(connection).await?;
    Ok(())
}

/// Records the platform's revision of an imported order. Returns false if a later revision has already been imported.
pub(crate) async fn note_import(connection: &mut AnyConnection, order: &Id, revision: u64) -> Result<bool, Error> {
    let query = sqlx::query("UPDATE orders SET import_revision = $1 WHERE id = $2 AND import_revision <= $1");
    Ok(query.bind(int(revision)).bind(order.as_str()).execute(connection).await?.rows_affected() == 1)
}
