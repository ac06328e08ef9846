//! Endpoints to manage kitchens and their tokens, and to read the menu and statistics.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json as JsonBody};

use crate::access::Caller;
use crate::invitations::ConnectError;
use crate::orders::routing::KitchenState;
use crate::store::{self, AuditEntry, Holder, KitchenRow, Mode, Registration, Role};
use crate::{Backend, check_new_id};
use brigade_api::backend::kitchen::{KitchenTokenView, NewKitchen};
use brigade_api::backend::menu::{MenuView, OfferView};
use brigade_api::backend::operation::StatisticsView;
use brigade_protocol as protocol;

use brigade_web::Items;

use super::extract::{Client, Id, Json, Operator, require_root};
use super::problems::{Kind, Problem};
use super::tokens::NO_STORE;
use super::views::KitchenView;

/// `PUT /v1/kitchens/{id}`: registers a kitchen and returns 201 with its token. If the kitchen already exists, updates its registration and
/// leaves its token unchanged.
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
pub async fn put(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    Json(new): Json<NewKitchen>,
) -> Result<Response, Problem> {
    if let Some(fault) = fault(&new) {
        return Err(Problem::new(Kind::Invalid, fault));
    }
    if backend.store().kitchen(&id).await?.is_none() {
        check_new_id(&id)?;
        require_root(&operator)?;
    }
    let registration = Registration {
        id: id.clone(),
        name: new.name.unwrap_or_else(|| id.to_string()),
        place: new.place,
        mode: new.mode,
        urls: new.urls,
        api_token: new.api_token.unwrap_or_default(),
    };
    if backend.register(registration, entry.clone()).await? && operator.is_root() {
        let token = backend.renew_token(&id, entry).await?;
        return Ok((StatusCode::CREATED, NO_STORE, JsonBody(KitchenTokenView { kitchen: id.to_string(), token }))
            .into_response());
    }
    Ok(JsonBody(backend.kitchen_view(&find(&backend, &id).await?).await?).into_response())
}

fn fault(new: &NewKitchen) -> Option<String> {
    let is_url = |url: &String| url.starts_with("http://") || url.starts_with("https://");
    if let Some(url) = new.urls.iter().find(|url| !is_url(url)) {
        return Some(format!("urls contains {url:?}: use http://host:port"));
    }
    if new.mode == Mode::Poll && new.urls.is_empty() {
        return Some("poll mode requires urls: list the kitchen's replicas as http://host:port".to_owned());
    }
    if new.name.as_ref().is_some_and(|name| name.chars().count() > 100) {
        return Some("name is too long: use at most 100 characters".to_owned());
    }
    new.place.and_then(|place| place.fault())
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
pub async fn renew_token(
    State(backend): State<Backend>,
    Operator(operator): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<Response, Problem> {
    find(&backend, &id).await?;
    require_root(&operator)?;
    let token = backend.renew_token(&id, entry).await?;
    Ok((NO_STORE, JsonBody(KitchenTokenView { kitchen: id.to_string(), token })).into_response())
}

/// `POST /v1/kitchens/{id}/connection`: registers a kitchen that has a code from `brigade backend invite`, and returns its token.
///
/// The code's secret is the bearer token. It works once.
#[utoipa::path(
    post,
    path = "/v1/kitchens/{id}/connection",
    operation_id = "connect_kitchen",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    responses((status = 200, body = KitchenTokenView)),
)]
pub async fn connect(
    State(backend): State<Backend>,
    caller: Caller,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
) -> Result<Response, Problem> {
    match backend.connect_kitchen((&caller.key(), &caller.holder), &id, entry).await {
        Ok(token) => Ok((NO_STORE, JsonBody(KitchenTokenView { kitchen: id.to_string(), token })).into_response()),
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
pub async fn retire(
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
                }
                Ok(is_retired)
            })
        })
        .await?
    {
        return Err(unknown(&id));
    }
    backend.refresh().await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `GET /v1/kitchens`: lists all kitchens.
