//! Serves the tablet page and its HTTP API for a single device. The page long-polls for its state as JSON, and posts the person's
//! responses.
//!
//! Requests need the token, if one is set. Two checks protect against cross-site requests. The page must be opened by IP address or by an
//! allowed name, which prevents DNS rebinding. Request bodies must be JSON, which an HTML form can't send.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{Query, Request, State};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;

use brigade_host::{clock, secret};
use brigade_protocol::{Attempt, Id, Verdict};
use brigade_web::page::{TABLET, route_files};
use brigade_web::{bearer, parse_json, problems};

use super::desk::{PersonAnswer, Refused, Shared};
use super::view::{Identity, View};

/// Long-poll timeout. Must be shorter than `AWAY_MS`.
const WAIT_MAX: Duration = Duration::from_secs(3);
/// Maximum size of a request body, in bytes.
const BODY_MAX: usize = 4_096;

problems! {
    /// The token is missing or wrong.
    Unauthenticated = 401 "unauthenticated" "Authentication required",
    /// The request is cross-origin.
    ForeignOrigin = 403 "foreign-origin" "Foreign origin",
    /// The path does not exist.
    UnknownRoute = 404 "unknown-route" "Unknown route",
    /// The response is not valid in the task's current state.
    NotNow = 409 "not-now" "Answer not expected",
    /// The page was accessed through a host name that is not allowed.
    ForeignName = 421 "foreign-name" "Unknown host name",
    /// The JSON does not have the expected structure.
    Invalid = 422 "invalid" "Invalid request",
}

/// Access rules for the page.
#[derive(Clone, Debug, Default)]
pub struct PageAccess {
    /// Allowed host names, in addition to IP addresses and `localhost`.
    pub names: Vec<String>,
    /// Digest of the token, if one is required.
    pub token: Option<String>,
}

impl PageAccess {
    /// Returns the digest of a token.
    pub fn digest(token: &str) -> String {
        secret::digest(token)
    }
}

/// State shared by all routes.
#[derive(Clone)]
pub(crate) struct Tablet {
    pub desk: Arc<Shared>,
    pub identity: Identity,
    pub doors: Arc<PageAccess>,
}

