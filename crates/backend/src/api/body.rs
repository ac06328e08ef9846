//! Reads the body of a write within the instance's memory budget. `guard` calls this.

use axum::body::{Body, Bytes};
use axum::http::request::Parts;

use brigade_web::budget::{Allowance, BodyError, Share};

use super::problems::{Kind, Problem};
use crate::Backend;

/// Maximum size of a request body, in bytes. This is enough for a kitchen's `exchange` request with the maximum number of outcomes and log
/// lines, unless those entries are unusually long.
const BODY_BYTES_MAX: usize = 2 << 20;
const SPREADSHEET_UPLOAD: &str = "/v1/menu/import-previews";
const MENU_UPLOADS: [&str; 3] = ["/v1/menu/document", "/v1/menu/previews", SPREADSHEET_UPLOAD];

/// The caller must keep the share until the request is answered.
pub(super) async fn read_body(backend: &Backend, parts: &Parts, body: Body) -> Result<(Bytes, Share), Problem> {
    let path = parts.uri.path();
    let bytes_max = if path == SPREADSHEET_UPLOAD { brigade_menu::FILE_BYTES_MAX } else { BODY_BYTES_MAX };
    let allowance = Allowance { bytes_max, is_menu: MENU_UPLOADS.contains(&path) };
    backend.limits.budget.read(body, allowance).await.map_err(|error| match error {
        BodyError::TooLarge { .. } => {
            Problem::new(Kind::TooLarge, format!("the body is too large: send at most {} MiB", bytes_max >> 20))
        }
        BodyError::Incomplete(_) => Problem::new(Kind::MalformedJson, error),
        BodyError::Busy => Problem::new(Kind::Overloaded, error),
    })
}
