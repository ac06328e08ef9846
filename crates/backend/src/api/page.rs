//! Serves the web pages for operators and guests. Both pages fetch their data from the API.

use axum::Router;
use axum::http::HeaderMap;
use axum::response::Response;

use brigade_web::page::{DESIGN, File, ORDERING, route_files};

use crate::Backend;

const INDEX: File = File { path: "/", text: include_str!("../../../../assets/backend.html") };

const OFFICE: &[File] = brigade_web::assets![
    "office.css",
    "page/backend.js",
    "page/office/api.js",
    "page/office/area.js",
    "page/office/compare.js",
    "page/office/health.js",
    "page/office/import-groups.js",
    "page/office/imports.js",
    "page/office/import-ticket.js",
    "page/office/kitchen.js",
    "page/office/lists.js",
    "page/office/log.js",
    "page/office/menu.js",
    "page/office/order.js",
    "page/office/ordering.js",
    "page/office/overview.js",
    "page/office/rollouts.js",
    "page/office/search.js",
];

/// Returns the routes of the static files. They are left out of the OpenAPI description, because no API client needs them.
pub fn files() -> Router<Backend> {
    route_files(&[DESIGN, ORDERING, OFFICE], |_| String::new())
}

/// `GET /`: returns the operator's page. It contains no data; its script fetches the data with the operator's token.
#[utoipa::path(
    get,
    path = "/",
    operation_id = "load_page",
    tag = "operation",
    security(()),
    responses(
        (status = 200, body = String, content_type = "text/html"),
        (status = 304, description = "The cached version is up to date."),
    ),
)]
pub async fn page(headers: HeaderMap) -> Response {
    INDEX.serve(&headers, String::new)
}
