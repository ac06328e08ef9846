//! Handler for an order's history.

use axum::extract::State;

use brigade_kitchen::OrderId;
use brigade_protocol::Id as IdText;

use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Id, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::views::history::{HistoryView, describe_archived_history, describe_open_history};

/// `GET /v1/orders/{id}/history`: returns the attempts and inspection results for each pizza of an order.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/history",
    operation_id = "show_order_history",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client."), Plain),
    responses((status = 200, body = HistoryView)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<OrderId>,
    Query(query): Query<Plain>,
) -> Result<Answer<HistoryView>, Problem> {
    let open = |order: &_, kitchen: &_, _| describe_open_history(order, kitchen);
    api.find(&caller, query.consistency, &id, open, describe_archived_history).await
}
