//! Handlers for looking up a pizza (open, packed or discarded) and for remaking or writing one off.

use axum::extract::State;

use brigade_api::kitchen::placing::RemakeBody;
use brigade_kitchen::orders::order::archive_number_key;
use brigade_kitchen::{ArchivedOrder, AuditContext, Command, Kitchen, Millis, Order, OrderId, PizzaId};

use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Id, Json, PizzaPath, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::order::{OrderView, describe_open_order};
use crate::http::views::pizza::{PizzaView, describe_discarded_pizza, describe_pizza};

/// `GET /v1/pizzas/{id}`: returns one pizza, including its location, remaining baking time and time until it burns.
#[utoipa::path(
    get,
    path = "/v1/pizzas/{id}",
    operation_id = "show_pizza",
    tag = "orders",
    params(PizzaPath, Plain),
    responses((status = 200, body = PizzaView)),
    extensions(("x-problems" = json!([Kind::UnknownPizza, Kind::Storage]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<PizzaId>,
    Query(query): Query<Plain>,
) -> Result<Answer<PizzaView>, Problem> {
    let seen = api.read(query.consistency, |kitchen, now| find_open(&caller, id, kitchen, now)).await?;
    if seen.body.is_some() {
        return Ok(seen.or(|| unknown(id))?.show_to(&caller));
    }
    api.wait_until_written(seen.index).await?;
    let archived = find_archived(&api, &caller, id)?;
    Ok(seen.map(|_| archived).or(|| unknown(id))?.show_to(&caller))
}

/// `POST /v1/pizzas/{id}/remake`: discards a bad pizza and remakes it.
///
/// Returns the replacement pizza. The replacement has a new ID, so retrying the request does not make a second one. A READY
/// order is in progress again until the replacement is packed.
#[utoipa::path(
    post,
    path = "/v1/pizzas/{id}/remake",
    operation_id = "remake_pizza",
    tag = "people",
    params(PizzaPath),
    request_body = RemakeBody,
    responses((status = 200, body = PizzaView, description = "The replacement pizza.")),
    extensions(("x-problems" = json!([Kind::UnknownPizza, Kind::NothingToRemake, Kind::OrderState, Kind::TimeLimit, Kind::Storage]))),
)]
pub(crate) async fn remake(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<PizzaId>,
    Json(body): Json<RemakeBody>,
) -> Result<Answer<PizzaView>, Problem> {
    let asked = sign_rejection(&requester, body)?;
    let (actor, reason) = (asked.actor.clone(), asked.reason.clone());
    api.write(asked, Command::RemakePizza { pizza: id, actor, reason }).await?;
    let seen = api.read_now(|kitchen, now| find_current(id, kitchen, now));
    if seen.body.is_some() {
        return seen.or(|| unknown(id));
    }
    // The order may have just been closed, so wait until it has been written to the archive.
    api.wait_until_written(seen.index).await?;
    let closed = find_closed_order(&api, id)?.and_then(|ArchivedOrder { order, pizzas }| {
        let now = order.ended_at.unwrap_or(order.placed_at);
        pizzas.iter().find(|p| p.id.item == id.item).map(|p| describe_pizza(p, now))
    });
    seen.map(|_| closed).or(|| unknown(id))
}

/// `POST /v1/pizzas/{id}/write-off`: discards a bad pizza, and removes its item from the order.
///
/// An order fails if no item is left. The request is safe to repeat.
#[utoipa::path(
    post,
    path = "/v1/pizzas/{id}/write-off",
    operation_id = "write_off_pizza",
    tag = "people",
    params(PizzaPath),
    request_body = RemakeBody,
    responses((status = 200, body = OrderView, description = "The order without the pizza.")),
    extensions(("x-problems" = json!([Kind::UnknownPizza, Kind::NothingToRemake, Kind::OrderState, Kind::TimeLimit, Kind::Storage]))),
)]
pub(crate) async fn write_off(
    State(api): State<Api>,
    caller: Caller,
    requester: Requester,
    Id(id): Id<PizzaId>,
    Json(body): Json<RemakeBody>,
) -> Result<Answer<OrderView>, Problem> {
    let asked = sign_rejection(&requester, body)?;
    let (actor, reason) = (asked.actor.clone(), asked.reason.clone());
    api.write(asked, Command::WriteOffPizza { pizza: id, actor, reason }).await?;
    let order = find_order_id(&api, &caller, id).await?;
    api.find_order_on_replica(&order, describe_open_order, |closed| api.describe_closed(closed)).await
}

