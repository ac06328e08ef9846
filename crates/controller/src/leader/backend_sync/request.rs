//! Builds requests to the backend from the kitchen's state.

use std::collections::BTreeMap;

use crate::forecasts::{Forecast, Forecasts, find_step};
use crate::headline::ReplicaFacts;
use crate::leader::tenure::Shared;
use crate::names::to_backend_id;
use brigade_host::clock::wall_ms;
use brigade_kitchen::backend::feed::{News as KitchenNews, Outcome as FeedOutcome};
use brigade_kitchen::hours::DAY_MS;
use brigade_kitchen::status::Capacity;
use brigade_kitchen::{Kitchen, Order, OrderStatus};
use brigade_protocol::allergens::Allergy;
use brigade_protocol::exchange::{
    Booking, EXCHANGE_ITEMS_MAX, ExchangeRequest, Held, ItemReport, News, OrderForecast, Outcome, PastDays, Progress,
    Report, UpOf,
};
use brigade_protocol::guests::OrderAllergy;
use brigade_protocol::statistics::{DAY_START_MINUTE, EARLIER_DISCARDS, LatestDay};
use brigade_protocol::{Id, Millis};
use brigade_replica::Stage;
use brigade_types::sale::Sale;

/// Maximum total size of the outcomes in a request. The backend accepts up to 2 MiB, and a single outcome is at most about 64 KiB.
const OUTCOMES_BYTES_MAX: usize = 512 << 10;

/// Maximum number of forecasts in a report. The backend stores each report, and a forecast adds about 100 bytes.
const FORECASTS_MAX: usize = 100;

const OUT_OF_ORDER: &str = "OUT_OF_ORDER";

/// Content of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestContent {
    /// The orders currently assigned to this kitchen.
    Held,
    /// The orders currently assigned to this kitchen, plus any unacknowledged outcomes.
    Outcomes,
}

/// Builds a request from the current state and time.
pub(super) fn build(shared: &Shared, what: RequestContent) -> ExchangeRequest {
    // Read the time before the state, so that the state is never older than the request's `as_of` timestamp.
    let now = shared.node.now();
    let mut request = shared.node.with_kitchen(|kitchen| build_with_guests(kitchen, now, what));
    request.wall = Some(shared.node.agreed_wall_ms());
    request.inbox = Some(shared.status.borrow().inbox.id());
    request
}

/// Like `of`, with the allergies. Every request repeats the allergens of the open orders, but decisions travel only with outcomes.
pub(crate) fn build_with_guests(kitchen: &Kitchen, now: Millis, what: RequestContent) -> ExchangeRequest {
    let request = of(kitchen, now, what);
    let open = kitchen.orders().filter(|order| !order.allergy.is_empty());
    let open = open.filter_map(|order| Some((find_held(order)?, Allergy::new(order.allergy.avoid.clone()))));
    let changed = kitchen.feed().take(request.outcomes.len()).filter_map(|outcome| {
        let KitchenNews::Items { order, assignment, allergy, .. } = &outcome.news else { return None };
        Some((Held { order: to_backend_id(order), assignment: *assignment }, Allergy::clone(allergy)))
    });
    let erased = kitchen.feed().take(request.outcomes.len()).filter_map(|outcome| match &outcome.news {
        KitchenNews::Erased { order, .. } => Some(to_backend_id(order)),
        _ => None,
    });
    let allergies = Some(OrderAllergy::collect(open.chain(changed)));
    let erased = Some(Vec::from_iter(erased)).filter(|orders| !orders.is_empty());
    ExchangeRequest { allergies, erased, ..request }
}

pub(super) fn find_held(order: &Order) -> Option<Held> {
    Some(Held { order: to_backend_id(&order.id), assignment: order.assignment?.number })
}

/// Builds a request. `now` is the kitchen's time.
pub fn of(kitchen: &Kitchen, now: Millis, what: RequestContent) -> ExchangeRequest {
    let meta = kitchen.meta();
    let mut outcomes = Vec::new();
    if what == RequestContent::Outcomes {
        let mut bytes = 0;
        let fits = |outcome: &Outcome| {
            bytes += serde_json::to_vec(outcome).map_or(0, |json| json.len());
            bytes <= OUTCOMES_BYTES_MAX
        };
        outcomes = kitchen.feed().take(EXCHANGE_ITEMS_MAX).map(outcome).take_while(fits).collect();
    }
    let held = kitchen.orders().filter_map(find_held);
    ExchangeRequest {
        held: held.collect(),
        outcomes,
        configuration: meta.backend.find_asked_version(),
        configuration_refused: meta.backend.configuration.refused.clone(),
        counter: wants_ready(kitchen)
            .then(|| kitchen.list_ready().map(to_backend_id).take(EXCHANGE_ITEMS_MAX).collect()),
        ..ExchangeRequest::new(series(kitchen), now, kitchen.feed().next().map_or(meta.feed_last + 1, |o| o.number))
    }
}

