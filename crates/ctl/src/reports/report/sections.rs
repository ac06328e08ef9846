//! Formats a report for the terminal.

use jiff::tz::TimeZone;

use brigade_api::kitchen::report::{DeviceFigures, Interruption, KitchenReport, ReportVolume};
use brigade_api::parse_rfc3339;
use brigade_kitchen::prices::format_money;
use brigade_report::format_duration;
use brigade_simulate::words::count;

use crate::output::table::{pairs, table};
use crate::text;

const UNKNOWN: &str = "unknown";
/// Devices that are less busy than this hold nothing up. assets/page/report/replay.js has the same limit.
const BOTTLENECK_PERCENT: u64 = 70;

pub(super) fn describe(report: &KitchenReport) -> String {
    let is_one_day = report.first_day == report.last_day;
    let (name, volumes) = if is_one_day { ("HOUR", &report.hours) } else { ("DAY", &report.days) };
    let volume = |it: &ReportVolume| {
        [text(&it.time), text(it.orders), text(it.pizzas), text(it.wasted_pizzas), money(report, it.value)]
    };
    let dishes = report.dishes.iter().map(|it| [text(&it.title), text(it.count), money(report, it.value)]);
    let waste = report.waste.iter().map(|it| {
        [text(&it.reason), if it.is_cause_known { text(&it.device) } else { UNKNOWN.to_owned() }, text(it.pizzas)]
    });
    let mishaps = report.mishaps.iter().map(|it| {
        let order = it.daily_number.map_or_else(|| text(&it.order), text);
        [format_time(report, &it.at), order, text(&it.dish), text(&it.reason), text(&it.device), text(&it.words)]
    });
    let findings: String = report.findings.iter().map(|finding| format!("! {}\n", text(&finding.text))).collect();
    let sections = [
        describe_totals(report),
        findings,
        section([name, "ORDERS", "PIZZAS", "WASTED", "VALUE"], volumes.iter().map(volume)),
        section(["DISH", "COUNT", "VALUE"], dishes),
        section(["WASTE", "CAUSED BY", "PIZZAS"], waste),
        section(["MISHAP", "ORDER", "DISH", "REASON", "CAUSED BY", "WORDS"], mishaps),
        section(
            ["DEVICE", "WORKING", "WAITING", "DOWN", "STEPS", "FAILURES", "WASTED"],
            report.devices.iter().map(describe_device),
        ),
        section(
            ["DEVICE", "STEP", "COUNT", "MEDIAN", "1 TO 4 WEEKS EARLIER"],
            report.devices.iter().flat_map(list_step_times),
        ),
        describe_interruptions(report),
    ];
    sections.into_iter().filter(|section| !section.is_empty()).collect::<Vec<_>>().join("\n")
}

fn describe_totals(report: &KitchenReport) -> String {
    let (totals, days) = (&report.totals, [&report.first_day, &report.last_day].map(text));
    let others = report.other_currencies.iter();
    let in_others: u64 = others.clone().map(|it| it.items).sum();
    let others: String = others.map(|it| format!(" and {}", text(format_money(it.value, &it.currency)))).collect();
    let is_limit = report.bottleneck.as_ref().is_none_or(|it| it.busy_percent >= BOTTLENECK_PERCENT);
    let unpriced =
        Some(totals.unpriced_items.saturating_sub(in_others)).filter(|count| *count > 0 && totals.value.is_some());
    let bottleneck = report
        .bottleneck
        .as_ref()
        .map(|it| format!("{}: {}% busy in the hour from {}", it.devices.join(", "), it.busy_percent, it.hour));
    let lines = pairs(&[
        (
            "period",
            format!(
                "{} ({})",
                if days[0] == days[1] { days[0].clone() } else { days.join(" to ") },
                text(&report.time_zone)
            ),
        ),
        (
            "orders",
            format!(
                "{} ready, {} cancelled, {} failed, {} returned",
                totals.orders, totals.cancelled_orders, totals.failed_orders, totals.returned_orders
            ),
        ),
        (
            "pizzas",
            format!(
                "{} packed, {} wasted ({:.1}%)",
                totals.pizzas,
                totals.wasted_pizzas,
                totals.waste_permille.unwrap_or(0) as f64 / 10.0
            ),
        ),
        (
            "value",
            money(report, totals.value)
                + &others
                + &unpriced
                    .map_or(String::new(), |n| format!(", without {} that had no price", count(n as usize, "item"))),
        ),
        ("late orders", format!("{}, by {} in total", totals.late_orders, format_duration(totals.late_ms))),
        (
            "lateness",
            format!(
                "median {}, 90th percentile {}",
                describe_lateness(totals.lateness_p50_ms),
                describe_lateness(totals.lateness_p90_ms)
            ),
        ),
        ("time to ready", format!("mean {}", format_known(totals.ready_mean_ms))),
        (if is_limit { "bottleneck" } else { "busiest" }, text(bottleneck)),
    ]);
    lines
        + if report.is_complete {
            ""
        } else {
            "The archive no longer has all orders of this period, so these figures are too low.\n"
        }
}

