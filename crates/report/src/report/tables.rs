//! Lays a report out as tables, for its files. Amounts are in the currency's main unit, and durations in seconds.

use jiff::tz::TimeZone;

use brigade_api::Language;
use brigade_api::kitchen::report::{KitchenReport, ReportVolume};
use brigade_menu::xlsx::Cell;

use crate::wording::{name_reason, to_local, translate};

/// The names of the tables.
pub const TABLES: [&str; 10] =
    ["totals", "findings", "days", "hours", "dishes", "waste", "mishaps", "devices", "steps", "interruptions"];

pub(super) struct Table {
    /// Each column's name in a CSV file, and the key of its heading in a workbook. It is empty where that kind of file lacks the column.
    pub columns: Vec<(&'static str, &'static str)>,
    pub rows: Vec<Vec<Cell>>,
}

/// Lists each column with its name, its heading, and its cell for a row.
macro_rules! table {
    ($it:pat in $rows:expr; $($name:literal $heading:literal => $cell:expr),+ $(,)?) => {
        Table {
            columns: vec![$(($name, $heading)),+],
            rows: $rows.into_iter().map(|$it| vec![$($cell),+]).collect(),
        }
    };
}

pub(super) struct Tables<'a> {
    report: &'a KitchenReport,
    language: Language,
    zone: TimeZone,
}

impl<'a> Tables<'a> {
    pub(crate) fn new(report: &'a KitchenReport, language: Language) -> Self {
        Self { report, language, zone: TimeZone::get(&report.time_zone).unwrap_or(TimeZone::UTC) }
    }

    pub(crate) fn build(&self, name: &str) -> Option<Table> {
        let report = self.report;
        Some(match name {
            "totals" => table!((name, cell) in self.list_totals();
                "figure" "" => name.into(),
                "" "figure" => self.say(&format!("sheet.total.{name}")),
                "value" "result" => cell,
            ),
            "findings" => table!(it in &report.findings;
                "device" "device" => text(&it.device),
                "finding" "finding" => Cell::Text(it.message.translate(self.language)),
            ),
            "days" => self.list_volumes(("day", "day"), &report.days, |day| day.parse().ok().map(Cell::Date)),
            "hours" => self.list_volumes(("hour", "hour"), &report.hours, |hour| hour.parse().ok().map(Cell::Time)),
            "dishes" => table!(it in &report.dishes;
                "recipe" "" => text(&it.recipe),
                "title" "dish" => text(&it.title),
                "count" "count" => count(it.count),
                "value" "value" => self.write_money(it.value),
            ),
            "waste" => table!(it in &report.waste;
                "reason" "" => text(&it.reason),
                "" "reason" => Cell::Text(name_reason(&it.reason, self.language)),
                "device" "cause" => self.or_unknown(it.is_cause_known.then(|| text_or_blank(&it.device))),
                "pizzas" "pizzas" => count(it.pizzas),
            ),
            "mishaps" => self.list_mishaps(),
            "devices" => self.list_devices(),
            "steps" => self.list_steps(),
            "interruptions" => self.list_interruptions(),
            _ => return None,
        })
    }

    fn list_totals(&self) -> Vec<(&'static str, Cell)> {
        let report = self.report;
        let totals = &report.totals;
        let date = |day: &str| self.or_unknown(day.parse().ok().map(Cell::Date));
        vec![
            ("first_day", date(&report.first_day)),
            ("last_day", date(&report.last_day)),
            ("is_complete", Cell::Text(report.is_complete.to_string())),
            ("orders", count(totals.orders)),
            ("cancelled_orders", count(totals.cancelled_orders)),
            ("failed_orders", count(totals.failed_orders)),
            ("returned_orders", count(totals.returned_orders)),
            ("pizzas", count(totals.pizzas)),
            ("value", self.write_money(totals.value)),
            ("currency", self.or_unknown(report.currency.as_deref().map(text))),
            ("unpriced_items", count(totals.unpriced_items)),
            ("late_orders", count(totals.late_orders)),
            ("late_s", self.write_seconds(Some(totals.late_ms))),
            ("lateness_p50_s", self.write_seconds(totals.lateness_p50_ms)),
            ("lateness_p90_s", self.write_seconds(totals.lateness_p90_ms)),
            ("ready_mean_s", self.write_seconds(totals.ready_mean_ms)),
            ("wasted_pizzas", count(totals.wasted_pizzas)),
            ("waste_percent", self.or_unknown(totals.waste_permille.map(|permille| Cell::Decimal(permille.into(), 1)))),
            ("bottleneck", self.or_unknown(report.bottleneck.as_ref().map(|it| Cell::Text(it.devices.join(" "))))),
            ("time_zone", text(&report.time_zone)),
        ]
    }

