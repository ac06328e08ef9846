//! Checks that a kitchen still has the stock and the capacity for an order, after all the orders that it has been promised.
//!
//! A kitchen's report is up to a second old, and other instances assign orders too. The transaction that assigns an order therefore locks
//! the kitchen's row, and counts the kitchen's open orders in the database.

use brigade_protocol::dish::{Amounts, RESERVE_AHEAD_MS};
use brigade_protocol::exchange::Report;
use brigade_protocol::offer::Stock;
use brigade_protocol::{Id, Item};
use brigade_types::booking::{Booking, has_room};

use super::explain::Exclusion;
use super::order::State;
use super::routing::RATE_UNKNOWN_MILLI;
use super::serving::Demand;
use crate::kitchens::directory::Listing;
use crate::store::{self, Connection, Error, OrderRow};

/// The stock and capacity that an order takes from a kitchen.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    pub kitchen: Id,
    /// The order itself, which does not compete with its own claim.
    pub order: Option<Id>,
    /// The items whose ingredients must be in stock.
    pub items: Vec<Item>,
    pub booking: Option<Booking>,
}

impl Claim {
    /// Returns the order's claim, or None if nothing that it needs is limited.
    pub(crate) fn of(demand: &Demand<'_>, kitchen: &Listing<'_>, wall: u64) -> Option<Self> {
        let (report, items) = (kitchen.report, &demand.body.items);
        let needs_stock = demand.due_wall() <= wall + RESERVE_AHEAD_MS && report.stock.is_some();
        let due_wall = demand.body.ready_wall().filter(|_| !demand.is_accepted);
        let booking = due_wall.map(|due_at| Booking { due_at, pizzas: report.count_pizzas(items) as u32 });
        let items = if needs_stock { items.clone() } else { Vec::new() };
        (needs_stock || booking.is_some()).then(|| Self {
            kitchen: kitchen.id().clone(),
            order: demand.id.cloned(),
            items,
            booking,
        })
    }

    /// Like `check`, but keeps other transactions from claiming the same kitchen until this one ends.
    pub(crate) async fn lock_and_check(
        &self,
        connection: &mut Connection,
        wall: u64,
    ) -> Result<Result<(), Exclusion>, Error> {
        store::lock_kitchen(connection, &self.kitchen).await?;
        self.check(connection, wall).await
    }

    pub(crate) async fn check(&self, connection: &mut Connection, wall: u64) -> Result<Result<(), Exclusion>, Error> {
        let Some(report) = store::kitchen_in(connection, &self.kitchen).await?.and_then(|row| row.report) else {
            return Ok(Err(Exclusion::NotReported));
        };
        let mut others = store::list_open_orders(connection, &self.kitchen).await?;
        others.retain(|row| Some(&row.id) != self.order.as_ref());
        let reserving = others.iter().filter(|row| row.due_wall() <= wall + RESERVE_AHEAD_MS);
        let lacking = report.stock.as_ref().and_then(|stock| find_lacking_ingredients(&self.items, stock, reserving));
        Ok(match lacking {
            Some(item) => Err(Exclusion::SoldOut(item.to_string())),
            None if self.booking.is_some_and(|new| !has_room_for(new, &report, &others, wall)) => {
                Err(Exclusion::FullyBooked)
            }
            None => Ok(()),
        })
    }
}

/// Returns the first item for which an ingredient is missing, once the orders that the report does not include have taken their share.
fn find_lacking_ingredients<'a, 'b>(
    items: &'a [Item],
    stock: &Stock,
    others: impl Iterator<Item = &'b OrderRow>,
) -> Option<&'a Item> {
    let mut taken = Amounts::new();
    let mut take = |item: &Item| {
        let mut is_enough = true;
        for (id, amount) in stock.sum_ingredients(item) {
            let total = taken.entry(id.clone()).or_default();
            *total += amount;
            is_enough &= stock.free.get(&id).is_none_or(|free| *total <= *free);
        }
        is_enough
    };
    for item in others.filter(|row| !stock.counted.contains(&row.id)).flat_map(|row| &row.body.items) {
        take(item);
    }
    items.iter().find(|item| !take(item))
}

fn has_room_for(new: Booking, report: &Report, others: &[OrderRow], wall: u64) -> bool {
    let local = report.bookings.iter().flatten().copied();
    let bookings: Vec<Booking> = others.iter().filter_map(|row| book(row, report, wall)).chain(local).collect();
    let rate_milli = report.installed_milli_per_hour.or(report.limit_milli_per_hour).unwrap_or(RATE_UNKNOWN_MILLI);
    has_room(&bookings, new, rate_milli, wall)
}

/// Returns the booking of an order for later. An edit that the kitchen has yet to confirm already counts.
fn book(row: &OrderRow, report: &Report, wall: u64) -> Option<Booking> {
    let edited = row.find_pending_change(wall).and_then(|change| change.details?.ready_wall);
    let due_at =
        edited.or(row.body.ready_wall()).filter(|due_at| row.standing.state < State::InProgress && *due_at > wall)?;
    Some(Booking { due_at, pizzas: report.count_pizzas(&row.body.items) as u32 })
}
