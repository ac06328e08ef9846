//! Handlers for placing, fetching and cancelling orders. See also `list`, `history` and `collection`.

pub(crate) mod changes;
pub(crate) mod collection;
pub(crate) mod erasure;
pub(crate) mod guest;
pub(crate) mod history;
pub(crate) mod index;
pub(crate) mod labels;
pub(crate) mod list;
pub(crate) mod photos;
pub(crate) mod pizzas;
pub(crate) mod quotes;
pub(crate) mod timeline;

use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};

use brigade_api::allergy::check_fields;
use brigade_kitchen::dish::Price;
use brigade_kitchen::handover::Handover;
use brigade_kitchen::orders::order::archive_key;
use brigade_kitchen::state::rows::decode;
use brigade_kitchen::{
    ArchivedOrder, AuditContext, Command, Item, Kitchen, Millis, NewOrder, Order, OrderId, Refusal, Reply, Ticket,
};
use brigade_protocol::Id as IdText;
use brigade_protocol::exchange::TWIN_SUFFIX;

use super::menu::allergies::sign_consent;
use crate::forecasts::Forecast;
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Existing, Id, Json, MaybeJson, Plain, Query, key_of};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::order::{OrderView, add_lines, describe_archived_order, describe_with_forecast};

pub(crate) use brigade_api::kitchen::placing::NewOrderBody;

/// Rejects an order that is too large or has conflicting fields, so that it never reaches the log.
pub(in crate::http) fn check_new_order(body: &NewOrderBody) -> Result<(), Problem> {
    if body.ready_at.is_some() && body.promise_ms.is_some() {
        return Err(Problem::new(Kind::Invalid, "ready_at and promise_ms are mutually exclusive: send only one"));
    }
    read_ticket(body)
        .check()
        .and_then(|()| read_handover(body).check())
        .map_err(|why| Problem::new(Kind::Invalid, why))?;
    check_fields(Some(&body.items), &body.avoid_by_item, &body.accepted_conflicts, None)
        .map_err(|why| Problem::new(Kind::Invalid, why))?;
    check_items(&body.items, &body.note)
}

/// A retry passes, because its order keeps its prices. An item without a price is left to the check of the items.
async fn check_total(api: &Api, id: &OrderId, items: &[Item], expected: &Price) -> Result<(), Problem> {
    let total = api.read(Consistency::Linearizable, |kitchen, _| kitchen.price_items(items)).await?.body;
    let Some(total) = total.filter(|total| total != expected) else { return Ok(()) };
    if api.find_order_on_replica(id, |_, _, _| (), |_| ()).await.is_ok() {
        return Ok(());
    }
    let detail = "the prices have changed: tell the guest the new total, then send it as expected_total";
    Err(Problem::new(Kind::PriceChanged, detail).with("total", serde_json::json!(total)))
}

fn read_handover(body: &NewOrderBody) -> Handover {
    Handover::new(body.destination, &body.table, &body.phone)
}

fn read_ticket(body: &NewOrderBody) -> Ticket {
    Ticket {
        display_number: body.display_number.clone(),
        guest_name: body.guest_name.as_str().into(),
        reference: body.reference.clone(),
    }
}

fn build_new_order(body: NewOrderBody, id: OrderId, asked: &AuditContext) -> NewOrder {
    let (ticket, ready_wall) = (read_ticket(&body), body.ready_at.map(|time| time.0));
    let handover = read_handover(&body);
    let NewOrderBody { items, note, priority, promise_ms, .. } = body;
    let allergy = body.avoid_allergens.to_allergy(&items, &body.avoid_by_item);
    let shown_conflicts = body.accepted_conflicts;
    let accepts = body.accept_allergen_conflicts || !shown_conflicts.is_empty();
    let consent = (accepts && !allergy.is_empty()).then(|| sign_consent(asked));
    NewOrder {
        id,
        items,
        note,
        priority,
        promise_ms,
        ticket,
        ready_wall,
        allergy,
        consent,
        shown_conflicts,
        handover,
        is_followed: false,
    }
}

pub(in crate::http) fn check_items(items: &[Item], note: &str) -> Result<(), Problem> {
    if !(1..=1_000).contains(&items.len()) {
        return Err(Problem::new(Kind::Invalid, format!("items has {} recipes, but must have 1 to 1000", items.len())));
    }
    brigade_kitchen::item::check_order(items, note).map_err(|why| Problem::new(Kind::Invalid, why))
}

