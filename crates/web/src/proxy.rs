//! Support for reverse proxies that serve an API under a different host name or under a path prefix. `X-Forwarded-*` headers are never
//! trusted.

use axum::http::{HeaderValue, Method};

/// Returns true if `names` contains the host and port from an `Origin` header. A name without a port matches the default port.
pub fn is_listed_origin(origin: &str, names: &[String]) -> bool {
    let (host, with_port) = match origin.split_once("://") {
        Some(("http", host)) => (host, format!("{host}:80")),
        Some(("https", host)) => (host, format!("{host}:443")),
        _ => return false,
    };
    names.iter().any(|name| name.eq_ignore_ascii_case(host) || name.eq_ignore_ascii_case(&with_port))
}

/// Returns the `Location` header for an order. The URL is relative to the request, which is either `PUT /v1/orders/{id}` or
/// `POST /v1/orders`.
pub fn locate_order(method: &Method, id: &str) -> Option<HeaderValue> {
    let directory = if method == Method::PUT { "." } else { "orders" };
    HeaderValue::from_str(&format!("{directory}/{id}")).ok()
}
