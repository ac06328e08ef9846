//! Finds an order by the number that staff call out.

use std::collections::BTreeMap;

use brigade_kitchen::journal::Note;
use brigade_kitchen::{ArchivedOrder, Order, OrderId};

use crate::history::indexes::{self, Index};
use crate::history::journal::Notes;
use crate::{Error, Period, Source};

/// Returns the orders that had this number on a day, oldest first. An order keeps its number until it is handed out, even across days.
///
/// Screens show a shop's own number instead of the daily one, so that number comes first. It need not be unique.
pub fn find_by_number(source: &dyn Source, day: &Period, number: u32) -> Result<Vec<OrderId>, Error> {
    let (span, text) = (day.span(), number.to_string());
    let mut found = BTreeMap::new();
    let mut examine = |order: &Order| {
        let (own, is_daily) = (&order.ticket.display_number, number > 0 && order.daily_number == number);
        if order.placed_wall < span.end && (is_daily || *own == text) {
            found.insert(order.number, (order.id.clone(), own.is_empty() || *own == text));
        }
    };
    let since = source.read_kitchen(|kitchen| {
        kitchen.orders().for_each(&mut examine);
        kitchen.journal_since().unwrap_or(u64::MAX)
    });
    let mut visit = |archived: ArchivedOrder| {
        examine(&archived.order);
        Ok(())
    };
    Index::ByArrival.visit(source, span.clone(), &mut visit)?;
    for (_, note) in Notes::read(source, span.clone())?.iter() {
        if let Note::Closed { order, number, .. } = note {
            source.read_order(order, *number)?.map_or(Ok(()), &mut visit)?;
        }
    }
    if span.contains(&day.now) {
        for id in source.read_kitchen(|kitchen| kitchen.list_ready_with_number(number)) {
            source.read_any_order(&id)?.map_or(Ok(()), &mut visit)?;
        }
    }
    if span.start < since {
        indexes::visit_closed(source, span.clone(), &mut visit)?;
    }
    let is_any_called = found.values().any(|(_, is_called)| *is_called);
    Ok(found.into_values().filter(|(_, is_called)| *is_called || !is_any_called).map(|(id, _)| id).collect())
}