/// Returns true while the kitchen waits for the READY orders that a restore may have lost.
pub(super) fn wants_ready(kitchen: &Kitchen) -> bool {
    kitchen.rules().heals_with_backend() && kitchen.meta().backend.needs_ready
}

/// Returns an ID for the current series of outcomes. Each series has its own sequence numbers. A new series begins when the kitchen's state
/// is created from scratch or restored from a backup.
fn series(kitchen: &Kitchen) -> Id {
    let name = format!("{:x}-{}", kitchen.meta().born_wall, kitchen.epoch().incarnation());
    name.parse().expect("hexadecimal digits, a dash and a number form a valid ID")
}

fn outcome(outcome: &FeedOutcome) -> Outcome {
    let news = match &outcome.news {
        KitchenNews::Order { order, assignment, status, reason, daily_number, is_reopened } => News::Order {
            order: to_backend_id(order),
            assignment: *assignment,
            status: progress(*status),
            reason: reason.as_deref().map(brigade_kitchen::render_text),
            change: None,
            daily_number: Some(*daily_number).filter(|number| *number > 0),
            reopened: *is_reopened,
        },
        KitchenNews::Items {
            order,
            assignment,
            status,
            items,
            answered,
            refusal,
            details,
            prices,
            handover,
            allergy: _,
        } => {
            let refusal = refusal.as_deref().map(brigade_kitchen::render_text);
            let change = Some(ItemReport {
                items: items.clone(),
                answered: *answered,
                refusal,
                details: details.clone(),
                sale: Sale::new(prices, None),
                handover: handover.clone(),
            });
            News::Order {
                order: to_backend_id(order),
                assignment: *assignment,
                status: progress(*status),
                reason: None,
                change,
                daily_number: None,
                reopened: false,
            }
        }
        KitchenNews::Starting { order, assignment } => News::Order {
            order: to_backend_id(order),
            assignment: *assignment,
            status: Progress::Starting,
            reason: None,
            change: None,
            daily_number: None,
            reopened: false,
        },
        KitchenNews::Kitchen { status } | KitchenNews::Erased { kitchen_status: status, .. } => {
            News::Kitchen { status: status.clone() }
        }
        KitchenNews::Escalation { device, failures, within_ms } => {
            News::Escalation { device: device.clone().into(), failures: *failures, within_ms: *within_ms }
        }
    };
    Outcome { number: outcome.number, wall: outcome.wall, news }
}

pub(super) fn progress(status: OrderStatus) -> Progress {
    match status {
        OrderStatus::Accepted => Progress::Accepted,
        OrderStatus::InProgress => Progress::InProgress,
        OrderStatus::Ready => Progress::Ready,
        OrderStatus::Collected => Progress::Collected,
        OrderStatus::Cancelled => Progress::Cancelled,
        OrderStatus::Failed => Progress::Failed,
        OrderStatus::Returned => Progress::Returned,
    }
}

/// Returns a report of the kitchen's state for the backend. Times are rounded up to whole seconds, so that an idle kitchen always produces
/// the same report.
pub fn report(kitchen: &Kitchen) -> Report {
    let (meta, status) = (kitchen.meta(), kitchen.status());
    let limit = kitchen.current_limit();
    let stages = [("prep", status.prep), ("bake", status.bake), ("finish", status.finish), ("inspect", status.inspect)];
    let up_of = |c: Capacity| UpOf { up: c.up, of: c.of };
    let state = status.text();
    let menu = crate::offers::list_reported_offers(kitchen);
    Report {
        state: state.split('(').next().unwrap_or_default().to_owned(),
        status: state,
        capacity: stages.into_iter().map(|(name, c)| (name.to_owned(), up_of(c))).collect(),
        open_orders: kitchen.active_orders().count() as u64,
        bookings: list_bookings(kitchen),
        open_pizzas: u64::from(meta.open_pizzas),
        limit_milli_per_hour: limit.as_ref().map(|l| l.milli_per_hour),
        rate_milli_per_hour: Some(kitchen.current_rate(meta.now)),
        bottleneck: limit.map(|l| l.bottleneck.as_str().to_owned()),
        quotes: super::quotes::list_quotes(kitchen, &menu),
        stock: crate::offers::describe_stock(kitchen, &menu),
        menu,
        forecasts: BTreeMap::new(),
        open_incidents: kitchen.incidents().filter(|i| i.answer.is_none()).count() as u64,
        feed_waiting: kitchen.feed().count() as u64,
        statistics: statistics(kitchen),
        in_charge: kitchen.in_charge().map(|c| c.node),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        rules: Some(kitchen.rules().0),
        installed_milli_per_hour: kitchen.compute_installed_rate(),
        hours: kitchen.hours().cloned(),
        overview: None,
    }
}

