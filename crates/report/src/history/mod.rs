//! Reads the orders that were closed in a period, with the journal's notes about them.

pub(crate) mod closed;
pub(crate) mod groups;
pub(crate) mod indexes;
pub(crate) mod journal;

use std::collections::BTreeMap;
use std::ops::Range;

use brigade_kitchen::ArchivedOrder;
use brigade_kitchen::journal::Note;
use brigade_simulate::time_of_day::DAY_MS;

use crate::spans::Spans;
use crate::{Error, Period, Source};
use closed::{Closed, Closing, Step};
use journal::Notes;

/// Maximum number of orders in one period. It bounds a report's time and memory.
const ORDERS_MAX: usize = 50_000;

/// The history of a period.
pub(crate) struct History {
    pub period: Period,
    /// In the order in which they were closed.
    pub orders: Vec<Closed>,
    pub notes: Notes,
    /// True if the journal covers the whole period.
    pub is_journaled: bool,
}

impl History {
    pub fn read(source: &dyn Source, period: Period) -> Result<Self, Error> {
        let (span, since) = (period.span(), source.read_kitchen(|kitchen| kitchen.journal_since()).unwrap_or(u64::MAX));
        let notes = Notes::read(source, span.clone())?;
        let mut orders = BTreeMap::new();
        let mut add = |archived: ArchivedOrder, closing: Closing| {
            orders.entry(archived.order.number).or_insert_with(|| Closed::new(&archived, closing));
            if orders.len() > ORDERS_MAX {
                return Err(Error::Query(format!(
                    "the period has more than {ORDERS_MAX} orders: choose a shorter one"
                )));
            }
            Ok(())
        };
        for (wall, note) in notes.iter() {
            if let Note::Closed { order, number, late_ms, prices } = note
                && let Some(archived) = source.read_order(order, *number)?
            {
                add(archived, Closing { wall, late_ms: *late_ms, prices: Some(prices.clone()) })?;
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
        let mut history = Self { is_journaled: since <= span.start, period, orders, notes };
        history.explain_waste(source)?;
        Ok(history)
    }

    /// A pizza may have been discarded on the day before its order was closed.
    fn explain_waste(&mut self, source: &dyn Source) -> Result<(), Error> {
        let start = self.period.span().start;
        let first = self.orders.iter().flat_map(|order| &order.waste).map(|waste| waste.wall).min().unwrap_or(start);
        let earlier = Notes::read(source, first.max(start.saturating_sub(DAY_MS))..start)?;
        let notes = earlier.iter().chain(self.notes.iter()).map(|(_, note)| note);
        let by_order = journal::group_by_order(notes);
        for order in &mut self.orders {
            let own = by_order.get(&order.id).map_or(&[][..], Vec::as_slice);
            order.waste.iter_mut().for_each(|waste| waste.explain(own));
        }
        Ok(())
    }

    pub fn list_steps(&self) -> impl Iterator<Item = &Step> {
        self.orders.iter().flat_map(|order| &order.steps)
    }

    /// Returns the time of each day from its first order to its last. Devices may be switched off outside that time.
    pub fn find_service(&self) -> Spans {
        let of_day = |day: Range<u64>| {
            let spans =
                self.orders.iter().filter(|order| day.contains(&order.closing.wall)).filter_map(Closed::find_span);
            let whole = spans.reduce(|a, b| a.start.min(b.start)..a.end.max(b.end))?;
            Some(whole.start.max(day.start)..whole.end)
        };
        self.period.list_days().filter_map(|(_, day)| of_day(day)).collect()
    }
}
