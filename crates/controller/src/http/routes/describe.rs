//! Builds the OpenAPI description of the API, `/openapi.json`, from the handlers. The routes and the description come from the same list
//! (`super`), so they always match. The server sends tests/golden/openapi.json, and a test fails if that file is outdated.
//!
//! This module adds the parts that are common to many routes: headers, and the generic error responses for each kind of route.

use axum::body::Bytes;
use axum::extract::RawQuery;
use axum::http::header;
use axum::response::IntoResponse;
use serde_json::{Value, json};
use utoipa::OpenApi;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};

use brigade_web::{Conventions, Header, Shape, complete};

use crate::http::paths;
use crate::http::problems::Kind;
use crate::http::requester::{ACTOR_HEADER, ACTOR_LENGTH_MAX, REASON_HEADER, REASON_LENGTH_MAX};

static DOCUMENT: &[u8] = include_bytes!("../../../../../tests/golden/openapi.json");

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Brigade: a kitchen",
        description = "Orders, devices, settings and the controller cluster of one kitchen. Every replica serves this API. Writes can be sent to any \
            replica. Reads include all changes that were acknowledged before the request. Errors are RFC 9457 problems with stable types. Requests to \
            other paths return `unknown-route`. Other methods on these paths return `method-not-allowed` with the header `allow`. See docs/orders/api.md."
    ),
    servers((url = "/", description = "The replica that serves this OpenAPI document.")),
    tags(
        (name = "orders", description = "Place and track orders and their pizzas."),
        (name = "devices", description = "Robots, ovens and cameras, and operator actions on them."),
        (name = "kitchen", description = "The kitchen as a whole."),
        (name = "menu", description = "Recipes and the kitchen's settings. A write replaces the whole recipe or all settings."),
        (name = "people", description = "Questions and problems that require a person's attention."),
        (name = "events", description = "Current and past events."),
        (name = "access", description = "Tokens, access rights and the audit log. docs/operate/access.md lists the roles for each route."),
        (name = "webhooks", description = "Signed messages about the status of orders."),
        (name = "cluster", description = "The controller cluster and its replicas."),
        (name = "backend", description = "The exchange with the main backend in poll mode."),
        (name = "monitoring", description = "Health checks and metrics."),
        (name = "page", description = "The web page and this OpenAPI document.")
    ),
    security(("token" = []))
)]
struct Description;

/// `GET /openapi.json`: returns the OpenAPI description of this API.
///
/// With `?audience=shop`, it has only the routes for ordering.
#[utoipa::path(
    get,
    path = "/openapi.json",
    operation_id = "show_openapi",
    tag = "page",
    security(()),
    responses((status = 200, body = Object)),
)]
pub(crate) async fn openapi(RawQuery(query): RawQuery) -> impl IntoResponse {
    (
        [(header::CONTENT_TYPE, "application/json")],
        brigade_web::select_description(Bytes::from_static(DOCUMENT), query.as_deref()),
    )
}

/// Generates the OpenAPI document from the handlers, as JSON. Only tests may call this (`brigade_web::routing`).
pub fn describe_api() -> String {
    let mut description = Description::openapi().merge_from(super::routes::<true>().into_openapi());
    let components = description.components.get_or_insert_default();
    components.add_security_scheme("token", SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer)));
    let conventions = Conventions { problems, headers: headers(), parameters };
    format!("{:#}\n", complete(&description, &conventions, brigade_menu::describe_entries))
}

