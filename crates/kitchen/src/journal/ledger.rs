//! Counts the figures of the latest business days for head office.
//!
//! A wasted pizza counts on the day on which it is discarded. Everything else counts on the day on which its order is first closed, so a
//! later write-off corrects that day. The report computes the same figures from the archive.

use std::collections::BTreeMap;

use brigade_types::figures::DayFigures;
use serde::{Deserialize, Serialize};

use crate::orders::is_late;
use crate::state::table::{Table, owns_rows};
use crate::{ArchivedOrder, Kitchen, OrderStatus, PizzaState};

/// Head office compares at most 31 days.
const DAYS_MAX: usize = 32;
/// The key of the row that is not a day.
const COVER: u64 = u64::MAX;

/// One row for each business day with figures, so that an entry writes only the day that it changes.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Ledger {
    rows: Table<u64, Page>,
}

owns_rows!(Ledger, u64, Page);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Page {
    Day(DayFigures),
    Cover(LedgerCover),
}

/// The facts about the whole ledger.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LedgerCover {
    /// The figures are complete from this wall-clock time on.
    pub since_wall: u64,
    /// Number of changes to days that had ended.
    pub corrections: u64,
    /// Numbers of orders that had been ready, and were then cancelled or failed.
    undone: [u64; 2],
}

/// The figures that an order has added to the day on which it was first closed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Counted {
    wall: u64,
    figures: DayFigures,
}

impl Ledger {
    fn change_cover(&mut self, change: impl FnOnce(&mut LedgerCover)) {
        if let Some(Page::Cover(cover)) = self.rows.get_mut(&COVER) {
            change(cover);
        }
    }
}

impl Kitchen {
    /// Returns None before rules version 10.
    pub fn ledger_cover(&self) -> Option<LedgerCover> {
        if let Some(Page::Cover(cover)) = self.ledger.get(&COVER) { Some(*cover) } else { None }
    }

    /// Returns the figures of a business day. They are zero for a day that is too long ago.
    pub fn find_day_figures(&self, day: u64) -> DayFigures {
        if let Some(Page::Day(figures)) = self.ledger.get(&day) { figures.clone() } else { DayFigures::default() }
    }

    /// Returns the figures of the business days before the present one.
    pub fn list_past_days(&self) -> BTreeMap<u64, DayFigures> {
        let days = self.ledger.range(..self.find_day(self.wall()));
        days.map(|(day, _)| (*day, self.find_day_figures(*day))).collect()
    }

    /// Returns the numbers of ready, cancelled, failed and returned orders. An order that was written off is both ready and failed.
    pub fn count_endings(&self) -> [u64; 4] {
        let [ready, cancelled, failed, returned] = self.orders.count_first_endings();
        let [later_cancelled, later_failed] = self.ledger_cover().unwrap_or_default().undone;
        [ready, cancelled + later_cancelled, failed + later_failed, returned]
    }
}

pub(crate) fn open_ledger(kitchen: &mut Kitchen) {
    let since_wall = if kitchen.has_had_orders() { kitchen.wall() } else { 0 };
    kitchen.ledger.rows.insert(COVER, Page::Cover(LedgerCover { since_wall, ..LedgerCover::default() }));
}

pub(crate) fn count_waste(kitchen: &mut Kitchen) {
    change_day(kitchen, kitchen.wall(), |figures| figures.wasted += 1);
}

pub(crate) fn count_closing(kitchen: &mut Kitchen, closed: &ArchivedOrder) {
    let order = &closed.order;
    let mut result = measure_result(closed);
    let Some(reopened) = &order.reopened else {
        if order.status == OrderStatus::Ready {
            result.broken = is_late(order.measure_lateness(kitchen.now()), order.ready_wall.is_some()).into();
            result.kept = 1 - result.broken;
        }
        return change_day(kitchen, kitchen.wall(), |figures| figures.add(&result));
    };
    if order.status != OrderStatus::Ready {
        kitchen.ledger.change_cover(|cover| cover.undone[usize::from(order.status != OrderStatus::Cancelled)] += 1);
    }
    if let Some(counted) = &reopened.counted {
        change_day(kitchen, counted.wall, |figures| {
            figures.subtract(&counted.figures);
            figures.add(&result);
        });
    }
}

/// Returns None for a READY order that was first closed before the ledger began.
pub(crate) fn describe_counted(kitchen: &Kitchen, ready: &ArchivedOrder) -> Option<Counted> {
    let since_wall = kitchen.ledger_cover()?.since_wall;
    let wall = match &ready.order.reopened {
        Some(reopened) => reopened.counted.as_ref()?.wall,
        None => ready.order.ended_wall.filter(|wall| *wall >= since_wall)?,
    };
    Some(Counted { wall, figures: measure_result(ready) })
}

/// Returns an order's pizzas and sales.
fn measure_result(ArchivedOrder { order, pizzas }: &ArchivedOrder) -> DayFigures {
    let mut figures = DayFigures::default();
    figures.packed = pizzas.iter().filter(|pizza| pizza.state == PizzaState::Packed).count() as u64;
    let sold = order.iter_items().filter(|_| order.status == OrderStatus::Ready);
    for price in sold.filter_map(|item| order.find_price(item)) {
        *figures.sales.entry(price.currency.clone()).or_default() += u64::from(price.amount);
    }
    figures
}

fn change_day(kitchen: &mut Kitchen, wall: u64, change: impl FnOnce(&mut DayFigures)) {
    let day = kitchen.find_day(wall);
    let mut figures = kitchen.find_day_figures(day);
    change(&mut figures);
    if day != kitchen.find_day(kitchen.wall()) {
        kitchen.ledger.change_cover(|cover| cover.corrections += 1);
    }
    let ledger = &mut kitchen.ledger;
    ledger.rows.insert(day, Page::Day(figures));
    let oldest = ledger.keys().next().copied();
    if let Some(oldest) = oldest.filter(|_| ledger.len() > DAYS_MAX + 1) {
        ledger.rows.remove(&oldest);
    }
}
