//! Handlers that compare the menu with an allergy, and list the guests who have received a dish.

use std::collections::BTreeMap;

use axum::extract::State;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use brigade_api::Items;
use brigade_kitchen::allergens::{Allergy, Conflict};
use brigade_kitchen::journal::{Note, Series};
use brigade_kitchen::menu::Article;
use brigade_kitchen::orders::order::RemakeRequest;
use brigade_kitchen::{ArchivedOrder, AuditContext, RecipeId, Refusal};
use brigade_protocol::Id as IdText;

use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Consistency, Id, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::views::guests::HasGuests;
use crate::http::views::order::OrderView;

const DAY_MS: u64 = 24 * 3_600_000;
/// Maximum number of the journal's rows that one request reads. A busy day has about a thousand.
const ROWS_MAX: usize = 10_000;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ConflictQuery {
    /// Allergens to avoid, separated by commas, such as `nuts,milk`. Default: all 14.
    avoid: Option<String>,
    /// Consistency of the read.
    #[serde(default)]
    #[param(inline)]
    consistency: Consistency,
}

/// The orders in which guests have received a dish.
#[derive(Serialize, ToSchema)]
pub(crate) struct Recipients {
    /// The latest hand-out comes first.
    items: Vec<OrderView>,
    /// False if earlier hand-outs may be missing.
    complete: bool,
}

impl HasGuests for Recipients {
    fn hide_guests(&mut self) {
        self.items.hide_guests();
    }
}

/// Returns the record of a caller's decision to accept conflicts.
pub(crate) fn sign_consent(asked: &AuditContext) -> RemakeRequest {
    RemakeRequest { actor: asked.actor.clone(), reason: asked.reason.clone() }
}

/// `GET /v1/menu/conflicts`: lists the dishes and toppings that conflict with an allergy.
///
/// An entry without `options` is about the plain dish. Robots and ovens are shared, so any other dish may still have traces.
#[utoipa::path(
    get,
    path = "/v1/menu/conflicts",
    operation_id = "list_menu_conflicts",
    tag = "menu",
    params(ConflictQuery),
    responses((status = 200, body = Items<Conflict>)),
)]
pub(crate) async fn list_conflicts(
    State(api): State<Api>,
    Query(query): Query<ConflictQuery>,
) -> Result<Answer<Items<Conflict>>, Problem> {
    let all = || brigade_kitchen::allergens::vocabulary::ALLERGENS.map(|(tag, _)| tag).join(",");
    let mut allergy = Allergy::default();
    for name in query.avoid.unwrap_or_else(all).split(',') {
        allergy
            .avoid
            .extend(brigade_api::allergy::parse_allergen(name).map_err(|why| Problem::new(Kind::BadQuery, why))?);
    }
    api.read(query.consistency, |kitchen, _| Items { items: kitchen.list_menu_conflicts(&allergy) }).await
}

/// `GET /v1/recipes/{id}/orders`: lists the orders with this dish that were handed out in the last 24 hours.
///
/// Each order shows the allergens that were declared at its hand-out. The dish need not be on the menu any more.
#[utoipa::path(
    get,
    path = "/v1/recipes/{id}/orders",
    operation_id = "list_recipients",
    tag = "menu",
    params(("id" = IdText, Path, description = "Recipe ID."), Plain),
    responses((status = 200, body = Recipients)),
    extensions(("x-problems" = json!([Kind::NotOnMenu, Kind::Storage]))),
)]
pub(crate) async fn list_recipients(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<RecipeId>,
    Query(query): Query<Plain>,
) -> Result<Answer<Recipients>, Problem> {
    let read = api.read(query.consistency, |kitchen, _| (kitchen.has_had_recipe(&id), kitchen.journal_since())).await?;
    let (is_known, journal_since) = read.body;
    if !is_known {
        return Err(Refusal::NotOnMenu { article: Article::Recipe(id) }.into());
    }
    api.wait_until_written(read.index).await?;
    let since = brigade_host::clock::wall_ms().saturating_sub(DAY_MS);
    let found = tokio::task::spawn_blocking(move || find_recipients(&api, &id, since));
    let mut found = found.await.map_err(Problem::storage)??;
    found.complete &= journal_since.is_some_and(|wall| wall <= since);
    Ok(read.map(|_| found).show_to(&caller))
}

fn find_recipients(api: &Api, recipe: &RecipeId, since_wall: u64) -> Result<Recipients, Problem> {
    let rows =
        api.node().archive_page_back(Some(&Series::Notes.key_before(u64::MAX)), ROWS_MAX).map_err(Problem::storage)?;
    // The journal has the time at which an order became ready, which may be long before its hand-out.
    let is_recent =
        |key: &[u8]| Series::Notes.read_wall(key).is_some_and(|wall| wall >= since_wall.saturating_sub(DAY_MS));
    let rows: Vec<_> = rows.iter().take_while(|(key, _)| is_recent(key)).collect();
    let mut complete = rows.len() < ROWS_MAX;
    let mut found = BTreeMap::new();
    for (_, value) in rows {
        for note in Note::read(value).map_err(Problem::storage)? {
            let Note::Closed { order: id, .. } = note else { continue };
            let closed = api.archived(&id)?;
            complete &= closed.is_some() || api.node().with_kitchen(|kitchen| kitchen.order(&id).is_some());
            if let Some(closed @ ArchivedOrder { order, .. }) = &closed
                && let Some((_, wall)) = order.collected.filter(|(_, wall)| *wall >= since_wall)
                && order.list_items().iter().any(|item| item.recipe == *recipe)
            {
                found.insert((wall, order.number), api.describe_closed(closed));
            }
        }
    }
    Ok(Recipients { items: found.into_values().rev().collect(), complete })
}
