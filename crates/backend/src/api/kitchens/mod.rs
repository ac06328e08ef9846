//! Endpoints to manage kitchens and their tokens.

pub(crate) mod escalations;
pub(crate) mod exchange;
pub(crate) mod requests;
pub(crate) mod upgrades;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json as JsonBody};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use crate::access::Caller;
use crate::access::invitations::ConnectError;
use crate::store::{self, AuditEntry, Holder, KitchenRow, Mode, Registration, Role};
use crate::{Backend, check_new_id};
use brigade_api::backend::kitchen::{KitchenChanges, KitchenTokenView, NewKitchen};
use brigade_protocol as protocol;
use brigade_web::access::token::respond_with_secret;

use brigade_api::{FieldError, Items};

use super::extract::{Id, Json, Operator, require_root};
use super::problems::{Kind, Problem};
use super::views::{KitchenView, describe_kitchen};

/// A registration, together with the fields that it sets or removes. `NewKitchen` alone can't tell null from an omitted field.
pub(crate) struct Registering(NewKitchen, KitchenChanges);

impl<'de> Deserialize<'de> for Registering {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let fields = Map::<String, Value>::deserialize(input)?;
        let new = NewKitchen::deserialize(&fields).map_err(serde::de::Error::custom)?;
        let is_given = |name| fields.contains_key(name);
        let changes = KitchenChanges {
            name: is_given("name").then(|| new.name.clone()),
            place: is_given("place").then_some(new.place),
            area: is_given("area").then(|| new.area.clone()),
            groups: is_given("groups").then(|| new.groups.clone()),
        };
        Ok(Self(new, changes))
    }
}

/// `PUT /v1/kitchens/{id}`: registers a kitchen and returns 201 with its token.
///
/// If the kitchen already exists, updates its registration and leaves its token unchanged. An omitted `name`, `place`, `area` or `groups`
/// is kept.
#[utoipa::path(
    put,
    path = "/v1/kitchens/{id}",
    operation_id = "register_kitchen",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    request_body = NewKitchen,
    responses(
        (status = 201, body = KitchenTokenView),
        (status = 200, body = KitchenView),
    ),
)]
pub(crate) async fn put(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(Registering(new, changes)): Json<Registering>,
) -> Result<Response, Problem> {
    check_connection(&new)?;
    let (name, place) = match backend.store().kitchen(&id).await? {
        Some(known) => (known.registration.name, known.registration.place),
        None => {
            check_new_id(&id)?;
            require_root(&operator)?;
            (id.to_string(), None)
        }
    };
    let (mode, urls, api_token) = (new.mode, new.urls, new.api_token.unwrap_or_default());
    let registration = Registration { id: id.clone(), name, place, mode, urls, api_token };
    if backend.kitchens.register_with(registration, changes, entry.clone()).await? && operator.is_root() {
        let token = backend.tokens.renew_token(&id, entry).await?;
        return Ok(respond_with_secret(true, JsonBody(KitchenTokenView { kitchen: id.to_string(), token })));
    }
    Ok(JsonBody(view_kitchen(&backend, &id).await?).into_response())
}

fn check_connection(new: &NewKitchen) -> Result<(), FieldError> {
    let is_url = |url: &String| url.starts_with("http://") || url.starts_with("https://");
    if let Some(url) = new.urls.iter().find(|url| !is_url(url)) {
        return Err(FieldError::new("urls", format!("{url:?} is not a URL: use http://host:port")));
    }
    if new.mode == Mode::Poll && new.urls.is_empty() {
        return Err(FieldError::new(
            "urls",
            "poll mode requires them: list the kitchen's replicas as http://host:port",
        ));
    }
    Ok(())
}

/// `PATCH /v1/kitchens/{id}`: changes a kitchen's name, place, delivery area or groups, and leaves its connection as it is.
#[utoipa::path(
    patch,
    path = "/v1/kitchens/{id}",
    operation_id = "change_kitchen",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    request_body = KitchenChanges,
    responses((status = 200, body = KitchenView)),
    extensions(("x-problems" = json!([Kind::UnknownKitchen]))),
)]
pub(crate) async fn change(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(changes): Json<KitchenChanges>,
) -> Result<JsonBody<KitchenView>, Problem> {
    if operator.group().is_some() && changes.groups.is_some() {
        return Err(Problem::new(Kind::Forbidden, "a token for one group can't change groups: omit groups"));
    }
    backend.kitchens.change_kitchen(find(&backend, &id).await?.registration, changes, entry).await?;
    Ok(JsonBody(view_kitchen(&backend, &id).await?))
}

