//! The handler for the hand-out of an order.

use std::collections::BTreeSet;

use axum::extract::State;
use serde::Deserialize;
use utoipa::ToSchema;

use brigade_kitchen::orders::doubts::Confirmation;
use brigade_kitchen::{Command, OrderChange, OrderId};
use brigade_protocol::Id as IdText;

use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Existing, Id, MaybeJson};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::order::{OrderView, describe_open_order};

/// The confirmations of the person who hands an order out. The audit log records them with that person's name.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(examples(json!({ "actor": "ann" })))]
pub(crate) struct HandOutBody {
    /// Your name.
    #[schema(max_length = 100)]
    actor: Option<String>,
    /// Reason for the request.
    #[schema(max_length = 200)]
    reason: Option<String>,
    /// The order's `unread_notes`, once a person has read them beside the dishes' allergens. Requires rules version 12.
    #[schema(value_type = Vec<String>)]
    read_notes: BTreeSet<String>,
    /// True once a person has asked the guest of a restored order about allergies. Requires rules version 12.
    allergy_asked: bool,
}

/// `POST /v1/orders/{id}/collection`: marks a ready order as collected by the customer.
///
/// The request fails while the order has `doubts`. The body settles `note_unread` and `any_allergy`. The others have an incident.
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/collection",
    operation_id = "collect_order",
    tag = "orders",
    params(("id" = IdText, Path, description = "Order ID, chosen by the client.")),
    request_body = Option<HandOutBody>,
    responses((status = 200, body = OrderView, description = "The order was collected.")),
    extensions(("x-problems" = json!([Kind::UnknownOrder, Kind::NotReady, Kind::OrderState, Kind::AllergenConflict, Kind::RulesTooOld, Kind::TimeLimit, Kind::Storage]))),
)]
pub(crate) async fn collect(
    State(api): State<Api>,
    caller: Caller,
    requester: Requester,
    Id(Existing(id)): Id<Existing<OrderId>>,
    MaybeJson(body): MaybeJson<HandOutBody>,
) -> Result<Answer<OrderView>, Problem> {
    let HandOutBody { actor, reason, read_notes: words, allergy_asked: has_asked } = body;
    let asked = requester.audit_context(&Word { actor, reason })?;
    if has_asked || !words.is_empty() {
        if matches!(caller, Caller::HeadOffice { .. }) {
            return Err(Problem::new(Kind::Forbidden, "only a person in the kitchen can confirm that"));
        }
        let change = OrderChange::Confirm(Confirmation { words, has_asked });
        api.write(asked.clone(), Command::ChangeOrder { order: id.clone(), change }).await?;
    }
    api.write(asked, Command::CollectOrder { order: id.clone() }).await?;
    api.find_order_on_replica(&id, describe_open_order, |closed| api.describe_closed(closed)).await
}
