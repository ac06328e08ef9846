//! Reads the orders that were closed in a period, with the journal's notes about them.

pub(crate) mod closed;
pub(crate) mod groups;
pub(crate) mod indexes;
pub(crate) mod journal;
pub(crate) mod service;
mod waste;

use std::collections::BTreeMap;

use brigade_kitchen::ArchivedOrder;
use brigade_kitchen::journal::Note;

use crate::{Error, Period, Source};
use closed::{Closed, Closing, Step, Waste};
use journal::Notes;

/// Maximum number of orders in one period. It bounds a report's time and memory.
const ORDERS_MAX: usize = 50_000;

/// The history of a period.
pub(crate) struct History {
    pub period: Period,
    /// In the order in which they were closed.
    pub orders: Vec<Closed>,
    /// The pizzas that were discarded in the period, oldest first. Their orders may have been closed at another time.
    pub waste: Vec<Waste>,
    pub notes: Notes,
    /// True if the journal covers the whole period.
    pub is_journaled: bool,
}

impl History {
    pub(crate) fn read(source: &dyn Source, period: Period) -> Result<Self, Error> {
        let (span, since) = (period.span(), source.read_kitchen(|kitchen| kitchen.journal_since()).unwrap_or(u64::MAX));
        let notes = Notes::read(source, span.clone())?;
        let mut orders = BTreeMap::new();
        let mut discards = Vec::new();
        let mut add = |archived: ArchivedOrder, closing: Closing| {
            orders.entry(archived.order.number).or_insert_with(|| {
                discards.extend(Waste::list_all(&archived.order).map(|waste| (waste, closing.wall)));
                Closed::new(&archived, closing)
            });
            if orders.len() > ORDERS_MAX {
                return Err(Error::Query(format!(
                    "the period has more than {ORDERS_MAX} orders: choose a shorter one"
                )));
            }
            Ok(())
        };
        for (wall, note) in notes.iter() {
            if let Note::Closed { order, number, late_ms, prices } = note
                && let Some(archived) = source.read_any_order(order)?.filter(|it| it.order.number == *number)
            {
                let prices = if prices.is_empty() { &archived.order.prices } else { prices }.clone();
                add(archived, Closing { wall, late_ms: *late_ms, prices: Some(prices) })?;
            }
        }
        if span.start < since {
            indexes::visit_closed(source, span.start..span.end.min(since), &mut |archived| {
                let closing = Closing::of_older(&archived.order);
                add(archived, closing)
            })?;
        }
        let mut orders: Vec<Closed> = orders.into_values().collect();
        orders.sort_by_key(|order| order.closing.wall);
        let waste = waste::list_waste(source, &notes, span.clone(), since, discards)?;
        Ok(Self { is_journaled: since <= span.start, period, orders, waste, notes })
    }

    pub(crate) fn list_steps(&self) -> impl Iterator<Item = &Step> {
        self.orders.iter().flat_map(|order| &order.steps)
    }
}
