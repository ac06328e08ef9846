//! Read-only handlers for quotes and explanations. A quote estimates when an order would be ready. An explanation says why a device is idle
//! or why a pizza is waiting.

use axum::extract::State;

use brigade_host::clock::wall_ms;
use brigade_kitchen::booking::{check_time, needs_working_kitchen};
use brigade_kitchen::command::PROMISE_MS_MAX;
use brigade_kitchen::schedule::forecast::Quote;
use brigade_kitchen::{DeviceId, Item, Kitchen, Millis, PizzaId, Recipe, Refusal};
use brigade_protocol::Id as IdText;

use super::pizzas::find_open_order;
use super::{NewOrderBody, check_new_order};
use crate::headline::ReplicaFacts;
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Id, Json, PizzaPath, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::state::observation::{cut_off, observe};
use crate::http::views::Items;
use crate::http::views::priced::PricedQuote;
use crate::http::views::quote::{WhyView, describe_explanation, describe_quote};

/// `POST /v1/quotes`: estimates when an order would be ready, without placing it.
///
/// If `ready_at` is set, also checks that the kitchen has capacity at that time.
#[utoipa::path(
    post,
    path = "/v1/quotes",
    operation_id = "quote_order",
    tag = "orders",
    request_body = NewOrderBody,
    responses((status = 200, body = PricedQuote)),
    extensions(("x-problems" = json!([Kind::UnknownRecipe, Kind::UnknownOption, Kind::SoldOut, Kind::CapacityExceeded, Kind::KitchenOutOfOrder, Kind::KitchenClosed]))),
)]
pub(crate) async fn quote(
    State(api): State<Api>,
    Json(body): Json<NewOrderBody>,
) -> Result<Answer<PricedQuote>, Problem> {
    check_new_order(&body)?;
    if body.promise_ms.is_some_and(|ms| ms > PROMISE_MS_MAX) {
        return Err(Problem::new(
            Kind::Invalid,
            format!("promise_ms is too long: use at most {PROMISE_MS_MAX}, which is one day"),
        ));
    }
    let replica = observe(&api, cut_off(&api).await.is_some());
    api.read(Consistency::Linearizable, |kitchen, now| quoted(&body, kitchen, &replica, now)).await?.transpose()
}

fn quoted(body: &NewOrderBody, kitchen: &Kitchen, replica: &ReplicaFacts, now: Millis) -> Result<PricedQuote, Problem> {
    let due_in_ms = body
        .ready_at
        .map(|time| check_time(time.0, wall_ms()))
        .transpose()
        .map_err(|why| Problem::new(Kind::Invalid, why))?;
    kitchen.check_item_count(&body.items)?;
    kitchen.admit_items(&body.items, &[], due_in_ms.unwrap_or(0))?;
    kitchen.check_hours(body.ready_at.map(|time| time.0), wall_ms())?;
    due_in_ms.map_or(Ok(()), |ms| kitchen.check_room(&body.items, now + ms, None))?;
    let promise_ms = due_in_ms.or(body.promise_ms).unwrap_or(kitchen.settings().promise_ms);
    let quote = kitchen.quote_items(&body.items, body.priority, Some(promise_ms));
    let is_far = due_in_ms.is_some_and(|ms| !needs_working_kitchen(ms, kitchen.is_open_at(wall_ms())));
    if !is_far && replica.is_standing_still(kitchen, wall_ms()) {
        let detail = "the devices obey no controller, so no time can be promised: see /v1/headline";
        return Err(Problem::new(Kind::KitchenOutOfOrder, detail).retry_after(30));
    }
    let quote = quote.or_else(|| is_far.then(|| estimate_by_recipes(&body.items, kitchen))).ok_or_else(|| {
        let detail = format!("the kitchen is {}: see /v1/kitchen", kitchen.status().text());
        Problem::new(Kind::KitchenOutOfOrder, detail).retry_after(30)
    })?;
    // An order for later is not made before its time.
    let delay = |ms: Millis| ms.max(due_in_ms.unwrap_or(0));
    let quote = Quote { p50_ms: delay(quote.p50_ms), p95_ms: delay(quote.p95_ms), ..quote };
    Ok(PricedQuote { quote: describe_quote(quote, promise_ms, kitchen, now), total: kitchen.price_items(&body.items) })
}

/// Returns the time that the slowest item needs on its own. It stands in for a forecast while the devices are off.
fn estimate_by_recipes(items: &[Item], kitchen: &Kitchen) -> Quote {
    let work_ms = items.iter().filter_map(|item| kitchen.recipe(&item.recipe)).map(Recipe::work_ms).max().unwrap_or(0);
    Quote { p50_ms: work_ms, p95_ms: work_ms, pizzas_ahead: 0 }
}

/// `GET /v1/devices/{id}/explanation`: explains what a device is doing, or why it is idle.
#[utoipa::path(
    get,
    path = "/v1/devices/{id}/explanation",
    operation_id = "explain_device",
    tag = "devices",
    params(("id" = IdText, Path, description = "Device ID."), Plain),
    responses((status = 200, body = Items<WhyView>)),
    extensions(("x-problems" = json!([Kind::UnknownDevice]))),
)]
pub(crate) async fn explain_device(
    State(api): State<Api>,
    Id(id): Id<DeviceId>,
    Query(query): Query<Plain>,
) -> Result<Answer<Items<WhyView>>, Problem> {
    let read = api.read(query.consistency, |kitchen, _| kitchen.explain_device(&id));
    let answer = read.await?.or(|| Refusal::UnknownDevice { device: id.clone() }.into())?;
    Ok(answer.map(|all| Items { items: all.into_iter().map(describe_explanation).collect() }))
}

/// `GET /v1/pizzas/{id}/explanation`: explains what a pizza in an open order is waiting for.
#[utoipa::path(
    get,
    path = "/v1/pizzas/{id}/explanation",
    operation_id = "explain_pizza",
    tag = "orders",
    params(PizzaPath, Plain),
    responses((status = 200, body = Items<WhyView>)),
    extensions(("x-problems" = json!([Kind::UnknownPizza]))),
)]
pub(crate) async fn explain_pizza(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<PizzaId>,
    Query(query): Query<Plain>,
) -> Result<Answer<Items<WhyView>>, Problem> {
    let read = api.read(query.consistency, |kitchen, _| {
        find_open_order(&caller, id, kitchen).and_then(|_| kitchen.explain_pizza(id))
    });
    let unknown =
        || Problem::new(Kind::UnknownPizza, format!("no open order contains pizza {id}")).with("pizza", id.to_string());
    let answer = read.await?.or(unknown)?;
    Ok(answer.map(|why| Items { items: vec![describe_explanation(why)] }))
}
