//! Reads a file of orders: a till's CSV export, or a list with one order per line. Used by `brigade simulate` and `brigade demo`.
//!
//! The reader never guesses silently. It rejects ambiguous input, and records every assumption in `OrderFile::notes`.

mod columns;
mod dates;
mod days;
mod dishes;
mod encoding;
mod export;
mod list;
mod rollover;
mod rows;
mod stamp;
mod table;
#[cfg(test)]
mod tests;

use jiff::tz::TimeZone;

use brigade_kitchen::{Millis, Recipe};

use super::plan::{Arrival, BadPlan};
use super::words::count;

pub use columns::Columns;
pub use dates::DateOrder;
pub use dishes::derive_id;
pub use encoding::decode_text;

/// The orders in a file. There is at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderFile {
    /// Orders, sorted by arrival. `clock` defines the meaning of their times.
    pub orders: Vec<Order>,
    pub clock: Clock,
    /// Recipes with default times, for the dishes that are not on the menu.
    pub added: Vec<Recipe>,
    /// Assumptions that the reader made, as sentences for the user.
    pub notes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    pub arrival: Arrival,
    /// Size of each pizza, or an empty string. The list itself is empty if the format has no sizes.
    pub sizes: Vec<String>,
    /// Price of each pizza. The list is empty if the format has no prices.
    pub prices: Vec<WrittenPrice>,
}

/// A price as an export has it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WrittenPrice {
    /// Empty if the row has none.
    pub text: String,
    /// The number of pizzas that it pays for, in thousandths.
    pub thousandths: u64,
}

/// Origin of the times in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clock {
    /// Times count from the start of the run.
    Elapsed,
    /// Times count from the midnight before the first order. The date is unknown.
    TimeOfDay,
    /// Times count from 1970-01-01 00:00 on the shop's clock. A business day begins `day_start_ms` after midnight.
    Dated { day_start_ms: Millis },
}

/// Answers to the questions that an export can leave open.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub columns: Columns,
    pub date_order: Option<DateOrder>,
    /// Dishes and categories to leave out.
    pub ignored: Vec<String>,
    /// Names of the menu's sides. They are left out too, but need not occur in the export.
    pub sides: Vec<String>,
    /// Zone to which times with a UTC offset are converted. If None, all times are taken as written.
    pub zone: Option<TimeZone>,
}

impl OrderFile {
    /// Reads the contents of a file. `menu` must not be empty.
    pub fn parse(bytes: &[u8], menu: &[Recipe], options: &Options) -> Result<Self, BadPlan> {
        let (text, encoding_note) = decode_text(bytes)?;
        let mut file = match table::find(&text, &options.columns) {
            Ok(table) => export::read(&table, menu, options)?,
            Err(_) if list::is_list(&text) && !options.is_for_export() => list::read(&text, menu)?,
            Err(error) => return Err(error),
        };
        if file.orders.is_empty() {
            return Err(BadPlan(format!("the file has no orders. {}", file.notes.join(" ")).trim_end().to_owned()));
        }
        file.notes.extend(encoding_note);
        Ok(file)
    }

    /// Creates a file from orders in any sequence. For `Clock::Dated`, chooses the start of the business day.
    fn new(mut orders: Vec<Order>, mut clock: Clock, added: Vec<Recipe>, mut notes: Vec<String>) -> Self {
        orders.sort_by_key(|order| order.arrival.at);
        if let Clock::Dated { day_start_ms } = &mut clock {
            *day_start_ms = days::find_day_start(&orders);
            notes.extend(days::describe_day_start(*day_start_ms));
        }
        Self { orders, clock, added, notes }
    }

    /// Returns a sentence with the number of orders and pizzas, and the period that they cover.
    pub fn describe(&self) -> String {
        let (orders, pizzas) = (count(self.orders.len(), "order"), count(self.count_pizzas(), "pizza"));
        format!("Read {orders} with {pizzas} {}.", self.describe_period())
    }

    pub fn count_pizzas(&self) -> usize {
        self.orders.iter().map(|order| order.arrival.items.len()).sum()
    }
}

impl Options {
    /// Returns true if an option is set that only an export can use.
    pub fn is_for_export(&self) -> bool {
        self.columns != Columns::default() || self.date_order.is_some() || !self.ignored.is_empty()
    }
}

fn blame_line(line: usize) -> impl Fn(String) -> BadPlan {
    move |why| BadPlan(format!("line {line}: {why}"))
}
