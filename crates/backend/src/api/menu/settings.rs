//! Endpoints for the global kitchen configuration and optional per-kitchen overrides. Each document has a version and is always replaced
//! as a whole.

use std::borrow::Cow;

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json as JsonBody};
use serde::Serialize;
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, Ref, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

use crate::Backend;
use crate::configuration::Document;
use crate::configuration::impact::{Change, list_losses};
use crate::store::{self, AuditEntry};
use brigade_host::clock::wall_ms;
use brigade_protocol as protocol;

use brigade_api::menu::MenuFinding;

use crate::api::extract::{Id, Operator};
use crate::api::kitchens::find;
use crate::api::problems::{Kind, Problem};

/// A configuration document with its version.
#[derive(Debug, Serialize)]
pub(crate) struct ConfigurationView {
    /// Version of the document; 0 if it has never been written. All documents share one version counter.
    version: u64,
    #[serde(flatten)]
    document: Document,
    /// Likely mistakes in the recipes that were just saved.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<MenuFinding>,
}

/// Implemented by hand, because a derived schema would be wrong. The flattened `Document` rejects unknown fields, so the derived schema
/// would not allow the `version` field.
impl PartialSchema for ConfigurationView {
    fn schema() -> RefOr<Schema> {
        let RefOr::T(Schema::Object(document)) = Document::schema() else {
            unreachable!("the schema of a struct is an object")
        };
        let version = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0));
        let version = version.description(Some(
            "Version of the document; 0 if it has never been written. All documents share one version counter.",
        ));
        let view = ObjectBuilder::from(document).additional_properties(None::<RefOr<Schema>>);
        let warnings = ArrayBuilder::new().items(Ref::from_schema_name(MenuFinding::name()));
        view.property("warnings", warnings.description(Some("Likely mistakes in the recipes that were just saved.")))
            .property("version", version)
            .required("version")
            .description(Some("A configuration document with its version."))
            .into()
    }
}

impl ToSchema for ConfigurationView {
    fn name() -> Cow<'static, str> {
        Cow::Borrowed("ConfigurationView")
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        Document::schemas(schemas);
    }
}

/// `GET /v1/configuration`: shows the configuration for all kitchens.
#[utoipa::path(
    get,
    path = "/v1/configuration",
    operation_id = "show_configuration",
    tag = "operation",
    responses((status = 200, body = ConfigurationView)),
)]
pub(crate) async fn show(State(backend): State<Backend>, Operator(_): Operator) -> Result<Response, Problem> {
    stored(&backend, "").await
}

/// `PUT /v1/configuration`: replaces the configuration for all kitchens. With `If-Match` or `version`, fails if that is outdated.
#[utoipa::path(
    put,
    path = "/v1/configuration",
    operation_id = "put_configuration",
    tag = "operation",
    params(
        (
            "If-Match" = Option<String>,
            Header,
            description = "Version to replace. The request fails if the document has changed since.",
            pattern = "^\"?[0-9]{1,18}\"?$",
        ),
    ),
    request_body = Document,
    responses((status = 200, body = ConfigurationView)),
    extensions(("x-problems" = json!([Kind::BadQuery, Kind::VersionChanged]))),
)]
pub(crate) async fn put(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    request: axum::extract::Request,
) -> Result<Response, Problem> {
    replace(&backend, None, request, entry).await
}

/// `GET /v1/kitchens/{id}/configuration`: shows the configuration of a single kitchen.
#[utoipa::path(
    get,
    path = "/v1/kitchens/{id}/configuration",
    operation_id = "show_kitchen_configuration",
    tag = "operation",
    params(("id" = protocol::Id, Path, description = "Kitchen ID.")),
    responses((status = 200, body = ConfigurationView)),
    extensions(("x-problems" = json!([Kind::UnknownKitchen]))),
)]
pub(crate) async fn show_for(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Id(id): Id<protocol::Id>,
) -> Result<Response, Problem> {
    find(&backend, &id).await?;
    stored(&backend, id.as_str()).await
}

