//! Reads and writes orders. `order.rs` decides on each change, and this module stores it with a compare-and-set.

pub(crate) mod early_cancellations;
pub(crate) mod erasures;
pub(crate) mod history;
pub(crate) mod import_groups;
pub(crate) mod late_edits;
pub(crate) mod lists;
pub(crate) mod refused_imports;
pub(crate) mod revisions;

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use crate::orders::explain::Explanation;
use crate::orders::new_order::NewOrder as Body;
use crate::orders::order::Standing;
use crate::orders::returns::Returns;
use brigade_api::backend::order::Failure;
use brigade_protocol::Id;

use super::changes::UNHEARD;
use super::{Error, Store, flag, id, int, json, maybe_id, number, text, to_json};
use revisions::{INSERT, Revision, UPDATE};

/// A row of the `orders` table.
#[derive(Clone, Debug)]
pub struct OrderRow {
    /// ID chosen by the client.
    pub id: Id,
    /// The client's request.
    pub body: Body,
    /// Owner of the order: see `Holder::owner`. Empty if the order was adopted from a kitchen that had no receipt for it.
    pub client: String,
    pub standing: Standing,
    pub(crate) amendment: crate::orders::changes::Amendment,
    /// Reason for the order's most recent cancellation, failure, or return by a kitchen. Empty if no reason was given.
    pub reason: String,
    /// Kitchen that last returned the order, or that had it when the backend closed it.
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

impl OrderRow {
    /// Returns the row of an order that is not stored yet.
    pub(crate) fn new(id: Id, body: Body, client: String, standing: Standing, placed_wall: u64) -> Self {
        Self {
            id,
            body,
            client,
            standing,
            amendment: Default::default(),
            reason: String::new(),
            returned_by: None,
            returns: Returns::default(),
            failure: None,
            revision: 0,
            placed_wall,
            changed_wall: placed_wall,
        }
    }

    /// Returns the number that staff call out: the shop's own, or else the daily number.
    pub(crate) fn find_called_number(&self) -> Option<String> {
        let own = Some(self.body.display_number.clone()).filter(|number| !number.is_empty());
        own.or(self.find_daily_number().map(|number| number.to_string()))
    }

    fn has_same_content(&self, other: &Self) -> bool {
        self.body.items == other.body.items && self.body.to_details(0) == other.body.to_details(0)
    }

    /// Returns the order's kitchen. A closed order keeps the one that had it last.
    pub(crate) fn find_kitchen(&self) -> Option<&Id> {
        self.standing.kitchen.as_ref().or(self.returned_by.as_ref().filter(|_| !self.standing.state.is_open()))
    }

    /// Returns the daily number from that kitchen.
    pub(crate) fn find_daily_number(&self) -> Option<u32> {
        let (assignment, number) = self.amendment.daily_number?;
        (assignment == self.standing.assignment && self.find_kitchen().is_some()).then_some(number)
    }
}

pub(super) fn order_of(row: &AnyRow) -> Result<OrderRow, Error> {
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
        self.read_with(order, |c, order| Box::pin(order_in(c, order))).await
    }

    /// Returns a kitchen's latest orders that have changed after the given time, the READY ones first. Each comes with a time before its
    /// first pizza.
    pub(crate) async fn list_recent_orders(
        &self,
        kitchen: &Id,
        after_wall: u64,
    ) -> Result<Vec<(OrderRow, u64)>, Error> {
        let sql = "SELECT o.*, COALESCE((SELECT MIN(wall) FROM history WHERE order_id = o.id AND state = 'STARTING'), placed_wall) \
                   AS started_wall FROM orders o WHERE kitchen = $1 AND changed_wall > $2 \
                   ORDER BY CASE WHEN state = 'READY' THEN 0 ELSE 1 END, changed_wall DESC, id LIMIT 2000";
        let query = sqlx::query(sql).bind(kitchen.to_string()).bind(int(after_wall));
        let rows = self.read_with(&(), |c, ()| Box::pin(async move { Ok(query.fetch_all(c).await?) })).await?;
        rows.iter().map(|row| Ok((order_of(row)?, number(row, "started_wall")?))).collect()
    }

