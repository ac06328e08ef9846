//! Endpoints to place, show, cancel and quote orders, and to record an operator's decision. The `list` module returns pages of orders, and
//! the `follow` module waits for changes.

pub(crate) mod erasure;
pub(crate) mod follow;
pub(crate) mod guest;
pub(crate) mod import_groups;
pub(crate) mod imports;
pub(crate) mod items;
pub(crate) mod list;
pub(crate) mod priced;
pub(crate) mod refused_imports;
pub(crate) mod signatures;

use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json as JsonBody};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::Backend;
use crate::access::Caller;
use crate::orders::new_order::NewOrder;
use crate::orders::order::{Verdict, Why};
use crate::store::{AuditEntry, OrderRow};
use brigade_api::backend::order::{DecisionBody, DecisionWord, HistoryView, QuoteView};
use brigade_protocol as protocol;

use super::extract::{Client, Id, Json, MaybeJson, Operator, Query, key_of};

use super::access::groups::check_kitchen;
use super::access::requester::{Word, add_word};
use super::problems::{Kind, Problem};
use super::views::{OrderView, describe_order, describe_revision};
use priced::PricedQuote;

/// `PUT /v1/orders/{id}`: places an order. Returns 201 for a new order, and 200 if the same request is repeated.
#[utoipa::path(
    put,
    path = "/v1/orders/{id}",
    operation_id = "place_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    request_body = NewOrder,
    responses(
        (status = 201, body = OrderView),
        (status = 200, body = OrderView),
    ),
    extensions(("x-problems" = json!([
        Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::IdempotencyKeyReused, Kind::CapacityExceeded, Kind::NoKitchen,
        Kind::OrderEnded, Kind::NoSuchKitchen, Kind::OutOfReach, Kind::KitchenClosed, Kind::AllergenConflict,
    ]))),
)]
pub(crate) async fn place(
    method: Method,
    State(backend): State<Backend>,
    Client(client): Client,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(body): Json<NewOrder>,
) -> Result<Response, Problem> {
    if let Some(fault) = body.fault() {
        return Err(Problem::new(Kind::Invalid, fault));
    }
    check_kitchen(&client, body.kitchen.as_ref())?;
    let (row, created) = backend.orders.place(id, body, &client.holder.owner(), entry).await?;
    let status = if created { StatusCode::CREATED } else { StatusCode::OK };
    let mut response = (status, JsonBody(describe_order(&row, &backend))).into_response();
    if let Some(location) = brigade_web::locate_order(&method, row.id.as_str()) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    Ok(response)
}

/// `POST /v1/orders`: places an order whose ID is in the Idempotency-Key header.
#[utoipa::path(
    post,
    path = "/v1/orders",
    operation_id = "place_order_by_key",
    tag = "orders",
    params(("Idempotency-Key" = protocol::Id, Header, description = "Order ID, chosen by the client. Retries must use the same ID.")),
    request_body = NewOrder,
    responses(
        (status = 201, body = OrderView),
        (status = 200, body = OrderView),
    ),
    extensions(("x-problems" = json!([
        Kind::MissingIdempotencyKey, Kind::BadId, Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::IdempotencyKeyReused,
        Kind::CapacityExceeded, Kind::NoKitchen,
        Kind::OrderEnded, Kind::NoSuchKitchen, Kind::OutOfReach, Kind::KitchenClosed, Kind::AllergenConflict,
    ]))),
)]
pub(crate) async fn create(
    state: State<Backend>,
    client: Client,
    entry: Extension<AuditEntry>,
    headers: HeaderMap,
    body: Json<NewOrder>,
) -> Result<Response, Problem> {
    place(Method::POST, state, client, entry, Id(key_of(&headers)?), body).await
}

/// Query parameters `?after_revision=N&wait=SECONDS`.
#[derive(Clone, Copy, Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ShowQuery {
    /// Wait until the order's revision is greater than this.
    #[serde(default)]
    after_revision: Option<u64>,
    /// Maximum time to wait, in seconds: 0 to 60.
    #[serde(default)]
    #[param(maximum = 60)]
    wait: Option<u64>,
}

