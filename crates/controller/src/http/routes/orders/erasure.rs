//! Erases an order's guest on request.

use axum::extract::State;

use brigade_kitchen::orders::guests::GuestChange;
use brigade_kitchen::{Command, OrderId};
use brigade_protocol::Id as IdText;

use crate::http::answer::Answer;
use crate::http::extract::{Existing, Id, MaybeJson};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::order::{OrderView, describe_open_order};

/// `POST /v1/orders/{id}/erasure`: erases the guest's name, phone number, notes and allergy from a closed order.
///
/// An order of the main backend is erased there too. A ready order must first be handed out, or be a day old.
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/erasure",
    operation_id = "erase_guest",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = Option<Word>,
    responses((status = 200, body = OrderView, description = "The order without its guest.")),
    extensions(("x-problems" = json!([
        Kind::UnknownOrder, Kind::OrderState, Kind::TimeLimit, Kind::Storage,
    ]))),
)]
pub(crate) async fn erase(
    State(api): State<Api>,
    requester: Requester,
    Id(Existing(id)): Id<Existing<OrderId>>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<OrderView>, Problem> {
    api.write(requester.audit_context(&said)?, Command::ChangeGuests(GuestChange::Erase { order: id.clone() })).await?;
    api.find_order_on_replica(&id, describe_open_order, |closed| api.describe_closed(closed)).await
}
