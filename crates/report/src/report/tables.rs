//! Writes a report as CSV. Amounts are in the currency's main unit, and durations in seconds.

use brigade_api::kitchen::report::{KitchenReport, ReportVolume};
use brigade_kitchen::dish::count_minor_digits;
use brigade_kitchen::formula::escape_cell;

use crate::Error;

/// The names of the tables.
pub const TABLES: [&str; 10] =
    ["totals", "findings", "days", "hours", "dishes", "waste", "mishaps", "devices", "steps", "interruptions"];
/// An empty cell would count as zero in a spreadsheet.
const UNKNOWN: &str = "unknown";

type Table = Vec<Vec<String>>;

macro_rules! row {
    ($($cell:expr),+ $(,)?) => { vec![$($cell.to_string()),+] };
}

/// Returns one table for a program, or all tables for a spreadsheet. These each follow their name, and the file has a byte order mark.
pub fn write_csv(report: &KitchenReport, table: Option<&str>) -> Result<String, Error> {
    let unknown = |name| Error::Query(format!("there is no table \"{name:.40}\": use {}", TABLES.join(", ")));
    let Some(name) = table else {
        let write = |name| Ok(format!("{name}\r\n{}", write_csv(report, Some(name))?));
        return Ok(format!(
            "\u{feff}{}",
            TABLES.into_iter().map(write).collect::<Result<Vec<_>, Error>>()?.join("\r\n")
        ));
    };
    let mut writer = csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    for row in build_table(report, name).ok_or_else(|| unknown(name))? {
        writer.write_record(row.iter().map(|cell| escape_cell(cell))).map_err(std::io::Error::from)?;
    }
    let bytes = writer.into_inner().map_err(csv::IntoInnerError::into_error)?;
    Ok(String::from_utf8(bytes).expect("all cells are strings"))
}

fn build_table(report: &KitchenReport, name: &str) -> Option<Table> {
    let money = |value| format_money(value, report.currency.as_deref());
    let volume = |it: &ReportVolume| row![it.time, it.orders, it.pizzas, it.wasted_pizzas, money(it.value)];
    let (head, rows): (&str, Table) = match name {
        "totals" => ("figure value", list_totals(report)),
        "findings" => ("device finding", report.findings.iter().map(|it| row![it.device, it.text]).collect()),
        "days" => ("day orders pizzas wasted_pizzas value", report.days.iter().map(volume).collect()),
        "hours" => ("hour orders pizzas wasted_pizzas value", report.hours.iter().map(volume).collect()),
        "dishes" => (
            "recipe title count value",
            report.dishes.iter().map(|it| row![it.recipe, it.title, it.count, money(it.value)]).collect(),
        ),
        "waste" => ("reason device pizzas", list_waste(report)),
        "mishaps" => ("at order daily_number dish reason device words", list_mishaps(report)),
        "devices" => ("device kind working_s waiting_s down_s steps failures wasted_pizzas", list_devices(report)),
        "steps" => (
            "device step count median_s week_before_s 2_weeks_before_s 3_weeks_before_s 4_weeks_before_s",
            list_steps(report),
        ),
        "interruptions" => {
            ("at kind what duration_s orders late_orders late_s wasted_pizzas", list_interruptions(report))
        }
        _ => return None,
    };
    Some([head.split(' ').map(str::to_owned).collect()].into_iter().chain(rows).collect())
}

fn list_totals(report: &KitchenReport) -> Table {
    let totals = &report.totals;
    vec![
        row!["first_day", report.first_day],
        row!["last_day", report.last_day],
        row!["is_complete", report.is_complete],
        row!["orders", totals.orders],
        row!["cancelled_orders", totals.cancelled_orders],
        row!["failed_orders", totals.failed_orders],
        row!["returned_orders", totals.returned_orders],
        row!["pizzas", totals.pizzas],
        row!["value", format_money(totals.value, report.currency.as_deref())],
        row!["currency", or_unknown(report.currency.as_ref())],
        row!["unpriced_items", totals.unpriced_items],
        row!["late_orders", totals.late_orders],
        row!["late_s", format_seconds(Some(totals.late_ms))],
        row!["lateness_p50_s", format_seconds(totals.lateness_p50_ms)],
        row!["lateness_p90_s", format_seconds(totals.lateness_p90_ms)],
        row!["ready_mean_s", format_seconds(totals.ready_mean_ms)],
        row!["wasted_pizzas", totals.wasted_pizzas],
        row!["waste_percent", or_unknown(totals.waste_permille.map(|permille| format_decimal(permille.into(), 1)))],
        row!["bottleneck", or_unknown(report.bottleneck.as_ref().map(|it| it.devices.join(" ")))],
    ]
}

fn list_waste(report: &KitchenReport) -> Table {
    let name = |device: Option<&str>, is_known| device.unwrap_or(if is_known { "" } else { UNKNOWN }).to_owned();
    report.waste.iter().map(|it| row![it.reason, name(it.device.as_deref(), it.is_cause_known), it.pizzas]).collect()
}

fn list_mishaps(report: &KitchenReport) -> Table {
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    let mishaps = report.mishaps.iter();
    mishaps
        .map(|it| {
            row![
                it.at,
                it.order,
                or_unknown(it.daily_number),
                text(&it.dish),
                it.reason,
                text(&it.device),
                text(&it.words)
            ]
        })
        .collect()
}

fn list_devices(report: &KitchenReport) -> Table {
    let rows = report.devices.iter().map(|it| {
        let [working, waiting, down] = [Some(it.working_ms), it.waiting_ms, it.down_ms].map(format_seconds);
        row![
            it.id,
            or_unknown(it.kind.as_ref()),
            working,
            waiting,
            down,
            it.steps,
            or_unknown(it.failures),
            or_unknown(it.wasted_pizzas)
        ]
    });
    rows.collect()
}

fn list_steps(report: &KitchenReport) -> Table {
    let times = report.devices.iter().flat_map(|device| device.step_times.iter().map(move |time| (&device.id, time)));
    let rows = times.map(|(device, it)| {
        let earlier = it.earlier_medians_ms.iter().copied().map(format_seconds);
        row![device, it.step, it.count, format_seconds(Some(it.median_ms))].into_iter().chain(earlier).collect()
    });
    rows.collect()
}

fn list_interruptions(report: &KitchenReport) -> Table {
    let Some(interruptions) = &report.interruptions else { return vec![vec![UNKNOWN.to_owned(); 8]] };
    let rows = interruptions.iter().map(|it| {
        let (duration, late) = (format_seconds(it.duration_ms), format_seconds(Some(it.late_ms)));
        row![it.at, it.kind, it.text, duration, it.orders, it.late_orders, late, it.wasted_pizzas]
    });
    rows.collect()
}

fn or_unknown(value: Option<impl ToString>) -> String {
    value.map_or(UNKNOWN.to_owned(), |value| value.to_string())
}

fn format_seconds(ms: Option<impl Into<i128>>) -> String {
    or_unknown(ms.map(|ms| format_decimal(ms.into() / 100, 1)))
}

fn format_money(amount: Option<u64>, currency: Option<&str>) -> String {
    or_unknown(
        amount.zip(currency).map(|(amount, currency)| format_decimal(amount.into(), count_minor_digits(currency))),
    )
}

/// Formats a number of tenths, hundredths and so on.
fn format_decimal(number: i128, digits: u32) -> String {
    let (sign, size, unit) = (if number < 0 { "-" } else { "" }, number.unsigned_abs(), 10u128.pow(digits));
    match digits as usize {
        0 => number.to_string(),
        width => format!("{sign}{}.{:0width$}", size / unit, size % unit),
    }
}
