//! Computes the report on a period.

mod bottleneck;
mod devices;
mod findings;
mod interruptions;
mod sales;
mod tables;
mod waste;

pub(crate) use interruptions::{Break, list_breaks};
pub use tables::{TABLES, write_csv};

use brigade_api::kitchen::report::{KitchenReport, ReportTotals};
use brigade_kitchen::OrderStatus;

use crate::history::History;
use crate::history::closed::Closed;
use crate::history::indexes::Index;
use crate::history::journal::States;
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
    let states = States::read(source, span.start..span.end.min(period.now).max(span.start))?;
    let (sales, devices) = (Sales::new(&history), devices::list_devices(source, &history, &earlier, &states));
    Ok(build!(KitchenReport {
        first_day: period.first_day().to_string(),
        last_day: period.last_day().to_string(),
        today: period.calendar.find_day(period.now).to_string(),
        time_zone: period.calendar.zone.iana_name().unwrap_or("UTC").to_owned(),
        is_complete: is_complete(source, period)?,
        currency: sales.currency.map(str::to_owned),
        totals: sum_up(&history.orders, &sales),
        days: sales.list_days(),
        hours: sales.list_hours(),
        dishes: sales.list_dishes(source),
        waste: waste::list_causes(&history),
        mishaps: waste::list_mishaps(source, &history),
        findings: findings::list_findings(&devices, &history, &earlier),
        devices,
        interruptions: history.is_journaled.then(|| interruptions::list_interruptions(source, &history, &states)),
        bottleneck: bottleneck::find_bottleneck(source, &history, &states),
    }))
}

fn is_complete(source: &dyn Source, period: &Period) -> Result<bool, Error> {
    let has_all = source.read_kitchen(|kitchen| kitchen.meta().orders_let_go == 0);
    Ok(has_all || Index::ByArrival.find_first_wall(source)?.is_some_and(|wall| wall < period.span().start))
}

fn sum_up(orders: &[Closed], sales: &Sales<'_>) -> ReportTotals {
    let count = |status| orders.iter().filter(|order| !order.is_ready() && order.status == status).count() as u64;
    let lateness = |percent| find_percentile(orders.iter().filter_map(|order| order.closing.late_ms), percent);
    let (volume, delays) = (sales.measure(String::new(), orders), || orders.iter().filter_map(Closed::find_delay_ms));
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
        waste_permille: (volume.wasted_pizzas * 1_000).checked_div(volume.wasted_pizzas + volume.pizzas),
    })
}
