//! Handlers for recipes and kitchen settings. A PUT request replaces the whole recipe or all settings.

use axum::extract::{Request, State};
use axum::http::header::ETAG;
use axum::response::{IntoResponse, Response};

use brigade_kitchen::dish::{clean_titles, complete_side};
use brigade_kitchen::{AuditContext, Command, Kitchen, RecipeId, Reply};
use brigade_menu::{Coverage, DISHES_MAX};
use brigade_protocol::Id as IdText;
use brigade_web::extract;

use super::versions::{Precondition, name_version};
use crate::http::answer::Answer;
use crate::http::extract::{Id, Json, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::requester::Requester;
use crate::http::routes::access::changes::changes;
use crate::http::state::Api;
use crate::http::views::Items;
use crate::http::views::recipe::{AllSettings, RecipeBody, RecipeView, build_recipe, describe_recipe};

/// `GET /v1/recipes`: lists the recipes on the menu.
#[utoipa::path(
    get,
    path = "/v1/recipes",
    operation_id = "list_recipes",
    tag = "menu",
    params(Plain),
    responses((status = 200, body = Items<RecipeView>)),
)]
pub(crate) async fn list(State(api): State<Api>, Query(q): Query<Plain>) -> Result<Answer<Items<RecipeView>>, Problem> {
    let read = api.read(q.consistency, |kitchen, _| kitchen.recipes().map(describe_recipe).collect());
    Ok(read.await?.map(|items| Items { items }))
}

/// `GET /v1/recipes/{id}`: returns one recipe.
#[utoipa::path(
    get,
    path = "/v1/recipes/{id}",
    operation_id = "show_recipe",
    tag = "menu",
    params(("id" = IdText, Path, description = "Recipe ID."), Plain),
    responses((status = 200, body = RecipeView)),
    extensions(("x-problems" = json!([Kind::NoSuchRecipe]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    Id(id): Id<RecipeId>,
    Query(query): Query<Plain>,
) -> Result<Answer<RecipeView>, Problem> {
    let read = api.read(query.consistency, |kitchen, _| kitchen.recipe(&id).map(describe_recipe));
    read.await?.or(|| no_such(&id))
}

/// `PUT /v1/recipes/{id}`: creates a recipe, or replaces it completely.
///
/// Steps that are already in progress continue with the old version of the recipe. All later steps use the new version, even for pizzas
/// that have already been started. An allergen, a holding limit or a range of temperatures goes only if `remove_precautions` names it.
/// The response lists likely mistakes as `warnings`. The body may be a recipe as it was read. Its `version` must then be the present one.
#[utoipa::path(
    put,
    path = "/v1/recipes/{id}",
    operation_id = "put_recipe",
    tag = "menu",
    params(("id" = IdText, Path, description = "Recipe ID.")),
    request_body = RecipeBody,
    responses(
        (status = 200, body = RecipeView, description = "The recipe existed and was replaced."),
        (status = 201, body = RecipeView, description = "The recipe was created."),
    ),
    extensions(("x-problems" = json!([Kind::RulesTooOld, Kind::VersionChanged]))),
)]
pub(crate) async fn put(
    State(api): State<Api>,
    requester: Requester,
    Id(id): Id<RecipeId>,
    request: Request,
) -> Result<Answer<RecipeView>, Problem> {
    let (headers, bytes) = extract::body(request, &()).await?;
    let _saving = super::document::SAVING.lock().await;
    let mut read_as = (None, None);
    let body: RecipeBody = extract::parse_edited_json(&headers, &bytes, |fields| {
        let sent = fields.clone();
        read_as = (fields.remove("id"), fields.remove("version"));
        clean_titles(fields);
        complete_side(id.as_str(), fields);
        api.node().with_kitchen(|kitchen| Coverage::of(kitchen.recipes()).complete(fields, kitchen.recipe(&id)));
        // A client may send back the response to its last request.
        fields.remove("warnings").is_some() || *fields != sent
    })?;
    let (before, rules) = api.node().with_kitchen(|kitchen| (kitchen.recipe(&id).cloned(), kitchen.rules()));
    // A copy of another recipe has that recipe's version.
    if let (Some(before), (read_id, Some(version))) = (&before, read_as)
        && read_id.is_none_or(|read_id| read_id == id.as_str())
        && version != before.version
    {
        let detail =
            format!("recipe {id} is now at version {}: read it again, then repeat your change", before.version);
        return Err(Problem::new(Kind::VersionChanged, detail));
    }
    // A client that does not know the flag must not confirm the allergens by leaving it out.
    let allergens_unconfirmed =
        body.allergens_unconfirmed.or(before.as_ref().map(|old| old.state_allergens().is_unconfirmed));
    let mut recipe = build_recipe(RecipeBody { allergens_unconfirmed, ..body }, id.clone())
        .map_err(|why| Problem::new(Kind::Invalid, why.to_string()))?;
    recipe.check_texts().map_err(|why| Problem::new(Kind::Invalid, why))?;
    recipe.reconcile_allergens(before.as_ref());
    recipe.fit_allergens_to(rules);
    let is_new = before.is_none();
    if is_new && api.node().with_kitchen(|kitchen| kitchen.recipes().count()) >= DISHES_MAX {
        return Err(Problem::new(Kind::Invalid, format!("the menu has {DISHES_MAX} dishes: remove one first")));
    }
    let describe = |before| changes(&describe_recipe(before), &describe_recipe(&recipe), &["version"]);
    let change = before.as_ref().map_or("new".to_owned(), describe);
    let reply = api
        .write(
            AuditContext { change, ..requester.context_from_headers()? },
            Command::PutRecipe { recipe: recipe.clone() },
        )
        .await?;
    let mut answer = api.read_now(|kitchen, _| kitchen.recipe(&id).cloned()).or(|| no_such(&id))?.map(|stored| {
        let kept = brigade_menu::warn_of_kept([(&stored, &recipe)].into_iter());
        let warnings = kept.into_iter().chain(brigade_menu::list_warnings(before.as_ref(), &stored)).collect();
        RecipeView { warnings, ..describe_recipe(&stored) }
    });
    if reply != Reply::Unchanged && is_new {
        answer.status = axum::http::StatusCode::CREATED;
    }
    Ok(answer)
}

