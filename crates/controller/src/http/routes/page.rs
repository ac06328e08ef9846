//! Serves the kitchen's web pages, which fetch their data from the API.

use std::collections::BTreeSet;

use axum::Router;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;

use brigade_web::page::{route_files, serve_file};

use crate::http::state::Api;
use crate::http::state::peers;

/// Returns the routes for the static files. These routes are left out of the OpenAPI description, because no API client needs them.
pub(crate) fn files() -> Router<Api> {
    route_files(None, list_sources)
}

/// `GET /`: returns the kitchen's web page.
///
/// Once the user has signed in, the page can connect only to this kitchen's replicas.
#[utoipa::path(
    get,
    path = "/",
    operation_id = "load_page",
    tag = "page",
    security(()),
    params(("If-None-Match" = Option<String>, Header, description = "ETag of the browser's cached version.")),
    responses(
        (status = 200, body = String, description = "The web page.", content_type = "text/html"),
        (status = 304, description = "The cached version is up to date."),
    ),
)]
pub(crate) async fn index(State(api): State<Api>, headers: HeaderMap) -> Response {
    serve_file("kitchen.html", &headers, || list_sources(&api))
}

/// Returns the sources for the Content Security Policy. The pages are public, so the policy lists ports but does not reveal host names.
/// After sign-in, the kitchen's page tightens the policy to allow connections only to the cluster's members (assets/page/link.js).
fn list_sources(api: &Api) -> String {
    let allow_port =
        |address: &String| address.rsplit_once(':').map(|(_, port)| format!(" http://*:{port} https://*:{port}"));
    let ports: BTreeSet<String> = peers::addresses(api).iter().filter_map(allow_port).collect();
    let demo = api.read_stored().site.demo_url.as_ref().map(|url| format!(" {url}"));
    ports.into_iter().chain(demo).collect()
}
