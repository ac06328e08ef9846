//! Writes a revision of an order together with its history, its webhook messages and the notifications for other instances. On PostgreSQL,
//! all of this is one statement.

use sqlx::any::AnyArguments;
use sqlx::query::Query;
use sqlx::{Any, AnyConnection, AssertSqlSafe};

use brigade_protocol::{Id, Item};
use brigade_types::webhook::{Content, Notice};

use super::word;
use crate::store::{Change, Error, OrderRow, int, is_postgres, to_json};

/// Inserts the order unless its ID exists.
pub(crate) const INSERT: &str = "INSERT INTO orders (id, state, kitchen, assignment, changed_wall, revision, client, cancel_requested, \
    reason, returned_by, placed_wall, pizzas, body, amendment) VALUES ($1, $2, $3, $4, $5, $6, $10, $13, $14, $15, $16, $17, $18, $19) \
    ON CONFLICT (id) DO NOTHING";
/// Updates the order if it still has the previous revision.
pub(crate) const UPDATE: &str = "UPDATE orders SET state = $2, kitchen = $3, assignment = $4, changed_wall = $5, revision = $6, \
    cancel_requested = $13, reason = $14, returned_by = $15 WHERE id = $1 AND revision = $6 - 1";

const HISTORY: &str = "INSERT INTO history (order_id, revision, wall, state, kitchen, assignment, what, why) \
    SELECT id, $6, $5, $2, $3, $4, $7, $8 FROM written";
/// The order's row is locked by now, so its deliveries are numbered in sequence.
const DELIVERIES: &str = "INSERT INTO deliveries (webhook, shop, order_id, notice, queued_wall) \
    SELECT webhooks.id, shop, written.id, $9, $5 FROM webhooks, written WHERE $9 <> '' AND shop IN ('', $10)";
const CHANGES: &str = "INSERT INTO changes (kitchen, order_id, wall) \
    SELECT $11, id, $5 FROM written UNION ALL SELECT $12, id, $5 FROM written WHERE $12 <> ''";

/// A change that is about to be written.
pub(crate) struct Revision<'a> {
    /// `INSERT` or `UPDATE`.
    pub statement: &'static str,
    /// The order before the change. For an insert, its revision is 0.
    pub row: &'a OrderRow,
    /// The order before an edit of its content, which `row` already has.
    pub edited: Option<&'a OrderRow>,
    pub change: &'a Change,
    /// The kitchens to notify. The second one may be empty.
    pub notified: [&'a str; 2],
    pub wall: u64,
}

impl Revision<'_> {
    /// Returns false if the statement has changed no order. Nothing else is written then.
    pub(crate) async fn write(&self, connection: &mut AnyConnection) -> Result<bool, Error> {
        let is_written = self.write_rows(connection).await?;
        if is_written && self.row.amendment.has_late_edit {
            super::late_edits::track_order(connection, self.row, &self.change.standing, self.wall).await?;
        }
        Ok(is_written)
    }

    async fn write_rows(&self, connection: &mut AnyConnection) -> Result<bool, Error> {
        let first = self.statement;
        if is_postgres(connection) {
            let sql =
                format!("WITH written AS ({first} RETURNING id), h AS ({HISTORY}), d AS ({DELIVERIES}) {CHANGES}");
            return Ok(self.bind(sql).execute(connection).await?.rows_affected() > 0);
        }
        if self.bind(first.to_owned()).execute(&mut *connection).await?.rows_affected() == 0 {
            return Ok(false);
        }
        for next in [HISTORY, DELIVERIES, CHANGES] {
            self.bind(format!("WITH written (id) AS (VALUES ($1)) {next}")).execute(&mut *connection).await?;
        }
        Ok(true)
    }

    fn bind(&self, sql: String) -> Query<'static, Any, AnyArguments> {
        let Self { row, change, notified, wall, .. } = *self;
        let (standing, why) = (&change.standing, change.why.as_ref().map(to_json).unwrap_or_default());
        let query = sqlx::query(AssertSqlSafe(sql)).bind(row.id.as_str()).bind(standing.state.as_str());
        let query = query.bind(word(&standing.kitchen)).bind(int(standing.assignment)).bind(int(wall));
        let query = query.bind(int(row.revision + 1)).bind(&change.what).bind(why).bind(self.write_notice());
        let query = query.bind(&row.client).bind(notified[0]).bind(notified[1]);
        let query =
            query.bind(i64::from(standing.cancel_requested)).bind(change.reason.as_ref().unwrap_or(&row.reason));
        let query = query.bind(change.returned_by.as_ref().or(row.returned_by.as_ref()).map_or("", Id::as_str));
        if row.revision > 0 {
            return query;
        }
        let query = query.bind(int(row.placed_wall)).bind(int(row.body.items.len() as u64));
        query.bind(to_json(&row.body)).bind(to_json(&row.amendment))
    }

    /// Returns the message for webhooks, or an empty text if neither the state, the kitchen nor the content changes.
    fn write_notice(&self) -> String {
        let Self { row, edited, change, wall, .. } = *self;
        let (before, after) = (&row.standing, &change.standing);
        if row.revision > 0 && edited.is_none() && (before.state, &before.kitchen) == (after.state, &after.kitchen) {
            return String::new();
        }
        let last_kitchen = before.kitchen.as_ref().or(row.returned_by.as_ref()).filter(|_| !after.state.is_open());
        let kitchen = after.kitchen.as_ref().or(last_kitchen);
        let drawn = row.amendment.daily_number.filter(|(assignment, _)| *assignment == after.assignment);
        let daily_number = drawn.filter(|_| kitchen.is_some()).map(|(_, number)| number);
        let own_number = Some(row.body.display_number.clone()).filter(|number| !number.is_empty());
        let content = Content {
            daily_number,
            items: row.body.items.iter().map(|item| Item { note: String::new(), ..item.clone() }).collect(),
            sum: row.sum_priced_items(),
            lacks_prices: row.sum_kept_prices().is_none(),
            is_change: edited.is_some(),
            sum_before: edited.and_then(OrderRow::sum_priced_items),
        };
        to_json(&Notice {
            order: row.id.to_string(),
            status: after.state.to_string(),
            wall,
            reason: change.reason.clone().filter(|reason| !reason.is_empty()),
            kitchen: kitchen.map(Id::to_string),
            display_number: own_number.or(daily_number.map(|number| number.to_string())).unwrap_or_default(),
            reference: row.body.reference.clone(),
            content: Some(Box::new(content)),
        })
    }
}
