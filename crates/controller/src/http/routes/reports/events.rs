//! Delivers the kitchen's events as server-sent events or by long polling. Clients can connect to any replica, and start at any log index
//! that is still stored.
//!
//! Events always come from the ring buffer in the database. Clients that are nearly up to date share a cached copy (`recent`). Clients that
//! are further behind read the buffer directly. The applied index is used only to wake up waiting readers.
//!
//! Because there is a single source, no event is lost or repeated when a client catches up. Reading from the buffer also lets a replica
//! detect missing events after it has been restored from a snapshot.

use std::convert::Infallible;
use std::time::Duration;

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::sse::Event as Message;
use axum::response::{IntoResponse, Response};
use futures::{Stream, StreamExt};
use serde::Deserialize;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;
use utoipa::IntoParams;

use brigade_api::Moment;
use brigade_kitchen::{DeviceId, OrderId};
use brigade_replica::{EventsError, RaftNode};
use brigade_web::{IDLE, event_stream, last_event_id};

use super::event_filter::Filter;
use crate::http::access::Caller;
use crate::http::answer::{INDEX_HEADER, LEADER_WAIT, RETRY_PAUSE};
use crate::http::extract::{Consistency, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::observation::cut_off;
use crate::http::state::recent::Line;
use crate::http::state::{Api, STREAMS_MAX};
use crate::http::views::event::{EventMessage, EventPage};
use brigade_web::shares::Place;

/// Page size for streams, in entries. It is also the default limit for polls, which may request up to `POLL_MAX`.
const PAGE: usize = 256;
const POLL_MAX: usize = 1_000;
/// Maximum duration of a poll, in seconds.
const WAIT_S_MAX: u64 = 60;
/// Maximum number of event deliveries per second, across all streams. The limit prevents streams from slowing down order processing. As
/// more streams are opened, each one receives events less often. For example, with 1,000 open streams, each one receives events five times
/// a second.
const DELIVERIES_PER_S: u32 = 5_000;

/// Query parameters: `?after=INDEX` for streams, and also `&wait=SECONDS&limit=N` for polls.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct EventsQuery {
    /// Return only events after this log index. Default: only new events.
    #[serde(default)]
    after: Option<u64>,
    /// Long-poll timeout, in seconds. If set, the request is a poll instead of a stream.
    #[serde(default)]
    #[param(maximum = 60)]
    wait: Option<u64>,
    /// Maximum number of log entries that a poll returns. Default: 256. Only allowed with `wait`.
    #[serde(default)]
    #[param(minimum = 1, maximum = 1_000)]
    limit: Option<usize>,
    /// Return only these kinds of event, separated by commas, such as `order_changed,order_accepted`.
    #[serde(default)]
    event: Option<String>,
    /// Return only events for this order.
    #[serde(default)]
    #[param(value_type = Option<brigade_protocol::Id>)]
    order: Option<OrderId>,
    /// Return the events about the pizzas and attempts of the order with this `number`. With `order`, both sets are returned.
    #[serde(default)]
    order_number: Option<u64>,
    /// Return only events for this device.
    #[serde(default)]
    #[param(value_type = Option<brigade_protocol::Id>)]
    device: Option<DeviceId>,
    /// Return only events at or after this time. A date means the start of that business day. To include past events, also set `after`.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    from: Option<String>,
    /// Return only events before this time.
    #[serde(default)]
    #[param(value_type = Option<Moment>, inline)]
    to: Option<String>,
    /// Use `stale` to keep receiving events from a replica that has lost contact with the others. By default, such a replica returns 503 and
    /// closes its streams.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// `GET /v1/events`: returns the kitchen's events as a stream, or by long polling if `wait` is given.
///
/// The stream uses server-sent events. In each message, `data` contains the events of one log entry and `id` is the entry's log index. To
/// resume after a disconnect, send the last `id` as `Last-Event-ID` or `after`. This works on any replica, even after a failover.
///
/// `event: position` reports only the current log index. It is sent first, and also serves as a keep-alive. If the replica no longer stores
/// the next events, it sends `event: gone` and closes the stream. If it has lost contact with the other replicas, it sends `event: cut-off`
/// and closes the stream.
#[utoipa::path(
    get,
    path = "/v1/events",
    operation_id = "follow_events",
    tag = "events",
    params(
        EventsQuery,
        (
            "Last-Event-ID" = Option<u64>,
            Header,
            description = "ID of the last message that the client received. Takes precedence over `after`.",
        ),
    ),
    responses(
        (
            status = 200,
            description = "A page of events if `wait` is given, otherwise a stream.",
            content((EventPage = "application/json"), (EventMessage = "text/event-stream")),
        ),
    ),
    extensions(("x-problems" = json!([Kind::EventsGone, Kind::TooManyStreams, Kind::Storage, Kind::NoLeader]))),
)]
pub(crate) async fn events(
    State(api): State<Api>,
    caller: Caller,
    headers: HeaderMap,
    Query(query): Query<EventsQuery>,
) -> Result<Response, Problem> {
    let after = last_event_id(&headers, "a log index")?.or(query.after);
    let after = after.unwrap_or_else(|| api.node().applied_index());
    let period = api.read_calendar().parse_period(query.from.as_deref(), query.to.as_deref())?;
    let filter = Filter::new(query.event.as_deref(), query.order.as_ref())?;
    let filter = filter.with_steps(query.order_number).of_device(query.device.as_ref()).within(period);
    let tail =
        Tail::new(&api, after, filter, query.consistency, crate::http::state::shares::take(&api.0.shares, &caller)?);
    tail.check().await?;
    match query.wait {
        Some(wait_s) => poll(tail, wait_s, query.limit.unwrap_or(PAGE)).await,
        None if query.limit.is_some() => {
            Err(Problem::new(Kind::BadQuery, "limit is only allowed for polls: add wait=SECONDS"))
        }
        None => stream(&api, caller, tail).await,
    }
}

