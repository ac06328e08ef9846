//! Serves the static files of the web pages. The files are embedded in the program, contain no data, and load nothing from other sites.
//!
//! Browsers cache the files, but revalidate them on every use, so that old and new files are not mixed after an update.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Write;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use flate2::Compression;
use flate2::write::GzEncoder;
use parking_lot::Mutex;
use rust_embed::Embed;

/// Cache of compressed files, keyed by ETag. Its size is bounded by the number of embedded files.
static COMPRESSED: Mutex<BTreeMap<String, Bytes>> = Mutex::new(BTreeMap::new());

/// All files, by their names in `assets/`. build.rs makes Cargo notice a new one.
#[derive(Embed)]
#[folder = "../../assets"]
struct Assets;

/// The folder with the files that only the tablet serves.
pub const TABLET: &str = "human/";
/// The folder with the files that only `brigade simulate` serves.
pub const PLANNER: &str = "planner/";

/// Returns true for the start page and the files that every server has. They need no token, because they contain no data.
pub fn is_public(path: &str) -> bool {
    ["/", crate::languages::PATH].contains(&path)
        || path.strip_prefix('/').is_some_and(|name| is_shared(name) && Assets::get(name).is_some())
}

/// A server's own start page is not shared, and added languages reach the pages through `languages::serve`.
fn is_shared(name: &str) -> bool {
    match name.rsplit_once('.') {
        Some((stem, "html")) => stem == "guest",
        Some((stem, "json")) => ["text/en", "text/de"].contains(&stem),
        Some((_, "css" | "js" | "svg" | "webmanifest")) => !name.starts_with(TABLET) && !name.starts_with(PLANNER),
        Some(_) | None => false,
    }
}

/// Returns the path and the name of each shared file, and of each file in `own_folder`. That folder is served at the root.
pub fn list_files(own_folder: Option<&str>) -> impl Iterator<Item = (String, Cow<'static, str>)> {
    Assets::iter().filter_map(move |name| {
        let path = match own_folder.and_then(|folder| name.strip_prefix(folder)) {
            Some(own) if own.ends_with(".html") => "",
            Some(own) => is_shared(own).then_some(own)?,
            None => is_shared(&name).then_some(&*name)?,
        };
        Some((format!("/{path}"), name))
    })
}

/// Returns a page's Content Security Policy. `sources` lists the other origins that the page may connect to. Each origin must be preceded
/// by a space.
pub(crate) fn format_policy(sources: &str) -> String {
    format!(
        "default-src 'none'; img-src 'self' data:; manifest-src 'self'; style-src 'self'; script-src 'self'; \
         connect-src 'self'{sources}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    )
}

/// Returns a router with a route for each file of `list_files`. `list_sources` returns the other origins that the pages may connect to
/// (see `format_policy`).
pub fn route_files<S: Clone + Send + Sync + 'static>(
    own_folder: Option<&str>,
    list_sources: fn(&S) -> String,
) -> Router<S> {
    let languages = Router::new().route(crate::languages::PATH, get(crate::languages::serve));
    list_files(own_folder).fold(languages, |router, (path, name)| {
        let serve = move |State(state): State<S>, headers: HeaderMap| {
            std::future::ready(serve_file(&name, &headers, || list_sources(&state)))
        };
        router.route(&path, get(serve))
    })
}

/// Returns the file with this name in `assets/`, or status 304 if the browser already has this version.
pub fn serve_file(name: &str, request: &HeaderMap, list_sources: impl FnOnce() -> String) -> Response {
    let Some(file) = Assets::get(name) else { return StatusCode::NOT_FOUND.into_response() };
    let tag = format!("\"{:08x}-{:x}\"", crc32fast::hash(&file.data), file.data.len());
    let known = request.get(header::IF_NONE_MATCH).and_then(|known| known.to_str().ok());
    let is_known = known.is_some_and(|known| known.split(',').any(|one| one.trim().trim_start_matches("W/") == tag));
    let sources = if name.ends_with(".html") { list_sources() } else { String::new() };
    let headers = [
        (header::CONTENT_TYPE, find_media_type(name).to_owned()),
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
        let body = COMPRESSED.lock().entry(tag).or_insert_with(|| compress(&file.data)).clone();
        (headers, [(header::CONTENT_ENCODING, "gzip")], body).into_response()
    } else {
        (headers, file.data).into_response()
    }
}

fn compress(bytes: &[u8]) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    let result = encoder.write_all(bytes).and_then(|()| encoder.finish());
    result.expect("writing to a Vec can't fail").into()
}

fn find_media_type(name: &str) -> &'static str {
    match name.rsplit_once('.').map(|(_, extension)| extension) {
        Some("css") => "text/css; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("json") => "application/json",
        Some("svg") => "image/svg+xml",
        Some("webmanifest") => "application/manifest+json",
        _ => "text/html; charset=utf-8",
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

    #[test]
    fn files_are_embedded_in_every_kind_of_build() {
        assert!(matches!(Assets::get("brigade.css").unwrap().data, Cow::Borrowed(_)));
    }

    #[test]
    fn own_folder_is_served_at_the_root_and_hides_no_shared_file() {
        for (folder, start_page) in [(TABLET, "human/human.html"), (PLANNER, "planner/index.html")] {
            let files: BTreeMap<_, _> = list_files(Some(folder)).collect();
            assert_eq!(files["/"], start_page);
            assert_eq!(files["/page/dom.js"], "page/dom.js");
            assert_eq!(files.len(), list_files(Some(folder)).count());
        }
    }

    #[test]
    fn only_files_of_the_pages_are_public() {
        assert!(list_files(None).all(|(path, _)| is_public(&path)));
        for path in ["/package.json", "/kitchen.html", "/planner/main.js", "/text/fr.json", "/v1/orders/a.js"] {
            assert!(!is_public(path), "{path}");
        }
    }

    #[tokio::test]
    async fn file_is_compressed_only_if_client_accepts_gzip() {
        let text = include_str!("../../../assets/brigade.css");
        let serve = async |encodings: &str| {
            let request = HeaderMap::from_iter([(header::ACCEPT_ENCODING, encodings.parse().unwrap())]);
            axum::body::to_bytes(serve_file("brigade.css", &request, String::new).into_body(), usize::MAX)
                .await
                .unwrap()
        };
        assert_eq!(serve("gzip;q=0, br").await, text);
        let compressed = serve("br, gzip").await;
        assert_eq!(std::io::read_to_string(flate2::read::GzDecoder::new(&compressed[..])).unwrap(), text);
    }
}
