//! Stores a kitchen's request in one transaction, which first increments the kitchen's exchange counter (`beat`).
//!
//! Outcomes are processed in order and without gaps; those already processed are skipped. An outcome takes effect only if the order is
//! assigned to this kitchen under the given assignment number. Otherwise, the outcome is logged, and the response revokes the order.

use std::collections::BTreeSet;

use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeRequest, Held, News, Outcome, Progress};
use brigade_types::hours::DAY_MS;

use crate::input::make_printable;
use crate::orders::order::{Input, State, Verdict, Why};
use crate::orders::routing::KitchenState;
use crate::store::{self, Change, Connection, Error, KitchenRow, Tally};

/// Maximum number of times to try applying an outcome if concurrent writes to the order cause a conflict.
const TRIES_MAX: usize = 16;
/// Maximum length of a reason given by a kitchen, in characters. The reason stays with the order even if the order is reassigned to another
/// kitchen.
const REASON_MAX: usize = 1_000;

/// Result of storing a request.
#[derive(Debug)]
pub struct Absorbed {
    /// The kitchen's row after the request has been stored.
    pub row: KitchenRow,
    /// Orders that changed.
    pub changed: BTreeSet<Id>,
    /// Orders referenced by the outcomes, with their assignment numbers.
    pub mentioned: BTreeSet<Held>,
    /// True if the keeper (the backend's periodic task) should run immediately. Set when a kitchen returns an order, or when a kitchen may
    /// now be able to accept a waiting order.
    pub wakes_keeper: bool,
}

impl Absorbed {
    /// Returns a result indicating that nothing changed.
    pub fn unchanged(row: KitchenRow) -> Self {
        Self { row, changed: BTreeSet::new(), mentioned: BTreeSet::new(), wakes_keeper: false }
    }
}

/// Stores the request. Returns None if the kitchen is not registered.
pub async fn absorb(
    connection: &mut Connection,
    kitchen: &Id,
    request: &ExchangeRequest,
    lease_ms: u64,
    wall: u64,
) -> Result<Option<Absorbed>, Error> {
    let Some(row) = store::increment_beat(connection, kitchen, lease_ms, wall).await? else { return Ok(None) };
    let before = row.clone();
    let mut absorbed = Absorbed::unchanged(row);
    begin_series(&mut absorbed.row, request);
    if absorbed.row.series != before.series {
        absorbed.changed.extend(crate::orders::confirming::repeat_changes(connection, kitchen, wall).await?);
    }
    skip_deleted_outcomes(&mut absorbed.row, request);
    absorb_outcomes(connection, &mut absorbed, &request.outcomes, wall).await?;
    absorb_report(&mut absorbed, request);
    tally_day(connection, &before, &absorbed.row, wall).await?;
    let upto = absorbed.row.logs_cursor;
    let lines = request.logs.iter().filter(|line| line.index > upto);
    store::add_logs(connection, kitchen, lines, wall).await?;
    absorbed.row.logs_cursor = request.logs.iter().map(|line| line.index).max().unwrap_or(0).max(upto);
    if differs(&absorbed.row, &before) {
        store::save_kitchen(connection, &absorbed.row).await?;
    }
    Ok(Some(absorbed))
}

/// Records the kitchen's counters as they were before its first exchange of a day.
async fn tally_day(
    connection: &mut Connection,
    before: &KitchenRow,
    after: &KitchenRow,
    wall: u64,
) -> Result<(), Error> {
    let day = wall / DAY_MS;
    match before.report.as_ref().or(after.report.as_ref()).filter(|_| before.tallied_day < day) {
        Some(report) => store::add_tally(connection, &before.registration.id, day, Tally::of(report)).await,
        None => Ok(()),
    }
}

fn differs(one: &KitchenRow, other: &KitchenRow) -> bool {
    let key = |row: &KitchenRow| (row.stamp, row.cursor, row.logs_cursor, row.series.clone());
    key(one) != key(other)
}

/// Starts a new series of outcomes if the kitchen's state was recreated or restored from a backup. The series is numbered from
/// `request.first`.
fn begin_series(row: &mut KitchenRow, request: &ExchangeRequest) {
    if row.series == request.series.as_str() {
        return;
    }
    let kitchen = &row.registration.id;
    tracing::warn!(%kitchen, series = %request.series, "Kitchen {kitchen} started a new series of outcomes at number {}", request.first);
    row.series = request.series.to_string();
    (row.cursor, row.logs_cursor) = (request.first.saturating_sub(1), 0);
}

/// Skips outcomes that this backend can no longer receive. This happens if another party acknowledged the outcomes, and the kitchen then
/// deleted them.
///
/// The results of the affected orders are not lost. If the backend considers an assignment open but the kitchen no longer holds it, the
/// backend resends the assignment. The kitchen then reports the result again.
fn skip_deleted_outcomes(row: &mut KitchenRow, request: &ExchangeRequest) {
    let (kitchen, cursor, deleted) = (&row.registration.id, row.cursor, request.first.saturating_sub(1));
    if deleted > cursor {
        tracing::error!(%kitchen, "Kitchen {kitchen} deleted its outcomes up to {deleted}, but the backend only received those up to {cursor}: check for a stolen token");
        metrics::counter!("brigade_backend_outcomes_total", "result" => "gap").increment(1);
        row.cursor = deleted;
    }
}

