//! Finds the time in which a kitchen was meant to work. Only that time can be downtime.

use std::ops::Range;

use brigade_kitchen::hours::Hours;
use brigade_kitchen::journal::{Series, read_hours};

use super::History;
use super::closed::Closed;
use super::journal::read_states;
use crate::spans::{Spans, overlap};
use crate::{Error, Source};

pub(crate) struct Service {
    /// The opening hours, and the times with an open order. Without hours, each day counts from its first order to its last.
    pub spans: Spans,
    /// The times for which the kitchen had opening hours.
    with_hours: Spans,
    /// The times of the orders that are still open.
    pub open_orders: Vec<Range<u64>>,
}

impl Service {
    /// `span` is the part of the period that has passed.
    pub(crate) fn read(source: &dyn Source, history: &History, span: Range<u64>) -> Result<Self, Error> {
        let (present_hours, open_orders) = source.read_kitchen(|kitchen| {
            let waiting =
                kitchen.active_orders().filter(|order| order.ready_wall.is_none() && order.reopened.is_none());
            (kitchen.hours().cloned(), waiting.map(|order| order.placed_wall..history.period.now).collect::<Vec<_>>())
        });
        let guess = span_days(history);
        let recorded = read_states(source, Series::Hours, span.clone(), read_hours)?;
        // Before rules version 10, no hours were recorded. The present ones then only shorten the guess.
        let earlier = span.start..recorded.first().map_or(span.end, |(time, _)| time.start);
        let guess_earlier: Spans = guess.clip(earlier.clone()).collect();
        let mut spans: Vec<Range<u64>> = match &present_hours {
            Some(hours) => list_openings(hours, earlier).intersect(&guess_earlier).iter().collect(),
            None => guess_earlier.iter().collect(),
        };
        for (time, hours) in &recorded {
            match hours {
                Some(hours) => spans.extend(list_openings(hours, time.clone()).iter()),
                None => spans.extend(guess.clip(time.clone())),
            }
        }
        let orders = history.orders.iter().filter_map(Closed::find_span).chain(open_orders.iter().cloned());
        spans.extend(orders.map(|time| overlap(&time, &span)));
        let with_hours = recorded.into_iter().filter_map(|(time, hours)| hours.map(|_| time)).collect();
        Ok(Self { spans: spans.into_iter().collect(), with_hours, open_orders })
    }

    /// Returns true if the kitchen's hours say that it was closed, and it had no order to finish.
    pub(crate) fn was_closed(&self, wall: u64) -> bool {
        self.with_hours.contains(wall) && !self.spans.contains(wall)
    }
}

/// Returns the time of each day from its first order to its last.
fn span_days(history: &History) -> Spans {
    let of_day = |day: Range<u64>| {
        let spans =
            history.orders.iter().filter(|order| day.contains(&order.closing.wall)).filter_map(Closed::find_span);
        let whole = spans.reduce(|a, b| a.start.min(b.start)..a.end.max(b.end))?;
        Some(whole.start.max(day.start)..whole.end)
    };
    history.period.list_days().filter_map(|(_, day)| of_day(day)).collect()
}

fn list_openings(hours: &Hours, span: Range<u64>) -> Spans {
    let find = |wall: u64| hours.find_opening(wall).filter(|opening| wall.max(opening.opens_wall) < span.end);
    let openings = std::iter::successors(find(span.start), |last| {
        (last.closes_wall < span.end).then(|| find(last.closes_wall))?
    });
    openings.map(|opening| overlap(&(opening.opens_wall..opening.closes_wall), &span)).collect()
}