/// `POST /v1/kitchens/{id}/token`: issues a new token for a kitchen and revokes the previous ones.
#[utoipa::path(
    post,
    path = "/v1/kitchens/{id}/token",
    operation_id = "renew_kitchen_token",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    responses((status = 200, body = KitchenTokenView)),
    extensions(("x-problems" = json!([Kind::UnknownKitchen]))),
)]
pub(crate) async fn renew_token(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<Response, Problem> {
    find(&backend, &id).await?;
    require_root(&operator)?;
    let token = backend.tokens.renew_token(&id, entry).await?;
    Ok(respond_with_secret(false, JsonBody(KitchenTokenView { kitchen: id.to_string(), token })))
}

/// `POST /v1/kitchens/{id}/connection`: registers a kitchen that has a code from `brigade backend invite`, and returns its token.
///
/// The code's secret is the bearer token. It works for one kitchen, until that kitchen has used its token.
#[utoipa::path(
    post,
    path = "/v1/kitchens/{id}/connection",
    operation_id = "connect_kitchen",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    responses((status = 200, body = KitchenTokenView)),
)]
pub(crate) async fn connect(
    State(backend): State<Backend>,
    caller: Caller,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<Response, Problem> {
    match backend.tokens.connect_kitchen((&caller.key(), &caller.holder), &id, entry).await {
        Ok(token) => Ok(respond_with_secret(false, JsonBody(KitchenTokenView { kitchen: id.to_string(), token }))),
        Err(ConnectError::Token(error)) => Err(error.into()),
        Err(refusal) => Err(Problem::new(Kind::Forbidden, refusal)),
    }
}

/// `DELETE /v1/kitchens/{id}`: retires a kitchen and revokes its tokens. Once the kitchen's lease expires, its unstarted orders are
/// reassigned to other kitchens.
#[utoipa::path(
    delete,
    path = "/v1/kitchens/{id}",
    operation_id = "retire_kitchen",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    responses((status = 204)),
    extensions(("x-problems" = json!([Kind::UnknownKitchen]))),
)]
pub(crate) async fn retire(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<StatusCode, Problem> {
    let kitchen = id.clone();
    if !backend
        .store()
        .write(move |c| {
            Box::pin(async move {
                store::remove_tokens(c, &Holder { role: Role::Kitchen, name: kitchen.to_string() }).await?;
                let is_retired = store::retire_kitchen(c, &kitchen).await?;
                if is_retired {
                    store::add_audit(c, &entry).await?;
                    store::note_kitchen(c, &kitchen, brigade_host::clock::wall_ms()).await?;
                }
                Ok(is_retired)
            })
        })
        .await?
    {
        return Err(unknown(&id));
    }
    backend.feed.forget_tokens(Some(id.as_str()));
    backend.kitchens.reload_kitchen(&id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `GET /v1/kitchens`: lists all kitchens with their whole reports. For a large chain, use `/v1/overview`.
#[utoipa::path(
    get,
    path = "/v1/kitchens",
    operation_id = "list_kitchens",
    tag = "kitchens",
    responses((status = 200, body = Items<KitchenView>)),
)]
pub(crate) async fn list(
    State(backend): State<Backend>,
    Operator(operator): Operator,
) -> Result<JsonBody<Items<KitchenView>>, Problem> {
    let mut rows = backend.store().kitchens().await?;
    rows.retain(|row| operator.covers(&row.registration.id));
    Ok(JsonBody(Items { items: view_kitchens(&backend, rows).await? }))
}

/// `GET /v1/kitchens/{id}`: shows one kitchen.
#[utoipa::path(
    get,
    path = "/v1/kitchens/{id}",
    operation_id = "show_kitchen",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    responses((status = 200, body = KitchenView)),
    extensions(("x-problems" = json!([Kind::UnknownKitchen]))),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<KitchenView>, Problem> {
    Ok(JsonBody(view_kitchen(&backend, &id).await?))
}

async fn view_kitchen(backend: &Backend, id: &protocol::Id) -> Result<KitchenView, Problem> {
    let area = backend.store().profiles(Some(id)).await?.remove(id).and_then(|profile| profile.area);
    let mut views = view_kitchens(backend, vec![find(backend, id).await?]).await?;
    Ok(KitchenView { area: area.map(|area| area.source().clone()), ..views.pop().ok_or_else(|| unknown(id))? })
}

/// Describes kitchens whose rows have just been read. The rows also bring the directory up to date.
async fn view_kitchens(backend: &Backend, rows: Vec<KitchenRow>) -> Result<Vec<KitchenView>, Problem> {
    let ids: Vec<protocol::Id> = rows.iter().map(|row| row.registration.id.clone()).collect();
    for row in rows {
        backend.kitchens.cache_kitchen(row).await?;
    }
    let open = backend.store().open_escalations().await?;
    let (directory, now) = (backend.kitchens.directory(), backend.core.now());
    let view = |id| {
        let kitchen = directory.find(id, backend.options(), now)?;
        Some(describe_kitchen(&kitchen, now.wall, directory.version_for(id), open.get(id).copied().unwrap_or(0)))
    };
    Ok(ids.iter().filter_map(view).collect())
}

/// Looks up a kitchen. Fails with 404 if it is not registered.
pub(super) async fn find(backend: &Backend, id: &protocol::Id) -> Result<KitchenRow, Problem> {
    backend.store().kitchen(id).await?.ok_or_else(|| unknown(id))
}

fn unknown(id: &protocol::Id) -> Problem {
    Problem::new(Kind::UnknownKitchen, format!("no kitchen {id} is registered")).with("kitchen", id.as_str())
}