#[utoipa::path(
    get,
    path = "/v1/kitchens",
    operation_id = "list_kitchens",
    tag = "kitchens",
    responses((status = 200, body = Items<KitchenView>)),
)]
pub async fn list(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<Items<KitchenView>>, Problem> {
    let rows = backend.store().kitchens().await?;
    Ok(JsonBody(Items { items: backend.kitchen_views(&rows).await? }))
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
pub async fn show(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<KitchenView>, Problem> {
    Ok(JsonBody(backend.kitchen_view(&find(&backend, &id).await?).await?))
}

/// `GET /v1/menu`: lists the recipes that can currently be ordered.
#[utoipa::path(
    get,
    path = "/v1/menu",
    operation_id = "show_menu",
    tag = "orders",
    responses((status = 200, body = MenuView)),
)]
pub async fn menu(State(backend): State<Backend>, Client(_): Client) -> JsonBody<MenuView> {
    let mut items: BTreeMap<String, OfferView> = BTreeMap::new();
    let (directory, now) = (backend.directory(), backend.now());
    for row in directory.rows() {
        let is_open =
            matches!(directory.state_of(row, backend.options(), now), KitchenState::Normal | KitchenState::Degraded);
        let quotes = row.report.iter().filter(|_| is_open).flat_map(|report| &report.quotes);
        for (recipe, quote) in quotes {
            let offer = row.report.as_ref().and_then(|report| report.menu.get(recipe)).cloned().unwrap_or_default();
            let new = || OfferView { recipe: recipe.to_string(), kitchens: 0, ready_in_ms: None, offer: offer.clone() };
            let item = items.entry(recipe.to_string()).or_insert_with(new);
            if offer.sold_out.is_none() {
                item.kitchens += 1;
                item.ready_in_ms = Some(quote.p95_ms.min(item.ready_in_ms.unwrap_or(u64::MAX)));
            }
            crate::orders::offers::merge_offer(&mut item.offer, offer);
        }
    }
    let (items, sold_out) = items.into_values().partition(|item| item.kitchens > 0);
    JsonBody(MenuView { items, sold_out })
}

/// `GET /v1/statistics`: shows the backend and kitchen counters.
#[utoipa::path(
    get,
    path = "/v1/statistics",
    operation_id = "show_statistics",
    tag = "operation",
    responses((status = 200, body = StatisticsView)),
)]
pub async fn statistics(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<StatisticsView>, Problem> {
    let orders = backend.store().orders_by_state().await?;
    let mut kitchens = BTreeMap::new();
    let mut sum: BTreeMap<String, u64> = BTreeMap::new();
    for row in backend.store().kitchens().await? {
        let counts = row.report.map(|report| report.statistics).unwrap_or_default();
        for (name, count) in &counts {
            let total = sum.entry(name.clone()).or_default();
            *total = total.saturating_add(*count);
        }
        kitchens.insert(row.registration.id.to_string(), counts);
    }
    let orders = orders.into_iter().map(|(state, count)| (state.as_str().to_ascii_lowercase(), count)).collect();
    Ok(JsonBody(StatisticsView { orders, sum, kitchens }))
}

impl Backend {
    async fn kitchen_view(&self, row: &KitchenRow) -> Result<KitchenView, Problem> {
        let mut views = self.kitchen_views(std::slice::from_ref(row)).await?;
        Ok(views.remove(0))
    }

    async fn kitchen_views(&self, rows: &[KitchenRow]) -> Result<Vec<KitchenView>, Problem> {
        let open = self.store().open_escalations().await?;
        let (directory, now) = (self.directory(), self.now());
        let view = |row: &KitchenRow| {
            let id = &row.registration.id;
            let state = directory.state_of(row, self.options(), now);
            KitchenView::of(row, state, directory.version_for(id), open.get(id).copied().unwrap_or(0))
        };
        Ok(rows.iter().map(view).collect())
    }
}

/// Looks up a kitchen. Fails with 404 if it is not registered.
pub(super) async fn find(backend: &Backend, id: &protocol::Id) -> Result<KitchenRow, Problem> {
    backend.store().kitchen(id).await?.ok_or_else(|| unknown(id))
}

fn unknown(id: &protocol::Id) -> Problem {
    Problem::new(Kind::UnknownKitchen, format!("no kitchen {id} is registered")).with("kitchen", id.as_str())
}