fn describe_lateness(late_ms: Option<i64>) -> String {
    late_ms.map_or("-".to_owned(), |ms| {
        format!("{} {}", format_duration(ms.unsigned_abs()), if ms > 0 { "late" } else { "early" })
    })
}

fn describe_device(it: &DeviceFigures) -> [String; 7] {
    let [waiting, down] = [it.waiting_ms, it.down_ms].map(|ms| ms.map_or(UNKNOWN.to_owned(), format_duration));
    let [failures, wasted] = [it.failures, it.wasted_pizzas].map(|count| count.map_or(UNKNOWN.to_owned(), text));
    [text(&it.id), format_duration(it.working_ms), waiting, down, text(it.steps), failures, wasted]
}

fn list_step_times(device: &DeviceFigures) -> impl Iterator<Item = [String; 5]> {
    device.step_times.iter().map(|it| {
        let earlier: Vec<String> = it.earlier_medians_ms.iter().copied().map(format_known).collect();
        [text(&device.id), text(&it.step), text(it.count), format_duration(it.median_ms), earlier.join(", ")]
    })
}

fn describe_interruptions(report: &KitchenReport) -> String {
    let Some(interruptions) = &report.interruptions else {
        return "Interruptions were not recorded in this period.\n".to_owned();
    };
    let is_harmless =
        |it: &&Interruption| it.message.key == "interruption.failover" && it.late_orders + it.wasted_pizzas == 0;
    let rows = interruptions.iter().filter(|it| !is_harmless(it)).map(|it| {
        let late = format!("{} ({})", it.late_orders, format_duration(it.late_ms));
        [
            format_time(report, &it.at),
            format_known(it.duration_ms),
            text(it.orders),
            late,
            text(it.wasted_pizzas),
            text(&it.text),
        ]
    });
    section(["INTERRUPTION", "AT MOST", "OPEN ORDERS", "LATE", "WASTED", "WHAT"], rows)
}

/// Formats a table. A table without rows is omitted.
fn section<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let mut rows = rows.peekable();
    if rows.peek().is_some() { table(head, rows) } else { String::new() }
}

fn money(report: &KitchenReport, amount: Option<u64>) -> String {
    amount
        .zip(report.currency.as_ref())
        .map_or(UNKNOWN.to_owned(), |(amount, currency)| text(format_money(amount, currency)))
}

fn format_known(ms: Option<u64>) -> String {
    ms.map_or("-".to_owned(), format_duration)
}

/// Formats a time with its date, in the zone of the report's hours.
fn format_time(report: &KitchenReport, at: &str) -> String {
    let zone = TimeZone::get(&report.time_zone).unwrap_or(TimeZone::UTC);
    parse_rfc3339(at).map_or_else(|| text(at), |wall| crate::output::time::format_in(&zone, wall, 0))
}
