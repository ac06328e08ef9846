//! Erases an order's guest on request, here and in the order's kitchens.

use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json as JsonBody};

use brigade_protocol as protocol;
use brigade_types::hours::DAY_MS;

use super::find;
use crate::Backend;
use crate::api::access::requester::{Word, add_word};
use crate::api::extract::{Id, MaybeJson, Operator};
use crate::api::problems::{Kind, Problem};
use crate::api::views::{OrderView, describe_order};
use crate::kitchens::directory::Listing;
use crate::orders::order::State as OrderState;
use crate::store::{self, AuditEntry, Connection, Error, OrderRow};

/// `POST /v1/orders/{id}/erasure`: erases the guest's name, phone number, place, notes and allergy from a closed order.
///
/// Each kitchen that has had the order erases them too. A ready order must first be handed out, or be a day old.
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/erasure",
    operation_id = "erase_guest",
    tag = "orders",
    params(("id" = protocol::Id, Path, description = "Order ID, chosen by the client.")),
    request_body(content = Option<Word>),
    responses(
        (status = 202, body = OrderView, description = "A kitchen has yet to confirm. Repeat the request to learn when it has."),
        (status = 200, body = OrderView, description = "The guest is erased everywhere."),
    ),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::OrderState]))),
)]
pub(crate) async fn erase(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(mut entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<(StatusCode, JsonBody<OrderView>), Problem> {
    add_word(said, &mut entry)?;
    find(&backend, &operator, &id).await?;
    let now = backend.core.now();
    // After the retention, a request still ends the backups that have the guest.
    let was_requested = backend.store().is_erased(&id).await?;
    let row = backend.store().write(move |c| Box::pin(erase_in(c, (id, was_requested), entry, now.wall))).await?;
    if !row.amendment.is_erased {
        let state = row.standing.state.as_str();
        let detail = format!(
            "order {} is {state}, so its guest is still needed: wait until it is handed out or cancelled",
            row.id
        );
        return Err(Problem::new(Kind::OrderState, detail).with("order_status", state));
    }
    backend.kitchens.refresh().await?;
    let owes = |kitchen: Listing<'_>| kitchen.row.erasures.pending.contains(&row.id);
    let is_pending = backend.kitchens.directory().list(backend.options(), now).any(owes);
    Ok((if is_pending { StatusCode::ACCEPTED } else { StatusCode::OK }, JsonBody(describe_order(&row, &backend))))
}

async fn erase_in(
    connection: &mut Connection,
    (id, was_requested): (protocol::Id, bool),
    entry: AuditEntry,
    wall: u64,
) -> Result<OrderRow, Error> {
    let mut row = store::lock_order(connection, &id).await?.ok_or(Error::Contention)?;
    // Some kitchens never record a hand-out.
    let is_waiting = row.standing.state == OrderState::Ready && wall < row.changed_wall + DAY_MS;
    let needs_guest = row.standing.state.is_open() || (is_waiting && !row.amendment.is_erased);
    let is_repeated = was_requested && row.amendment.is_erased;
    if !needs_guest && !is_repeated {
        store::erase_on_request(connection, &mut row, (&entry.actor, None), wall).await?;
        store::add_audit(connection, &AuditEntry { reason: String::new(), ..entry }).await?;
    }
    Ok(row)
}