/// `GET /v1/kitchen/settings`: returns the kitchen's settings.
#[utoipa::path(
    get,
    path = "/v1/kitchen/settings",
    operation_id = "show_settings",
    tag = "menu",
    params(Plain),
    responses((status = 200, body = AllSettings, headers(("etag" = String, description = "The version, for a change.")))),
)]
pub(crate) async fn settings(State(api): State<Api>, Query(q): Query<Plain>) -> Result<Response, Problem> {
    let answer = api.read(q.consistency, |kitchen, _| AllSettings::from(kitchen.settings())).await?;
    Ok(([(ETAG, format!("\"{}\"", name_version(&answer.body)))], answer).into_response())
}

/// `PUT /v1/kitchen/settings`: replaces all settings of the kitchen.
///
/// The request must contain every setting. If one is missing, the request is refused.
#[utoipa::path(
    put,
    path = "/v1/kitchen/settings",
    operation_id = "put_settings",
    tag = "menu",
    params(Precondition),
    request_body = AllSettings,
    responses((status = 200, body = AllSettings)),
    extensions(("x-problems" = json!([Kind::UnknownDevice, Kind::RulesTooOld, Kind::VersionChanged]))),
)]
pub(crate) async fn configure(
    State(api): State<Api>,
    requester: Requester,
    Query(precondition): Query<Precondition>,
    Json(body): Json<AllSettings>,
) -> Result<Answer<AllSettings>, Problem> {
    let read_version = |kitchen: &Kitchen| name_version(&AllSettings::from(kitchen.settings()));
    let _saving = precondition.check(&api, read_version, &name_version(&body)).await?;
    let before = api.node().with_kitchen(|kitchen| kitchen.settings().clone());
    let settings = body.replace(&before);
    // A misspelt name would have no effect.
    let is_oven = |id| {
        api.node()
            .with_kitchen(|kitchen| kitchen.device(id).is_some_and(|it| it.facts.can(brigade_kitchen::Action::Bake)))
    };
    for (name, ovens, known) in [
        ("one_door_ovens", &settings.one_door_ovens, &before.one_door_ovens),
        ("multi_door_ovens", &settings.multi_door_ovens, &before.multi_door_ovens),
    ] {
        if let Some(id) = ovens.difference(known).find(|id| !is_oven(id)) {
            let detail = format!("{name} lists {id}, but there is no such oven: see /v1/devices");
            return Err(Problem::new(Kind::UnknownDevice, detail).with("device", id.as_str()));
        }
    }
    let change = changes(&AllSettings::from(&before), &AllSettings::from(&settings), &[]);
    let asked = AuditContext { change, ..requester.context_from_headers()? };
    api.write(asked, Command::Configure { settings }).await?;
    Ok(api.read_now(|kitchen, _| kitchen.settings().into()))
}

fn no_such(id: &RecipeId) -> Problem {
    Problem::new(Kind::NoSuchRecipe, format!("there is no recipe {id}: see /v1/recipes")).with("recipe", id.as_str())
}