fn sign_rejection(requester: &Requester, body: RemakeBody) -> Result<AuditContext, Problem> {
    if body.actor.trim().is_empty() || body.reason.trim().is_empty() {
        return Err(Problem::new(
            Kind::Invalid,
            "actor and reason must not be empty: they are recorded with the remake",
        ));
    }
    requester.audit_context(&Word { actor: Some(body.actor), reason: Some(body.reason) })
}

/// Returns the current pizza for the item that `id` belongs to, if the order is open.
fn find_current(id: PizzaId, kitchen: &Kitchen, now: Millis) -> Option<PizzaView> {
    let order = kitchen.orders().find(|o| o.number == id.order)?;
    let current = order.pizzas.get(order.find_position(id)?)?;
    kitchen.pizza(*current).map(|p| describe_pizza(p, now))
}

fn find_open(caller: &Caller, id: PizzaId, kitchen: &Kitchen, now: Millis) -> Option<PizzaView> {
    let order = find_open_order(caller, id, kitchen)?;
    kitchen.pizza(id).map(|p| describe_pizza(p, now)).or_else(|| find_discarded(id, order, now))
}

/// Returns the pizza's order if the order is open and the caller may see it.
pub(crate) fn find_open_order<'a>(caller: &Caller, id: PizzaId, kitchen: &'a Kitchen) -> Option<&'a Order> {
    let of_current = kitchen.pizza(id).and_then(|pizza| kitchen.order(&pizza.order));
    of_current.or_else(|| kitchen.orders().find(|o| o.number == id.order)).filter(|order| caller.may_see(order))
}

/// Returns the ID of the order that the pizza belongs to, if the caller may see that order. Searches both open and closed orders.
pub(crate) async fn find_order_id(api: &Api, caller: &Caller, id: PizzaId) -> Result<OrderId, Problem> {
    let find = |kitchen: &Kitchen, _| find_open_order(caller, id, kitchen).map(|order| order.id.clone());
    let seen = api.read(crate::http::extract::Consistency::Linearizable, find).await?;
    if let Some(order) = seen.body {
        return Ok(order);
    }
    api.wait_until_written(seen.index).await?;
    let visible = find_closed_order(api, id)?.filter(|archived| caller.may_see(&archived.order));
    visible.map(|archived| archived.order.id).ok_or_else(|| unknown(id))
}

/// Returns the pizza's order if the order is closed.
pub(crate) fn find_closed_order(api: &Api, id: PizzaId) -> Result<Option<ArchivedOrder>, Problem> {
    let order = api.node().archive_get(&archive_number_key(id.order)).map_err(Problem::storage)?;
    let order = order.and_then(|order| String::from_utf8(order).ok()).and_then(|order| OrderId::try_from(order).ok());
    Ok(order.map(|o| api.archived(&o)).transpose()?.flatten())
}

fn find_archived(api: &Api, caller: &Caller, id: PizzaId) -> Result<Option<PizzaView>, Problem> {
    let visible = find_closed_order(api, id)?.filter(|archived| caller.may_see(&archived.order));
    let Some(ArchivedOrder { order, pizzas }) = visible else { return Ok(None) };
    let now = order.ended_at.unwrap_or(order.placed_at);
    let current = pizzas.iter().find(|p| p.id == id).map(|p| describe_pizza(p, now));
    Ok(current.or_else(|| find_discarded(id, &order, now)))
}

fn find_discarded(id: PizzaId, order: &Order, now: Millis) -> Option<PizzaView> {
    order.discarded.iter().find(|d| d.pizza == id).map(|d| describe_discarded_pizza(d, order, now))
}

pub(crate) fn unknown(id: PizzaId) -> Problem {
    Problem::new(Kind::UnknownPizza, format!("there is no pizza {id}: see the order for the IDs of its pizzas"))
        .with("pizza", id.to_string())
}
