//! A real kitchen's orders, grouped by business day.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use jiff::civil::Date;

use brigade_kitchen::{Millis, Recipe};
use brigade_simulate::plan::Arrival;
use brigade_simulate::{LinePlan, time_of_day};

use super::super::Args;
use super::{Calendar, Day, Order, arrivals, parse_instant};

/// Lead time for orders that were placed before the day being replayed. In the simulation, each such order arrives this long before it is
/// due.
const NOTICE_MS: u64 = 2 * 3_600_000;

pub struct Recording {
    /// Orders that were not cancelled. A scheduled order is grouped under the day on which it was due.
    days: BTreeMap<Date, Vec<Order>>,
    calendar: Calendar,
    /// The kitchen's current production line, if known.
    pub line: Option<LinePlan>,
}

/// The orders of one day, or of all days.
#[derive(Clone)]
pub struct Replayed {
    pub arrivals: Vec<Arrival>,
    pub day: Option<Date>,
    /// Time of day (local time) at which the first order arrives.
    pub start_ms: Option<Millis>,
    /// Description for the report.
    pub name: String,
}

impl Recording {
    pub(super) fn new(orders: Vec<Order>, calendar: Calendar, line: Option<LinePlan>) -> Result<Self> {
        let mut days: BTreeMap<Date, Vec<Order>> = BTreeMap::new();
        for order in orders.into_iter().filter(|order| order.status != "CANCELLED") {
            let day = calendar.find_day(order.parse_time(order.find_due_time())?);
            days.entry(day).or_default().push(order);
        }
        Ok(Self { days, calendar, line })
    }

    /// Returns the date and order count for each day up to today, newest first.
    pub fn list_days(&self) -> impl Iterator<Item = (Date, usize)> {
        self.days.range(..=self.calendar.today()).rev().map(|(day, orders)| (*day, orders.len()))
    }

    /// Returns the day to replay, or None for all days. With `--serve`, the default is last Friday or, failing that, the latest day with
    /// orders.
    pub fn choose_day(&self, args: &Args) -> Result<Option<Date>> {
        let count_pizzas = |(day, orders): (&Date, &Vec<Order>)| (*day, orders.iter().map(|o| o.count_pizzas()).sum());
        let find = |day: Day| day.find(self.days.iter().map(count_pizzas), self.calendar.today());
        let latest: Vec<Date> = self.list_days().take(7).map(|(day, _)| day).collect();
        let Some(day) = args.day else {
            let default =
                || find(Day::FRIDAY).or(latest.first().copied()).context("there are no recent orders to replay");
            return args.serve.map(|_| default()).transpose();
        };
        match find(day) {
            Some(day) => Ok(Some(day)),
            None if latest.is_empty() => bail!("there are no orders on that day: omit --day to replay all orders"),
            None => {
                let latest: Vec<String> = latest.iter().map(Date::to_string).collect();
                bail!("there are no orders on that day: use one of {}", latest.join(", "))
            }
        }
    }

    /// Returns the orders of `day`, or all orders.
    pub fn select(&self, day: Option<Date>, menu: &[Recipe]) -> Result<Replayed> {
        let orders: Vec<Order> = match day {
            Some(day) => self.days.get(&day).into_iter().flatten().map(|order| self.move_to_day(order, day)).collect(),
            None => self.days.values().flatten().cloned().collect(),
        };
        let first = orders.iter().filter_map(|order| parse_instant(&order.placed_at)).min();
        let start_ms = first.map(|wall| self.calendar.find_time_of_day(wall));
        let mut name = format!("{} orders from a real kitchen", orders.len());
        if let Some((day, start)) = day.zip(start_ms) {
            let zone = self.calendar.zone.iana_name().unwrap_or("UTC");
            name += &format!(" on {} {day} from {} ({zone})", day.strftime("%A"), time_of_day::format(start));
        }
        Ok(Replayed { arrivals: arrivals(orders, menu)?, day, start_ms, name })
    }

    /// Delays the simulated arrival of an order that was placed before `day`, so that it arrives at most `NOTICE_MS` before it is due.
    /// Otherwise, the run would begin days too early.
    fn move_to_day(&self, order: &Order, day: Date) -> Order {
        let early = parse_instant(&order.placed_at).filter(|placed| self.calendar.find_day(*placed) < day);
        let moved =
            early.zip(parse_instant(order.find_due_time())).map(|(at, due)| due.saturating_sub(NOTICE_MS).max(at));
        Order { placed_at: moved.map_or(order.placed_at.clone(), brigade_api::rfc3339), ..order.clone() }
    }
}
