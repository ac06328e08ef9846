//! Decides when the kitchen reports its state, and whether an update without the menu is enough.
//!
//! Forecasts and rates drift every second. Only a change that could alter the backend's choice of a kitchen, or what a guest or head office
//! sees, is sent at once. The rest travels with the next outcome, or after `REFRESH`.

use std::time::Duration;

use tokio::time::Instant;

use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest, OrderForecast, PastDays, QuoteMs, Report};
use brigade_protocol::health::KitchenHealth;
use brigade_protocol::overview::Overview;

use super::{overview, request};
use crate::headline::build_headline;
use crate::leader::tenure::Shared;

/// Minimum interval between computing reports. The kitchen's state stays locked while their time estimates are computed.
pub(super) const COMPUTE_EVERY: Duration = Duration::from_secs(1);
/// The same, while there are outcomes to send. A report that joins them saves a request.
const COMPUTE_WITH_OUTCOMES: Duration = Duration::from_millis(200);
/// Maximum delay of a report that has changed.
const REFRESH: Duration = Duration::from_secs(30);
/// Interval at which an unchanged report is sent again. A backend that has restarted may have an older one.
const REPEAT: Duration = Duration::from_secs(120);
/// A quote or a forecast is sent at once if it has moved by this much, in milliseconds.
const DRIFT_MS: u64 = 30_000;

#[derive(Default)]
pub(super) struct Reports {
    computed_at: Option<Instant>,
    /// The report in the request that is under way.
    sent: Option<Report>,
    received: Option<(Report, Instant)>,
    /// The backend's ID for the catalogue in `received`.
    catalogue: Option<String>,
    health: Option<KitchenHealth>,
    /// True until the backend has received `health`.
    is_health_new: bool,
}

impl Reports {
    /// Adds a report or an update to the request, if one is due.
    pub(crate) fn add_to(&mut self, request: &mut ExchangeRequest, shared: &Shared) {
        let interval = if request.outcomes.is_empty() { COMPUTE_EVERY } else { COMPUTE_WITH_OUTCOMES };
        if self.computed_at.is_none_or(|at| at.elapsed() >= interval) {
            self.computed_at = Some(Instant::now());
            let (report, days) = compute_report(shared);
            let health = shared.status.borrow().health.clone();
            self.is_health_new |= self.health != health;
            self.health = health;
            self.offer(request, report);
            request.health = self.health.clone().filter(|_| request.report.is_some() || request.update.is_some());
            request.days = days.filter(|_| request.report.is_some());
        }
    }

    fn offer(&mut self, request: &mut ExchangeRequest, report: Report) {
        let rides_along = !request.outcomes.is_empty() || !request.logs.is_empty();
        let is_good_enough = |(received, at): &(Report, Instant)| match *received == report {
            true => at.elapsed() < REPEAT,
            false => at.elapsed() < REFRESH && !rides_along && is_similar(received, &report),
        };
        if !self.is_health_new && self.received.as_ref().is_some_and(is_good_enough) {
            return;
        }
        let has_catalogue = self.received.as_ref().is_some_and(|(received, _)| received.has_same_catalogue(&report));
        match self.catalogue.as_ref().filter(|_| has_catalogue) {
            Some(catalogue) => request.update = Some(Box::new(report.to_update(catalogue))),
            None => request.report = Some(report.clone()),
        }
        self.sent = Some(report);
    }

    /// Records what the backend has received. If it does not know the update's catalogue, or has lost data, a full report follows.
    pub(crate) fn record_answer(&mut self, request: &ExchangeRequest, answer: &ExchangeAnswer) {
        if let Some(report) = self.sent.take() {
            self.received = Some((report, Instant::now()));
            self.is_health_new = false;
        }
        if request.report.is_some() {
            self.catalogue.clone_from(&answer.catalogue);
        }
        if self.catalogue != answer.catalogue || request.recalled.is_some() {
            *self = Self { computed_at: self.computed_at, ..Self::default() };
        }
    }

    /// A report follows in any case, because only a success ends the failure.
    pub(crate) fn record_failure(&mut self) {
        self.is_health_new = true;
        self.sent = None;
    }
}

