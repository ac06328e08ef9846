//! Computes the report on a period.

mod bottleneck;
mod devices;
mod files;
mod findings;
mod interruptions;
mod sales;
mod summary;
mod tables;
mod waste;

pub use files::{write_csv, write_workbook};
pub(crate) use interruptions::{Break, list_breaks};
pub use tables::TABLES;

use brigade_api::kitchen::report::{KitchenReport, ReportTotals, ReportVolume};
use brigade_kitchen::OrderStatus;

use crate::history::History;
use crate::history::closed::Closed;
use crate::history::indexes::Index;
use crate::history::journal::{Notes, States};
use crate::history::service::Service;
use crate::statistics::{compute_mean, find_percentile};
use crate::{Error, Period, Source};
use sales::Sales;

/// Number of earlier weeks with which the devices are compared.
const WEEKS: u32 = 4;

/// Reads the period and the same weekdays of four earlier weeks, and nothing else.
pub fn build_report(source: &dyn Source, period: &Period) -> Result<KitchenReport, Error> {
    let (history, span) = (History::read(source, period.clone())?, period.span());
    let earlier = (1..=WEEKS).map(|weeks| History::read(source, period.weeks_before(weeks)));
    let earlier = earlier.collect::<Result<Vec<_>, _>>()?;
    let passed = span.start..span.end.min(period.now).max(span.start);
    let states = States::read(source, passed.clone())?;
    let service = Service::read(source, &history, passed)?;
    let later = Notes::read_first(source, span.end)?;
    let sales = Sales::new(&history);
    let devices = devices::list_devices(source, &history, &earlier, &states, &service.spans);
    let mut report = build!(KitchenReport {
        first_day: period.first_day().to_string(),
        last_day: period.last_day().to_string(),
        today: period.calendar.find_day(period.now).to_string(),
        time_zone: period.calendar.zone.iana_name().unwrap_or("UTC").to_owned(),
        is_complete: is_complete(source, period)?,
        currency: sales.currency.map(str::to_owned),
        other_currencies: sales.list_other_currencies(),
        week_before: measure_week_before(period, &earlier[0], sales.currency),
        totals: sum_up(&history.orders, sales.measure(String::new(), span), &sales),
        days: sales.list_days(),
        hours: sales.list_hours(),
        dishes: sales.list_dishes(source),
        waste: waste::list_causes(&history),
        mishaps: waste::list_mishaps(source, &history)?,
        findings: findings::list_findings(&devices, &history, &earlier),
        devices,
        interruptions: history
            .is_journaled
            .then(|| interruptions::list_interruptions(&history, &later, &states, &service)),
        bottleneck: bottleneck::find_bottleneck(source, &history, &states, &service.spans),
    });
    report.summary = summary::summarize(&report, &history);
    Ok(report)
}

/// A period that is still running is compared with the same part of the earlier one.
fn measure_week_before(period: &Period, earlier: &History, currency: Option<&str>) -> Option<ReportVolume> {
    let (span, earlier_span) = (period.span(), earlier.period.span());
    let passed_ms = if period.now < span.end { period.now.saturating_sub(span.start) } else { u64::MAX };
    let sales = Sales::new(earlier);
    let part = earlier_span.start..earlier_span.start.saturating_add(passed_ms).min(earlier_span.end);
    let mut volume = sales.measure(earlier.period.first_day().to_string(), part);
    volume.value.take_if(|_| sales.currency != currency);
    (volume.orders > 0 && earlier.period.days == period.days).then_some(volume)
}

fn is_complete(source: &dyn Source, period: &Period) -> Result<bool, Error> {
    let has_all = source.read_kitchen(|kitchen| kitchen.meta().orders_let_go == 0);
    Ok(has_all || Index::ByArrival.find_first_wall(source)?.is_some_and(|wall| wall < period.span().start))
}

fn sum_up(orders: &[Closed], volume: ReportVolume, sales: &Sales<'_>) -> ReportTotals {
    let count = |status| orders.iter().filter(|order| order.status == status).count() as u64;
    let lateness = |percent| find_percentile(orders.iter().filter_map(|order| order.closing.late_ms), percent);
    let delays = || orders.iter().filter_map(Closed::find_delay_ms);
    build!(ReportTotals {
        orders: volume.orders,
        cancelled_orders: count(OrderStatus::Cancelled),
        failed_orders: count(OrderStatus::Failed),
        returned_orders: count(OrderStatus::Returned),
        pizzas: volume.pizzas,
        value: volume.value,
        unpriced_items: sales.count_unpriced(),
        late_orders: delays().count() as u64,
        late_ms: delays().sum(),
        lateness_p50_ms: lateness(50),
        lateness_p90_ms: lateness(90),
        ready_mean_ms: compute_mean(orders.iter().filter_map(Closed::find_ready_ms)),
        wasted_pizzas: volume.wasted_pizzas,
        waste_permille: brigade_kitchen::figures::compute_permille(volume.wasted_pizzas, volume.pizzas),
    })
}