    fn list_volumes(
        &self,
        first: (&'static str, &'static str),
        rows: &[ReportVolume],
        read: fn(&str) -> Option<Cell>,
    ) -> Table {
        let mut table = table!(it in rows;
            "" "" => self.or_unknown(read(&it.time)),
            "orders" "orders" => count(it.orders),
            "pizzas" "pizzas" => count(it.pizzas),
            "wasted_pizzas" "wasted" => count(it.wasted_pizzas),
            "value" "value" => self.write_money(it.value),
        );
        table.columns[0] = first;
        table
    }

    fn list_mishaps(&self) -> Table {
        table!(it in &self.report.mishaps;
            "" "time" => self.write_local(&it.at),
            "at" "" => text(&it.at),
            "order" "order" => text(&it.order),
            "daily_number" "number" => self.or_unknown(it.daily_number.map(count)),
            "dish" "dish" => text_or_blank(&it.dish),
            "reason" "" => text(&it.reason),
            "" "reason" => Cell::Text(name_reason(&it.reason, self.language)),
            "device" "cause" => text_or_blank(&it.device),
            "words" "words" => text_or_blank(&it.words),
            "local_time" "" => self.write_local(&it.at),
        )
    }

    fn list_devices(&self) -> Table {
        table!(it in &self.report.devices;
            "device" "device" => text(&it.id),
            "kind" "" => self.or_unknown(it.kind.as_deref().map(text)),
            "working_s" "working" => self.write_seconds(Some(it.working_ms)),
            "waiting_s" "waiting" => self.write_seconds(it.waiting_ms),
            "down_s" "down" => self.write_seconds(it.down_ms),
            "steps" "steps" => count(it.steps),
            "failures" "failures" => self.or_unknown(it.failures.map(count)),
            "wasted_pizzas" "wasted" => self.or_unknown(it.wasted_pizzas.map(count)),
        )
    }

    fn list_steps(&self) -> Table {
        let times = self.report.devices.iter().flat_map(|device| device.step_times.iter().map(move |it| (device, it)));
        let earlier =
            |medians: &[Option<u64>], weeks: usize| self.write_seconds(medians.get(weeks - 1).copied().flatten());
        table!((device, it) in times;
            "device" "device" => text(&device.id),
            "step" "" => text(&it.step),
            "" "step" => Cell::Text(translate(&format!("step.{}", it.step), self.language).unwrap_or(it.step.clone())),
            "count" "count" => count(it.count),
            "median_s" "median" => self.write_seconds(Some(it.median_ms)),
            "week_before_s" "week1" => earlier(&it.earlier_medians_ms, 1),
            "2_weeks_before_s" "week2" => earlier(&it.earlier_medians_ms, 2),
            "3_weeks_before_s" "week3" => earlier(&it.earlier_medians_ms, 3),
            "4_weeks_before_s" "week4" => earlier(&it.earlier_medians_ms, 4),
        )
    }

    fn list_interruptions(&self) -> Table {
        let mut table = table!(it in self.report.interruptions.iter().flatten();
            "" "time" => self.write_local(&it.at),
            "at" "" => text(&it.at),
            "kind" "" => text(&it.kind),
            "what" "event" => Cell::Text(it.message.translate(self.language)),
            "duration_s" "duration" => self.write_seconds(it.duration_ms),
            "orders" "open_orders" => count(it.orders),
            "late_orders" "late" => count(it.late_orders),
            "late_s" "lateness" => self.write_seconds(Some(it.late_ms)),
            "wasted_pizzas" "wasted" => count(it.wasted_pizzas),
            "local_time" "" => self.write_local(&it.at),
        );
        if self.report.interruptions.is_none() {
            table.rows.push(vec![self.or_unknown(None); table.columns.len()]);
        }
        table
    }

    fn say(&self, key: &str) -> Cell {
        Cell::Text(translate(key, self.language).unwrap_or_default())
    }

    /// An empty cell would count as zero in a spreadsheet.
    fn or_unknown(&self, cell: Option<Cell>) -> Cell {
        cell.unwrap_or_else(|| self.say("report.unknown"))
    }

    fn write_money(&self, amount: Option<u64>) -> Cell {
        self.or_unknown(
            amount.zip(self.report.currency.as_ref()).map(|(amount, currency)| Cell::of_money(amount, currency)),
        )
    }

    fn write_seconds(&self, ms: Option<impl Into<i128>>) -> Cell {
        self.or_unknown(ms.map(Into::into).map(|ms| Cell::Decimal((ms + 50 * ms.signum()) / 100, 1)))
    }

    fn write_local(&self, at: &str) -> Cell {
        self.or_unknown(to_local(at, &self.zone).map(Cell::Time))
    }
}

fn text(text: &str) -> Cell {
    text.into()
}

fn text_or_blank(text: &Option<String>) -> Cell {
    text.as_deref().unwrap_or_default().into()
}

fn count(number: impl Into<i128>) -> Cell {
    Cell::Decimal(number.into(), 0)
}
