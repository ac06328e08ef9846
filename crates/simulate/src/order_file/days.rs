//! Groups the orders of a file into business days, and selects the orders for a run.

use jiff::civil::Date;

use crate::days::Calendar;
use crate::plan::Arrival;
use crate::time_of_day::{self, DAY_MS, HOUR_MS};
use crate::words::count;
use brigade_kitchen::Millis;

use super::dates::to_date;
use super::{Clock, Order, OrderFile};

/// Returns the start of the hour before noon that has the fewest orders, so that a late evening stays in one piece.
pub(super) fn find_day_start(orders: &[Order]) -> Millis {
    let count_orders = |hour: &u64| orders.iter().filter(|order| order.arrival.at % DAY_MS / HOUR_MS == *hour).count();
    (0..12).min_by_key(count_orders).unwrap_or(0) * HOUR_MS
}

pub(super) fn describe_day_start(start_ms: Millis) -> Option<String> {
    (start_ms > 0).then(|| format!("Orders before {} belong to the previous day.", time_of_day::format(start_ms)))
}

impl OrderFile {
    /// Returns each business day with its orders, oldest first. Returns nothing if the file has no dates.
    pub fn list_days(&self) -> Vec<(Date, &[Order])> {
        let Clock::Dated { day_start_ms } = self.clock else { return Vec::new() };
        let midnight = |order: &Order| (order.arrival.at - day_start_ms) / DAY_MS * DAY_MS;
        self.orders.chunk_by(|a, b| midnight(a) == midnight(b)).map(|day| (to_date(midnight(&day[0])), day)).collect()
    }

    /// Returns the orders of one day, or all orders.
    pub fn select_orders(&self, day: Option<Date>) -> &[Order] {
        let find = |wanted| self.list_days().into_iter().find(|(date, _)| *date == wanted).map(|(_, orders)| orders);
        day.map_or(&self.orders, |day| find(day).unwrap_or_default())
    }

    /// Returns the same orders with times that count from the start of a run, and the calendar of that run if it is known.
    pub fn select_arrivals(&self, day: Option<Date>) -> (Vec<Arrival>, Option<Calendar>) {
        let orders = self.select_orders(day);
        let (origin, calendar) = self.find_origin(orders).unzip();
        let shift = |order: &Order| Arrival { at: order.arrival.at - origin.unwrap_or(0), ..order.arrival.clone() };
        (orders.iter().map(shift).collect(), calendar)
    }

    /// Returns the time at which a run starts. With dates, that is the earliest time of day at which any of the days has an order.
    fn find_origin(&self, orders: &[Order]) -> Option<(Millis, Calendar)> {
        let first = orders.first()?.arrival.at;
        match self.clock {
            Clock::Elapsed => None,
            Clock::TimeOfDay => Some((first, Calendar { first_day: None, start_ms: first })),
            Clock::Dated { day_start_ms } => {
                let midnight = (first - day_start_ms) / DAY_MS * DAY_MS;
                let start_ms = day_start_ms + orders.iter().map(|o| (o.arrival.at - day_start_ms) % DAY_MS).min()?;
                Some((midnight + start_ms, Calendar { first_day: Some(to_date(midnight)), start_ms }))
            }
        }
    }

    pub(super) fn describe_period(&self) -> String {
        let [first, last] = [self.orders.first(), self.orders.last()].map(|order| order.map_or(0, |o| o.arrival.at));
        let hours = format!("from {} to {}", time_of_day::format(first), time_of_day::format(last));
        match (self.clock, &self.list_days()[..]) {
            (Clock::Elapsed, _) => format!("within {}", count((last - first).div_ceil(1_000) as usize, "second")),
            (_, [(day, _)]) => format!("on {day}, {hours}"),
            (_, days @ [(from, _), .., (until, _)]) => {
                format!("on {}, from {from} to {until}", count(days.len(), "day"))
            }
            (_, []) if last < DAY_MS => hours,
            (_, []) => format!("{hours} on day {}", last / DAY_MS + 1),
        }
    }
}
