//! Turns the rows of an export into sales, and accounts for every row that it leaves out.

use std::collections::{BTreeMap, BTreeSet};

use crate::BadPlan;
use crate::words::count;

use super::blame_line;
use super::columns::Role;
use super::dishes::{clean_name, fold_name};
use super::stamp::{Time, parse_time, split_stamp};
use super::table::{Row, Table};
use super::{Options, WrittenPrice};

/// Largest order that a kitchen can accept.
const QUANTITY_MAX: i64 = 1_000;
const CANCELLED: [&str; 7] = ["cancelled", "canceled", "void", "voided", "refund", "refunded", "storniert"];
/// Headers of a status that applies to all rows of an order.
const ORDER_STATUSES: [&str; 2] = ["financialstatus", "orderstatus"];
/// One dish, in thousandths.
const WHOLE: i64 = 1_000;
/// The parts of a dish are rounded, so their sum may exceed a whole by this much: 6 × 0.17.
const ROUNDING: i64 = 50;
const TOTALS: [&str; 7] = ["total", "totals", "subtotal", "grandtotal", "sum", "summe", "gesamt"];

/// One row: a number of equal pizzas.
pub(crate) struct Sale {
    pub line: usize,
    pub order: String,
    /// Date as written. Empty if the file has no dates.
    pub date: String,
    pub time: Time,
    pub dish: String,
    pub size: String,
    pub quantity: usize,
    pub price: WrittenPrice,
}

struct Reader<'a> {
    table: &'a Table<'a>,
    /// Dishes and categories to leave out, after `fold_name`.
    ignored: BTreeSet<String>,
    sides: BTreeSet<String>,
    /// Entries of `ignored` that matched a row.
    matched: BTreeSet<String>,
    /// Order, date and time of the last row that had a time.
    last: Option<(String, String, Time)>,
    /// The orders that were cancelled as a whole.
    cancelled: BTreeSet<String>,
    /// The sum of the parts so far, in thousandths, for each dish that was split between checks. The key is date, order, dish and size.
    splits: BTreeMap<[String; 4], i64>,
    decimal_mark: Option<char>,
    /// Lines that were left out, by reason.
    skipped: BTreeMap<&'static str, Vec<usize>>,
}

/// Returns the sales, and adds a note for each kind of row that was left out.
pub(crate) fn read_sales(
    table: &Table,
    Options { ignored, sides, .. }: &Options,
    notes: &mut Vec<String>,
) -> Result<Vec<Sale>, BadPlan> {
    let folded = ignored.iter().map(|name| fold_name(name)).collect();
    let sides = sides.iter().map(|name| fold_name(name)).collect();
    let (matched, cancelled, splits, skipped) = Default::default();
    let mut reader = Reader {
        table,
        ignored: folded,
        sides,
        matched,
        last: None,
        cancelled,
        splits,
        skipped,
        decimal_mark: table.find_decimal_mark(),
    };
    let read = |row: Row| reader.read_row(&row).map_err(blame_line(row.line)).transpose();
    let sales = table.list_rows().filter_map(read).collect::<Result<_, _>>()?;
    if let Some(name) = ignored.iter().find(|name| !reader.matched.contains(&fold_name(name))) {
        return Err(BadPlan(format!("no dish or category is named {name:?}: correct --ignore")));
    }
    for (reason, lines) in reader.skipped {
        notes.push(format!("Left out {} {reason}, first in line {}.", count(lines.len(), "row"), lines[0]));
    }
    Ok(sales)
}