/// `GET /v1/orders/{id}`: shows an order, or waits for its next change.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}",
    operation_id = "show_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client."), ShowQuery),
    responses((status = 200, body = OrderView)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::TooManyStreams]))),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Client(client): Client,
    Id(id): Id<protocol::Id>,
    Query(query): Query<ShowQuery>,
) -> Result<JsonBody<OrderView>, Problem> {
    let wait_s = query.wait.unwrap_or(0);
    if wait_s > follow::WAIT_S_MAX {
        return Err(Problem::new(Kind::BadQuery, format!("wait must be at most {} seconds", follow::WAIT_S_MAX)));
    }
    let row = match query.after_revision {
        Some(revision) => follow::wait_for(&backend, &client, &id, revision, wait_s).await?,
        None => find(&backend, &client, &id).await?,
    };
    Ok(JsonBody(describe_order(&row, &backend)))
}

/// `POST /v1/orders/{id}/cancellation`: cancels an order.
///
/// If the ID is unknown, the request returns 404, but the cancellation is remembered for a day. If the order arrives in that time, it is
/// cancelled immediately.
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/cancellation",
    operation_id = "cancel_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    request_body(content = Option<Word>),
    responses((status = 200, body = OrderView, description = "The order was cancelled, or its kitchen was asked to cancel it.")),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::PointOfNoReturn]))),
)]
pub(crate) async fn cancel(
    State(backend): State<Backend>,
    Client(client): Client,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<JsonBody<OrderView>, Problem> {
    add_word(said, &mut entry)?;
    // An operator's early cancellation applies to every client's order, so a token for one group can't leave one.
    if client.group().is_some() {
        find(&backend, &client, &id).await?;
    }
    let row = backend.orders.cancel_for(&client.holder, &id, entry).await?;
    Ok(JsonBody(describe_order(&row, &backend)))
}

/// `DELETE /v1/orders/{id}`: cancels an order. Same as `POST /v1/orders/{id}/cancellation`.
#[utoipa::path(
    delete,
    path = "/v1/orders/{id}",
    operation_id = "withdraw_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    responses((status = 200, body = OrderView)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::PointOfNoReturn]))),
)]
pub(crate) async fn withdraw(
    state: State<Backend>,
    client: Client,
    entry: Extension<AuditEntry>,
    id: Id<protocol::Id>,
) -> Result<JsonBody<OrderView>, Problem> {
    cancel(state, client, entry, id, MaybeJson(Word::default())).await
}

/// `GET /v1/orders/{id}/history`: shows the history of an order, including why each kitchen was chosen.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/history",
    operation_id = "show_order_history",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    responses((status = 200, body = HistoryView)),
    extensions(("x-problems" = json!([Kind::UnknownOrder]))),
)]
pub(crate) async fn history(
    State(backend): State<Backend>,
    Client(client): Client,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<HistoryView>, Problem> {
    let row = find(&backend, &client, &id).await?;
    let lines = backend.store().history(&id).await?;
    Ok(JsonBody(HistoryView { items: lines.iter().map(|line| describe_revision(line, row.placed_wall)).collect() }))
}

/// `POST /v1/orders/{id}/decision`: records a decision about an order whose kitchen became unreachable after starting it.
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/decision",
    operation_id = "decide_order",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    request_body = DecisionBody,
    responses((status = 200, body = OrderView)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::OrderState]))),
)]
pub(crate) async fn decide(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(said): Json<DecisionBody>,
) -> Result<JsonBody<OrderView>, Problem> {
    add_word(Word { actor: said.actor, reason: said.reason }, &mut entry)?;
    let row = find(&backend, &operator, &id).await?;
    let row = match said.decision {
        DecisionWord::Wait => {
            backend.store().record(entry.with_detail("wait")).await?;
            row
        }
        DecisionWord::Fail => {
            let reason = if entry.reason.is_empty() { "given up by an operator" } else { &entry.reason };
            let text = format!("{reason} ({})", entry.actor);
            let failed = backend.orders.fail(&id, &text, Some(entry.with_detail("fail"))).await?;
            let (row, verdict) = failed.ok_or_else(|| unknown(&id))?;
            refuse(&row, &verdict)?;
            row
        }
    };
    Ok(JsonBody(describe_order(&row, &backend)))
}

