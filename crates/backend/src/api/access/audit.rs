//! Endpoint to search the audit log. It has the same parameters and fields as the kitchen's API, so `brigade ctl audit` works with both.

use axum::Json as JsonBody;
use axum::extract::State;
use serde::Deserialize;
use utoipa::IntoParams;

pub(crate) use brigade_api::backend::audit::{AuditOutcomeWord, AuditPage, AuditView};
use brigade_api::fields::Extensible::Known;
use brigade_api::{Moment, rfc3339};
use brigade_web::page_limit;

use crate::Backend;
use crate::store::{AuditEntry, AuditFilter, AuditRow};

use crate::api::extract::{Operator, Query};
use crate::api::problems::Problem;

/// Query parameters, such as `?actor=ann&object=orders/o1&from=2026-07-01`.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct AuditQuery {
    /// Only requests by this actor: the name of a token, or the complete `actor` of a record.
    #[serde(default)]
    actor: String,
    /// Only requests for this operation, such as `cancel_order`.
    #[serde(default)]
    action: String,
    /// Only requests about this object, such as `orders/o1`.
    #[serde(default)]
    object: String,
    /// Only requests with this outcome.
    #[param(inline)]
    outcome: Option<AuditOutcomeWord>,
    /// Only requests made at or after this time. A date means the start of that business day (`site`).
    #[param(value_type = Option<Moment>, inline)]
    from: Option<String>,
    /// Only requests made before this time. A date means the start of that business day (`site`).
    #[param(value_type = Option<Moment>, inline)]
    to: Option<String>,
    /// Maximum number of records, 1 to 500; the default is 50.
    #[param(minimum = 1, maximum = 500)]
    limit: Option<usize>,
    /// The value of the `next` field from the previous page.
    cursor: Option<u64>,
}

fn describe_record(row: AuditRow) -> AuditView {
    let AuditEntry { name: _, actor, role, action, object, detail, reason, refusal } = row.entry;
    let refusal = Some(refusal).filter(|refusal| !refusal.is_empty());
    let outcome = if refusal.is_some() { AuditOutcomeWord::Refused } else { AuditOutcomeWord::Done };
    AuditView {
        number: row.seq,
        at: rfc3339(row.wall),
        actor,
        role: role.map(Known),
        action,
        object,
        detail,
        reason,
        outcome: Known(outcome),
        refusal,
    }
}

/// `GET /v1/audit`: lists successful and attempted changes, newest first.
///
/// Records are never deleted. The recording of refused requests is rate-limited: for each token, a backend instance records a burst of up
/// to 60, and then one per minute. Retries that change nothing are not recorded.
#[utoipa::path(
    get,
    path = "/v1/audit",
    operation_id = "list_audit_records",
    tag = "access",
    params(AuditQuery),
    responses((status = 200, body = AuditPage)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Query(query): Query<AuditQuery>,
) -> Result<JsonBody<AuditPage>, Problem> {
    let limit = page_limit(query.limit, 50, 500)?;
    let (from, to) = backend.options().site.to_calendar().parse_period(query.from.as_deref(), query.to.as_deref())?;
    let (from, to) = (from.unwrap_or(0), to.unwrap_or(u64::MAX));
    let filter = AuditFilter {
        actor: query.actor,
        action: query.action,
        object: query.object,
        is_refused: query.outcome.map(|outcome| outcome == AuditOutcomeWord::Refused),
        wall: from..to,
        before: query.cursor.unwrap_or(u64::MAX),
        limit: limit as u64,
    };
    let rows = backend.store().audit(&filter).await?;
    let next = rows.last().filter(|_| rows.len() == limit).map(|row| row.seq);
    Ok(JsonBody(AuditPage { items: rows.into_iter().map(describe_record).collect(), next }))
}
