//! Finds closed orders by time without the journal, as for the days before release 0.4.0.
//!
//! The archive lists all orders by the log index of their arrival, and the orders for later also by that of their closing. Time grows with
//! the log index, so a binary search finds the start of a period.

use std::ops::Range;

use brigade_kitchen::orders::order::{archive_number_key, number_of};
use brigade_kitchen::orders::{read_scheduled_row, scheduled_key};
use brigade_kitchen::{ArchivedOrder, Order, OrderId};
use brigade_simulate::time_of_day::DAY_MS;

use crate::{Error, Source};

type Visit<'a> = &'a mut dyn FnMut(ArchivedOrder) -> Result<(), Error>;

/// One of the archive's lists of orders.
#[derive(Clone, Copy)]
pub(crate) enum Index {
    ByArrival,
    ScheduledByClosing,
}

/// Visits the orders that were closed in `span`, some of them twice. It misses an order for now that stayed open for more than a day.
pub(crate) fn visit_closed(source: &dyn Source, span: Range<u64>, visit: Visit<'_>) -> Result<(), Error> {
    let mut select = |archived: ArchivedOrder| match archived.order.ended_wall {
        Some(wall) if span.contains(&wall) => visit(archived),
        Some(_) | None => Ok(()),
    };
    Index::ByArrival.visit(source, span.start.saturating_sub(DAY_MS)..span.end, &mut select)?;
    Index::ScheduledByClosing.visit(source, span.clone(), &mut select)
}

impl Index {
    /// Visits the orders whose time in this index is within `span`.
    pub(crate) fn visit(self, source: &dyn Source, span: Range<u64>, visit: Visit<'_>) -> Result<(), Error> {
        self.scan(source, self.find_position(source, span.start)?, &mut |archived| {
            let is_within = self.find_wall(&archived.order) < span.end;
            if is_within { visit(archived).map(|()| true) } else { Ok(false) }
        })
    }

    /// Returns the time of the oldest order that is still stored.
    pub(crate) fn find_first_wall(self, source: &dyn Source) -> Result<Option<u64>, Error> {
        Ok(self.probe(source, 0)?.map(|(_, wall)| wall))
    }

    /// Returns the log index after which the orders are not earlier than `wall`.
    fn find_position(self, source: &dyn Source, wall: u64) -> Result<u64, Error> {
        let (mut low, mut high) = (0, source.read_kitchen(|kitchen| kitchen.index()));
        while low < high {
            let middle = low + (high - low) / 2;
            match self.probe(source, middle)? {
                Some((position, found)) if found < wall => low = position.min(high),
                Some(_) | None => high = middle,
            }
        }
        Ok(low)
    }

    /// Returns the log index and the time of the first order after `position`.
    fn probe(self, source: &dyn Source, position: u64) -> Result<Option<(u64, u64)>, Error> {
        let mut key = self.key_after(position);
        while let Some((next, value)) = source.list_rows_after(&key, 1)?.pop() {
            let Some((position, number, id)) = self.read_row(&next, &value) else { break };
            if let Some(archived) = source.read_order(&id, number)? {
                return Ok(Some((position, self.find_wall(&archived.order))));
            }
            key = next;
        }
        Ok(None)
    }

    fn scan(
        self,
        source: &dyn Source,
        position: u64,
        visit: &mut dyn FnMut(ArchivedOrder) -> Result<bool, Error>,
    ) -> Result<(), Error> {
        source.scan(self.key_after(position), |key, value| {
            let Some((_, number, id)) = self.read_row(key, value) else { return Ok(false) };
            source.read_order(&id, number)?.map_or(Ok(true), &mut *visit)
        })
    }

    fn key_after(self, position: u64) -> Vec<u8> {
        match self {
            Self::ByArrival => archive_number_key(position),
            Self::ScheduledByClosing => scheduled_key(position + 1),
        }
    }

    /// Returns the position, the order's number and its ID. None if the row belongs to something else.
    fn read_row(self, key: &[u8], value: &[u8]) -> Option<(u64, u64, OrderId)> {
        match self {
            Self::ByArrival => {
                let (number, id) = (number_of(key)?, String::from_utf8(value.to_vec()).ok()?);
                Some((number, number, id.try_into().ok()?))
            }
            Self::ScheduledByClosing => read_scheduled_row(key, value),
        }
    }

    fn find_wall(self, order: &Order) -> u64 {
        match self {
            Self::ByArrival => order.placed_wall,
            Self::ScheduledByClosing => order.ended_wall.unwrap_or(order.placed_wall),
        }
    }
}