/// Returns the report, including forecasts for the oldest active orders that came from the backend.
pub(crate) fn report_with_forecasts(kitchen: &Kitchen, now: Millis, forecasts: &Forecasts) -> Report {
    let mut orders: Vec<_> = kitchen.active_orders().filter(|order| order.assignment.is_some()).collect();
    orders.sort_unstable_by_key(|order| order.number);
    orders.truncate(FORECASTS_MAX);
    let describe = |(order, times): (&&Order, Option<Forecast>)| {
        let round = |wall: u64| wall.next_multiple_of(1_000);
        let walls = times.map(|times| times.to_wall(kitchen, now));
        let (p50_wall, p95_wall) = walls.map(|(p50, p95)| (round(p50), round(p95))).unzip();
        (to_backend_id(&order.id), OrderForecast { step: find_step(order, kitchen), p50_wall, p95_wall })
    };
    let forecasts = orders.iter().zip(forecasts.list(&orders, kitchen, now)).map(describe).collect();
    Report { forecasts, ..report(kitchen) }
}

/// Withdraws the report's promises if the kitchen can't start the backend's orders, so that the backend chooses another kitchen.
pub(crate) fn admit_standstill(mut report: Report, kitchen: &Kitchen, replica: &ReplicaFacts) -> Report {
    let is_unable = replica.is_standing_still(kitchen, wall_ms()) || replica.is_stuck_at(Stage::Acknowledged);
    if is_unable && report.state != OUT_OF_ORDER {
        report.state = OUT_OF_ORDER.to_owned();
        report.status = OUT_OF_ORDER.to_owned();
        report.quotes.clear();
        report.forecasts.values_mut().for_each(|it| *it = OrderForecast { p50_wall: None, p95_wall: None, ..*it });
    }
    report
}

fn list_bookings(kitchen: &Kitchen) -> Option<Vec<Booking>> {
    let local = kitchen.scheduled_orders().filter(|order| order.assignment.is_none());
    let bookings =
        local.filter_map(|order| Some(Booking { due_at: order.ready_wall?, pizzas: order.items.len() as u32 }));
    Some(bookings.collect())
}

fn statistics(kitchen: &Kitchen) -> BTreeMap<String, u64> {
    let meta = kitchen.meta();
    let [ready, cancelled, failed, returned] = kitchen.count_endings();
    let counts = [
        ("orders_ready", ready),
        ("orders_cancelled", cancelled),
        ("orders_failed", failed),
        ("orders_returned", returned),
        ("promises_kept", meta.promises[0]),
        ("promises_broken", meta.promises[1]),
        ("pizzas_packed", meta.packed),
        ("pizzas_discarded", meta.discarded),
        ("incidents_raised", meta.incidents),
        ("outcomes_dropped", meta.backend.dropped),
        ("menu_revision", kitchen.menu_revision()),
    ];
    let day_start = match kitchen.day_starts() {
        Some(_) => Some(kitchen.find_day_start(kitchen.find_day(kitchen.wall()) + 1) % DAY_MS / 60_000),
        None => kitchen.business_day().map(|day| day.find_start_minute_utc(kitchen.wall())),
    };
    let facts = [(DAY_START_MINUTE, day_start), (EARLIER_DISCARDS, kitchen.count_earlier_discards())];
    let facts = facts.into_iter().filter_map(|(name, value)| Some((name, value?)));
    let mut statistics = counts.into_iter().chain(facts).map(|(name, count)| (name.to_owned(), count)).collect();
    if let Some(latest) = describe_latest_day(kitchen) {
        latest.write(&mut statistics);
    }
    statistics
}

fn describe_latest_day(kitchen: &Kitchen) -> Option<LatestDay> {
    let cover = kitchen.ledger_cover()?;
    let mut latest = LatestDay::default();
    latest.day = kitchen.find_day(kitchen.wall());
    latest.end_wall = kitchen.find_day_start(latest.day + 1);
    latest.figures = kitchen.find_day_figures(latest.day);
    latest.since_wall = cover.since_wall;
    latest.corrections = cover.corrections;
    Some(latest)
}

/// Returns the `days` that accompany a report of the same state.
pub fn list_past_days(kitchen: &Kitchen) -> Option<PastDays> {
    kitchen.ledger_cover().map(|_| kitchen.list_past_days())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn report_promises_nothing_during_standstill() {
        let quotes = [("funghi".parse().unwrap(), Default::default())].into();
        let report = Report { state: "NORMAL".to_owned(), quotes, ..Report::default() };
        let [during_failover, later] = [false, true].map(|is_control_lost| {
            admit_standstill(
                report.clone(),
                &Kitchen::default(),
                &ReplicaFacts { is_control_lost, ..Default::default() },
            )
        });
        assert_eq!(during_failover, report);
        assert_eq!((later.state.as_str(), later.quotes.len()), (OUT_OF_ORDER, 0));
        let stuck = ReplicaFacts { is_cooking_stuck: true, ..Default::default() };
        assert_eq!(admit_standstill(report, &Kitchen::default(), &stuck), later);
    }
}