/// `PUT /v1/kitchens/{id}/configuration`: replaces the configuration of a single kitchen. Its recipes and settings override the global
/// configuration.
#[utoipa::path(
    put,
    path = "/v1/kitchens/{id}/configuration",
    operation_id = "put_kitchen_configuration",
    tag = "operation",
    params(
        ("id" = protocol::Id, Path, description = "Kitchen ID."),
        (
            "If-Match" = Option<String>,
            Header,
            description = "Version to replace. The request fails if the document has changed since.",
            pattern = "^\"?[0-9]{1,18}\"?$",
        ),
    ),
    request_body = Document,
    responses((status = 200, body = ConfigurationView)),
    extensions(("x-problems" = json!([Kind::BadQuery, Kind::UnknownKitchen, Kind::VersionChanged]))),
)]
pub(crate) async fn put_for(
    State(backend): State<Backend>,
    Operator(_): Operator,
    Extension(entry): Extension<AuditEntry>,
    Id(id): Id<protocol::Id>,
    request: axum::extract::Request,
) -> Result<Response, Problem> {
    find(&backend, &id).await?;
    replace(&backend, Some(&id), request, entry).await
}

async fn stored(backend: &Backend, kitchen: &str) -> Result<Response, Problem> {
    let stored = backend.store().configuration(kitchen).await?;
    Ok(view(stored.version, stored.document, Vec::new()))
}

async fn replace(
    backend: &Backend,
    kitchen: Option<&protocol::Id>,
    request: axum::extract::Request,
    entry: AuditEntry,
) -> Result<Response, Problem> {
    let (headers, bytes) = brigade_web::extract::body(request, &()).await?;
    // A client may send back the response to its last request.
    let mut version = None;
    let document: Document = brigade_web::extract::parse_edited_json(&headers, &bytes, |fields| {
        version = fields.get("version").and_then(serde_json::Value::as_u64);
        fields.remove("warnings").is_some() | version.and_then(|_| fields.remove("version")).is_some()
    })?;
    let mut document = document.with_whole_numbers();
    let expected = expected(&headers)?.or(version);
    backend.configurations.complete_recipes(kitchen, &mut document.recipes).await?;
    backend.configurations.check_document(kitchen, &document).await?;
    let present = backend.store().configuration(kitchen.map_or("", protocol::Id::as_str)).await?;
    let mut warnings = list_losses(&backend.configurations, Change::Document(kitchen, &document)).await?;
    warnings.extend(crate::configuration::list_warnings(&present.document, &document));
    let (name, copy, wall) = (kitchen.map(ToString::to_string).unwrap_or_default(), document.clone(), wall_ms());
    match backend
        .store()
        .write(move |c| Box::pin(async move { store::put_configuration(c, &name, &copy, expected, entry, wall).await }))
        .await?
    {
        Ok(version) => {
            // Notify waiting kitchens immediately.
            backend.kitchens.refresh().await?;
            Ok(view(version, document, warnings))
        }
        Err(present) => {
            let detail = format!("the document is now at version {present}: read it again, then repeat your change");
            Err(Problem::new(Kind::VersionChanged, detail).with("version", present))
        }
    }
}

fn expected(headers: &HeaderMap) -> Result<Option<u64>, Problem> {
    let Some(value) = headers.get(header::IF_MATCH) else { return Ok(None) };
    let version = value.to_str().ok().and_then(|text| text.trim().trim_matches('"').parse().ok());
    version.map(Some).ok_or_else(|| Problem::new(Kind::BadQuery, "if-match must be a version from the etag header"))
}

fn view(version: u64, document: Document, warnings: Vec<MenuFinding>) -> Response {
    let mut response = JsonBody(ConfigurationView { version, document, warnings }).into_response();
    if let Ok(etag) = HeaderValue::from_str(&format!("\"{version}\"")) {
        response.headers_mut().insert(header::ETAG, etag);
    }
    response
}