/// `PUT /v1/orders/{id}`: places an order with a client-supplied ID.
///
/// Returns 201 if the order is new, and 200 if the same order was placed before. It is therefore safe to retry.
#[utoipa::path(
    put,
    path = "/v1/orders/{id}",
    operation_id = "place_order",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = NewOrderBody,
    responses(
        (
            status = 201,
            body = OrderView,
            description = "The order was accepted.",
            headers(("location" = String, description = "URL of the order, relative to the request.")),
        ),
        (
            status = 200,
            body = OrderView,
            description = "The order already exists.",
            headers(("location" = String, description = "URL of the order, relative to the request.")),
        ),
    ),
    extensions(("x-problems" = json!([
        Kind::UnknownRecipe, Kind::IdempotencyKeyReused, Kind::CapacityExceeded, Kind::KitchenDraining,
        Kind::TimeLimit, Kind::Storage, Kind::StorageLow,
        Kind::UnknownOption, Kind::SoldOut,
        Kind::OrderEnded, Kind::KitchenClosed, Kind::AllergenConflict, Kind::PriceChanged,
    ]))),
)]
pub(crate) async fn place(
    method: Method,
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<OrderId>,
    Json(body): Json<NewOrderBody>,
) -> Result<Response, Problem> {
    api.refuse_if_disk_nearly_full(&id)?;
    check_new_order(&body)?;
    if id.as_str().ends_with(TWIN_SUFFIX) {
        return Err(Problem::new(
            Kind::BadId,
            format!("only the backend's orders end in {TWIN_SUFFIX}: choose another ID"),
        ));
    }
    if let Some(expected) = &body.expected_total {
        Box::pin(check_total(&api, &id, &body.items, expected)).await?;
    }
    let asked = requester.context_from_headers()?;
    let new = build_new_order(body, id.clone(), &asked);
    let created = match api.write(asked, Command::PlaceOrder(new)).await? {
        Reply::Placed { created, .. } => created,
        Reply::Done | Reply::Unchanged | Reply::InCharge { .. } | Reply::Refused(_) => false,
    };
    let open = |order: &Order, kitchen: &Kitchen, now| {
        describe_with_forecast(order, kitchen, now, api.0.forecasts.get(order, kitchen, now))
    };
    let mut answer = api.find_order_on_replica(&id, open, |closed| api.describe_closed(closed)).await?;
    answer.status = if created { StatusCode::CREATED } else { StatusCode::OK };
    let mut response = answer.into_response();
    if let Some(location) = brigade_web::locate_order(&method, id.as_str()) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    Ok(response)
}

/// `POST /v1/orders`: places an order whose ID is given in the `Idempotency-Key` header.
///
/// Returns 201 if the order is new, and 200 if the same order was placed before. It is therefore safe to retry with the same key.
#[utoipa::path(
    post,
    path = "/v1/orders",
    operation_id = "place_order_by_key",
    tag = "orders",
    params(
        (
            "Idempotency-Key" = IdText,
            Header,
            description = "Order ID, chosen by the client. Retries must use the same one.",
        ),
    ),
    request_body = NewOrderBody,
    responses(
        (
            status = 201,
            body = OrderView,
            description = "The order was accepted.",
            headers(("location" = String, description = "URL of the order, relative to the request.")),
        ),
        (
            status = 200,
            body = OrderView,
            description = "The order already exists.",
            headers(("location" = String, description = "URL of the order, relative to the request.")),
        ),
    ),
    extensions(("x-problems" = json!([
        Kind::MissingIdempotencyKey, Kind::BadId, Kind::UnknownRecipe, Kind::IdempotencyKeyReused,
        Kind::CapacityExceeded, Kind::KitchenDraining, Kind::TimeLimit, Kind::Storage, Kind::StorageLow,
        Kind::UnknownOption, Kind::SoldOut,
        Kind::OrderEnded, Kind::KitchenClosed, Kind::AllergenConflict, Kind::PriceChanged,
    ]))),
)]
pub(crate) async fn create(
    state: State<Api>,
    requester: Requester,
    headers: HeaderMap,
    body: Result<Json<NewOrderBody>, Problem>,
) -> Result<Response, Problem> {
    let id = key_of(&headers, "order")?;
    place(Method::POST, state, requester, Id(id), body?).await
}

/// `GET /v1/orders/{id}`: returns one open or closed order with its pizzas.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}",
    operation_id = "show_order",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client."), Plain),
    responses((status = 200, body = OrderView)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<OrderId>,
    Query(query): Query<Plain>,
) -> Result<Answer<OrderView>, Problem> {
    let open = |order: &Order, kitchen: &Kitchen, now| {
        describe_with_forecast(order, kitchen, now, Forecast::compute(order, kitchen))
    };
    Ok(api.find(&caller, query.consistency, &id, open, |closed| api.describe_closed(closed)).await?.show_to(&caller))
}

/// `DELETE /v1/orders/{id}`: cancels an order.
///
/// This is the same as `POST /v1/orders/{id}/cancellation`.
#[utoipa::path(
    delete,
    path = "/v1/orders/{id}",
    operation_id = "withdraw_order",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = Option<Word>,
    responses((status = 200, body = OrderView, description = "The order was cancelled.")),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::PointOfNoReturn, Kind::TimeLimit, Kind::Storage]))),
)]
pub(crate) async fn withdraw(
    state: State<Api>,
    caller: Caller,
    requester: Requester,
    id: Id<Existing<OrderId>>,
    said: MaybeJson<Word>,
) -> Result<Answer<OrderView>, Problem> {
    cancel(state, caller, requester, id, said).await
}