fn refuse(row: &OrderRow, verdict: &Verdict) -> Result<(), Problem> {
    match verdict {
        Verdict::Change(_) | Verdict::Unchanged(Why::SameState) => Ok(()),
        Verdict::Unchanged(
            Why::Outdated | Why::NotAssigned | Why::Closed | Why::NotWaiting | Why::Started | Why::NotStarted,
        ) => {
            let state = row.standing.state.as_str();
            let detail = format!("order {} is {state}: you can only give up on STARTING or IN_PROGRESS orders", row.id);
            Err(Problem::new(Kind::OrderState, detail).with("order_status", state))
        }
    }
}

/// `POST /v1/quotes`: estimates when and where an order would be ready, without placing it.
#[utoipa::path(
    post,
    path = "/v1/quotes",
    operation_id = "quote_order",
    tag = "orders",
    request_body = NewOrder,
    responses((status = 200, body = PricedQuote)),
    extensions(("x-problems" = json!([
        Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::CapacityExceeded, Kind::NoKitchen, Kind::NoSuchKitchen,
        Kind::OutOfReach, Kind::KitchenClosed, Kind::AllergenConflict,
    ]))),
)]
pub(crate) async fn quote(
    State(backend): State<Backend>,
    Client(client): Client,
    Json(body): Json<NewOrder>,
) -> Result<JsonBody<PricedQuote>, Problem> {
    if let Some(fault) = body.fault() {
        return Err(Problem::new(Kind::Invalid, fault));
    }
    check_kitchen(&client, body.kitchen.as_ref())?;
    let choice = backend.routing.quote(&body).await?;
    let (mut numbers, wall) = (choice.why.numbers, backend.core.now().wall);
    // An order for later is not made before its time.
    let due_in_ms = body.ready_wall().map_or(0, |ready_wall| ready_wall.saturating_sub(wall));
    (numbers.ready_p50_ms, numbers.ready_ms) = (numbers.ready_p50_ms.max(due_in_ms), numbers.ready_ms.max(due_in_ms));
    let from_now = |ms| brigade_api::rfc3339(wall.saturating_add(ms));
    let quote = QuoteView {
        kitchen: choice.kitchen.to_string(),
        ready_in_p50_ms: numbers.ready_p50_ms,
        ready_in_p95_ms: numbers.ready_ms,
        ready_at_p50: from_now(numbers.ready_p50_ms),
        ready_at_p95: from_now(numbers.ready_ms),
        there_in_ms: numbers.ready_ms.saturating_add(numbers.travel_ms),
        in_time: numbers.late_ms == 0,
        able: choice.why.able,
    };
    Ok(JsonBody(PricedQuote { quote, total: backend.routing.price_quote(&choice.kitchen, &body.items) }))
}

/// Looks up an order. If the order belongs to another client, fails with the same 404 as if it did not exist.
pub(super) async fn find(backend: &Backend, caller: &Caller, id: &protocol::Id) -> Result<OrderRow, Problem> {
    let row = backend.store().order(id).await?.filter(|row| caller.may_see(row)).ok_or_else(|| unknown(id))?;
    if row.has_allergy() {
        backend.routing.load_details().await;
    }
    Ok(row)
}

pub(super) fn unknown(id: &protocol::Id) -> Problem {
    Problem::new(Kind::UnknownOrder, format!("there is no order {id}")).with("order", id.as_str())
}
