//! Finds the day and the hour in which a line did worst. An average over many days hides them.

use std::collections::BTreeMap;

use serde::Serialize;

use brigade_kitchen::Millis;

use super::Outcome;
use super::days::Calendar;
use super::result::OrderResult;
use super::time_of_day::{self, DAY_MS, HOUR_MS};

/// Results of the orders that were placed in one day or hour. Counts are means over all runs.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Period {
    /// Business day, such as 2026-07-24. None if the orders have no dates.
    pub date: Option<String>,
    /// Start of the hour, such as 19:00. None for a whole day.
    pub hour: Option<String>,
    pub orders: f64,
    pub pizzas: f64,
    pub late_orders: f64,
    /// Longest time from an order's arrival until it was ready, in any run.
    pub longest_wait_ms: Millis,
    /// Arrival of one of the orders, in milliseconds from the start of the run.
    #[serde(skip)]
    pub at: Millis,
}

/// Returns the day with the most late orders. Among equals, returns the one with the longest wait. None without dates.
pub fn find_worst_day(outcomes: &[&Outcome], calendar: Calendar) -> Option<Period> {
    find_worst(outcomes, calendar, |at| at / DAY_MS).filter(|day| day.date.is_some())
}

/// Like `find_worst_day`, for an hour on the clock.
pub fn find_worst_hour(outcomes: &[&Outcome], calendar: Calendar) -> Option<Period> {
    let find_hour = |at| (calendar.start_ms + at) / HOUR_MS;
    let worst = find_worst(outcomes, calendar, find_hour)?;
    Some(Period { hour: Some(time_of_day::format(find_hour(worst.at) * HOUR_MS)), ..worst })
}

fn find_worst(outcomes: &[&Outcome], calendar: Calendar, number: impl Fn(Millis) -> u64) -> Option<Period> {
    let mut periods = BTreeMap::<u64, Period>::new();
    for order in outcomes.iter().flat_map(|outcome| &outcome.order_results) {
        periods.entry(number(order.placed_at)).or_default().add_order(order);
    }
    let worst = periods.into_values().rev().max_by_key(|period| (period.late_orders as u64, period.longest_wait_ms))?;
    let [orders, pizzas, late_orders] =
        [worst.orders, worst.pizzas, worst.late_orders].map(|n| n / outcomes.len() as f64);
    Some(Period {
        date: calendar.find_date(worst.at).map(|date| date.to_string()),
        orders,
        pizzas,
        late_orders,
        ..worst
    })
}

impl Period {
    fn add_order(&mut self, order: &OrderResult) {
        self.at = order.placed_at;
        self.orders += 1.0;
        self.pizzas += order.pizzas as f64;
        self.late_orders += f64::from(order.ready_at.is_none_or(|at| at > order.promised_at));
        self.longest_wait_ms = self.longest_wait_ms.max(order.ready_at.map_or(0, |at| at - order.placed_at));
    }

    /// Returns a phrase such as `Friday 2026-07-24 from 19:00, 2 of 14 orders late (pizzas: 31, longest wait: 34 min)`.
    pub fn describe(&self, calendar: Calendar) -> String {
        let date = calendar.find_date(self.at).map(|date| date.strftime("%A %Y-%m-%d").to_string());
        let number = (calendar.start_ms + self.at) / DAY_MS + 1;
        let date = date.or((number > 1).then(|| format!("day {number}")));
        let when: Vec<String> = date.into_iter().chain(self.hour.as_ref().map(|hour| format!("from {hour}"))).collect();
        let [late, orders, pizzas] = [self.late_orders, self.orders, self.pizzas].map(|n| (n * 10.0).round() / 10.0);
        let minutes = (self.longest_wait_ms as f64 / 60_000.0).round();
        format!("{}, {late} of {orders} orders late (pizzas: {pizzas}, longest wait: {minutes} min)", when.join(" "))
    }
}
