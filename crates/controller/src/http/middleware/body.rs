//! Reads the body of a write within the node's memory budget, before the request is handled or forwarded.

use axum::body::{Body, Bytes};
use axum::extract::Request;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;

use brigade_web::budget::{Allowance, BodyError, Share};

use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

/// Maximum size of a request body, in bytes.
const BODY_BYTES_MAX: usize = 1 << 20;
/// The routes that take a whole menu, and so a larger body. Only admins get this far.
const MENU_UPLOADS: [&str; 3] = ["/v1/menu/document", "/v1/menu/previews", "/v1/menu/import-previews"];

/// The caller must keep the share until the request is answered.
pub(super) async fn read_body(api: &Api, parts: &Parts, body: Body) -> Result<(Bytes, Share), Problem> {
    let is_menu = MENU_UPLOADS.contains(&parts.uri.path());
    let bytes_max = if is_menu { brigade_menu::FILE_BYTES_MAX } else { BODY_BYTES_MAX };
    api.0.budget.read(body, Allowance { bytes_max, is_menu }).await.map_err(|error| match error {
        BodyError::TooLarge { bytes_max } => Problem::new(Kind::TooLarge, error).with("bytes_max", bytes_max),
        BodyError::Incomplete(_) => Problem::new(Kind::MalformedJson, error),
        BodyError::Busy => Problem::new(Kind::TimeLimit, error).not_applied(),
    })
}

/// Handles a request on this node.
pub(super) async fn handle_here(api: &Api, request: Request, next: Next) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let (body, _share) = read_body(api, &parts, body).await?;
    Ok(next.run(Request::from_parts(parts, body.into())).await)
}
