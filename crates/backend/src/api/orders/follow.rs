//! Lets clients watch an order for changes, using long polling or server-sent events. The ID of each event is the order's revision. Both
//! methods read the order from the database. Change notifications serve only to trigger that read.

use std::convert::Infallible;
use std::time::Duration;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use axum::response::sse::Event as Message;
use futures::Stream;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout};

use crate::Backend;
use crate::access::Caller;
use crate::store::{HistoryRow, OrderRow};
use brigade_protocol as protocol;
use brigade_web::shares::Place;
use brigade_web::{IDLE, event_stream, last_event_id};

use super::find;
use crate::api::access::guard::check_again;
use crate::api::extract::{Client, Id};
use crate::api::problems::{Kind, Problem};
use crate::api::views::{HistoryMessage, describe_revision};

/// The longest time for which a serverless instance holds a request. Without any wait, callers would repeat it without a pause.
const SERVERLESS_WAIT_MS_MAX: u64 = 1_000;

/// Maximum duration of a long poll, in seconds.
pub(crate) const WAIT_S_MAX: u64 = 60;
/// Waits until the order's revision is greater than `after`, or until `wait_s` seconds have passed. Then returns the order.
pub(crate) async fn wait_for(
    backend: &Backend,
    caller: &Caller,
    id: &protocol::Id,
    after: u64,
    wait_s: u64,
) -> Result<OrderRow, Problem> {
    let place = backend.limits.polls.take(caller.key());
    if place.is_none() && wait_s > 0 {
        return Err(Problem::new(Kind::TooManyStreams, "this token has too many waiting requests: poll without wait"));
    }
    let wait_ms_max = if backend.options().serverless { SERVERLESS_WAIT_MS_MAX } else { u64::MAX };
    let until = Instant::now() + Duration::from_millis(wait_ms_max.min(wait_s * 1_000));
    let mut signal = backend.signals.subscribe_to_order(id);
    loop {
        signal.mark_unchanged();
        let row = find(backend, caller, id).await?;
        check_again(backend, caller).await?;
        if row.revision > after || Instant::now() >= until || backend.stop.is_cancelled() {
            return Ok(row);
        }
        let wait = caller.limit_wait(until.saturating_duration_since(Instant::now()));
        // It does not matter why the wait ended: the loop reads the database again.
        let _ = backend.stop.run_until_cancelled(timeout(wait, signal.changed())).await;
    }
}

/// `GET /v1/orders/{id}/events`: streams the history of an order until the order is closed. To resume the stream, set `Last-Event-ID` to
/// the last revision received. A `position` event (`event: position`) is sent at the start of the stream, and as a keep-alive while the
/// stream is idle.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/events",
    operation_id = "follow_order",
    tag = "orders",
    params(
        ("id" = protocol::Id, Path, description = "Order ID, chosen by the client."),
        (
            "Last-Event-ID" = Option<u64>,
            Header,
            description = "Last revision received. The stream resumes after it.",
        ),
    ),
    responses(
        (
            status = 200,
            description = "The history of the order, as server-sent events.",
            content_type = "text/event-stream",
            body = HistoryMessage,
        ),
    ),
    extensions(("x-problems" = json!([Kind::BadQuery, Kind::UnknownOrder, Kind::TooManyStreams]))),
)]
pub(crate) async fn events(
    State(backend): State<Backend>,
    Client(client): Client,
    Id(id): Id<protocol::Id>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let after = last_event_id(&headers, "a revision of the order")?.unwrap_or(0);
    let place = backend.limits.streams.take(client.key()).zip(backend.streams.clone().try_acquire_owned().ok());
    let place = place.ok_or_else(|| {
        Problem::new(Kind::TooManyStreams, "poll the order instead, with the parameters after_revision and wait")
    })?;
    let row = find(&backend, &client, &id).await?;
    Ok(event_stream(messages(backend, client, row, after, place)))
}

fn messages(
    backend: Backend,
    caller: Caller,
    row: OrderRow,
    mut after: u64,
    place: (Place, OwnedSemaphorePermit),
) -> impl Stream<Item = Result<Message, Infallible>> {
    async_stream::stream! {
        let _place = place;
        let mut signal = backend.signals.subscribe_to_order(&row.id);
        yield Ok(position(after).retry(Duration::from_secs(1)));
        loop {
            signal.mark_unchanged();
            let Ok(lines) = lines_after(&backend, &caller, &row, after).await else { return };
            for line in &lines {
                after = line.revision;
                let view = describe_revision(line, row.placed_wall);
                yield Ok(Message::default().id(after.to_string()).data(serde_json::to_string(&view).unwrap_or_default()));
            }
            // End the stream once the order is closed, even though a READY order may still become COLLECTED.
            // A serverless instance ends it at once, and the client reconnects.
            if backend.stop.is_cancelled() || backend.options().serverless || lines.last().is_some_and(|line| !line.state.is_open()) {
                return;
            }
            match backend.stop.run_until_cancelled(timeout(caller.limit_wait(IDLE), signal.changed())).await {
                Some(Ok(_)) => {}
                Some(Err(_)) => yield Ok(position(after)),
                None => return,
            }
        }
    }
}

/// Returns a message that carries only the current revision. An SSE comment is not used, because some clients deliver comments as empty
/// messages.
fn position(revision: u64) -> Message {
    Message::default().event("position").data(format!(r#"{{"revision":{revision}}}"#))
}

/// Reads new history entries. The token is checked after the read, so that the client never receives changes made after its token was
/// revoked.
async fn lines_after(
    backend: &Backend,
    caller: &Caller,
    row: &OrderRow,
    after: u64,
) -> Result<Vec<HistoryRow>, Problem> {
    let lines = backend.store().history(&row.id).await?;
    check_again(backend, caller).await?;
    Ok(lines.into_iter().filter(|line| line.revision > after).collect())
}
