//! Serves the static files of the web pages. The files are embedded in the program, contain no data, and load nothing from other sites.
//!
//! Browsers cache the files, but revalidate them on every use, so that old and new files are not mixed after an update.

use axum::Router;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

/// A static file.
#[derive(Clone, Copy, Debug)]
pub struct File {
    pub path: &'static str,
    pub text: &'static str,
}

/// Embeds files from `assets/`. The calling package must be in `crates/`.
#[macro_export]
macro_rules! assets {
    ($($name:literal),* $(,)?) => {
        &[$($crate::page::File {
            path: concat!("/", $name),
            text: include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../assets/", $name)),
        }),*]
    };
}

/// Files that every page uses: styles, icon and texts.
pub const DESIGN: &[File] =
    assets!["brigade.css", "icon.svg", "manifest.webmanifest", "page/text.js", "text/en.json", "text/de.json"];

/// Files for taking orders and for guests. Kitchens and the main backend serve the same ones.
pub const ORDERING: &[File] = assets![
    "guest.html",
    "ordering.css",
    "page/counter.js",
    "page/dom.js",
    "page/guest.js",
    "page/token.js",
    "page/words.js",
];

/// Returns a page's Content Security Policy. `sources` lists other origins that it may connect to, each preceded by a space.
pub fn format_policy(sources: &str) -> String {
    format!(
        "default-src 'none'; img-src 'self' data:; manifest-src 'self'; style-src 'self'; script-src 'self'; \
         connect-src 'self'{sources}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    )
}

/// Returns a route for each file. `list_sources` returns the argument for `format_policy`.
pub fn route_files<S: Clone + Send + Sync + 'static>(files: &[&[File]], list_sources: fn(&S) -> String) -> Router<S> {
    files.concat().into_iter().fold(Router::new(), |router, file| {
        let serve = async move |state: axum::extract::State<S>, headers: HeaderMap| {
            file.serve(&headers, || list_sources(&state))
        };
        router.route(file.path, get(serve))
    })
}

impl File {
    /// Returns the file, or status 304 if the browser already has this version.
    pub fn serve(self, request: &HeaderMap, list_sources: impl FnOnce() -> String) -> Response {
        let tag = format!("\"{:08x}-{:x}\"", crc32fast::hash(self.text.as_bytes()), self.text.len());
        let known = request.get(header::IF_NONE_MATCH).and_then(|known| known.to_str().ok());
        let is_known =
            known.is_some_and(|known| known.split(',').any(|one| one.trim().trim_start_matches("W/") == tag));
        let sources = if self.media_type().starts_with("text/html") { list_sources() } else { String::new() };
        let headers = [
            (header::CONTENT_TYPE, self.media_type().to_owned()),
            (header::CONTENT_SECURITY_POLICY, format_policy(&sources)),
            (header::ETAG, tag),
            (header::CACHE_CONTROL, "no-cache".to_owned()),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
        ];
        if is_known {
            (StatusCode::NOT_MODIFIED, headers).into_response()
        } else {
            (headers, self.text).into_response()
        }
    }

    fn media_type(self) -> &'static str {
        match self.path.rsplit_once('.').map(|(_, extension)| extension) {
            Some("css") => "text/css; charset=utf-8",
            Some("js") => "text/javascript; charset=utf-8",
            Some("json") => "application/json",
            Some("svg") => "image/svg+xml",
            Some("webmanifest") => "application/manifest+json",
            _ => "text/html; charset=utf-8",
        }
    }
}
