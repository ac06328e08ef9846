//! Searches the audit log, which records the actor, time, reason and outcome of each request. The archive is scanned backwards, because most queries
//! are for recent records.

use std::io;

use axum::extract::State;
use serde::Deserialize;
use utoipa::IntoParams;

use crate::audit_log::records_before;
use brigade_kitchen::{AuditOutcome, AuditRecord};
use brigade_replica::RaftNode;
use brigade_web::page_limit;

use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::views::audit::{AuditPage, describe_record};
use crate::http::views::words::AuditOutcomeWord;
use brigade_api::Moment;

/// Maximum number of records per page.
const PAGE_MAX: usize = 500;
/// Maximum number of records scanned per request, whether they match or not.
const SCANNED_MAX: usize = 10_000;
/// Allowance for clock skew between replicas when searching by time, in milliseconds. Records are sorted by log index, so their timestamps
/// can be slightly out of order.
const CLOCK_SKEW_MS_MAX: u64 = 600_000;

/// Query parameters, such as `?actor=ann&object=devices/oven1&from=2026-07-01&limit=50`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct AuditQuery {
    /// Return only requests by this actor: either the name of the token, or the complete `actor` of a record, such as `tablet: ann`.
    #[serde(default)]
    actor: Option<String>,
    /// Return only requests for this operation, such as `place_order` or `hold_device`.
    #[serde(default)]
    action: Option<String>,
    /// Return only requests about this object, such as `orders/web-8f3a61c2`, `devices/oven1` or `kitchen`.
    #[serde(default)]
    object: Option<String>,
    /// Return only requests with this outcome.
    #[serde(default)]
    #[param(value_type = Option<AuditOutcomeWord>, inline)]
    outcome: Option<AuditOutcome>,
    /// Return only requests made at or after this time. A date is interpreted as the start of that business day.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    from: Option<String>,
    /// Return only requests made before this time. A date is interpreted as the start of that business day.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    to: Option<String>,
    /// Maximum number of records to return. Default: 50.
    #[serde(default)]
    #[param(minimum = 1, maximum = 500)]
    limit: Option<usize>,
    /// Value of `next` from the previous page. Default: return the first page.
    #[serde(default)]
    cursor: Option<u64>,
    /// Whether the response must be up to date. Default: `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// The search criteria, with parsed times.
struct Wanted {
    query: AuditQuery,
    from: u64,
    to: u64,
}

impl Wanted {
    fn matches(&self, record: &AuditRecord) -> bool {
        let is = |wanted: &Option<String>, text: &str| wanted.as_ref().is_none_or(|wanted| wanted == text);
        let of_token = record.asked.actor.split_once(':').map_or(&*record.asked.actor, |(name, _)| name);
        (is(&self.query.actor, &record.asked.actor) || is(&self.query.actor, of_token))
            && is(&self.query.action, &record.action)
            && is(&self.query.object, &record.object)
            && self.query.outcome.is_none_or(|outcome| outcome == record.outcome)
            && (self.from..self.to).contains(&record.wall)
    }

    /// Returns true if the backward scan can stop at `record`, because no earlier record can match.
    fn ends_at(&self, record: &AuditRecord) -> bool {
        record.wall.saturating_add(CLOCK_SKEW_MS_MAX) < self.from
    }
}

/// `GET /v1/audit`: lists successful and attempted changes, newest first.
///
/// Each kind of record has its own retention limit. A page can be short or empty even if more records follow. Continue until `next` is null.
#[utoipa::path(
    get,
    path = "/v1/audit",
    operation_id = "list_audit_records",
    tag = "access",
    params(AuditQuery),
    responses((status = 200, body = AuditPage)),
    extensions(("x-problems" = json!([Kind::Storage]))),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    Query(query): Query<AuditQuery>,
) -> Result<Answer<AuditPage>, Problem> {
    let limit = page_limit(query.limit, 50, PAGE_MAX)?;
    let (from, to) = api.read_calendar().parse_period(query.from.as_deref(), query.to.as_deref())?;
    let (from, to) = (from.unwrap_or(0), to.unwrap_or(u64::MAX));
    let seen = api.read(query.consistency, |kitchen, _| kitchen.meta().audited).await?;
    api.wait_until_written(seen.index).await?;
    let before = query.cursor.unwrap_or(u64::MAX).min(seen.body + 1);
    let (node, wanted) = (api.node().clone(), Wanted { query, from, to });
    let read = tokio::task::spawn_blocking(move || page(&node, &wanted, before, limit)).await;
    let page = read.map_err(Problem::storage)?.map_err(Problem::storage)?;
    Ok(seen.map(|_| page))
}

/// Collects matching records with numbers below `before`, newest first.
fn page(node: &RaftNode, wanted: &Wanted, before: u64, limit: usize) -> io::Result<AuditPage> {
    let (mut items, mut before) = (Vec::new(), before);
    for _ in 0..SCANNED_MAX / PAGE_MAX {
        let records = records_before(node, before, PAGE_MAX)?;
        let is_last = records.len() < PAGE_MAX;
        for (number, record) in records {
            if wanted.ends_at(&record) {
                return Ok(AuditPage { items, next: None });
            }
            before = number;
            if wanted.matches(&record) {
                items.push(describe_record(number, record));
            }
            if items.len() == limit {
                return Ok(AuditPage { items, next: Some(before).filter(|before| *before > 1) });
            }
        }
        if is_last {
            return Ok(AuditPage { items, next: None });
        }
    }
    Ok(AuditPage { items, next: Some(before) })
}
