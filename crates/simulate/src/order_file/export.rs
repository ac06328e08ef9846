//! Reads a till's export: gives each sale its time, and groups the sales into orders.

use std::collections::HashMap;

use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};

use crate::plan::{Arrival, BadPlan};
use crate::time_of_day::HOUR_MS;
use brigade_kitchen::{Millis, Recipe};

use super::columns::Role;
use super::dishes::Dishes;
use super::rollover::Rollover;
use super::rows::{Sale, read_sales};
use super::table::Table;
use super::{Clock, Options, Order, OrderFile, blame_line, dates};

/// Longest time between the rows of one order. Tills reuse order numbers, so a later row begins a new order.
const ORDER_SPAN_MS_MAX: Millis = HOUR_MS;
/// Limits memory, which grows with the quantities and not only with the size of the file.
const PIZZAS_MAX: usize = 5_000_000;

pub(crate) fn read(table: &Table, menu: &[Recipe], options: &Options) -> Result<OrderFile, BadPlan> {
    table.check_header()?;
    let mut notes = vec![table.describe_columns()];
    let sales = read_sales(table, options, &mut notes)?;
    check_sales(&sales)?;
    let (times, clock) = match sales.iter().any(|sale| !sale.date.is_empty()) {
        true => (place_on_dates(&sales, options, &mut notes)?, Clock::Dated { day_start_ms: 0 }),
        false => (place_without_dates(&sales, &mut notes)?, Clock::TimeOfDay),
    };
    if !table.has_column(Role::Order) {
        notes.push("No column has the order number, so rows with the same time form one order.".to_owned());
    }
    if !table.has_column(Role::Quantity) {
        notes.push("No column has the quantity, so each row is one pizza.".to_owned());
    }
    let mut dishes = Dishes::new(menu);
    let orders = group_sales(times.into_iter().zip(&sales).collect(), &mut dishes);
    notes.extend(dishes.describe());
    Ok(OrderFile::new(orders, clock, dishes.into_added(), notes))
}

fn check_sales(sales: &[Sale]) -> Result<(), BadPlan> {
    if sales.iter().map(|sale| sale.quantity).sum::<usize>() > PIZZAS_MAX {
        return Err(BadPlan(format!("the file has more than {PIZZAS_MAX} pizzas: export a shorter period")));
    }
    if sales.len() > 1 && sales.iter().all(|sale| sale.time.ms == 0) {
        return Err(BadPlan(
            "every order is at 00:00: name the column with the time, as in --columns time=Clock".to_owned(),
        ));
    }
    Ok(())
}

fn place_on_dates(sales: &[Sale], options: &Options, notes: &mut Vec<String>) -> Result<Vec<Millis>, BadPlan> {
    // Neighbours usually share their date, so it is parsed only once for them.
    let days = || sales.chunk_by(|a, b| a.date == b.date);
    let infer = || dates::infer_order(days().map(|day| (day[0].line, day[0].date.as_str())));
    let order = options.date_order.map_or_else(infer, |order| Ok(Some(order)))?;
    notes.extend(order.map(|order| format!("Dates were read as {}.", order.describe())));
    notes.extend(describe_zone(sales, options).map(str::to_owned));
    let mut times = Vec::new();
    for day in days() {
        let midnight = dates::parse_date(&day[0].date, order).map_err(blame_line(day[0].line))?;
        times.extend(day.iter().map(|sale| convert(midnight + sale.time.ms, sale.time.offset, options.zone.as_ref())));
    }
    Ok(times)
}

fn describe_zone(sales: &[Sale], options: &Options) -> Option<&'static str> {
    match options.zone {
        Some(_) if sales.iter().all(|sale| sale.time.offset.is_none()) => {
            Some("The times have no UTC offset, so --time-zone does not change them.")
        }
        None if sales.iter().all(|sale| sale.time.offset == Some(Offset::UTC)) => {
            Some("The times are in UTC. For local days and hours, use --time-zone.")
        }
        Some(_) | None => None,
    }
}

/// Converts a time from the clock with `offset` to the clock of `zone`, if both are known.
fn convert(at: Millis, offset: Option<Offset>, zone: Option<&TimeZone>) -> Millis {
    let Some((offset, zone)) = offset.zip(zone) else { return at };
    let utc = at as i64 - i64::from(offset.seconds()) * 1_000;
    let local = zone.to_offset(Timestamp::from_millisecond(utc).expect("the year is between 1970 and 3000"));
    (utc + i64::from(local.seconds()) * 1_000) as Millis
}

fn place_without_dates(sales: &[Sale], notes: &mut Vec<String>) -> Result<Vec<Millis>, BadPlan> {
    let mut rollover = Rollover::default();
    let place = |sale: &Sale| rollover.place(sale.time.ms, sale.line).map_err(blame_line(sale.line));
    let times = sales.iter().map(place).collect();
    notes.push("No column has the date. If there is one, name it, as in --columns date=Day.".to_owned());
    notes.extend(rollover.note);
    times
}

fn group_sales(mut sales: Vec<(Millis, &Sale)>, dishes: &mut Dishes) -> Vec<Order> {
    sales.sort_by_key(|(at, _)| *at);
    let (mut orders, mut latest) = (Vec::<Order>::new(), HashMap::<&str, usize>::new());
    for (at, sale) in sales {
        let span_ms = if sale.order.is_empty() { 0 } else { ORDER_SPAN_MS_MAX };
        if latest.get(sale.order.as_str()).is_none_or(|n| orders[*n].arrival.at + span_ms < at) {
            latest.insert(&sale.order, orders.len());
            let arrival = Arrival { at, items: Vec::new(), promise_ms: None, priority: 0, is_for_later: false };
            orders.push(Order { arrival, sizes: Vec::new(), prices: Vec::new() });
        }
        let order = &mut orders[latest[sale.order.as_str()]];
        order.arrival.items.extend(std::iter::repeat_n(dishes.find_recipe(sale), sale.quantity));
        order.sizes.extend(std::iter::repeat_n(sale.size.clone(), sale.quantity));
        order.prices.extend(std::iter::repeat_n(sale.price.clone(), sale.quantity));
    }
    orders
}