async fn poll(mut tail: Tail, wait_s: u64, limit: usize) -> Result<Response, Problem> {
    if wait_s > WAIT_S_MAX || !(1..=POLL_MAX).contains(&limit) {
        let detail = format!("wait must be at most {WAIT_S_MAX} seconds, and limit must be between 1 and {POLL_MAX}");
        return Err(Problem::new(Kind::BadQuery, detail));
    }
    let until = Instant::now() + Duration::from_secs(wait_s);
    let entries = tail.next_until(until, limit).await?;
    if entries.is_empty() {
        tail.check().await?;
    }
    let page = EventPage { items: entries.into_iter().map(|line| line.entry).collect(), next: tail.after };
    let mut response = axum::Json(page).into_response();
    response.headers_mut().insert(INDEX_HEADER, HeaderValue::from(tail.after));
    Ok(response)
}

async fn stream(api: &Api, caller: Caller, mut tail: Tail) -> Result<Response, Problem> {
    let permit = api.0.streams.clone().try_acquire_owned();
    let permit =
        permit.map_err(|_| Problem::new(Kind::TooManyStreams, "use another replica, or poll with wait=SECONDS"))?;
    // Read the first page before sending the response headers. If the events are no longer stored, the client then gets a 410 instead of a
    // broken stream.
    let start = position(tail.after).retry(Duration::from_secs(1));
    let first = tail.page(PAGE).await?;
    let messages = messages(api.clone(), caller, tail, first, permit);
    Ok(event_stream(futures::stream::iter([Ok(start)]).chain(messages)))
}

fn messages(
    api: Api,
    caller: Caller,
    mut tail: Tail,
    first: Vec<Line>,
    permit: OwnedSemaphorePermit,
) -> impl Stream<Item = Result<Message, Infallible>> {
    async_stream::stream! {
        let _permit = permit;
        let mut entries = first;
        loop {
            for entry in &entries {
                yield Ok(message(entry));
            }
            if entries.is_empty() {
                if let Err(problem) = tail.check().await {
                    yield Ok(Message::default().event("cut-off").data(problem.detail()));
                    return;
                }
                yield Ok(position(tail.after));
            }
            tail.pause().await;
            // End the stream if its token has expired or been revoked. This is checked after each delivery, and regularly while the stream is idle.
            if tail.stop.is_cancelled() || !api.is_still_valid(&caller) {
                return;
            }
            entries = match tail.next_until(Instant::now() + IDLE, PAGE).await {
                Ok(entries) => entries,
                Err(error) => {
                    yield Ok(Message::default().event("gone").data(error.to_string()));
                    return;
                }
            };
        }
    }
}

