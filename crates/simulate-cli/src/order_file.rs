//! Loads a file of orders, and chooses a day from it. Shared by `simulate --orders` and `demo --replay`.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use jiff::civil::Date;
use jiff::tz::TimeZone;

use brigade_kitchen::Recipe;
use brigade_simulate::order_file::{Columns, DateOrder, Options, Order, OrderFile};
use brigade_simulate::words::count;

use super::replay::Day;

#[derive(clap::Args, Clone, Debug)]
pub struct ExportArgs {
    /// Name the columns of a CSV export, such as time=Clock,dish=Article
    ///
    /// The roles are order, date, time, dish, size, quantity, category, status, price and total. Usual names are recognised without this option. An
    /// empty name, as in "order=", leaves a role unused.
    #[arg(long, value_name = "ROLE=HEADER,...")]
    columns: Option<Columns>,
    /// Sequence of day, month and year in a CSV export [default: inferred]
    #[arg(long, value_name = "SEQUENCE")]
    date_order: Option<DateOrder>,
    /// Leave out these dishes or categories of a CSV export
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    ignore: Vec<String>,
}

impl ExportArgs {
    pub fn to_options(&self, zone: Option<TimeZone>) -> Options {
        let columns = self.columns.clone().unwrap_or_default();
        Options { columns, date_order: self.date_order, ignored: self.ignore.clone(), sides: Vec::new(), zone }
    }
}

/// The orders of a file, or of one day in it.
#[derive(Clone)]
pub struct FileOrders {
    pub path: String,
    pub file: Arc<OrderFile>,
    pub day: Option<Date>,
}

impl FileOrders {
    pub fn load(path: &Path, menu: &[Recipe], options: &Options) -> Result<Self> {
        let bytes = brigade_host::input::read_bytes(path, super::orders::FILE_BYTES_MAX)
            .with_context(|| format!("can't read orders from {}", path.display()))?;
        let path = path.display().to_string();
        let file = OrderFile::parse(&bytes, menu, options).with_context(|| format!("the orders {path}"))?;
        Ok(Self { path, file: Arc::new(file), day: None })
    }

    /// Returns the orders of one day.
    pub fn choose_day(&self, day: Day) -> Result<Self> {
        let (days, path) = (self.file.list_days(), &self.path);
        ensure!(!days.is_empty(), "the orders {path} have no dates: omit --day");
        let found = day.find(
            days.iter().map(|(date, orders)| (*date, count_pizzas(orders))),
            TimeZone::system().to_datetime(jiff::Timestamp::now()).date(),
        );
        let (first, last) = (days[0].0, days[days.len() - 1].0);
        let why = || format!("{path} has no orders on that day: use busiest, or an open day from {first} to {last}");
        Ok(Self { day: Some(found.with_context(why)?), ..self.clone() })
    }

    /// Returns the number of selected days, or 0 if the file has no dates.
    pub fn count_days(&self) -> usize {
        self.day.map_or_else(|| self.file.list_days().len(), |_| 1)
    }

    pub fn list_orders(&self) -> &[Order] {
        self.file.select_orders(self.day)
    }

    /// Returns sentences about the contents of the file, and about the assumptions that were made to read it.
    pub fn list_notes(&self) -> Vec<String> {
        let orders = self.list_orders();
        let (orders, pizzas) = (count(orders.len(), "order"), count(count_pizzas(orders), "pizza"));
        let day = self.day.map(|day| format!("{} {day} has {orders} with {pizzas}.", day.strftime("%A")));
        [self.file.describe()].into_iter().chain(day).chain(self.file.notes.iter().cloned()).collect()
    }
}

fn count_pizzas(orders: &[Order]) -> usize {
    orders.iter().map(|order| order.arrival.items.len()).sum()
}
