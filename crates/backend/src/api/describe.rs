//! Generates the OpenAPI description, and adds its shared parts: common headers, and the problem types implied by a route's parameters and
//! body.

use serde_json::json;
use utoipa::OpenApi;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};

use brigade_web::{Conventions, Header, Shape, complete};

use super::problems::Kind;

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Brigade: the main backend",
        description = "Takes orders from clients, and assigns each to the most suitable kitchen. Errors are RFC 9457 problems."
    ),
    tags(
        (name = "orders", description = "Place and track orders."),
        (name = "kitchens", description = "Registered kitchens and their data exchange with the backend."),
        (name = "access", description = "Tokens and the audit log."),
        (name = "webhooks", description = "Signed messages about the status of orders."),
        (name = "operation", description = "Configuration, logs, escalations and health checks.")
    ),
    security(("token" = []))
)]
struct Description;

/// Generates the OpenAPI document from the handlers, as JSON. Only tests may call this (`brigade_web::routing`).
pub fn describe_api() -> String {
    let mut description = Description::openapi().merge_from(super::routes::<true>().into_openapi());
    let components = description.components.get_or_insert_default();
    components.add_security_scheme("token", SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer)));
    let conventions = Conventions { problems, headers: headers(), parameters: |_| Vec::new() };
    format!("{:#}\n", complete(&description, &conventions, super::schemas::add_constraints))
}

/// Returns the problem types implied by a route's parameters and body.
fn problems(shape: &Shape) -> Vec<Kind> {
    let mut kinds = vec![Kind::TimeLimit];
    if !shape.is_open {
        // Authentication can also fail with a storage error, because the token is looked up in the database.
        kinds.extend([Kind::Unauthenticated, Kind::Forbidden, Kind::TooManyRequests, Kind::Storage, Kind::Overloaded]);
    }
    if !shape.is_read {
        // The request can be rejected because its actor header or its reason header is invalid.
        kinds.push(Kind::Invalid);
    }
    if shape.takes("path", "id") {
        kinds.push(Kind::BadId);
    }
    if shape.has_query() {
        kinds.push(Kind::BadQuery);
    }
    if shape.has_body {
        kinds.extend([
            Kind::MalformedJson,
            Kind::UnsupportedMediaType,
            Kind::Invalid,
            Kind::UnknownField,
            Kind::TooLarge,
        ]);
    }
    kinds
}

fn headers() -> Vec<Header> {
    let header =
        |what: &str, pattern: &str| json!({ "description": what, "schema": { "type": "string", "pattern": pattern } });
    vec![
        (
            "retry-after",
            |_, status| matches!(status, 429 | 503),
            header("Time to wait before retrying, in seconds.", "^[0-9]+$"),
        ),
        ("www-authenticate", |_, status| status == 401, header("Required authentication scheme.", "^Bearer$")),
        (
            "etag",
            |shape, status| shape.path.ends_with("/configuration") && status == 200,
            header("Version of the document, for `If-Match`.", "^\"[0-9]+\"$"),
        ),
    ]
}
