//! Handlers for looking back at one order: finding it by its number, and its timeline.

use axum::extract::State;

use brigade_api::kitchen::timeline::OrderTimeline;
use brigade_host::clock::wall_ms;
use brigade_kitchen::OrderId;
use brigade_protocol::Id as IdText;
use brigade_report::{build_timeline, build_timeline_without_guest, find_by_number};

use super::unknown;
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Existing, Id, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::routes::reports::report::DayQuery;
use crate::http::state::Api;
use crate::http::views::Items;
use crate::http::views::order::{OrderView, describe_open_order};

/// Maximum number of orders with one number. A shop may give all its orders the same.
const FOUND_MAX: usize = 20;

/// `GET /v1/orders/{id}/timeline`: lists an order's steps, waits, verdicts, decisions and interruptions.
#[utoipa::path(
    get,
    path = "/v1/orders/{id}/timeline",
    operation_id = "show_order_timeline",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client."), Plain),
    responses((status = 200, body = OrderTimeline)),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::Storage, Kind::TimeLimit]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    Id(Existing(id)): Id<Existing<OrderId>>,
    Query(query): Query<Plain>,
) -> Result<Answer<OrderTimeline>, Problem> {
    let build = if caller.sees_guests() { build_timeline } else { build_timeline_without_guest };
    let read = || {
        let id = id.clone();
        api.read_past(query.consistency, move |source| build(source, &id, wall_ms()))
    };
    let answer = read().await?;
    // An order that is being closed leaves the state shortly before it reaches the archive. The second read waits for that.
    if answer.body.is_some() { answer } else { read().await? }.or(|| unknown(&id))
}

/// `GET /v1/order-numbers/{id}`: finds the orders that had a number on a business day.
///
/// The number is the one that staff call out: the shop's `display_number`, or else the `daily_number`. If no order is called by this number,
/// the order with that `daily_number` is returned. The list has at most 20 orders, and may be empty.
#[utoipa::path(
    get,
    path = "/v1/order-numbers/{id}",
    operation_id = "find_orders_by_number",
    tag = "orders",
    params(("id" = u32, Path, description = "The number.", maximum = 4_294_967_295u32, example = 22), DayQuery),
    responses((status = 200, body = Items<OrderView>)),
    extensions(("x-problems" = json!([Kind::Storage, Kind::TimeLimit]))),
)]
pub(crate) async fn find(
    State(api): State<Api>,
    caller: Caller,
    Id(number): Id<u32>,
    Query(query): Query<DayQuery>,
) -> Result<Answer<Items<OrderView>>, Problem> {
    let day = query.to_period(&api)?;
    let found = api.read_past(query.consistency, move |source| find_by_number(source, &day, number)).await?;
    let mut items = Vec::new();
    for id in found.body.iter().take(FOUND_MAX) {
        items
            .push(api.find_order_on_replica(id, describe_open_order, |closed| api.describe_closed(closed)).await?.body);
    }
    Ok(found.map(|_| Items { items }).show_to(&caller))
}