pub(crate) fn router(tablet: Tablet) -> Router {
    let desk = Router::new()
        .route("/desk", get(poll_desk))
        .route("/desk/presence", post(presence))
        .route("/desk/word", post(word))
        .route("/desk/hands", post(hands))
        .layer(middleware::from_fn_with_state(tablet.clone(), with_token));
    desk.merge(route_files(Some(TABLET), |_| String::new()))
        .fallback(async || Problem::new(Kind::UnknownRoute, "this path does not exist: the page is at /"))
        .layer(axum::extract::DefaultBodyLimit::max(BODY_MAX))
        .layer(middleware::from_fn_with_state(tablet.clone(), check_origin))
        .with_state(tablet)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DeskQuery {
    /// Latest revision that the page has seen.
    #[serde(default)]
    after: Option<u64>,
}

/// Handles a long poll for the tablet's state. Responds when the state next changes or the poll times out. Each request also signals that
/// the person is present.
async fn poll_desk(State(tablet): State<Tablet>, Query(query): Query<DeskQuery>) -> Response {
    let mut changes = tablet.desk.changes();
    tablet.desk.change(|desk| desk.record_poll(clock::boottime_ms()));
    if let Some(seen) = query.after {
        let _ = tokio::time::timeout(WAIT_MAX, changes.wait_for(|n| *n != seen)).await;
    }
    tablet.show()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PresenceBody {
    works: bool,
}

/// Sets whether the person is available for work.
async fn presence(State(tablet): State<Tablet>, headers: HeaderMap, body: Bytes) -> Response {
    match parse_json::<PresenceBody>(&headers, &body) {
        Ok(said) => {
            tablet.desk.change(|desk| desk.set_accepts_work(clock::boottime_ms(), said.works));
            tablet.show()
        }
        Err(fault) => Problem::new(Kind::Invalid, fault).into_response(),
    }
}

/// Kind of response to a task.
#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum AnswerKind {
    Start,
    Done,
    Failed,
    Stopped,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WordBody {
    task: Id,
    att: u32,
    word: AnswerKind,
    #[serde(default)]
    verdict: Option<Verdict>,
    #[serde(default)]
    code: String,
    #[serde(default)]
    detail: String,
}

/// Handles the person's response to a task. A duplicate response is rejected, because the first one has already changed the task's state.
async fn word(State(tablet): State<Tablet>, headers: HeaderMap, body: Bytes) -> Response {
    let said = match parse_json::<WordBody>(&headers, &body) {
        Ok(said) => said,
        Err(fault) => return Problem::new(Kind::Invalid, fault).into_response(),
    };
    let attempt = Attempt { id: said.task, att: said.att };
    let detail = said.detail.chars().take(200).collect();
    let word = match said.word {
        AnswerKind::Start => PersonAnswer::Start,
        AnswerKind::Done => PersonAnswer::Done(said.verdict),
        AnswerKind::Failed => PersonAnswer::Failed(said.code, detail),
        AnswerKind::Stopped => PersonAnswer::Stopped,
    };
    tracing::info!(task.id = %attempt.id, task.att = attempt.att, "The person answered {}#{}: {word:?}", attempt.id, attempt.att);
    tablet.answer(tablet.desk.change(|desk| desk.apply_answer(&attempt, word)))
}

/// Records that the person's hands are empty.
async fn hands(State(tablet): State<Tablet>, headers: HeaderMap, body: Bytes) -> Response {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Empty {}
    match parse_json::<Empty>(&headers, &body) {
        Ok(Empty {}) => tablet.answer(tablet.desk.change(|desk| desk.empty_hands())),
        Err(fault) => Problem::new(Kind::Invalid, fault).into_response(),
    }
}

impl Tablet {
    fn show(&self) -> Response {
        let (change, desk) = self.desk.snapshot();
        let view = View::of(change, desk, self.identity.clone(), clock::boottime_ms());
        ([(header::CACHE_CONTROL, "no-store")], Json(view)).into_response()
    }

    fn answer(&self, heard: Result<(), Refused>) -> Response {
        match heard {
            Ok(()) => self.show(),
            Err(Refused::NotNow) => Problem::new(Kind::NotNow, Refused::NotNow).into_response(),
            Err(refused) => Problem::new(Kind::Invalid, refused).into_response(),
        }
    }
}

/// Rejects requests with an unknown host name, and cross-origin writes. Adds security headers to responses.
async fn check_origin(State(tablet): State<Tablet>, request: Request, next: Next) -> Response {
    if let Err(refused) = admit(request.headers(), request.method().is_safe(), &tablet.doors.names) {
        return refused.into_response();
    }
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-cache"));
    response
}

/// Checks the Host header and, for state-changing requests, the Origin header.
fn admit(headers: &HeaderMap, is_safe: bool, names: &[String]) -> Result<(), Problem> {
    let text = |name| headers.get(name).and_then(|value: &HeaderValue| value.to_str().ok());
    let host = text(header::HOST).unwrap_or_default();
    if !brigade_web::is_allowed_host(host, names) {
        let detail = "this host name is not allowed: open the page by IP address, or pass the name to `brigade human` with --name";
        return Err(Problem::new(Kind::ForeignName, detail));
    }
    let origin = text(header::ORIGIN).map(|origin| origin.split_once("://").map_or("", |(_, host)| host));
    let is_listed = text(header::ORIGIN).is_some_and(|origin| brigade_web::is_listed_origin(origin, names));
    if !is_safe && !is_listed && origin.is_some_and(|origin| !origin.eq_ignore_ascii_case(host)) {
        let detail = "this request came from another web page: use this tablet's page. Behind a proxy, pass its host and port to --name";
        return Err(Problem::new(Kind::ForeignOrigin, detail));
    }
    Ok(())
}

/// Rejects requests without the token, if one is set.
async fn with_token(State(tablet): State<Tablet>, request: Request, next: Next) -> Response {
    let shown = bearer(request.headers()).map(PageAccess::digest);
    let is_good = |kept: &String| shown.is_some_and(|shown| secret::is_same(&shown, kept));
    if tablet.doors.token.as_ref().is_none_or(is_good) {
        return next.run(request).await;
    }
    let refused = Problem::new(Kind::Unauthenticated, "the token is missing or wrong: send this tablet's token");
    refused.with_header(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")).into_response()
}
