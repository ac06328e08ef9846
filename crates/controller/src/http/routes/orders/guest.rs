//! Issues guest links, and shows guests the progress of their orders. The links are defined in `brigade_web::guest`.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::response::IntoResponse;

use brigade_api::fields::Extensible;
use brigade_host::clock::wall_ms;
use brigade_kitchen::orders::doubts::Doubt;
use brigade_kitchen::people::incident;
use brigade_kitchen::{ArchivedOrder, Kitchen, Millis, Order, OrderId, OrderStatus};
use brigade_protocol::Id as IdText;
use brigade_protocol::exchange::Step;
use brigade_web::guest::{GuestLink, GuestQuery, GuestView, LinkQuery, Signer, Stage, Subject, has_link_ended};
use brigade_web::ticket::GuestTicket;

use super::unknown;
use crate::forecasts::find_step;
use crate::http::access::{Caller, Mode};
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Id, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::state::observation::cut_off;
use crate::http::state::peers;
use crate::http::views::order::{OrderView, describe_open_order};
use crate::http::views::time::rfc3339;
use crate::names::{find_number, name_recipe};

/// `GET /v1/orders/{id}/guest-link`: returns a link that lets the guest track this order.
///
/// The link grants no other access. It works on any replica while your token is valid, and until a day after the hand-out.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/guest-link",
    operation_id = "issue_guest_link",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client."), LinkQuery),
    responses((status = 200, body = GuestLink)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage, Kind::NoQuorum, Kind::Stopping]))),
)]
pub(crate) async fn issue_link(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<OrderId>,
    Query(query): Query<LinkQuery>,
) -> Result<Answer<GuestLink>, Problem> {
    let found = api.find(&caller, Consistency::Linearizable, &id, |o, _, _| o.placed_wall, |a| a.order.placed_wall);
    let found = found.await?;
    let signer_id = match &caller {
        Caller::Holder { token, .. } => token.as_str(),
        Caller::Unrestricted | Caller::Unknown | Caller::Configured | Caller::HeadOffice { .. } => "",
    };
    let signer = find_signer(&api, signer_id).ok_or_else(|| unknown(&id))?;
    let query = query.or_base(api.read_stored().site.guest_url.as_deref());
    let link = signer.issue_link(Subject { id: id.as_str(), placed_wall: found.body }, &query)?;
    Ok(found.map(|_| link))
}

/// `GET /guest/{id}`: shows the progress and the ticket of an order to the holder of its guest link.
///
/// An invalid key gets the same response as an unknown order.
#[utoipa::path(
    get,
    path = "/guest/{id}",
    operation_id = "show_order_to_guest",
    tag = "orders",
    security(()),
    params(("id" = IdText, Path, description = "Order ID, chosen by the client."), GuestQuery),
    responses((status = 200, body = GuestTicket)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage, Kind::NoLeader, Kind::Stopping]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    headers: HeaderMap,
    Id(id): Id<OrderId>,
    Query(query): Query<GuestQuery>,
) -> Result<impl IntoResponse, Problem> {
    if cut_off(&api).await.is_some() {
        return Err(Problem::new(Kind::NoLeader, "this replica is cut off: try again, or use another replica"));
    }
    let signer = find_signer(&api, query.signer_id()).ok_or_else(|| unknown(&id))?;
    let is_signed =
        |order: &Order| signer.has_signed(Subject { id: id.as_str(), placed_wall: order.placed_wall }, &query);
    let cluster = &api.sources().cluster;
    let replicas = list_replicas(&api, &headers);
    let complete = |order: &Order, progress: GuestView, ticket: OrderView| {
        let kitchen = api.read_stored().site.title.clone().unwrap_or_else(|| cluster.kitchen.clone());
        let progress = GuestView { kitchen, replicas: replicas.clone(), ..progress };
        let allergy = ticket.allergy.and_then(Extensible::into_known);
        let conflicts = allergy.filter(|_| order.awaits_hand_out()).into_iter().flat_map(|own| own.conflicts);
        GuestTicket::new(progress, order.list_items(), ticket.lines, &order.note, &order.allergy)
            .with_allergens(ticket.item_allergens, conflicts)
    };
    let open = |order: &Order, kitchen: &Kitchen, now| {
        is_signed(order).then(|| {
            let progress = GuestView { expected_at: expect(&api, order, kitchen, now), ..view(order, kitchen) };
            complete(order, progress, describe_open_order(order, kitchen, now))
        })
    };
    let closed = |closed @ ArchivedOrder { order, .. }: &ArchivedOrder| {
        let ended_wall = order.collected.map(|(_, wall)| wall).or(order.ended_wall).unwrap_or(order.placed_wall);
        (is_signed(order) && !has_link_ended(ended_wall, api.node().agreed_wall_ms())).then(|| {
            // A guest who has been served must see a correction too.
            let mut corrected = closed.clone();
            api.node().with_kitchen(|kitchen| kitchen.add_present_allergens(&mut corrected));
            let now = api.node().now();
            let progress = api.node().with_kitchen(|kitchen| {
                let is_doubted = kitchen.list_doubts(order, &closed.pizzas, now).iter().any(Doubt::is_about_food);
                let progress = view(order, kitchen);
                GuestView { stage: if is_doubted { Stage::Packing } else { progress.stage }, ..progress }
            });
            complete(order, progress, api.describe_closed(&corrected))
        })
    };
    let ticket = api.find_order_on_replica(&id, open, closed).await?.or(|| unknown(&id))?.body;
    Ok(([(header::CACHE_CONTROL, "no-store")], Json(ticket)))
}