/// `POST /v1/orders/{id}/cancellation`: cancels an open order.
///
/// If the ID is unknown, the response is 404, but the cancellation is remembered for a day. If an order with that ID is placed during this
/// time, it is cancelled immediately.
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/cancellation",
    operation_id = "cancel_order",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = Option<Word>,
    responses((status = 200, body = OrderView, description = "The order was cancelled.")),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::PointOfNoReturn, Kind::TimeLimit, Kind::Storage]))),
)]
pub(crate) async fn cancel(
    State(api): State<Api>,
    caller: Caller,
    requester: Requester,
    Id(Existing(id)): Id<Existing<OrderId>>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<OrderView>, Problem> {
    let asked = requester.audit_context(&said)?;
    let reason = if asked.reason.is_empty() { format!("cancelled by {}", asked.actor) } else { asked.reason.clone() };
    api.write(asked, Command::CancelOrder { order: id.clone(), reason }).await?;
    // Check access again. If the order did not exist at the first check, another shop may have placed one with this ID since then.
    let closed = |archived: &ArchivedOrder| caller.may_see(&archived.order).then(|| api.describe_closed(archived));
    api.find_order_on_replica(&id, |_, _, _| None, closed).await?.or(|| unknown(&id))
}

impl Api {
    /// Returns an open or archived order, read with the given consistency. An order that the caller may not see is reported as unknown.
    pub(in crate::http) async fn find<T>(
        &self,
        caller: &Caller,
        consistency: Consistency,
        id: &OrderId,
        open: impl FnOnce(&Order, &Kitchen, Millis) -> T,
        closed: impl FnOnce(&ArchivedOrder) -> T,
    ) -> Result<Answer<T>, Problem> {
        let staleness = self.read(consistency, |_, _| ()).await?.staleness;
        let open = |order: &Order, kitchen: &Kitchen, now| caller.may_see(order).then(|| open(order, kitchen, now));
        let closed = |archived: &ArchivedOrder| caller.may_see(&archived.order).then(|| closed(archived));
        let found = self.find_order_on_replica(id, open, closed).await?.or(|| unknown(id))?;
        Ok(Answer { staleness, ..found })
    }

    /// Returns an open or archived order from this replica's current state.
    pub(in crate::http) async fn find_order_on_replica<T>(
        &self,
        id: &OrderId,
        open: impl FnOnce(&Order, &Kitchen, Millis) -> T,
        closed: impl FnOnce(&ArchivedOrder) -> T,
    ) -> Result<Answer<T>, Problem> {
        let seen = self.read_now(|kitchen, now| kitchen.order(id).map(|order| open(order, kitchen, now)));
        if seen.body.is_some() {
            return seen.or(|| unknown(id));
        }
        // The order may have just been closed. In that case, wait until it has been written to the archive.
        self.wait_until_written(seen.index).await?;
        let archived = self.archived(id)?;
        seen.map(|_| archived.as_ref().map(closed)).or(|| unknown(id))
    }

    /// Rejects new orders while the disk is nearly full. If the disk filled up, this replica would stop before the open orders were
    /// finished. Retries of previously accepted orders still succeed.
    fn refuse_if_disk_nearly_full(&self, id: &OrderId) -> Result<(), Problem> {
        let space = self.node().cached_space();
        let is_known = || self.node().with_kitchen(|kitchen| kitchen.order(id).is_some());
        if !space.is_low() || is_known() || self.archived(id)?.is_some() {
            return Ok(());
        }
        let detail = "free up space on the leader's disk. The kitchen finishes accepted orders, but refuses new ones while the disk is nearly full";
        let problem = Problem::new(Kind::StorageLow, detail).retry_after(30);
        Err(problem.with("free_bytes", space.free_bytes).with("free_min_bytes", space.free_min_bytes))
    }

    /// Builds the view of a closed order. The caller must not hold the kitchen's lock.
    pub(in crate::http) fn describe_closed(&self, archived: &ArchivedOrder) -> OrderView {
        let now = self.node().now();
        self.node().with_kitchen(|kitchen| {
            add_lines(describe_archived_order(archived), &archived.order, archived.pizzas.iter(), kitchen, now)
        })
    }

    /// Returns an order from the archive.
    pub(in crate::http) fn archived(&self, id: &OrderId) -> Result<Option<ArchivedOrder>, Problem> {
        let bytes = self.node().archive_get(&archive_key(id)).map_err(Problem::storage)?;
        let Some(mut closed) = bytes.map(|bytes| decode(&bytes).map_err(Problem::storage)).transpose()? else {
            return Ok(None);
        };
        self.node().with_kitchen(|kitchen| kitchen.update_allergens(&mut closed));
        Ok(Some(closed))
    }
}

pub(in crate::http) fn unknown(id: &OrderId) -> Problem {
    Refusal::UnknownOrder { order: id.clone() }.into()
}
