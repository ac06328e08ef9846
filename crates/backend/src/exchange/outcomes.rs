//! Applies a kitchen's outcomes, in order and without gaps. Those already processed are skipped.
//!
//! An outcome takes effect only if the order is assigned to this kitchen under the given assignment number. Otherwise, the outcome is
//! logged, and the response revokes the order.

use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeRequest, Held, News, Progress};

use super::absorb::Intake;
use super::reports;
use crate::input::{REASON_MAX, make_printable};
use crate::orders::confirming::record_items;
use crate::orders::order::{Input, State, Verdict, Why};
use crate::orders::placing::changed;
use crate::orders::routing::KitchenState;
use crate::store::{self, Change, Connection, Error, OrderRow};

/// Maximum number of times to try applying an outcome if concurrent writes to the order cause a conflict.
const TRIES_MAX: usize = 16;

/// Returns the assignments that the outcomes are about, each with the status that the outcome reports.
pub(super) fn list_mentioned(request: &ExchangeRequest) -> impl Iterator<Item = (Held, Progress)> {
    request.outcomes.iter().filter_map(|outcome| match &outcome.news {
        News::Order { order, assignment, status, .. } => {
            Some((Held { order: order.clone(), assignment: *assignment }, *status))
        }
        News::Kitchen { .. } | News::Escalation { .. } => None,
    })
}

pub(super) async fn apply_all(connection: &mut Connection, intake: &mut Intake) -> Result<(), Error> {
    let mut may_start = false;
    for outcome in intake.request.outcomes.clone() {
        let (kitchen, cursor) = (&intake.kitchen, intake.ledger.cursor);
        if outcome.number <= cursor {
            metrics::counter!("brigade_backend_outcomes_total", "result" => "replayed").increment(1);
            continue;
        }
        if outcome.number != cursor + 1 {
            tracing::error!(%kitchen, "Kitchen {kitchen} sent outcome {} after {cursor}, so the backend is requesting the missing outcomes", outcome.number);
            metrics::counter!("brigade_backend_outcomes_total", "result" => "gap").increment(1);
            return Ok(());
        }
        if matches!(outcome.news, News::Order { status: Progress::Starting, .. }) && !may_start {
            let hold = store::read_hold(connection, intake.exchange.feed.find_anchor()).await?;
            intake.is_held_back = intake.exchange.core.is_on_hold(hold);
            if intake.is_held_back {
                return Ok(());
            }
            may_start = true;
        }
        record_news(connection, intake, &outcome.news).await?;
        intake.ledger.cursor = outcome.number;
    }
    Ok(())
}

async fn record_news(connection: &mut Connection, intake: &mut Intake, news: &News) -> Result<(), Error> {
    let (kitchen, wall) = (intake.kitchen.clone(), intake.wall);
    match news {
        News::Order { order, assignment, change: Some(report), .. } => {
            let prices = intake.exchange.orders.routing.list_prices(Some(&kitchen), &report.items);
            if record_items(connection, &kitchen, (order, *assignment), report, prices, wall).await? {
                intake.changed.insert(order.clone());
            }
            intake.read_order(connection, order).await
        }
        News::Order { order, assignment, status, reason, change: None, daily_number, reopened } => {
            let reason = reason.as_deref().map(|reason| make_printable(reason, REASON_MAX));
            let (daily_number, is_reopened) = (*daily_number, *reopened && *status == Progress::InProgress);
            let report = StatusReport {
                order,
                assignment: *assignment,
                status: *status,
                reason: reason.as_deref(),
                daily_number,
                is_reopened,
            };
            record_progress(connection, intake, report).await
        }
        News::Kitchen { status } => {
            tracing::info!(%kitchen, %status, "Kitchen {kitchen} is {status}");
            let weight =
                intake.exchange.kitchens.directory().row_mut(&kitchen).map(|row| reports::apply_status(row, status));
            intake.weight = intake.weight.max(weight.unwrap_or(intake.weight));
            Ok(())
        }
        News::Escalation { device, failures, within_ms } => {
            match failures {
                0 => {
                    tracing::warn!(%kitchen, %device, "A question about {device} in kitchen {kitchen} has had no answer for {within_ms} ms")
                }
                _ => {
                    tracing::warn!(%kitchen, %device, "Device {device} in kitchen {kitchen} failed {failures} times within {within_ms} ms")
                }
            }
            store::add_escalation(connection, &kitchen, (device, *failures, *within_ms), wall).await
        }
    }
}

