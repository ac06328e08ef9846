//! Handlers that serve the menu to shops, mark recipes, options and ingredients as sold out, and remove recipes.

pub(crate) mod allergies;
pub(crate) mod document;
pub(crate) mod hours;
pub(crate) mod ingredients;
pub(crate) mod recipes;
mod versions;

use axum::extract::State;

use brigade_api::kitchen::stock::{ArticleKind, AvailableBody, SoldOutBody};
use brigade_api::rfc3339;
use brigade_kitchen::menu::{Article, Mark};
use brigade_kitchen::{AuditContext, Command, MenuChange, RecipeId};
use brigade_protocol::Id as IdText;

use crate::http::answer::Answer;
use crate::http::extract::{Existing, Id, Json, MaybeJson, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{Requester, Word};
use crate::http::state::Api;
use crate::http::views::menu::{MenuView, describe_menu};

/// `GET /v1/menu`: lists the recipes with their options, allergens and availability.
#[utoipa::path(
    get,
    path = "/v1/menu",
    operation_id = "show_menu",
    tag = "menu",
    params(Plain),
    responses((status = 200, body = MenuView)),
)]
pub(crate) async fn show(State(api): State<Api>, Query(query): Query<Plain>) -> Result<Answer<MenuView>, Problem> {
    api.read(query.consistency, |kitchen, _| describe_menu(kitchen)).await
}

/// `POST /v1/menu/sold-out`: marks a recipe, option or ingredient as sold out.
///
/// New orders that need it are refused, and the main backend sends them to other kitchens. Orders that have already been accepted are still
/// made.
#[utoipa::path(
    post,
    path = "/v1/menu/sold-out",
    operation_id = "mark_sold_out",
    tag = "menu",
    request_body = SoldOutBody,
    responses((status = 200, body = MenuView)),
    extensions(("x-problems" = json!([Kind::NotOnMenu]))),
)]
pub(crate) async fn mark_sold_out(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<SoldOutBody>,
) -> Result<Answer<MenuView>, Problem> {
    let calendar = api.read_calendar();
    let until_wall = body.until.map(|text| calendar.parse_moment(&text)).transpose();
    let until_wall = until_wall.map_err(|why| Problem::new(Kind::Invalid, format!("until: {why}")))?;
    let change = until_wall.map(|wall| format!("sold out until {}", rfc3339(wall))).unwrap_or_default();
    let asked = AuditContext { change, ..requester.audit_context(&Word { actor: body.actor, reason: body.reason })? };
    let article = name_article(body.kind, body.id);
    change_menu(&api, asked, MenuChange::MarkSoldOut { article, mark: Mark { until_wall } }).await
}

/// `POST /v1/menu/available`: marks a sold-out recipe, option or ingredient as available again.
///
/// This does not help if the ingredient is out of stock. In that case, refill it, or record a delivery or a stock count.
#[utoipa::path(
    post,
    path = "/v1/menu/available",
    operation_id = "mark_available",
    tag = "menu",
    request_body = AvailableBody,
    responses((status = 200, body = MenuView)),
    extensions(("x-problems" = json!([Kind::NotOnMenu]))),
)]
pub(crate) async fn mark_available(
    State(api): State<Api>,
    requester: Requester,
    Json(body): Json<AvailableBody>,
) -> Result<Answer<MenuView>, Problem> {
    let asked = requester.audit_context(&Word { actor: body.actor, reason: body.reason })?;
    change_menu(&api, asked, MenuChange::MarkAvailable { article: name_article(body.kind, body.id) }).await
}

/// `DELETE /v1/recipes/{id}`: takes a recipe off the menu.
///
/// Accepted orders are still made. The request is safe to repeat.
#[utoipa::path(
    delete,
    path = "/v1/recipes/{id}",
    operation_id = "remove_recipe",
    tag = "menu",
    params(("id" = IdText, Path, description = "Recipe ID.")),
    request_body = Option<Word>,
    responses((status = 200, body = MenuView)),
    extensions(("x-problems" = json!([Kind::NotOnMenu]))),
)]
pub(crate) async fn remove_recipe(
    State(api): State<Api>,
    requester: Requester,
    Id(Existing(recipe)): Id<Existing<RecipeId>>,
    MaybeJson(said): MaybeJson<Word>,
) -> Result<Answer<MenuView>, Problem> {
    change_menu(&api, requester.audit_context(&said)?, MenuChange::RemoveRecipe { recipe }).await
}

async fn change_menu(api: &Api, asked: AuditContext, change: MenuChange) -> Result<Answer<MenuView>, Problem> {
    api.write(asked, Command::ChangeMenu(change)).await?;
    Ok(api.read_now(|kitchen, _| describe_menu(kitchen)))
}

fn name_article(kind: ArticleKind, id: IdText) -> Article {
    let id = String::from(id);
    let article = match kind {
        ArticleKind::Recipe => id.try_into().map(Article::Recipe),
        ArticleKind::Option => id.try_into().map(Article::Option),
        ArticleKind::Ingredient => id.try_into().map(Article::Ingredient),
    };
    article.expect("all kinds of IDs have the same form")
}
