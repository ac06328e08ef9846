//! The operator's web page: a single file with a small script and no external resources. It asks for a token and shows data from the API.

use axum::http::header;
use axum::response::{Html, IntoResponse};

/// `GET /`: returns the operator's page. It contains no data; its script fetches the data with the operator's token.
#[utoipa::path(
    get,
    path = "/",
    operation_id = "load_page",
    tag = "operation",
    security(()),
    responses((status = 200, body = String, content_type = "text/html")),
)]
pub async fn page() -> impl IntoResponse {
    // Allow no external resources. Text reported by a kitchen is displayed as text and can't run as a script.
    let policy =
        "default-src 'none'; style-src 'self'; script-src 'unsafe-inline'; connect-src 'self'; frame-ancestors 'none'";
    ([(header::CONTENT_SECURITY_POLICY, policy)], Html(include_str!("../../../../assets/backend.html")))
}

/// `GET /brigade.css`: returns the style sheet, which the kitchen's page also uses.
#[utoipa::path(
    get,
    path = "/brigade.css",
    operation_id = "load_style",
    tag = "operation",
    security(()),
    responses((status = 200, body = String, content_type = "text/css")),
)]
pub async fn style() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], include_str!("../../../../assets/brigade.css"))
}