/// Returns the generic error responses for a route. They depend on the route's properties, such as whether it needs a token or has a body.
fn problems(shape: &Shape) -> Vec<Kind> {
    let mut kinds = Vec::new();
    if !shape.is_open {
        kinds.extend([Kind::Unauthenticated, Kind::Forbidden, Kind::TooManyRequests]);
    }
    if shape.takes("path", "id") {
        kinds.push(Kind::BadId);
    }
    if shape.has_query() || shape.takes("header", "Last-Event-ID") {
        kinds.push(Kind::BadQuery);
    }
    if shape.has_body {
        kinds.extend([Kind::UnsupportedMediaType, Kind::Invalid, Kind::UnknownField]);
    }
    if shape.takes("query", "consistency") {
        kinds.extend([Kind::NoQuorum, Kind::Stopping]);
    }
    if shape.is_read {
        // Even a read can fail with `ForeignOrigin`. When tokens are not required, the API checks the `Host` header of every request.
        kinds.push(Kind::ForeignOrigin);
        // The events endpoint is exempt from the request timeout, because streams and polls have their own timeouts.
        kinds.extend((shape.path != paths::EVENTS).then_some(Kind::TimeLimit));
    } else {
        // Any write can fail with `Invalid`, because the text in its audit record is subject to length limits.
        kinds.push(Kind::Invalid);
        // Every write is subject to the body size limit and the origin check, and may end with an unknown outcome.
        kinds.extend([Kind::MalformedJson, Kind::TooLarge, Kind::ForeignOrigin]);
        kinds.extend([Kind::NoLeader, Kind::NoQuorum, Kind::OutcomeUnknown, Kind::Stopping, Kind::TimeLimit]);
    }
    kinds
}

/// Returns the optional headers in which callers give their name and a reason for the audit log. Reads, quotes and requests for backups
/// change nothing in the kitchen, so they don't use these headers.
fn parameters(shape: &Shape) -> Vec<Value> {
    if shape.is_read || shape.path == paths::QUOTES || shape.path == "/v1/cluster/backups" {
        return Vec::new();
    }
    let header = |name: &str, what: &str, max: usize| {
        // A preview is not audited, so it ignores these headers.
        let is_ignored = shape.path.ends_with("previews");
        let schema =
            if is_ignored { json!({ "type": "string" }) } else { json!({ "type": "string", "maxLength": max }) };
        json!({ "name": name, "in": "header", "required": false, "description": what, "schema": schema })
    };
    let actor = "Name of the person making the request, for the audit log. `actor` in the body takes precedence. The audit log shows it after the token's name.";
    let reason = "Reason for the request, for the audit log. `reason` in the body takes precedence.";
    vec![
        header(ACTOR_HEADER.as_str(), actor, ACTOR_LENGTH_MAX),
        header(REASON_HEADER.as_str(), reason, REASON_LENGTH_MAX),
    ]
}

fn headers() -> Vec<Header> {
    let header = |what: &str, schema: Value| json!({ "description": what, "schema": schema });
    let always = |what: &str, schema: Value| json!({ "description": what, "required": true, "schema": schema });
    let authorized = |what: &str, schema: Value| header(&format!("{what} Sent only to authorized callers."), schema);
    let number = json!({ "type": "string", "pattern": "^[0-9]+$" });
    vec![
        (
            "brigade-index",
            |_, _| true,
            authorized(
                "Log index of the state in this response. Pass it to `/v1/events` as `after` to get all later events.",
                number.clone(),
            ),
        ),
        ("brigade-node", |_, _| true, authorized("Node ID of the replica that served the request.", number)),
        (
            "brigade-leader",
            |_, _| true,
            authorized("Node ID of the leader, or `none`.", json!({ "type": "string", "pattern": "^([0-9]+|none)$" })),
        ),
        (
            "brigade-time-zone",
            |_, _| true,
            authorized("The kitchen's time zone, such as `Europe/Rome`.", json!({ "type": "string" })),
        ),
        (
            "brigade-staleness-ms",
            |shape, status| shape.takes("query", "consistency") && status == 200,
            header(
                "With `consistency=stale`: maximum age of the response in milliseconds, or `unknown`.",
                json!({ "type": "string", "pattern": "^([0-9]+|unknown)$" }),
            ),
        ),
        (
            "brigade-not-applied",
            |shape, status| !shape.is_read && status == 503,
            header("`true` means that the request changed nothing.", json!({ "type": "string", "const": "true" })),
        ),
        (
            "www-authenticate",
            |_, status| status == 401,
            always("Required authentication scheme: `Bearer`.", json!({ "type": "string", "pattern": "^Bearer" })),
        ),
        (
            "retry-after",
            |_, status| matches!(status, 429 | 503 | 507),
            header(
                "Time to wait before the next attempt, in seconds.",
                json!({ "type": "string", "pattern": "^[0-9]+$" }),
            ),
        ),
    ]
}
