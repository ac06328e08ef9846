//! Serves the static files of the web pages. The files are embedded in the program, contain no data, and load nothing from other sites.
//!
//! Browsers cache the files, but revalidate them on every use, so that old and new files are not mixed after an update.

use std::collections::BTreeMap;
use std::io::Write;

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use flate2::Compression;
use flate2::write::GzEncoder;
use parking_lot::Mutex;

/// Cache of compressed files, keyed by ETag. Its size is bounded by the number of embedded files.
static COMPRESSED: Mutex<BTreeMap<String, Bytes>> = Mutex::new(BTreeMap::new());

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

/// Files that every page uses: styles, the icon, the drawing code and translations.
pub const DESIGN: &[File] = assets![
    "brigade.css",
    "icon.svg",
    "manifest.webmanifest",
    "page/alarm/awake.js",
    "page/dom.js",
    "page/statement.js",
    "page/steady.js",
    "page/text.js",
    "page/ticket.js",
    "page/words.js",
    "page/zone.js",
    "text/en.json",
    "text/de.json",
    "ticket.css",
];

/// Files for the counter, the menu editor and the guest's page. Kitchens and the main backend serve the same files.
pub const ORDERING: &[File] = assets![
    "allergy.css",
    "counter.css",
    "forms.css",
    "guest.html",
    "ordering.css",
    "page/addendum.js",
    "page/allergy.js",
    "page/counter/change.js",
    "page/counter/conflicts.js",
    "page/counter/dishes.js",
    "page/counter/form.js",
    "page/counter/guard.js",
    "page/counter/handover.js",
    "page/counter/kept.js",
    "page/counter/line.js",
    "page/counter/wishes.js",
    "page/editor/additions.js",
    "page/editor/allergen-fields.js",
    "page/editor/choice.js",
    "page/editor/columns.js",
    "page/editor/coverage.js",
    "page/editor/dish.js",
    "page/editor/draft.js",
    "page/editor/findings.js",
    "page/editor/grid.js",
    "page/editor/merge.js",
    "page/editor/parts.js",
    "page/editor/preview.js",
    "page/editor/reading.js",
    "page/editor/statements.js",
    "page/editor/view.js",
    "page/failure.js",
    "page/fields.js",
    "page/finder.js",
    "page/guest.js",
    "page/items.js",
    "page/modal.js",
    "page/token.js",
];

/// Returns a page's Content Security Policy. `sources` lists the other origins that the page may connect to. Each origin must be preceded
/// by a space.
pub fn format_policy(sources: &str) -> String {
    format!(
        "default-src 'none'; img-src 'self' data:; manifest-src 'self'; style-src 'self'; script-src 'self'; \
         connect-src 'self'{sources}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    )
}

/// Returns a router with a route for each file. `list_sources` returns the other origins that the pages may connect to (see
/// `format_policy`).
pub fn route_files<S: Clone + Send + Sync + 'static>(files: &[&[File]], list_sources: fn(&S) -> String) -> Router<S> {
    let languages = Router::new().route(crate::languages::PATH, get(crate::languages::serve));
    files.concat().into_iter().fold(languages, |router, file| {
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
            // The tag is weak, because it is the same with and without compression.
            (header::ETAG, format!("W/{tag}")),
            (header::VARY, "accept-encoding".to_owned()),
            (header::CACHE_CONTROL, "no-cache".to_owned()),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
        ];
        if is_known {
            (StatusCode::NOT_MODIFIED, headers).into_response()
        } else if accepts_gzip(request) {
            let body = COMPRESSED.lock().entry(tag).or_insert_with(|| self.compress()).clone();
            (headers, [(header::CONTENT_ENCODING, "gzip")], body).into_response()
        } else {
            (headers, self.text).into_response()
        }
    }

    fn compress(self) -> Bytes {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        let result = encoder.write_all(self.text.as_bytes()).and_then(|()| encoder.finish());
        result.expect("writing to a Vec can't fail").into()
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

/// Returns true if `Accept-Encoding` lists `gzip` without a quality value, which is what browsers send. All other requests get the
/// uncompressed file.
fn accepts_gzip(request: &HeaderMap) -> bool {
    let encodings = request.get(header::ACCEPT_ENCODING).and_then(|value| value.to_str().ok());
    encodings.is_some_and(|encodings| encodings.split(',').any(|encoding| encoding.trim() == "gzip"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn file_is_compressed_only_if_client_accepts_gzip() {
        let file = DESIGN[0];
        let serve = async |encodings: &str| {
            let request = HeaderMap::from_iter([(header::ACCEPT_ENCODING, encodings.parse().unwrap())]);
            axum::body::to_bytes(file.serve(&request, String::new).into_body(), usize::MAX).await.unwrap()
        };
        assert_eq!(serve("gzip;q=0, br").await, file.text);
        let compressed = serve("br, gzip").await;
        assert_eq!(std::io::read_to_string(flate2::read::GzDecoder::new(&compressed[..])).unwrap(), file.text);
    }
}
