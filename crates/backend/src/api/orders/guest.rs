//! Issues links for guests, and shows a guest the progress of their order. The link format is defined in `brigade_web::guest`.

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;
use tokio::sync::Semaphore;

use brigade_api::kitchen::order::{ItemAllergens, LineView};
use brigade_api::rfc3339;
use brigade_protocol as protocol;
use brigade_protocol::exchange::Step;
use brigade_protocol::ids::OptionId;
use brigade_protocol::offer::OptionOffer;
use brigade_web::guest::{GuestLink, GuestQuery, GuestView, LinkQuery, Stage, Subject, has_link_ended};
use brigade_web::ticket::GuestTicket;

use super::{find, unknown};
use crate::Backend;
use crate::api::extract::{Client, Id, Query};
use crate::api::problems::{Kind, Problem};
use crate::kitchens::directory::Listing;
use crate::kitchens::statements::state_unknown;
use crate::orders::order::State as Status;
use crate::store::OrderRow;

/// Limits concurrent reads by guests, who have no token and so are not subject to the per-token rate limit. Allowing only two reads at a
/// time leaves the other database connections free for orders.
static READS: Semaphore = Semaphore::const_new(2);

/// `GET /v1/orders/{id}/guest-link`: returns a link that the guest can use to track this order.
///
/// The link grants no other access. It works while your token is valid, and until a day after the hand-out.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/guest-link",
    operation_id = "issue_guest_link",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client."), LinkQuery),
    responses((status = 200, body = GuestLink)),
    extensions(("x-problems" = json!([Kind::UnknownOrder]))),
)]
pub(crate) async fn issue_link(
    State(backend): State<Backend>,
    Client(client): Client,
    Id(id): Id<protocol::Id>,
    Query(query): Query<LinkQuery>,
) -> Result<Json<GuestLink>, Problem> {
    let row = find(&backend, &client, &id).await?;
    let weak =
        || Problem::new(Kind::Forbidden, "operator_token is too short to sign links: use at least 32 characters");
    let signer = backend.tokens.find_signer(&client.key()).await?.ok_or_else(weak)?;
    Ok(Json(signer.issue_link(subject(&row), &query)?))
}

/// `GET /guest/{id}`: shows the progress and the ticket of an order to anyone who has its guest link.
///
/// An invalid key gets the same response as an unknown order.
#[utoipa::path(
    get,
    path = "/guest/{id}",
    operation_id = "show_order_to_guest",
    tag = "orders",
    security(()),
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client."), GuestQuery),
    responses((status = 200, body = GuestTicket)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage]))),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Id(id): Id<protocol::Id>,
    Query(query): Query<GuestQuery>,
) -> Result<impl IntoResponse, Problem> {
    let _permit = READS.acquire().await.expect("the semaphore is never closed");
    let signer = backend.tokens.find_signer(query.signer_id()).await?.ok_or_else(|| unknown(&id))?;
    let row = backend.store().order(&id).await?.filter(|row| signer.has_signed(subject(row), &query));
    let has_ended =
        |row: &OrderRow| !row.standing.state.is_open() && has_link_ended(row.changed_wall, backend.core.now().wall);
    let row = row.filter(|row| !has_ended(row)).ok_or_else(|| unknown(&id))?;
    backend.routing.load_details().await;
    Ok(([(header::CACHE_CONTROL, "no-store")], Json(view(&backend, &row))))
}

fn subject(row: &OrderRow) -> Subject<'_> {
    Subject { id: row.id.as_str(), placed_wall: row.placed_wall }
}

fn view(backend: &Backend, row: &OrderRow) -> GuestTicket {
    let forecast = backend.routing.forecast(row);
    // Hide the requested time once it has passed, because it would mislead the guest.
    let requested =
        row.body.ready_wall().filter(|wall| row.standing.state.is_open() && *wall > backend.core.now().wall);
    let directory = backend.kitchens.directory();
    let kitchen =
        row.standing.kitchen.as_ref().and_then(|id| directory.find(id, backend.options(), backend.core.now()));
    let lines: Vec<LineView> = row.body.items.iter().map(|item| describe_line(item, kitchen)).collect();
    let progress = GuestView {
        kitchen: kitchen.map(|kitchen| kitchen.name().to_owned()).unwrap_or_default(),
        display_number: row.find_called_number().unwrap_or_default(),
        stage: match row.standing.state {
            Status::Waiting | Status::Assigned | Status::Accepted | Status::Starting => Stage::Accepted,
            Status::InProgress => match forecast.step {
                Some(Step::Baking) => Stage::Baking,
                Some(Step::Packing) => Stage::Packing,
                Some(Step::Preparing) | None => Stage::Preparing,
            },
            Status::Ready => Stage::Ready,
            Status::Collected => Stage::Collected,
            Status::Cancelled | Status::Failed => Stage::Cancelled,
        },
        failure: row.failure,
        pizzas: lines.iter().map(|line| line.title.clone()).collect(),
        expected_at: forecast.p50_wall.max(requested).map(rfc3339),
        replicas: Vec::new(),
    };
    let allergy = row.to_confirmed_allergy();
    let describe = |(item, avoided)| {
        ItemAllergens::new(kitchen.map(|own| own.state_item(item).unknown).unwrap_or_default(), avoided)
    };
    let item_allergens = row.body.items.iter().zip(allergy.list_avoided(&row.body.items)).map(describe).collect();
    let waiting = kitchen.filter(|_| row.standing.awaits_hand_out());
    let conflicts = waiting.into_iter().flat_map(|kitchen| kitchen.list_open_conflicts(&row.body.items, &allergy));
    GuestTicket::new(progress, row.body.items.clone(), lines, &row.body.note, &allergy)
        .with_allergens(item_allergens, conflicts)
}

fn describe_line(item: &protocol::Item, kitchen: Option<Listing<'_>>) -> LineView {
    let offer = kitchen.and_then(|kitchen| kitchen.report.menu.get(&protocol::Id::from(&item.recipe)));
    let name = |id: &OptionId, extra: Option<&OptionOffer>| {
        extra.map(|extra| extra.title.clone()).filter(|title| !title.is_empty()).unwrap_or(id.to_string())
    };
    let name_size = |id| name(id, offer.and_then(|offer| offer.sizes.get(id)));
    let name_option = |id| name(id, offer.and_then(|offer| offer.options.get(id)));
    let line = LineView {
        title: offer
            .map(|offer| offer.title.clone())
            .filter(|title| !title.is_empty())
            .unwrap_or(item.recipe.to_string()),
        side: offer.is_some_and(|offer| !offer.kind.is_pizza()),
        size: item.size.as_ref().map(name_size).unwrap_or_default(),
        options: item.options.iter().map(|choice| name_option(&choice.id)).collect(),
        ..LineView::default()
    };
    line.with_allergens(kitchen.map_or_else(state_unknown, |kitchen| kitchen.state_item(item)))
}
