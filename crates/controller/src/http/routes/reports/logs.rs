//! Searches the kitchen's event log. The main backend collects the same log lines from all its kitchens.
//!
//! The lines come from the ring buffer of events in the database, which covers the last 50,000 log entries on this replica. They can be
//! read even without a quorum.

use axum::extract::State;
use axum::http::StatusCode;
use serde::Deserialize;
use utoipa::IntoParams;

use crate::leader::backend_sync::lines_of;
use brigade_protocol::Id;
use brigade_protocol::exchange::LogLine;
use brigade_replica::{EventsError, RaftNode};
use brigade_web::page_limit;

use crate::http::answer::Answer;
use crate::http::extract::Query;
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::views::log::{LogPage, describe_log_line};

/// Maximum number of lines per page. This is a soft limit, because a log entry is never split across pages.
const PAGE_MAX: usize = 1_000;
/// Maximum number of log entries scanned per request, including those that don't match the filter. A page may therefore be short even if
/// more pages follow.
const SCANNED_MAX: usize = 10_000;

/// Query parameters, such as `?order=web-8f3a61c2&device=robot1&event=device_changed&after=INDEX&limit=100`.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct LogQuery {
    /// Return only events about this order.
    #[serde(default)]
    order: Option<Id>,
    /// Return only events about this device.
    #[serde(default)]
    device: Option<Id>,
    /// Return only this kind of event, such as `order_accepted` or `device_changed`.
    #[serde(default)]
    event: Option<String>,
    /// The value of the `next` field from the previous page. Default: start with the oldest line that is still stored.
    #[serde(default)]
    after: Option<u64>,
    /// Maximum number of lines to return. Default: 100. A page may slightly exceed the limit, because a log entry is never split across
    /// pages.
    #[serde(default)]
    #[param(minimum = 1, maximum = 1_000)]
    limit: Option<usize>,
}

impl LogQuery {
    fn matches(&self, line: &LogLine) -> bool {
        let is = |wanted: &Option<Id>, of: &Option<String>| {
            wanted.as_ref().is_none_or(|wanted| of.as_deref() == Some(wanted.as_str()))
        };
        is(&self.order, &line.order)
            && is(&self.device, &line.device)
            && self.event.as_ref().is_none_or(|event| *event == line.event)
    }
}

/// `GET /v1/logs`: searches the event log by order, device and kind of event, oldest lines first.
///
/// Each replica stores the events from the last 50,000 log entries. A page can be short or empty even if more lines follow. Continue until
/// `next` is null.
#[utoipa::path(
    get,
    path = "/v1/logs",
    operation_id = "list_logs",
    tag = "events",
    params(LogQuery),
    responses((status = 200, body = LogPage)),
    extensions(("x-problems" = json!([Kind::Storage]))),
)]
pub(crate) async fn list(State(api): State<Api>, Query(query): Query<LogQuery>) -> Result<Answer<LogPage>, Problem> {
    let limit = page_limit(query.limit, 100, PAGE_MAX)?;
    let (node, index) = (api.node().clone(), api.node().applied_index());
    let read = tokio::task::spawn_blocking(move || page(&node, &query, limit)).await.map_err(Problem::storage)?;
    Ok(Answer { body: read?, index, staleness: None, status: StatusCode::OK })
}

fn page(node: &RaftNode, query: &LogQuery, limit: usize) -> Result<LogPage, EventsError> {
    let (mut items, mut after) = (Vec::new(), query.after.unwrap_or(0));
    for _ in 0..SCANNED_MAX / PAGE_MAX {
        let entries = match node.events_after(after, PAGE_MAX) {
            Err(EventsError::Gone { floor }) => node.events_after(floor, PAGE_MAX)?,
            other => other?,
        };
        for entry in &entries {
            after = entry.index;
            items.extend(lines_of(entry).into_iter().filter(|line| query.matches(line)).map(describe_log_line));
            if items.len() >= limit {
                return Ok(LogPage { items, next: Some(after) });
            }
        }
        if entries.len() < PAGE_MAX {
            return Ok(LogPage { items, next: None });
        }
    }
    Ok(LogPage { items, next: Some(after) })
}
