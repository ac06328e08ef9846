//! Cross-origin (CORS) policy. A web page may use this API only if it was served by one of the kitchen's replicas, either directly or
//! through a proxy listed in `access.names`.
//!
//! If the replica that served a page fails, the page switches to another replica. Browsers treat each replica as a different origin, so the
//! API addresses of all members are allowed as origins. Pages from these origins can use the whole API, but can't send cookies or any
//! headers other than `content-type` and `authorization`.
//!
//! Pages from other origins can't read any responses. Their writes are rejected as well, because browsers submit forms across origins
//! without a preflight request. Non-browser clients send no `Origin` header and are not affected.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::guard::guard;
use brigade_net::discovery::Group;

use crate::http::access;
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;
use crate::http::state::peers::{addresses, host_of};

/// Methods, request headers and exposed response headers that the CORS policy allows for pages served by another replica.
const METHODS: HeaderValue = HeaderValue::from_static("GET, POST, PUT, PATCH, DELETE");
const HEADERS: HeaderValue = HeaderValue::from_static("authorization, content-type, brigade-actor");
const EXPOSED: HeaderValue =
    HeaderValue::from_static("brigade-index, brigade-node, brigade-leader, brigade-pages, date, etag");
/// How long browsers may cache a preflight response, in seconds.
const MAX_AGE: HeaderValue = HeaderValue::from_static("600");

/// Origin of the web page that sent a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Page {
    Own,
    OfMember,
    Foreign,
}

/// Allows requests from this kitchen's own web page, and rejects writes from other origins.
pub(crate) async fn check_origin(api: &Api, request: Request, next: Next) -> Response {
    if api.sources().access.mode == access::Mode::Open && has_foreign_host(api, request.headers()) {
        let detail = "this host name is not allowed while access.mode is open: use localhost or an IP address, or add the name to access.names";
        return Problem::new(Kind::ForeignOrigin, detail).into_response();
    }
    let Some(origin) = request.headers().get(header::ORIGIN).cloned() else {
        return guard(api, request, next).await;
    };
    match classify_origin(api, &origin, request.headers()) {
        Page::Own => guard(api, request, next).await,
        Page::Foreign if request.method().is_safe() => guard(api, request, next).await,
        Page::Foreign => Problem::new(
            Kind::ForeignOrigin,
            "the request came from a web page that this kitchen did not serve: open the page at the address of a replica. Behind a proxy, add the \
             page's host and port to access.names, or pass the Host header on (nginx: proxy_set_header Host $http_host)",
        )
        .into_response(),
        Page::OfMember if is_preflight(&request) => allow(origin, preflight()),
        Page::OfMember => allow(origin, guard(api, request, next).await),
    }
}

/// Checks the `Host` header, which browsers always send, to detect DNS rebinding. The check is unnecessary if tokens are required, because
/// an attacker's page has no token.
fn has_foreign_host(api: &Api, headers: &HeaderMap) -> bool {
    let is_member = |host: &str| addresses(api).iter().any(|address| address.eq_ignore_ascii_case(host));
    let is_ours = |host: &str| brigade_web::is_allowed_host(host, &api.sources().access.names) || is_member(host);
    headers.get(header::HOST).is_some_and(|host| !host.to_str().is_ok_and(is_ours))
}

fn classify_origin(api: &Api, origin: &HeaderValue, headers: &HeaderMap) -> Page {
    let Some(host) = origin.to_str().ok().and_then(host_of) else { return Page::Foreign };
    let own = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let is_listed =
        origin.to_str().is_ok_and(|origin| brigade_web::is_listed_origin(origin, &api.sources().access.names));
    if is_listed || own.is_some_and(|own| own.eq_ignore_ascii_case(host)) {
        return Page::Own;
    }
    let name = Group::of_kitchen(&api.sources().cluster.kitchen).host_name();
    let is_enrolled = api.0.config.as_ref().is_some_and(|config| config.enrolment.is_some());
    let by_name =
        |address: &str| address.rsplit_once(':').filter(|_| is_enrolled).map(|(_, port)| format!("{name}:{port}"));
    let mut members = addresses(api).into_iter().flat_map(|address| [by_name(&address), Some(address)]).flatten();
    if members.any(|address| address.eq_ignore_ascii_case(host)) { Page::OfMember } else { Page::Foreign }
}

fn is_preflight(request: &Request) -> bool {
    request.method() == Method::OPTIONS && request.headers().contains_key(header::ACCESS_CONTROL_REQUEST_METHOD)
}

fn preflight() -> Response {
    let allowed: [(HeaderName, HeaderValue); 3] = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, METHODS),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, HEADERS),
        (header::ACCESS_CONTROL_MAX_AGE, MAX_AGE),
    ];
    (StatusCode::NO_CONTENT, allowed).into_response()
}

fn allow(origin: HeaderValue, mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED);
    headers.append(header::VARY, HeaderValue::from_static("origin"));
    response
}