fn message(line: &Line) -> Message {
    Message::default().id(line.index.to_string()).data(&line.text)
}

/// Returns a message that carries only the current position. An SSE comment or a bare ID would not work, because some client libraries pass
/// those to the application as empty messages.
fn position(index: u64) -> Message {
    Message::default().event("position").id(index.to_string()).data(format!(r#"{{"index":{index},"events":[]}}"#))
}

/// A reader's position in the event log, and the signals that wake the reader.
struct Tail {
    api: Api,
    after: u64,
    filter: Filter,
    applied: watch::Receiver<u64>,
    stop: CancellationToken,
    consistency: Consistency,
    _share: Option<Place>,
}

impl Tail {
    fn new(api: &Api, after: u64, filter: Filter, consistency: Consistency, share: Option<Place>) -> Self {
        let stop = api.sources().stop.clone();
        Self { api: api.clone(), after, filter, applied: api.node().applied_watch(), stop, consistency, _share: share }
    }

    /// Returns an error if this replica is cut off from the cluster, because the replica could then miss events without noticing. Waits up
    /// to `LEADER_WAIT` for an election to finish.
    async fn check(&self) -> Result<(), Problem> {
        if self.consistency != Consistency::Linearizable {
            return Ok(());
        }
        let until = Instant::now() + LEADER_WAIT;
        while let Some(why) = cut_off(&self.api).await {
            if Instant::now() >= until {
                let detail =
                    format!("{why}. Use another replica, or add consistency=stale to follow this replica's own state");
                return Err(Problem::new(Kind::NoLeader, detail));
            }
            sleep(RETRY_PAUSE).await;
        }
        Ok(())
    }

    /// Pauses between deliveries to limit their rate. The pause grows with the number of open streams. Returns early if the process is
    /// stopping.
    async fn pause(&self) {
        let followers = STREAMS_MAX - self.api.0.streams.available_permits();
        let pause = Duration::from_secs(1) * followers as u32 / DELIVERIES_PER_S;
        // The caller checks `stop` next, so it does not matter whether the pause was cut short.
        let _ = self.stop.run_until_cancelled(sleep(pause)).await;
    }

    /// Waits for the next log entries that contain events. Returns an empty list on timeout or shutdown.
    async fn next_until(&mut self, until: Instant, limit: usize) -> Result<Vec<Line>, EventsError> {
        loop {
            let entries = self.page(limit).await?;
            if !entries.is_empty() {
                return Ok(entries);
            }
            // The filter may have discarded the whole page, but there may be more entries to read.
            if self.after < *self.applied.borrow() && Instant::now() < until && !self.stop.is_cancelled() {
                tokio::task::yield_now().await;
                continue;
            }
            let changed = self.stop.run_until_cancelled(timeout_at(until, self.applied.changed()));
            match changed.await {
                Some(Ok(Ok(()))) => {}
                Some(Ok(Err(_)) | Err(_)) | None => return Ok(entries),
            }
        }
    }

    /// Returns the available entries after the current position, and advances the position past everything that was read.
    async fn page(&mut self, limit: usize) -> Result<Vec<Line>, EventsError> {
        let upto = *self.applied.borrow_and_update();
        let (node, after) = (self.api.node().clone(), self.after);
        let entries = match self.api.0.recent.entries_after(&node, after, upto, limit).await {
            Some(lines) => lines,
            None => tokio::task::spawn_blocking(move || read_from_database(&node, after, limit))
                .await
                .map_err(std::io::Error::other)??,
        };
        match entries.last() {
            Some(last) if entries.len() == limit => self.after = last.index,
            Some(last) => self.after = last.index.max(upto).max(after),
            None => self.after = after.max(upto),
        }
        Ok(entries.into_iter().filter_map(|line| self.filter.apply(line)).collect())
    }
}

/// Reads entries from the ring buffer in the database.
fn read_from_database(node: &RaftNode, after: u64, limit: usize) -> Result<Vec<Line>, EventsError> {
    Ok(node.events_after(after, limit)?.iter().map(Line::of).collect())
}
