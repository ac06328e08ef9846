//! Endpoints that read, preview, import, export and replace the menu for all kitchens.

use axum::extract::{Request, State};
use axum::response::Response;
use axum::{Extension, Json as JsonBody};
use utoipa_axum::router::OpenApiRouter;

use brigade_api::menu::{MenuDocument, MenuDocumentBody, MenuDocumentView, MenuExportQuery, MenuPreview, SheetFile};
use brigade_api::menu_reading::{ImportPreview, ReadingQuery};
use brigade_menu::{Review, describe_menu, export_menu, read_spreadsheet};
use brigade_web::menu::{convert, offer_file};
use brigade_web::routes;

use crate::Backend;
use crate::api::extract::{Json, Operator, Query};
use crate::api::problems::{Kind, Problem};
use crate::store::AuditEntry;

pub(crate) fn routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Backend> {
    OpenApiRouter::new()
        .routes(routes!(preview_import))
        .routes(routes!(show, put))
        .routes(routes!(preview))
        .routes(routes!(export))
}

/// `GET /v1/menu/document`: returns the recipes for all kitchens as one menu, with the sizes and options that its dishes share.
#[utoipa::path(
    get,
    path = "/v1/menu/document",
    operation_id = "show_menu_document",
    tag = "operation",
    responses((status = 200, body = MenuDocumentView)),
)]
pub(crate) async fn show(
    State(backend): State<Backend>,
    Operator(_): Operator,
) -> Result<JsonBody<MenuDocumentView>, Problem> {
    Ok(JsonBody(describe(&backend).await?))
}

/// `PUT /v1/menu/document`: starts a rollout that replaces the menu for all kitchens.
///
/// The response has the menu that all kitchens are sent now. A trial or a later start is not part of it yet.
#[utoipa::path(
    put,
    path = "/v1/menu/document",
    operation_id = "put_menu",
    tag = "operation",
    request_body = MenuDocumentBody,
    responses((status = 200, body = MenuDocumentView)),
    extensions(("x-problems" = json!([Kind::VersionChanged, Kind::RolloutState]))),
)]
pub(crate) async fn put(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Json(body): Json<MenuDocumentBody>,
) -> Result<JsonBody<MenuDocumentView>, Problem> {
    let warnings = backend.configurations.save_menu(body, entry).await?;
    Ok(JsonBody(MenuDocumentView { warnings, ..describe(&backend).await? }))
}

/// `POST /v1/menu/previews`: checks a whole menu and shows what it would change, without saving it.
#[utoipa::path(
    post,
    path = "/v1/menu/previews",
    operation_id = "preview_menu",
    tag = "operation",
    request_body = MenuDocument,
    responses((status = 200, body = MenuPreview)),
)]
pub(crate) async fn preview(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Json(document): Json<MenuDocument>,
) -> Result<JsonBody<MenuPreview>, Problem> {
    Ok(JsonBody(backend.configurations.preview_menu(|present| Review::new(present, document)).await?.preview))
}

/// `POST /v1/menu/import-previews`: reads a CSV or xlsx file and shows what it would change, without saving it.
///
/// To import the file, send the preview's `revision` and `menu` to `PUT /v1/menu/document`. If the file has text that Brigade
/// does not understand, a warning quotes it, and the dishes have `allergens_unconfirmed`.
#[utoipa::path(
    post,
    path = "/v1/menu/import-previews",
    operation_id = "preview_menu_import",
    tag = "operation",
    params(ReadingQuery),
    request_body(content = inline(SheetFile), content_type = "application/octet-stream"),
    responses((status = 200, body = MenuPreview)),
)]
pub(crate) async fn preview_import(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Query(query): Query<ReadingQuery>,
    request: Request,
) -> Result<JsonBody<ImportPreview>, Problem> {
    let (_, file) = brigade_web::extract::body(request, &()).await?;
    Ok(JsonBody(backend.configurations.preview_menu(move |present| read_spreadsheet(present, &file, &query)).await?))
}

/// `GET /v1/menu/export`: returns the menu for all kitchens as a CSV or xlsx file.
#[utoipa::path(
    get,
    path = "/v1/menu/export",
    operation_id = "export_menu",
    tag = "operation",
    params(MenuExportQuery),
    responses((status = 200, description = "The file.", body = inline(SheetFile), content_type = "application/octet-stream")),
)]
pub(crate) async fn export(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Query(MenuExportQuery { format }): Query<MenuExportQuery>,
) -> Result<Response, Problem> {
    let (menu, _) = backend.configurations.read_menu().await?;
    Ok(offer_file(convert(move || export_menu(&menu, format)).await, format))
}

async fn describe(backend: &Backend) -> Result<MenuDocumentView, Problem> {
    let (menu, revision) = backend.configurations.read_menu().await?;
    Ok(convert(move || describe_menu(&menu, revision)).await)
}
