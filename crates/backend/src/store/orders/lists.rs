//! Lists and counts orders. Each query reads an index in order and stops at its limit, so its cost does not grow with the history.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use sqlx::AssertSqlSafe;
use sqlx::any::AnyRow;

use brigade_protocol::Id;

use super::order_of;
use crate::orders::order::State;
use crate::store::{Error, OrderRow, Store, id, int, number, text};

/// A group of at most this many kitchens is listed kitchen by kitchen. A larger one has enough orders to be found among those of all.
const MEMBERS_MAX: usize = 50;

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
    /// Only orders that were placed in this period, in milliseconds since 1970.
    pub placed: Option<Range<u64>>,
    /// Pagination cursor, as (wall-clock placement time, ID). Only orders that sort before this pair are returned.
    pub before: Option<(u64, Id)>,
    /// Maximum number of orders.
    pub limit: u32,
}

impl Store {
    /// Returns one page of orders, newest first.
    pub async fn orders(&self, filter: &OrderFilter) -> Result<Vec<OrderRow>, Error> {
        let (kitchen, owner) = (filter.kitchen.as_ref().map(Id::as_str), filter.owner.as_deref());
        let Some((group, own)) = filter.group.as_ref().filter(|_| kitchen.is_none() && owner.is_none()) else {
            return self.select_orders(filter, kitchen, owner).await;
        };
        let members = self.members(group).await?;
        if members.len() > MEMBERS_MAX {
            return self.select_orders(filter, None, None).await;
        }
        let mut rows = self.select_orders(filter, None, Some(own)).await?;
        for kitchen in members.iter().map(Id::as_str).chain([""]) {
            rows.extend(self.select_orders(filter, Some(kitchen), None).await?);
        }
        rows.sort_by_cached_key(|row| Reverse((row.placed_wall, row.id.clone())));
        rows.dedup_by(|one, other| one.id == other.id);
        rows.truncate(filter.limit as usize);
        Ok(rows)
    }

    async fn select_orders(
        &self,
        filter: &OrderFilter,
        kitchen: Option<&str>,
        owner: Option<&str>,
    ) -> Result<Vec<OrderRow>, Error> {
        let placed = filter.placed.clone().unwrap_or(0..u64::MAX);
        let cursor = filter.before.as_ref().filter(|(wall, _)| *wall < placed.end);
        // No ID sorts before the empty text, so without a cursor the end of the period is excluded.
        let (wall, before) = cursor.map_or((placed.end, ""), |(wall, id)| (*wall, id.as_str()));
        let (group, own) = filter.group.as_ref().map_or(("", ""), |(group, own)| (group.as_str(), own));
        let sql = write_selection(filter, kitchen.is_some(), owner.is_some());
        let query = sqlx::query(AssertSqlSafe(sql)).bind(kitchen.unwrap_or("")).bind(before).bind(int(wall));
        let query = query.bind(i64::from(filter.limit)).bind(owner.unwrap_or("")).bind(group).bind(own);
        query.bind(int(placed.start)).fetch_all(&self.read).await?.iter().map(order_of).collect()
    }

    /// Returns the oldest orders in a state.
    pub(crate) async fn orders_in(&self, state: State, limit: u32) -> Result<Vec<OrderRow>, Error> {
        // With the state in the text, the planner knows how rare it is. State names are constants.
        let sql = format!("SELECT * FROM orders WHERE state = '{state}' ORDER BY placed_wall, id LIMIT $1");
        sqlx::query(AssertSqlSafe(sql))
            .bind(i64::from(limit))
            .fetch_all(&self.read)
            .await?
            .iter()
            .map(order_of)
            .collect()
    }

