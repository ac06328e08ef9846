//! Serves the kitchen's web page. Its static files are embedded in the binary and load nothing from other sites. The page requests its data from the
//! API.
//!
//! Browsers cache the files, but revalidate them on every use, so that old and new files are not mixed after an update.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use utoipa::openapi::path::{HttpMethod, OperationBuilder, ParameterBuilder, ParameterIn, Paths};
use utoipa::openapi::security::SecurityRequirement;
use utoipa::openapi::{ContentBuilder, Object, ResponseBuilder, Type};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::{Api, origin};

const HTML: &str = "text/html; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";
const JS: &str = "text/javascript; charset=utf-8";

/// A static file.
#[derive(Clone, Copy, Debug)]
struct File {
    path: &'static str,
    kind: &'static str,
    text: &'static str,
}

const fn script(path: &'static str, text: &'static str) -> File {
    File { path, kind: JS, text }
}

const INDEX: File = File { path: "/", kind: HTML, text: include_str!("../../../../assets/kitchen.html") };

const FILES: [File; 18] = [
    File { path: "/brigade.css", kind: CSS, text: include_str!("../../../../assets/brigade.css") },
    File { path: "/kitchen.css", kind: CSS, text: include_str!("../../../../assets/kitchen.css") },
    script("/page/main.js", include_str!("../../../../assets/page/main.js")),
    script("/page/access.js", include_str!("../../../../assets/page/access.js")),
    script("/page/dom.js", include_str!("../../../../assets/page/dom.js")),
    script("/page/words.js", include_str!("../../../../assets/page/words.js")),
    script("/page/link.js", include_str!("../../../../assets/page/link.js")),
    script("/page/store.js", include_str!("../../../../assets/page/store.js")),
    script("/page/actions.js", include_str!("../../../../assets/page/actions.js")),
    script("/page/line.js", include_str!("../../../../assets/page/line.js")),
    script("/page/labels.js", include_str!("../../../../assets/page/labels.js")),
    script("/page/orders.js", include_str!("../../../../assets/page/orders.js")),
    script("/page/cluster.js", include_str!("../../../../assets/page/cluster.js")),
    script("/page/chart.js", include_str!("../../../../assets/page/chart.js")),
    script("/page/alarm.js", include_str!("../../../../assets/page/alarm.js")),
    script("/page/belt.js", include_str!("../../../../assets/page/belt.js")),
    script("/page/menu.js", include_str!("../../../../assets/page/menu.js")),
    script("/page/wall.js", include_str!("../../../../assets/page/wall.js")),
];

/// Returns true if `path` refers to the web page or one of its static files. These paths need no token, because the files contain no data. The page
/// uses a token to request its data.
pub fn is_file(path: &str) -> bool {
    path == INDEX.path || FILES.iter().any(|file| file.path == path)
}

/// Returns the routes of the page and its files.
pub fn routes() -> OpenApiRouter<Api> {
    FILES.into_iter().fold(OpenApiRouter::new().routes(routes!(index)), |router, file| {
        let handler = get(move |headers: HeaderMap| async move { serve(file, &headers) });
        router.routes((Vec::new(), described(file), handler))
    })
}

/// Builds the OpenAPI description of a file by hand, because files have no handlers of their own.
fn described(file: File) -> Paths {
    let known = ParameterBuilder::new().name("If-None-Match").parameter_in(ParameterIn::Header);
    let known = known.schema(Some(Object::with_type(Type::String)));
    let media = file.kind.split(';').next().unwrap_or_default();
    let whole = ResponseBuilder::new().description("The file.").content(media, ContentBuilder::new().build());
    let operation = OperationBuilder::new()
        .operation_id(Some(format!("load{}", file.path.replace(['/', '.'], "_"))))
        .tag("page")
        // No token is needed, because the file contains no data.
        .security(SecurityRequirement::default())
        .summary(Some(format!("File of the web page: {}", file.path)))
        .parameter(known.description(Some("ETag of the browser's cached version.")))
        .response("200", whole)
        .response("304", ResponseBuilder::new().description("The cached version is up to date."));
    let mut paths = Paths::new();
    paths.add_path_operation(file.path, vec![HttpMethod::Get], operation.build());
    paths
}

/// `GET /`: returns the kitchen's web page.
///
/// After signing in, the page can only connect to replicas of this kitchen.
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
async fn index(State(api): State<Api>, headers: HeaderMap) -> Response {
    // The page is public, so its Content Security Policy lists ports but no hosts. After sign-in, the page restricts the policy to the
    // cluster's members (assets/page/link.js).
    let allow_port =
        |address: &String| address.rsplit_once(':').map(|(_, port)| format!(" http://*:{port} https://*:{port}"));
    let ports: BTreeSet<String> = origin::addresses(&api).iter().filter_map(allow_port).collect();
    let policy = format!(
        "default-src 'none'; img-src data:; style-src 'self'; script-src 'self'; connect-src 'self'{}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
        String::from_iter(ports)
    );
    ([(header::CONTENT_SECURITY_POLICY, policy)], serve(INDEX, &headers)).into_response()
}

fn serve(file: File, headers: &HeaderMap) -> Response {
    let tag = format!("\"{:08x}-{:x}\"", crc32fast::hash(file.text.as_bytes()), file.text.len());
    let known = headers.get(header::IF_NONE_MATCH).and_then(|known| known.to_str().ok());
    let head = [
        (header::CONTENT_TYPE, file.kind.to_owned()),
        (header::ETAG, tag.clone()),
        (header::CACHE_CONTROL, "no-cache".to_owned()),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
    ];
    if known.is_some_and(|known| known.split(',').any(|one| one.trim().trim_start_matches("W/") == tag)) {
        return (StatusCode::NOT_MODIFIED, head).into_response();
    }
    (head, file.text).into_response()
}