    /// Returns the open orders of a kitchen, oldest first.
    pub(crate) async fn orders_of(&self, kitchen: &Id) -> Result<Vec<OrderRow>, Error> {
        self.read_with(kitchen, |c, kitchen| Box::pin(list_open_orders(c, kitchen))).await
    }
}

/// Reads one order within a transaction.
pub(crate) async fn order_in(connection: &mut AnyConnection, order: &Id) -> Result<Option<OrderRow>, Error> {
    let row = sqlx::query("SELECT * FROM orders WHERE id = $1").bind(order.as_str()).fetch_optional(connection).await?;
    row.as_ref().map(order_of).transpose()
}

/// Returns the open orders of a kitchen, oldest first.
pub(crate) async fn list_open_orders(connection: &mut AnyConnection, kitchen: &Id) -> Result<Vec<OrderRow>, Error> {
    let sql = "SELECT * FROM orders WHERE kitchen = $1 AND state IN ('ASSIGNED', 'ACCEPTED', 'STARTING', 'IN_PROGRESS') \
               ORDER BY placed_wall, id";
    let rows = sqlx::query(sql).bind(kitchen.as_str()).fetch_all(connection).await?;
    rows.iter().map(order_of).collect()
}

/// Inserts an order. Returns false if its ID already exists.
pub async fn insert_order(connection: &mut AnyConnection, new: &NewOrder, wall: u64) -> Result<bool, Error> {
    let row =
        OrderRow::new(new.id.clone(), new.body.clone(), new.client.clone(), Standing::new(new.kitchen.clone()), wall);
    Ok(add_order(connection, row, "placed".to_owned(), new.why.clone(), wall).await?.is_some())
}

/// Inserts a row from `OrderRow::new`, and returns it as stored. Returns None if its ID already exists.
pub(crate) async fn add_order(
    connection: &mut AnyConnection,
    row: OrderRow,
    what: String,
    why: Option<Explanation>,
    wall: u64,
) -> Result<Option<OrderRow>, Error> {
    let change =
        Change { standing: row.standing.clone(), what, reason: Some(row.reason.clone()), returned_by: None, why };
    let notified = [word(&row.standing.kitchen), ""];
    let is_new = Revision { statement: INSERT, row: &row, edited: None, change: &change, notified, wall }
        .write(connection)
        .await?;
    Ok(is_new.then_some(OrderRow { revision: 1, changed_wall: wall, ..row }))
}

/// Updates an order if its revision still matches `row`. Returns false on a conflict.
pub async fn change_order(
    connection: &mut AnyConnection,
    row: &OrderRow,
    change: &Change,
    wall: u64,
) -> Result<bool, Error> {
    let notified = match (word(&row.standing.kitchen), word(&change.standing.kitchen)) {
        (before, after) if before.is_empty() || before == after => [after, ""],
        (before, after) => [before, after],
    };
    Revision { statement: UPDATE, row, edited: None, change, notified, wall }.write(connection).await
}

/// Like `change_order`, for a change that the order's kitchen has reported. The kitchen's long poll is left to wait.
pub(crate) async fn change_own_order(
    connection: &mut AnyConnection,
    row: &OrderRow,
    change: &Change,
    wall: u64,
) -> Result<bool, Error> {
    Revision { statement: UPDATE, row, edited: None, change, notified: [UNHEARD, ""], wall }.write(connection).await
}

/// Gives an order that was adopted without an owner to `client`.
pub(crate) async fn claim_order(
    connection: &mut AnyConnection,
    order: &Id,
    client: &str,
    body: Body,
    wall: u64,
) -> Result<(), Error> {
    let Some(mut row) = lock_order(connection, order).await?.filter(|row| row.client.is_empty()) else { return Ok(()) };
    sqlx::query("UPDATE orders SET client = $1 WHERE id = $2")
        .bind(client)
        .bind(order.as_str())
        .execute(&mut *connection)
        .await?;
    // The allergy stays as the kitchen has it, so a request with a further allergen does not pass as a retry.
    row.body = Body { avoid_allergens: row.body.avoid_allergens, ..body.to_stored() };
    amend_order(connection, &mut row, format!("sent again by {client}"), wall).await
}