fn compute_report(shared: &Shared) -> (Report, Option<PastDays>) {
    let (now, replica) = (shared.node.now(), shared.replica_facts.lock().clone());
    shared.node.with_kitchen(|kitchen| {
        let headline = build_headline(kitchen, now, replica.clone(), &shared.forecasts, &shared.options.site);
        let overview = Some(overview::describe_kitchen(kitchen, headline));
        let report = Report { overview, ..request::report_with_forecasts(kitchen, now, &shared.forecasts) };
        (request::admit_standstill(report, kitchen, &replica), request::list_past_days(kitchen))
    })
}

/// Returns true if the difference between two reports can wait.
fn is_similar(old: &Report, new: &Report) -> bool {
    let count =
        |r: &Report| (r.open_orders, r.open_pizzas, r.open_incidents, r.installed_milli_per_hour, r.rules, r.in_charge);
    let is_same_quote = |a: &QuoteMs, b: &QuoteMs| a.p95_ms.abs_diff(b.p95_ms) < DRIFT_MS;
    let is_same_forecast = |a: &OrderForecast, b: &OrderForecast| {
        a.step == b.step && a.p50_wall.unwrap_or(0).abs_diff(b.p50_wall.unwrap_or(0)) < DRIFT_MS
    };
    count(old) == count(new)
        && (&old.status, &old.capacity, &old.bookings, &old.stock)
            == (&new.status, &new.capacity, &new.bookings, &new.stock)
        && old.has_same_catalogue(new)
        && old.statistics.get("menu_revision") == new.statistics.get("menu_revision")
        && old.list_left().eq(new.list_left())
        && old.quotes.keys().eq(new.quotes.keys())
        && old.quotes.values().zip(new.quotes.values()).all(|(a, b)| is_same_quote(a, b))
        && old.forecasts.keys().eq(new.forecasts.keys())
        && old.forecasts.values().zip(new.forecasts.values()).all(|(a, b)| is_same_forecast(a, b))
        && old.overview.as_ref().zip(new.overview.as_ref()).is_none_or(|(a, b)| is_same_headline(a, b))
}

fn is_same_headline(old: &Overview, new: &Overview) -> bool {
    (&old.level, &old.questions, old.devices.len()) == (&new.level, &new.questions, new.devices.len())
        && old.messages.iter().map(|message| &message.key).eq(new.messages.iter().map(|message| &message.key))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn quote(p95_ms: u64) -> Report {
        Report { quotes: [("funghi".parse().unwrap(), QuoteMs { p50_ms: 0, p95_ms })].into(), ..Report::default() }
    }

    /// Offers a report to a backend that answers with `catalogue`. Returns what was sent.
    fn send(reports: &mut Reports, report: Report, catalogue: Option<&str>) -> &'static str {
        let mut request = ExchangeRequest::new("s".parse().unwrap(), 0, 1);
        reports.offer(&mut request, report);
        reports
            .record_answer(&request, &ExchangeAnswer { catalogue: catalogue.map(str::to_owned), ..Default::default() });
        request.report.map(|_| "report").or(request.update.map(|_| "update")).unwrap_or("nothing")
    }

    #[test]
    fn small_drift_waits_and_large_one_is_sent_as_update() {
        let mut reports = Reports::default();
        let sent = [100_000, 129_000, 130_000].map(|ms| send(&mut reports, quote(ms), Some("c1")));
        assert_eq!(sent, ["report", "nothing", "update"]);
    }

    #[test]
    fn unchanged_report_is_repeated_later_than_drifted_one() {
        let (mut reports, mut sent) = (Reports::default(), Vec::new());
        for (pause_s, ms) in [(0, 1_000), (30, 2_000), (30, 2_000), (90, 2_000)] {
            reports.received.iter_mut().for_each(|(_, at)| *at -= Duration::from_secs(pause_s));
            sent.push(send(&mut reports, quote(ms), Some("c1")));
        }
        assert_eq!(sent, ["report", "update", "nothing", "update"]);
    }

    #[test]
    fn backend_that_lacks_catalogue_gets_full_reports() {
        let mut reports = Reports::default();
        let answers = [(0, Some("c1")), (50_000, None), (50_000, None), (100_000, None)];
        let sent = answers.map(|(ms, catalogue)| send(&mut reports, quote(ms), catalogue));
        assert_eq!(sent, ["report", "update", "report", "report"]);
    }
}