impl Reader<'_> {
    fn read_row(&mut self, row: &Row) -> Result<Option<Sale>, String> {
        self.table.check_row(row)?;
        if self.is_remark(row) {
            return self.skip(row, "with a total or a remark");
        }
        let (table, (date, time)) = (self.table, self.read_stamp(row)?);
        let cell = |role| table.read_cell(row, role);
        let is_order_cancelled = self.note_cancelled_order(row);
        if self.is_ignored([cell(Role::Dish), cell(Role::Category)]) {
            return self.skip(row, "because of --ignore");
        }
        if !self.sides.is_empty() && self.sides.contains(&fold_name(cell(Role::Dish))) {
            return self.skip(row, "with a side of the menu");
        }
        let share = if table.has_column(Role::Quantity) {
            parse_quantity(cell(Role::Quantity), self.decimal_mark)?
        } else {
            WHOLE
        };
        if share <= 0 || self.is_cancelled(row) || is_order_cancelled {
            return self.skip(row, "with a cancellation, a refund or a quantity of 0");
        }
        let (order, dish, size) =
            (cell(Role::Order).to_owned(), clean_name(cell(Role::Dish)), clean_name(cell(Role::Size)));
        if dish.is_empty() {
            return Err("the row has no dish: fill it in, or delete the row".to_owned());
        }
        let quantity = match share % WHOLE {
            0 => share / WHOLE,
            _ => self.add_part([&date, &order, &dish, &size].map(String::clone), share),
        };
        if quantity == 0 {
            return self.skip(row, "with a further part of a split dish");
        }
        let price = match cell(Role::Price) {
            "" => WrittenPrice { text: cell(Role::Total).to_owned(), thousandths: share.unsigned_abs() },
            text => WrittenPrice { text: text.to_owned(), thousandths: WHOLE.unsigned_abs() },
        };
        Ok(Some(Sale { line: row.line, order, date, time, dish, size, quantity: quantity as usize, price }))
    }

    /// Returns the number of dishes that a part begins. Toast lists a dish that two guests share as 0.5 on each check.
    fn add_part(&mut self, dish: [String; 4], share: i64) -> i64 {
        let count = |sum: i64| (sum - ROUNDING + WHOLE - 1).div_euclid(WHOLE).max(0);
        let sum = self.splits.entry(dish).or_default();
        let before = count(*sum);
        *sum += share;
        count(*sum) - before
    }

    /// Returns true if the row's whole order is cancelled. Shopify says so only in the order's first row.
    fn note_cancelled_order(&mut self, row: &Row) -> bool {
        let (order, heading) =
            (self.table.read_cell(row, Role::Order), self.table.read_cell(&self.table.header, Role::Status));
        let has_status = ORDER_STATUSES.contains(&fold_name(heading).as_str()) && self.is_cancelled(row);
        let is_cancelled = has_status || self.table.read_cell(row, Role::Cancelled).contains(char::is_numeric);
        let continues = self.cancelled.contains(order) && self.table.read_cell(row, Role::Status).is_empty();
        self.cancelled.extend((is_cancelled && !order.is_empty()).then(|| order.to_owned()));
        is_cancelled || continues
    }

    fn skip(&mut self, row: &Row, reason: &'static str) -> Result<Option<Sale>, String> {
        self.skipped.entry(reason).or_default().push(row.line);
        Ok(None)
    }

    /// Returns true for a row without a time, if it has no dish either or is labelled as a total.
    fn is_remark(&self, row: &Row) -> bool {
        let cell = |role| self.table.read_cell(row, role);
        let has_digit = |role| cell(role).contains(char::is_numeric);
        let is_total = || row.cells.iter().any(|cell| TOTALS.contains(&fold_name(cell).as_str()));
        let is_footer = row.cells[1..].iter().all(String::is_empty) && row.cells[0].starts_with(char::is_alphabetic);
        let lacks_dish = cell(Role::Dish).is_empty();
        (is_footer && lacks_dish) || (!has_digit(Role::Date) && !has_digit(Role::Time) && (lacks_dish || is_total()))
    }

    fn is_ignored(&mut self, names: [&str; 2]) -> bool {
        if self.ignored.is_empty() {
            return false;
        }
        let found: Vec<String> = names.map(fold_name).into_iter().filter(|name| self.ignored.contains(name)).collect();
        self.matched.extend(found.iter().cloned());
        !found.is_empty()
    }

    /// Returns true if the status is a word such as `refund`, or if a column such as `Void?` says yes.
    fn is_cancelled(&self, row: &Row) -> bool {
        let read = |row| fold_name(self.table.read_cell(row, Role::Status));
        let status = read(row);
        let word = if ["true", "yes", "y", "1"].contains(&status.as_str()) { read(&self.table.header) } else { status };
        // Loyverse gives a refund the status "Closed", like a sale.
        [word, fold_name(self.table.read_receipt_type(row))].iter().any(|word| CANCELLED.contains(&word.as_str()))
    }

    /// Returns the date as written, and the time. Some tills write them only in the first row of an order.
    fn read_stamp(&mut self, row: &Row) -> Result<(String, Time), String> {
        let [order, date, time] = [Role::Order, Role::Date, Role::Time].map(|role| self.table.read_cell(row, role));
        let continues =
            |last: &&(String, _, _)| !order.is_empty() && last.0 == order && date.is_empty() && time.is_empty();
        if let Some((_, date, time)) = self.last.as_ref().filter(continues) {
            return Ok((date.clone(), *time));
        }
        let (date, time) = self.join_stamp(date, time)?;
        self.last = Some((order.to_owned(), date.to_owned(), time));
        Ok((date.to_owned(), time))
    }

    /// Either column may have both the date and the time. Each column takes precedence for its own part.
    fn join_stamp<'r>(&self, date_cell: &'r str, time_cell: &'r str) -> Result<(&'r str, Time), String> {
        let (date, spare_time) = split_stamp(date_cell).unwrap_or((date_cell, ""));
        let (spare_date, time) = split_stamp(time_cell).unwrap_or(("", time_cell));
        let date = if self.table.has_column(Role::Date) { date } else { spare_date };
        match if self.table.has_column(Role::Time) { time } else { spare_time } {
            "" if self.table.has_column(Role::Time) || date.is_empty() => {
                Err("the row has no time: fill it in".to_owned())
            }
            "" => {
                Err(format!("{date:?} has no time of day such as 18:00: name its column, as in --columns time=Clock"))
            }
            time => Ok((date, parse_time(time)?)),
        }
    }
}

/// Parses `2`, `2x`, `2,00` or `0.5` as thousandths. `2.000` means 2000 in many countries, so it needs the file's `decimal_mark`.
fn parse_quantity(text: &str, decimal_mark: Option<char>) -> Result<i64, String> {
    let number = text.trim_matches(['x', 'X', '×', ' ']);
    let (whole, decimals) = number.split_once(['.', ',']).unwrap_or((number, ""));
    let thousandths = format!("{decimals:0<3.3}")
        .parse::<i64>()
        .ok()
        .filter(|_| decimals.bytes().all(|digit| digit.is_ascii_digit()));
    match (whole.parse::<i64>(), thousandths) {
        (Ok(1..), Some(_)) if decimals.len() == 3 && !decimal_mark.is_some_and(|mark| number.contains(mark)) => {
            Err(format!("the quantity {text:?} could be {whole} or {whole}{decimals}: write it without a separator"))
        }
        (Ok(..=QUANTITY_MAX), Some(_)) if whole.starts_with('-') => Ok(-WHOLE),
        (Ok(quantity @ ..=QUANTITY_MAX), Some(part)) => Ok(quantity * WHOLE + part),
        _ => Err(format!("{text:?} is not a quantity: use a number of at most {QUANTITY_MAX}")),
    }
}