/// Reads an order, and locks its row until the transaction ends.
pub(crate) async fn lock_order(connection: &mut AnyConnection, order: &Id) -> Result<Option<OrderRow>, Error> {
    sqlx::query("UPDATE orders SET revision = revision WHERE id = $1")
        .bind(order.as_str())
        .execute(&mut *connection)
        .await?;
    order_in(connection, order).await
}

/// Updates a locked order's items and amendment record, and appends `what` to its history.
pub(crate) async fn amend_order(
    connection: &mut AnyConnection,
    row: &mut OrderRow,
    what: String,
    wall: u64,
) -> Result<(), Error> {
    // No report of a restored kitchen may bring an erased guest back.
    if row.amendment.is_erased {
        crate::store::orders::erasures::blank_guest(row)?;
    }
    let before = order_in(connection, &row.id).await?.filter(|before| !before.has_same_content(row));
    let sql = "UPDATE orders SET body = $1, pizzas = $2, amendment = $3 WHERE id = $4";
    let query = sqlx::query(sql).bind(to_json(&row.body)).bind(int(row.body.items.len() as u64));
    query.bind(to_json(&row.amendment)).bind(row.id.as_str()).execute(&mut *connection).await?;
    let change = Change { standing: row.standing.clone(), what, reason: None, returned_by: None, why: None };
    let notified = [word(&row.standing.kitchen), ""];
    Revision { statement: UPDATE, row, edited: before.as_ref(), change: &change, notified, wall }
        .write(connection)
        .await?;
    (row.revision, row.changed_wall) = (row.revision + 1, wall);
    Ok(())
}

/// Stores which kitchens have returned an order. The caller has just changed the order, so its row is locked.
pub(crate) async fn save_returns(connection: &mut AnyConnection, order: &Id, returns: &Returns) -> Result<(), Error> {
    let query = sqlx::query("UPDATE orders SET returns = $1 WHERE id = $2");
    query.bind(to_json(returns)).bind(order.as_str()).execute(connection).await?;
    Ok(())
}

/// Stores an order's amendment record. The caller has just changed the order, so its row is locked.
pub(crate) async fn save_amendment(connection: &mut AnyConnection, row: &OrderRow) -> Result<(), Error> {
    let query = sqlx::query("UPDATE orders SET amendment = $1 WHERE id = $2");
    query.bind(to_json(&row.amendment)).bind(row.id.as_str()).execute(connection).await?;
    Ok(())
}

/// Stores when an order was placed. The caller has locked its row.
pub(crate) async fn save_placed_wall(connection: &mut AnyConnection, row: &OrderRow) -> Result<(), Error> {
    let query = sqlx::query("UPDATE orders SET placed_wall = $1 WHERE id = $2");
    query.bind(int(row.placed_wall)).bind(row.id.as_str()).execute(connection).await?;
    Ok(())
}

/// Stores why the backend gave an order up. `kitchen` had the order last, so its operators can still see it.
pub(crate) async fn save_failure(
    connection: &mut AnyConnection,
    order: &Id,
    failure: Option<Failure>,
    kitchen: &Option<Id>,
) -> Result<(), Error> {
    let query = sqlx::query("UPDATE orders SET failure = $1, returned_by = $2 WHERE id = $3")
        .bind(failure.map_or("", |failure| failure.as_str()));
    query.bind(word(kitchen)).bind(order.as_str()).execute(connection).await?;
    Ok(())
}

/// Records the platform's revision of an imported order. Returns false if a later revision has already been imported.
pub(crate) async fn note_import(connection: &mut AnyConnection, order: &Id, revision: u64) -> Result<bool, Error> {
    let query = sqlx::query("UPDATE orders SET import_revision = $1 WHERE id = $2 AND import_revision <= $1");
    Ok(query.bind(int(revision)).bind(order.as_str()).execute(connection).await?.rows_affected() == 1)
}