/// Returns a signer for guest links, based on the token with this ID. Returns None if the token is unknown or has expired. When tokens are
/// not required, links are signed without a secret, because anyone can read any order anyway.
fn find_signer(api: &Api, id: &str) -> Option<Signer> {
    let access = &api.sources().access;
    let hash = match (access.mode, id) {
        (Mode::Open, _) => return Some(Signer::default()),
        (Mode::Tokens, "") => access.admin.clone()?,
        (Mode::Tokens, _) => api.node().with_kitchen(|kitchen| {
            let token = kitchen.token(&id.parse().ok()?)?;
            let is_valid = !token.is_suspended && token.ends_wall().is_none_or(|ends| wall_ms() < ends);
            is_valid.then(|| token.new.hash.clone())
        })?,
    };
    Some(Signer { id: id.to_owned(), hash: hash.into() })
}

/// Returns the addresses of the cluster's members, but only if the guest connected directly to a member. The addresses are not revealed to
/// guests who connect through a proxy.
fn list_replicas(api: &Api, headers: &HeaderMap) -> Vec<String> {
    let addresses = peers::addresses(api);
    let is_direct = headers.get(header::HOST).is_some_and(|host| addresses.iter().any(|address| host == address));
    if is_direct { addresses } else { Vec::new() }
}

fn expect(api: &Api, order: &Order, kitchen: &Kitchen, now: Millis) -> Option<String> {
    let forecast = api.0.forecasts.get(order, kitchen, now).map(|times| times.to_wall(kitchen, now).0);
    forecast.max(order.ready_wall).map(rfc3339)
}

fn view(order: &Order, kitchen: &Kitchen) -> GuestView {
    GuestView {
        kitchen: String::new(),
        display_number: find_number(&incident::Subject::of(order, None)).unwrap_or_default(),
        stage: find_stage(order, kitchen),
        failure: None,
        pizzas: order.list_items().iter().map(|item| name_recipe(&item.recipe, kitchen)).collect(),
        expected_at: None,
        replicas: Vec::new(),
    }
}

fn find_stage(order: &Order, kitchen: &Kitchen) -> Stage {
    match order.status {
        OrderStatus::Accepted => Stage::Accepted,
        OrderStatus::InProgress => match find_step(order, kitchen) {
            Some(Step::Baking) => Stage::Baking,
            Some(Step::Packing) => Stage::Packing,
            Some(Step::Preparing) | None => Stage::Preparing,
        },
        OrderStatus::Ready => Stage::Ready,
        OrderStatus::Collected => Stage::Collected,
        // An order that was returned to the backend may still be made by another kitchen, so show it to the guest as accepted.
        OrderStatus::Returned => Stage::Accepted,
        OrderStatus::Cancelled | OrderStatus::Failed => Stage::Cancelled,
    }
}
