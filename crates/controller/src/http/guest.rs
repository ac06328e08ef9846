//! Issues links for guests, and shows a guest the progress of their order. `brigade_web::guest` defines the links.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::IntoResponse;

use brigade_kitchen::{ArchivedOrder, Kitchen, Millis, Order, OrderId, OrderStatus, PizzaState};
use brigade_net::clock::wall_ms;
use brigade_protocol::Id as IdText;
use brigade_web::guest::{GuestLink, GuestQuery, GuestView, LinkQuery, Signer, Stage, Subject};

use super::access::{Caller, Mode};
use super::answer::Answer;
use super::extract::{Consistency, Id, Query};
use super::orders::unknown;
use super::problems::{Kind, Problem};
use super::views::question::name_recipe;
use super::views::time::{rfc3339, wall_ms_of};
use super::{Api, health, origin};

/// `GET /v1/orders/{id}/guest-link`: returns a link that shows the guest this order's progress.
///
/// The link gives no other access. It works at every replica, for as long as your token is valid.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/guest-link",
    operation_id = "issue_guest_link",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client."), LinkQuery),
    responses((status = 200, body = GuestLink)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage, Kind::NoQuorum, Kind::Stopping]))),
)]
pub async fn issue_link(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<OrderId>,
    Query(query): Query<LinkQuery>,
) -> Result<Answer<GuestLink>, Problem> {
    let found = api.find(&caller, Consistency::Linearizable, &id, |o, _, _| o.placed_wall, |a| a.order.placed_wall);
    let found = found.await?;
    let signer_id = match &caller {
        Caller::Holder { token, .. } => token.as_str(),
        Caller::Unrestricted | Caller::Unknown | Caller::Configured => "",
    };
    let signer = find_signer(&api, signer_id).ok_or_else(|| unknown(&id))?;
    let link = signer.issue_link(Subject { id: id.as_str(), placed_wall: found.body }, &query)?;
    Ok(found.map(|_| link))
}

/// `GET /guest/{id}`: shows the progress of an order to the holder of its guest link.
///
/// An invalid key gets the same response as an unknown order.
#[utoipa::path(
    get,
    path = "/guest/{id}",
    operation_id = "show_order_to_guest",
    tag = "orders",
    security(()),
    params(("id" = IdText, Path, description = "Order ID, chosen by the client."), GuestQuery),
    responses((status = 200, body = GuestView)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage, Kind::NoLeader, Kind::Stopping]))),
)]
pub async fn show(
    State(api): State<Api>,
    headers: HeaderMap,
    Id(id): Id<OrderId>,
    Query(query): Query<GuestQuery>,
) -> Result<impl IntoResponse, Problem> {
    if health::cut_off(&api).await.is_some() {
        return Err(Problem::new(Kind::NoLeader, "this replica is cut off: try again, or use another replica"));
    }
    let signer = find_signer(&api, query.signer_id()).ok_or_else(|| unknown(&id))?;
    let is_signed =
        |order: &Order| signer.has_signed(Subject { id: id.as_str(), placed_wall: order.placed_wall }, &query);
    let open = |order: &Order, kitchen: &Kitchen, now| {
        is_signed(order).then(|| GuestView { expected_at: expect(&api, order, kitchen, now), ..view(order, kitchen) })
    };
    let closed = |ArchivedOrder { order, .. }: &ArchivedOrder| {
        is_signed(order).then(|| api.node().with_kitchen(|kitchen| view(order, kitchen)))
    };
    let view = api.find_here(&id, open, closed).await?.or(|| unknown(&id))?.body;
    let cluster = &api.sources().cluster;
    let kitchen = cluster.site.title.as_ref().unwrap_or(&cluster.kitchen).clone();
    Ok((
        [(header::CACHE_CONTROL, "no-store")],
        Json(GuestView { kitchen, replicas: list_replicas(&api, &headers), ..view }),
    ))
}

/// Returns the unexpired token with this ID. If the API is open, anyone can read every order, so the key needs no secret.
fn find_signer(api: &Api, id: &str) -> Option<Signer> {
    let access = &api.sources().access;
    let hash = match (access.mode, id) {
        (Mode::Open, _) => return Some(Signer::default()),
        (Mode::Tokens, "") => access.admin.clone()?,
        (Mode::Tokens, _) => api.node().with_kitchen(|kitchen| {
            let token = kitchen.token(&id.parse().ok()?)?;
            token.ends_wall().is_none_or(|ends| wall_ms() < ends).then(|| token.new.hash.clone())
        })?,
    };
    Some(Signer { id: id.to_owned(), hash: hash.into() })
}

/// Returns the members' addresses only to a guest who already uses one of them. Behind a proxy, they stay private.
fn list_replicas(api: &Api, headers: &HeaderMap) -> Vec<String> {
    let addresses = origin::addresses(api);
    let is_direct = headers.get(header::HOST).is_some_and(|host| addresses.iter().any(|address| host == address));
    if is_direct { addresses } else { Vec::new() }
}

fn expect(api: &Api, order: &Order, kitchen: &Kitchen, now: Millis) -> Option<String> {
    let forecast = api.0.forecasts.get(order, kitchen, now).map(|times| wall_ms_of(times.p50_at.max(now), kitchen));
    forecast.max(order.ready_wall).map(rfc3339)
}

fn view(order: &Order, kitchen: &Kitchen) -> GuestView {
    GuestView {
        kitchen: String::new(),
        display_number: order.ticket.display_number.clone(),
        stage: find_stage(order, kitchen),
        pizzas: order.items.iter().map(|item| name_recipe(&item.recipe, kitchen)).collect(),
        expected_at: None,
        replicas: Vec::new(),
    }
}

fn find_stage(order: &Order, kitchen: &Kitchen) -> Stage {
    let states = || order.pizzas.iter().filter_map(|id| kitchen.pizza(*id)).map(|pizza| pizza.state);
    let is_in_oven = |state| matches!(state, PizzaState::Loading | PizzaState::Baking | PizzaState::Baked);
    let is_raw = |state| matches!(state, PizzaState::Queued | PizzaState::Prepping | PizzaState::Prepped);
    match order.status {
        OrderStatus::Accepted => Stage::Accepted,
        OrderStatus::InProgress if states().any(is_in_oven) => Stage::Baking,
        OrderStatus::InProgress if states().any(is_raw) => Stage::Preparing,
        OrderStatus::InProgress => Stage::Packing,
        OrderStatus::Ready => Stage::Ready,
        OrderStatus::Collected => Stage::Collected,
        // Another kitchen may make a returned order.
        OrderStatus::Returned => Stage::Accepted,
        OrderStatus::Cancelled | OrderStatus::Failed => Stage::Cancelled,
    }
}