    /// Returns, for each kitchen, the number of assigned pizzas that the kitchen has not confirmed yet.
    pub async fn unconfirmed(&self) -> Result<Vec<(Id, u64)>, Error> {
        let sql = "SELECT kitchen, CAST(SUM(pizzas) AS BIGINT) AS pizzas FROM orders WHERE state = 'ASSIGNED' GROUP BY kitchen";
        let rows = sqlx::query(sql).fetch_all(&self.read).await?;
        rows.iter().map(|row| Ok((id(&text(row, "kitchen")?)?, number(row, "pizzas")?))).collect()
    }

    /// Returns the kitchens that have an order in one of two states.
    pub(crate) async fn kitchens_with(&self, [one, other]: [State; 2]) -> Result<BTreeSet<Id>, Error> {
        let sql = format!(
            "SELECT kitchen FROM orders WHERE state = '{one}' UNION SELECT kitchen FROM orders WHERE state = '{other}'"
        );
        sqlx::query(AssertSqlSafe(sql))
            .fetch_all(&self.read)
            .await?
            .iter()
            .map(|row| id(&text(row, "kitchen")?))
            .collect()
    }

    /// Returns the number of orders in each state that has any.
    pub(crate) async fn orders_by_state(&self) -> Result<Vec<(State, u64)>, Error> {
        let count = |state: State| format!(" UNION ALL SELECT '{state}', COUNT(*) FROM orders WHERE state = '{state}'");
        let open: String = State::ALL.into_iter().filter(|state| state.is_open()).map(count).collect();
        let closed = "SELECT state, CAST(SUM(orders) AS BIGINT) AS orders FROM order_counts GROUP BY state";
        let sql = format!("SELECT * FROM ({closed}{open}) AS counts WHERE orders > 0");
        let one = |row: &AnyRow| Ok((text(row, "state")?.parse().map_err(Error::Content)?, number(row, "orders")?));
        sqlx::query(AssertSqlSafe(sql)).fetch_all(&self.read).await?.iter().map(one).collect()
    }
}

/// Every variant of the statement uses all parameters, so the bindings are always the same. The conditions are chosen here, because an OR
/// in the SQL would keep the database from using its indexes.
fn write_selection(filter: &OrderFilter, has_kitchen: bool, has_owner: bool) -> String {
    let kitchen = if has_kitchen { "kitchen = $1" } else { "$1 = ''" };
    // The concatenation hides the owner's index. That of the kitchen selects fewer orders.
    let owner = if !has_owner {
        "$5 = ''"
    } else if has_kitchen {
        "client || '' = $5"
    } else {
        "client = $5"
    };
    let group = match filter.group {
        Some(_) => {
            "(client = $7 OR CASE WHEN kitchen = '' THEN returned_by ELSE kitchen END IN (SELECT kitchen FROM memberships WHERE name = $6))"
        }
        None => "$6 = '' AND $7 = ''",
    };
    let page = "ORDER BY placed_wall DESC, id DESC LIMIT $4";
    let select = |state: &str, kitchen: &str| {
        format!(
            "SELECT * FROM orders WHERE {state}{kitchen} AND {owner} AND {group} AND placed_wall BETWEEN $8 AND $3 \
             AND (placed_wall < $3 OR id < $2) {page}"
        )
    };
    if filter.states.is_empty() && !has_kitchen && !has_owner {
        return select("", kitchen);
    }
    let states = State::ALL.into_iter().filter(|state| filter.states.is_empty() || filter.states.contains(state));
    let mut parts = Vec::new();
    for state in states {
        // An order that the backend has closed belongs to the kitchen that had it last.
        let is_unassigned = filter.kitchen.is_some() && matches!(state, State::Cancelled | State::Failed);
        for kitchen in [kitchen].into_iter().chain(is_unassigned.then_some("kitchen = '' AND returned_by = $1")) {
            parts.push(format!("SELECT * FROM ({}) AS part", select(&format!("state = '{state}' AND "), kitchen)));
        }
    }
    format!("SELECT * FROM ({}) AS parts {page}", parts.join(" UNION ALL "))
}
