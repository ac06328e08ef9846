//! Handlers for the stock of ingredients.

use axum::extract::State;

use brigade_api::kitchen::stock::{CountBody, CountsBody, DeliveryBody, IngredientCount};
use brigade_kitchen::ids::IngredientId;
use brigade_kitchen::menu::{Count, MenuEdit, Outlook};
use brigade_kitchen::{AuditContext, Command, Kitchen, MenuChange};
use brigade_protocol::Id as IdText;

use crate::http::answer::Answer;
use crate::http::extract::{Id, Json, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::Items;
use crate::http::views::menu::{IngredientView, describe_stock};

/// Maximum number of counts in one request, so that they fit in a log entry.
const COUNTS_MAX: usize = 400;

type StockAnswer = Result<Answer<Items<IngredientView>>, Problem>;

/// `GET /v1/ingredients`: lists the ingredients with their levels and forecasts.
#[utoipa::path(
    get,
    path = "/v1/ingredients",
    operation_id = "list_ingredients",
    tag = "menu",
    params(Plain),
    responses((status = 200, body = Items<IngredientView>)),
)]
pub(crate) async fn list(State(api): State<Api>, Query(query): Query<Plain>) -> StockAnswer {
    api.read(query.consistency, |kitchen, _| list_stock(kitchen)).await
}

/// `POST /v1/ingredients/{id}/count`: sets the stock level of an ingredient.
///
/// From then on, the level is reduced whenever a pizza is prepared with the ingredient.
#[utoipa::path(
    post,
    path = "/v1/ingredients/{id}/count",
    operation_id = "count_stock",
    tag = "menu",
    params(("id" = IdText, Path, description = "Ingredient ID.")),
    request_body = CountBody,
    responses((status = 200, body = Items<IngredientView>)),
    extensions(("x-problems" = json!([Kind::NotOnMenu]))),
)]
pub(crate) async fn count(
    State(api): State<Api>,
    requester: Requester,
    Id(ingredient): Id<IngredientId>,
    Json(body): Json<CountBody>,
) -> StockAnswer {
    let asked = requester.audit_context(&Word { actor: body.actor, reason: body.reason })?;
    change_stock(&api, asked, MenuChange::CountStock { ingredient, level: body.level, low: body.low }).await
}

/// `POST /v1/ingredients/counts`: sets the stock levels of several ingredients. If one count is refused, nothing changes.
#[utoipa::path(
    post,
    path = "/v1/ingredients/counts",
    operation_id = "count_ingredients",
    tag = "menu",
    request_body = CountsBody,
    responses((status = 200, body = Items<IngredientView>)),
    extensions(("x-problems" = json!([Kind::NotOnMenu]))),
)]
pub(crate) async fn count_all(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<CountsBody>,
) -> StockAnswer {
    if body.counts.len() > COUNTS_MAX {
        return Err(Problem::new(Kind::Invalid, format!("counts is too long: send at most {COUNTS_MAX} at a time")));
    }
    let counts = body.counts.into_iter().map(|(ingredient, IngredientCount { level, low, unit })| Count {
        ingredient,
        level,
        low,
        unit,
    });
    api.write(requester.context_from_headers()?, Command::EditMenu(MenuEdit::Count(counts.collect()))).await?;
    Ok(api.read_now(|kitchen, _| list_stock(kitchen)))
}

/// `DELETE /v1/ingredients/{id}/count`: stops tracking an ingredient's stock.
#[utoipa::path(
    delete,
    path = "/v1/ingredients/{id}/count",
    operation_id = "forget_count",
    tag = "menu",
    params(("id" = IdText, Path, description = "Ingredient ID.")),
    responses((status = 200, body = Items<IngredientView>)),
    extensions(("x-problems" = json!([Kind::NotOnMenu]))),
)]
pub(crate) async fn forget(
    State(api): State<Api>,
    requester: Requester,
    Id(ingredient): Id<IngredientId>,
) -> StockAnswer {
    change_stock(&api, requester.context_from_headers()?, MenuChange::ForgetCount { ingredient }).await
}

/// `POST /v1/ingredients/{id}/deliveries`: adds a delivery to the stock.
#[utoipa::path(
    post,
    path = "/v1/ingredients/{id}/deliveries",
    operation_id = "add_delivery",
    tag = "menu",
    params(("id" = IdText, Path, description = "Ingredient ID.")),
    request_body = DeliveryBody,
    responses((status = 200, body = Items<IngredientView>)),
    extensions(("x-problems" = json!([Kind::NotOnMenu, Kind::IdempotencyKeyReused]))),
)]
pub(crate) async fn deliver(
    State(api): State<Api>,
    requester: Requester,
    Id(ingredient): Id<IngredientId>,
    Json(body): Json<DeliveryBody>,
) -> StockAnswer {
    let asked = requester.audit_context(&Word { actor: body.actor, reason: body.reason })?;
    change_stock(&api, asked, MenuChange::AddDelivery { ingredient, delivery: body.id, amount: body.amount }).await
}

async fn change_stock(api: &Api, asked: AuditContext, change: MenuChange) -> StockAnswer {
    api.write(asked, Command::ChangeMenu(change)).await?;
    Ok(api.read_now(|kitchen, _| list_stock(kitchen)))
}

fn list_stock(kitchen: &Kitchen) -> Items<IngredientView> {
    let describe = |outlook: Outlook| IngredientView {
        unit: kitchen.unit_of(&outlook.id).unwrap_or_default().to_owned(),
        ..describe_stock(outlook)
    };
    Items { items: kitchen.forecast_stock().into_iter().map(describe).collect() }
}
