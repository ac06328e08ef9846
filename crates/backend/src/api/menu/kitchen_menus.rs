//! Endpoints for the whole menu that a kitchen serves.

use axum::Json as JsonBody;
use axum::extract::State;
use axum::http::StatusCode;

use brigade_api::menu::{MenuDocumentBody, MenuDocumentView};
use brigade_menu::describe_menu;
use brigade_protocol as protocol;
use brigade_web::menu::convert;

use crate::Backend;
use crate::access::Caller;
use crate::api::extract::{Id, Json, Operator};
use crate::api::kitchens::exchange::refuse_others;
use crate::api::kitchens::find;
use crate::api::problems::{Kind, Problem};
use crate::configuration::served;

/// `GET /v1/kitchens/{id}/menu`: returns the whole menu that a kitchen serves, with its times and limits.
#[utoipa::path(
    get,
    path = "/v1/kitchens/{id}/menu",
    operation_id = "show_kitchen_menu",
    tag = "operation",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    responses((status = 200, body = MenuDocumentView)),
    extensions(("x-problems" = json!([Kind::UnknownKitchen, Kind::MenuUnknown]))),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<JsonBody<MenuDocumentView>, Problem> {
    find(&backend, &id).await?;
    let is_current = |revision: u64| {
        let directory = backend.kitchens.directory();
        directory
            .row(&id)
            .and_then(|row| row.report.as_ref())
            .is_some_and(|report| served::is_current(revision, report))
    };
    let stored = served::read_menu(backend.store(), &id).await?.filter(|(_, revision)| is_current(*revision));
    let advice =
        "the kitchen has not sent its present menu: upgrade it, or export the menu there and import the file here";
    let (menu, revision) = stored.ok_or_else(|| Problem::new(Kind::MenuUnknown, advice))?;
    Ok(JsonBody(convert(move || describe_menu(&menu, revision)).await))
}

/// `PUT /v1/kitchens/{id}/menu`: reports a kitchen's whole menu. Requires that kitchen's token.
#[utoipa::path(
    put,
    path = "/v1/kitchens/{id}/menu",
    operation_id = "report_kitchen_menu",
    tag = "kitchens",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    request_body = MenuDocumentBody,
    responses((status = 204, description = "The menu is stored.")),
)]
pub(crate) async fn put(
    State(backend): State<Backend>,
    caller: Caller,
    Id(id): Id<protocol::Id>,
    Json(body): Json<MenuDocumentBody>,
) -> Result<StatusCode, Problem> {
    refuse_others(&caller.holder, &id)?;
    served::keep_menu(backend.store(), id, body.revision, body.menu).await?;
    Ok(StatusCode::NO_CONTENT)
}
