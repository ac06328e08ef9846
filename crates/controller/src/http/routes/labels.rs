//! Serves pizza box labels, which are rendered by the `label` crate.

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tokio::sync::Semaphore;
use utoipa::{IntoParams, ToSchema};

use crate::label::Label;
use brigade_kitchen::{ArchivedOrder, Kitchen, Order, Pizza, PizzaId};

use super::pizzas::{find_closed_order, find_open_order, unknown};
use crate::http::access::Caller;
use crate::http::extract::{Consistency, Id, PizzaPath, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::names::{describe_extras, name_order, name_recipe};

/// Labels are rendered one at a time, so that a flood of requests can't starve the leader of CPU time.
static DRAWING: Semaphore = Semaphore::const_new(1);

#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct LabelQuery {
    /// File format. Default: `png`.
    #[param(inline)]
    format: LabelFormat,
    /// Consistency level for the read. Use `stale` to get a label even without a quorum. Default: `linearizable`.
    #[param(inline)]
    consistency: Consistency,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum LabelFormat {
    #[default]
    Png,
    Zpl,
}

/// `GET /v1/pizzas/{id}/label`: returns the label for a pizza's box.
///
/// The label measures 100 x 75 mm at 203 dpi. It is made longer only if the text does not fit at the smallest font size. The QR code
/// contains the order ID and the pizza ID, separated by a slash. Discarded pizzas have no label.
#[utoipa::path(
    get,
    path = "/v1/pizzas/{id}/label",
    operation_id = "show_label",
    tag = "orders",
    params(PizzaPath, LabelQuery),
    responses((
        status = 200,
        description = "The label, as PNG or ZPL.",
        content((Vec<u8> = "image/png"), (String = "text/plain")),
    )),
    extensions(("x-problems" = json!([Kind::UnknownPizza, Kind::Storage]))),
)]
pub async fn show(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<PizzaId>,
    Query(query): Query<LabelQuery>,
) -> Result<Response, Problem> {
    let label = find_label(&api, &caller, id, query.consistency).await?.ok_or_else(|| unknown(id))?;
    let permit = DRAWING.acquire().await;
    let drawn = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        match query.format {
            LabelFormat::Png => ("image/png", label.draw().encode_png()),
            LabelFormat::Zpl => ("text/plain", label.draw().encode_zpl().into_bytes()),
        }
    });
    let (media, file) = drawn.await.map_err(|_| Problem::new(Kind::Stopping, "use another replica"))?;
    Ok(([(header::CONTENT_TYPE, media), (header::CACHE_CONTROL, "no-store")], file).into_response())
}

async fn find_label(
    api: &Api,
    caller: &Caller,
    id: PizzaId,
    consistency: Consistency,
) -> Result<Option<Label>, Problem> {
    let open = api.read(consistency, |k, _| build_label(k, find_open_order(caller, id, k)?, k.pizza(id)?)).await?;
    if open.body.is_some() {
        return Ok(open.body);
    }
    api.wait_until_written(open.index).await?;
    let closed = find_closed_order(api, id)?.filter(|closed| caller.may_see(&closed.order));
    Ok(closed.and_then(|ArchivedOrder { order, pizzas }| {
        api.node().with_kitchen(|kitchen| build_label(kitchen, &order, pizzas.iter().find(|pizza| pizza.id == id)?))
    }))
}

fn build_label(kitchen: &Kitchen, order: &Order, pizza: &Pizza) -> Option<Label> {
    let (item, ticket) = (pizza.item(), order.ticket.clone());
    let position = order.pizzas.iter().position(|id| *id == pizza.id)?;
    Some(Label {
        number: name_order(order),
        guest_name: ticket.guest_name,
        position: format!("{} of {}", position + 1, order.pizzas.len()),
        dish: name_recipe(&item.recipe, kitchen),
        extras: describe_extras(&item, kitchen),
        notes: vec![item.note, order.note.clone()],
        allergens: pizza.allergens.iter().map(ToString::to_string).collect(),
        code: format!("{}/{}", order.id, pizza.id),
    })
}