async fn absorb_outcomes(
    connection: &mut Connection,
    absorbed: &mut Absorbed,
    outcomes: &[Outcome],
    wall: u64,
) -> Result<(), Error> {
    for outcome in outcomes {
        if let News::Order { order, assignment, .. } = &outcome.news {
            absorbed.mentioned.insert(Held { order: order.clone(), assignment: *assignment });
        }
        if outcome.number <= absorbed.row.cursor {
            metrics::counter!("brigade_backend_outcomes_total", "result" => "replayed").increment(1);
            continue;
        }
        if outcome.number != absorbed.row.cursor + 1 {
            let (kitchen, cursor) = (&absorbed.row.registration.id, absorbed.row.cursor);
            tracing::error!(%kitchen, "Kitchen {kitchen} sent outcome {} after {cursor}, so the backend is requesting the missing outcomes", outcome.number);
            metrics::counter!("brigade_backend_outcomes_total", "result" => "gap").increment(1);
            return Ok(());
        }
        record_news(connection, absorbed, &outcome.news, wall).await?;
        absorbed.row.cursor = outcome.number;
    }
    Ok(())
}

async fn record_news(
    connection: &mut Connection,
    absorbed: &mut Absorbed,
    news: &News,
    wall: u64,
) -> Result<(), Error> {
    let kitchen = absorbed.row.registration.id.clone();
    match news {
        News::Order { order, assignment, change: Some(report), .. } => {
            if crate::orders::confirming::record_items(connection, &kitchen, (order, *assignment), report, wall).await?
            {
                absorbed.changed.insert(order.clone());
            }
            Ok(())
        }
        News::Order { order, assignment, status, reason, change: None } => {
            let reason = reason.as_deref().map(|reason| make_printable(reason, REASON_MAX));
            let heard = (order, *assignment, *status, reason.as_deref());
            record_progress(connection, absorbed, &kitchen, heard, wall).await
        }
        News::Kitchen { status } => {
            tracing::info!(%kitchen, %status, "Kitchen {kitchen} is {status}");
            // The kitchen's full report may not arrive until later. Update the status now, so that routing does not use an outdated status.
            if let Some(report) = &mut absorbed.row.report {
                report.state = status.split('(').next().unwrap_or_default().to_owned();
                report.status.clone_from(status);
                absorbed.row.stamp += 1;
            }
            absorbed.wakes_keeper = true;
            Ok(())
        }
        News::Escalation { device, failures, within_ms } => {
            tracing::warn!(%kitchen, %device, "Device {device} in kitchen {kitchen} failed {failures} times within {within_ms} ms");
            store::add_escalation(connection, &kitchen, (device, *failures, *within_ms), wall).await
        }
    }
}

async fn record_progress(
    connection: &mut Connection,
    absorbed: &mut Absorbed,
    kitchen: &Id,
    (order, assignment, status, reason): (&Id, u64, Progress, Option<&str>),
    wall: u64,
) -> Result<(), Error> {
    let input = Input::News(kitchen.clone(), assignment, status);
    for _ in 0..TRIES_MAX {
        let Some(row) = store::order_in(connection, order).await? else {
            reject(kitchen, order, status, "the order does not exist");
            return Ok(());
        };
        let standing = match row.standing.decide(&input) {
            Verdict::Change(standing) => standing,
            Verdict::Unchanged(why) => {
                record_unchanged(kitchen, order, status, why);
                return Ok(());
            }
        };
        let returned = status == Progress::Returned;
        let what = format!("{kitchen} reported {}", status.as_str());
        let what = reason.map_or(what.clone(), |reason| format!("{what}: {reason}"));
        let (reason, returned_by) = (reason.map(str::to_owned), returned.then(|| kitchen.clone()));
        let change = Change { standing, what, reason, returned_by, why: None };
        if store::change_order(connection, &row, &change, wall).await? {
            if returned {
                let state = absorbed.row.report.as_ref().map(|report| KitchenState::reported(&report.state));
                let is_working = matches!(state, Some(KitchenState::Normal | KitchenState::Degraded));
                let returns = row.returns.with_return(kitchen, is_working && row.standing.state == State::Assigned);
                store::save_returns(connection, order, &returns).await?;
            }
            metrics::counter!("brigade_backend_outcomes_total", "result" => "taken").increment(1);
            absorbed.changed.insert(order.clone());
            absorbed.wakes_keeper |= returned;
            return Ok(());
        }
    }
    Err(Error::Contention)
}

fn record_unchanged(kitchen: &Id, order: &Id, status: Progress, why: Why) {
    match why {
        Why::NotAssigned | Why::Closed => reject(kitchen, order, status, why.as_str()),
        Why::SameState | Why::Outdated | Why::NotWaiting | Why::Started | Why::NotStarted => {
            metrics::counter!("brigade_backend_outcomes_total", "result" => "known").increment(1);
        }
    }
}

fn reject(kitchen: &Id, order: &Id, status: Progress, why: &str) {
    let status = status.as_str();
    tracing::warn!(%kitchen, order.id = %order, "Ignored status {status} for order {order} from kitchen {kitchen}: {why}");
    metrics::counter!("brigade_backend_outcomes_total", "result" => "refused").increment(1);
}

fn absorb_report(absorbed: &mut Absorbed, request: &ExchangeRequest) {
    let row = &mut absorbed.row;
    if let Some(report) = &request.report
        && row.report.as_ref() != Some(report)
    {
        absorbed.wakes_keeper |= row.report.as_ref().is_none_or(|r| r.state != report.state || r.quotes.is_empty());
        if !report.quotes.is_empty() {
            row.menu = report.quotes.keys().cloned().collect();
        }
        row.report = Some(report.clone());
        row.stamp += 1;
    }
    let refused = request.configuration_refused.clone().unwrap_or_default();
    if (row.configuration, &row.configuration_refused) != (request.configuration, &refused) {
        (row.configuration, row.configuration_refused) = (request.configuration, refused);
        row.stamp += 1;
    }
}
