//! The exchange endpoint for kitchens in pull mode.

use axum::Extension;
use axum::Json as JsonBody;
use axum::extract::State;
use serde::Deserialize;
use utoipa::IntoParams;

use crate::access::Caller;
use crate::store::{Holder, Role};
use crate::{Backend, Waiting};
use brigade_protocol as protocol;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};
use brigade_web::StayConnected;
use brigade_web::budget::Share;

use crate::api::access::guard::check_again;
use crate::api::extract::{Id, Json, Query, forbidden};
use crate::api::problems::{Kind, Problem};

/// Query parameter `?wait_ms=N`.
#[derive(Clone, Copy, Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ExchangeQuery {
    /// Maximum time to wait for instructions, in milliseconds. The backend waits at most 30000 ms, or less if the lease is short.
    #[serde(default)]
    wait_ms: u64,
}

/// `POST /v1/kitchens/{id}/exchange`: exchanges messages with a kitchen. Requires that kitchen's token. See docs/orders/exchange.md.
#[utoipa::path(
    post,
    path = "/v1/kitchens/{id}/exchange",
    operation_id = "exchange",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID."), ExchangeQuery),
    request_body = ExchangeRequest,
    responses((status = 200, body = ExchangeAnswer, description = "The backend's answer. See docs/orders/exchange.md.")),
    extensions(("x-problems" = json!([Kind::UnknownKitchen]))),
)]
pub(crate) async fn exchange(
    State(backend): State<Backend>,
    caller: Caller,
    Id(kitchen): Id<protocol::Id>,
    Query(query): Query<ExchangeQuery>,
    Extension(share): Extension<Share>,
    Json(request): Json<ExchangeRequest>,
) -> Result<(Extension<StayConnected>, JsonBody<ExchangeAnswer>), Problem> {
    refuse_others(&caller.holder, &kitchen)?;
    let place = backend.limits.exchanges.take(caller.key());
    let waiting = if place.is_some() { Waiting::UpTo(query.wait_ms) } else { Waiting::No };
    let _share = (backend.exchange.limit_wait_ms(&request, waiting) == 0).then_some(share);
    let answer = backend.exchange.exchange(&kitchen, &request, waiting).await?;
    check_again(&backend, &caller).await?;
    Ok((Extension(StayConnected::default()), JsonBody(answer)))
}

pub(crate) fn refuse_others(caller: &Holder, kitchen: &protocol::Id) -> Result<(), Problem> {
    match caller.role {
        Role::Kitchen if caller.name == kitchen.as_str() => Ok(()),
        Role::Kitchen | Role::Client | Role::Operator => Err(forbidden(caller, &format!("kitchen {kitchen}"))),
    }
}
