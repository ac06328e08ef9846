//! The demo's control API, used by the buttons on the kitchen's web page. It listens on loopback and requires no token, so it must reject
//! requests from any other web page.

use std::sync::Arc;

use anyhow::Result;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use brigade_web as web;
use brigade_web::Limits;

use super::kitchen::Kitchen;
use super::robots::{self, RobotFault};
use super::say;
use crate::local::Site;

web::problems! {
    /// The request has a foreign origin or an unexpected host name.
    ForeignOrigin = 403 "foreign-origin" "Foreign origin",
    /// The replica or robot affected by the previous fault has not recovered yet.
    NotRecovered = 409 "not-recovered" "Still recovering",
    /// The kitchen has no simulated robot.
    NoRobot = 422 "no-robot" "No simulated robot",
    /// The demo has no such node or robot, or does not offer this fault.
    NotOffered = 404 "not-offered" "Not offered",
    /// The demo can't control its processes, or can't read its files.
    DemoFailed = 500 "demo-failed" "Demo failed",
}

/// Accepted values for the `Host` and `Origin` headers.
struct Allowed {
    hosts: Vec<String>,
    origins: Vec<String>,
}

/// Returns a future that serves the API until `stop` is cancelled.
pub(crate) fn serve(
    kitchen: Arc<Kitchen>,
    site: &Site,
    stop: CancellationToken,
) -> Result<impl Future<Output = std::io::Result<()>> + use<>> {
    let socket = site.control_socket()?;
    socket.set_nonblocking(true)?;
    let allowed =
        Allowed { hosts: add_localhost(&[socket.local_addr()?.to_string()]), origins: add_localhost(&site.apis()) };
    let router = Router::new()
        .route("/demo", get(show_counts))
        .route("/demo/replayed", get(super::replayed_day::show_day))
        .route("/demo/kill-leader", post(kill_leader))
        .route("/demo/break-robot", post(break_robot))
        .merge(super::stage::build_routes())
        .layer(from_fn_with_state(Arc::new(allowed), check_origin))
        .with_state(kitchen);
    Ok(web::serve(tokio::net::TcpListener::from_std(socket)?, router, Limits::default(), stop))
}

fn add_localhost(addresses: &[String]) -> Vec<String> {
    addresses.iter().flat_map(|address| [address.clone(), address.replace("127.0.0.1", "localhost")]).collect()
}

/// Accepts requests from pages served by the demo's replicas, and from clients such as curl that send no `Origin` header.
async fn check_origin(State(allowed): State<Arc<Allowed>>, request: Request, next: Next) -> Response {
    let (host, origin) = (request.headers().get(header::HOST), request.headers().get(header::ORIGIN).cloned());
    let is_in = |list: &[String], value: &HeaderValue| list.iter().any(|listed| listed == value);
    let is_own_host = host.is_some_and(|host| is_in(&allowed.hosts, host));
    if !is_own_host || origin.as_ref().is_some_and(|origin| !is_in(&allowed.origins, origin)) {
        return Problem::new(Kind::ForeignOrigin, "open the address that the demo printed").into_response();
    }
    let response = if request.method() == Method::OPTIONS { preflight() } else { next.run(request).await };
    let cors = origin.map(|origin| [(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin)]);
    (cors, [(header::CACHE_CONTROL, "no-store")], response).into_response()
}

fn preflight() -> Response {
    let methods = (header::ACCESS_CONTROL_ALLOW_METHODS, "GET, POST");
    (StatusCode::NO_CONTENT, [methods, (header::ACCESS_CONTROL_ALLOW_HEADERS, "content-type")]).into_response()
}

async fn show_counts(State(kitchen): State<Arc<Kitchen>>) -> Result<Json<Value>, Problem> {
    let mut counts = json!(kitchen.count_live().await.map_err(report_failure)?);
    counts["speed"] = kitchen.speed.into();
    counts["leaders_killed"] = kitchen.kills.lock().await.len().into();
    counts["failover"] = json!(*kitchen.failover.lock());
    Ok(Json(counts))
}

async fn kill_leader(State(kitchen): State<Arc<Kitchen>>) -> Result<Json<Value>, Problem> {
    let leader = kitchen.kill_leader(true).await.map_err(report_failure)?;
    let detail = "a node is not ready yet: try again in a few seconds";
    let leader = leader.ok_or_else(|| Problem::new(Kind::NotRecovered, detail))?;
    say(&format!("Killed node {leader}, the leader"));
    Ok(Json(json!({ "replica": leader })))
}

async fn break_robot(State(kitchen): State<Arc<Kitchen>>) -> Result<Json<Value>, Problem> {
    let refuse =
        |robot| Problem::new(Kind::NotRecovered, format!("{robot} is not back yet: try again in a few seconds"));
    let robot = {
        let mut robots = kitchen.robots.lock();
        if let Some(robot) = robots.find_broken() {
            return Err(refuse(robot.clone()));
        }
        robots.take_turn().ok_or_else(|| Problem::new(Kind::NoRobot, "add a robot to the line file"))?
    };
    if !robots::strike(&kitchen, &robot, RobotFault::Unplug, None).await.map_err(report_failure)? {
        return Err(refuse(robot));
    }
    Ok(Json(json!({ "device": robot })))
}

pub(super) fn report_failure(error: anyhow::Error) -> Problem {
    Problem::new(Kind::DemoFailed, format!("{error:#}: restart the demo"))
}
