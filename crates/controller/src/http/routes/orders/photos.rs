//! Serves the photos of a pizza's verdicts. They stay with the cameras, which a browser may not reach.

use axum::extract::{Path, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};

use brigade_api::kitchen::photo::{InspectionView, PhotoList, PhotoView};
use brigade_kitchen::orders::pizza::Judgement;
use brigade_kitchen::{Kitchen, Order, Pizza, PizzaId};

use super::pizzas::{find_closed_order, find_open_order, unknown};
use crate::http::access::Caller;
use crate::http::answer::Answer;
use crate::http::extract::{Id, PizzaPath, Plain, Query};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::views::word;
use crate::photos::fetch_photo;

type Judgements = Vec<(PizzaId, Judgement)>;

/// The bytes of a photo.
#[derive(utoipa::ToSchema)]
#[schema(value_type = String, format = Binary)]
#[expect(dead_code, reason = "only used in the OpenAPI description")]
struct PhotoFile(Vec<u8>);

/// `GET /v1/pizzas/{id}/photos`: lists the photos of a pizza, and of the discarded pizzas that it replaces.
#[utoipa::path(
    get,
    path = "/v1/pizzas/{id}/photos",
    operation_id = "list_photos",
    tag = "orders",
    params(PizzaPath, Plain),
    responses((status = 200, body = PhotoList)),
    extensions(("x-problems" = json!([Kind::UnknownPizza, Kind::Storage]))),
)]
pub(crate) async fn list(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<PizzaId>,
    Query(query): Query<Plain>,
) -> Result<Answer<PhotoList>, Problem> {
    let describe = |(pizza, judgement): (PizzaId, Judgement)| {
        Some(InspectionView {
            pizza: pizza.to_string(),
            stage: judgement.job.as_str().trim_start_matches("inspect-").to_owned(),
            verdict: judgement.verdict.as_ref().map(word),
            photo: PhotoView::of(pizza, &judgement.photo?),
        })
    };
    Ok(find_judgements(&api, &caller, id, query)
        .await?
        .map(|all| PhotoList { items: all.into_iter().filter_map(describe).collect() }))
}

/// `GET /v1/pizzas/{id}/photos/{sha256}`: fetches a photo from its camera.
#[utoipa::path(
    get,
    path = "/v1/pizzas/{id}/photos/{sha256}",
    operation_id = "show_photo",
    tag = "orders",
    params(PizzaPath, ("sha256" = String, Path, description = "Hash of the photo."), Plain),
    responses((
        status = 200,
        description = "The photo, whose hash has been checked.",
        content((inline(PhotoFile) = "image/jpeg"), (inline(PhotoFile) = "image/png"), (inline(PhotoFile) = "image/webp")),
    )),
    extensions(("x-problems" = json!([Kind::UnknownPizza, Kind::MissingPhoto, Kind::Storage]))),
)]
pub(crate) async fn show(
    State(api): State<Api>,
    caller: Caller,
    path: Result<Path<(String, String)>, axum::extract::rejection::PathRejection>,
    Query(query): Query<Plain>,
) -> Result<Response, Problem> {
    let missing = |why: &str| Problem::new(Kind::MissingPhoto, why);
    let named = path.ok().and_then(|Path((id, sha256))| Some((id.parse().ok()?, sha256)));
    let (id, sha256) = named.ok_or_else(|| missing("the path does not name a pizza"))?;
    let mut photos =
        find_judgements(&api, &caller, id, query).await?.body.into_iter().filter_map(|(_, judgement)| judgement.photo);
    let photo =
        photos.find(|photo| photo.sha256 == sha256).ok_or_else(|| missing("the pizza has no photo with this hash"))?;
    let (media, file) = fetch_photo(&photo).await.map_err(|loss| missing(&loss.to_string()))?;
    Ok(([(header::CONTENT_TYPE, media), (header::CACHE_CONTROL, "no-store")], file).into_response())
}

async fn find_judgements(api: &Api, caller: &Caller, id: PizzaId, query: Plain) -> Result<Answer<Judgements>, Problem> {
    let find_open =
        |kitchen: &Kitchen, _| list_judgements(id, find_open_order(caller, id, kitchen)?, kitchen.pizza(id));
    let mut seen = api.read(query.consistency, find_open).await?;
    if seen.body.is_none() {
        api.wait_until_written(seen.index).await?;
        let closed = find_closed_order(api, id)?.filter(|closed| caller.may_see(&closed.order));
        seen.body = closed
            .and_then(|closed| list_judgements(id, &closed.order, closed.pizzas.iter().find(|pizza| pizza.id == id)));
    }
    seen.or(|| unknown(id))
}

/// Returns None if the order never had this pizza.
fn list_judgements(id: PizzaId, order: &Order, current: Option<&Pizza>) -> Option<Judgements> {
    let discarded = order.discarded.iter().map(|old| (old.pizza, &old.judgements));
    let all = discarded.chain(current.map(|pizza| (id, &pizza.judgements)));
    let own = all.filter(|(pizza, _)| pizza.item == id.item && pizza.generation <= id.generation);
    own.clone().find(|(pizza, _)| *pizza == id)?;
    Some(
        own.flat_map(|(pizza, judgements)| judgements.iter().map(move |judgement| (pizza, judgement.clone())))
            .collect(),
    )
}