/// The new status of an order, as its kitchen reports it.
struct StatusReport<'a> {
    order: &'a Id,
    assignment: u64,
    status: Progress,
    reason: Option<&'a str>,
    daily_number: Option<u32>,
    is_reopened: bool,
}

async fn record_progress(
    connection: &mut Connection,
    intake: &mut Intake,
    StatusReport { order, assignment, status, reason, daily_number, is_reopened }: StatusReport<'_>,
) -> Result<(), Error> {
    let kitchen = &intake.kitchen.clone();
    let input = Input::News(kitchen.clone(), assignment, status);
    for _ in 0..TRIES_MAX {
        let Some(mut row) = intake.orders.get(order).cloned() else {
            reject(kitchen, order, status, "the order does not exist");
            return Ok(());
        };
        let verdict = if is_reopened { row.standing.reopen(kitchen, assignment) } else { row.standing.decide(&input) };
        let standing = match verdict {
            Verdict::Change(standing) => standing,
            Verdict::Unchanged(why) => {
                // The kitchen confirms the end of an order that the backend has closed.
                let is_expected =
                    !row.standing.state.is_open() && matches!(status, Progress::Cancelled | Progress::Returned);
                record_unchanged(kitchen, order, status, if is_expected { Why::SameState } else { why });
                return Ok(());
            }
        };
        let returned = status == Progress::Returned;
        let what = format!("{kitchen} reported {}", status.as_str());
        let what = reason.map_or(what.clone(), |reason| format!("{what}: {reason}"));
        let (reason, returned_by) = (reason.map(str::to_owned), returned.then(|| kitchen.clone()));
        let change = Change { standing, what, reason, returned_by, why: None };
        // The change queues the webhooks' message, so the row needs its number first.
        let new_number = daily_number.filter(|number| !returned && row.find_daily_number() != Some(*number));
        if let Some(number) = new_number {
            row.amendment.note_acceptance(assignment, number);
            if row.sum_kept_prices().is_none() {
                let prices = intake.exchange.orders.routing.list_prices(Some(kitchen), &row.body.items);
                row.amendment.keep_prices(&row.body.items, prices);
            }
        }
        if store::change_own_order(connection, &row, &change, intake.wall).await? {
            if status == Progress::Collected {
                row.escalate_lost_allergy(connection, intake.wall).await?;
            }
            if returned {
                count_return(connection, intake, &row).await?;
            } else if new_number.is_some() {
                store::save_amendment(connection, &row).await?;
            }
            metrics::counter!("brigade_backend_outcomes_total", "result" => "taken").increment(1);
            intake.changed.insert(order.clone());
            intake.orders.insert(order.clone(), changed(row, change, intake.wall));
            return Ok(());
        }
        intake.read_order(connection, order).await?;
    }
    Err(Error::Contention)
}

async fn count_return(connection: &mut Connection, intake: &mut Intake, row: &OrderRow) -> Result<(), Error> {
    let state = intake
        .exchange
        .kitchens
        .directory()
        .row(&intake.kitchen)
        .and_then(|row| Some(KitchenState::reported(&row.report.as_ref()?.state)));
    let is_working = matches!(state, Some(KitchenState::Normal | KitchenState::Degraded));
    intake.wakes_keeper = true;
    // A stop says nothing about the order, so the kitchen may get it again.
    if state == Some(KitchenState::OutOfOrder) {
        return Ok(());
    }
    let returns = row.returns.with_return(&intake.kitchen, is_working && row.standing.state == State::Assigned);
    store::save_returns(connection, &row.id, &returns).await
}

impl Intake {
    pub(crate) async fn read_order(&mut self, connection: &mut Connection, order: &Id) -> Result<(), Error> {
        self.orders.extend(store::order_in(connection, order).await?.map(|row| (order.clone(), row)));
        Ok(())
    }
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
