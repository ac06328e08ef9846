//! Serves the web pages for operators and guests. Both pages fetch their data from the API.

use axum::Router;
use axum::http::HeaderMap;
use axum::response::Response;

use brigade_web::page::{route_files, serve_file};

use crate::Backend;

/// Returns the routes of the static files. They are left out of the OpenAPI description, because no API client needs them.
pub(crate) fn files() -> Router<Backend> {
    route_files(None, |_| String::new())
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
pub(crate) async fn page(headers: HeaderMap) -> Response {
    serve_file("backend.html", &headers, String::new)
}
