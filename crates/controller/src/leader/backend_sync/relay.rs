//! Lets the leader reach the backend through another node. That node only passes the bytes on: it uses the kitchen's own address and token,
//! and never follows an answer. `node.rs` serves the route, and `client` decides when to use it.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, Query, State};
use axum::http::header::{ORIGIN, RETRY_AFTER};
use axum::http::{HeaderMap, Request, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use parking_lot::Mutex;
use tokio::time::Instant;
use tracing::info;

use brigade_kitchen::NodeId;
use brigade_net::tls::PeerHttp;
use brigade_replica::RaftNode;

use super::exchange::{Call, Error, OwnRoute, innermost};
use crate::leader::Options;
use crate::leader::brokers::endpoints::Endpoints;

const PATH: &str = "/backend-relay";
/// Names the kitchen in a request, because an address may have passed to another kitchen. In a response, it marks the backend's own.
const KITCHEN_HEADER: &str = "x-brigade-relay";
/// More than the largest menu.
const BODY_BYTES_MAX: usize = 32 << 20;

/// A route that fails again within this time after a good probe is tested less and less often.
const RELAPSE: Duration = Duration::from_secs(60);
const RETEST_PAUSE_MIN: Duration = Duration::from_secs(10);
const RETEST_PAUSE_MAX: Duration = Duration::from_secs(120);

/// This node's route to the backend, for the other nodes and for its own tests.
pub(crate) struct Relay {
    node: RaftNode,
    options: Arc<Options>,
    /// The route for the latest settings. It keeps its connections.
    route: Mutex<Option<(Endpoints, Option<Arc<OwnRoute>>)>>,
    retests: Mutex<Retests>,
}

#[derive(Default)]
struct Retests {
    passed_at: Option<Instant>,
    pause: Duration,
    /// Set while the route counts as failed.
    due_at: Option<Instant>,
}

impl Relay {
    pub(crate) fn new(node: RaftNode, options: Arc<Options>) -> Arc<Self> {
        Arc::new(Self { node, options, route: Mutex::default(), retests: Mutex::default() })
    }

    /// Returns the route on the peer port.
    pub(crate) fn route(self: &Arc<Self>) -> Router {
        Router::new().route(PATH, post(serve)).layer(DefaultBodyLimit::max(BODY_BYTES_MAX)).with_state(self.clone())
    }

    fn find_route(&self) -> Option<Arc<OwnRoute>> {
        let endpoints = Endpoints::of(&self.node);
        let mut known = self.route.lock();
        known.take_if(|(known, _)| *known != endpoints);
        let open = || (endpoints.clone(), OwnRoute::new(&endpoints.extend(&self.options)).map(Arc::new));
        known.get_or_insert_with(open).1.clone()
    }

    /// Probes this node's route if it has failed, and puts it back into use if it works. A healthy kitchen sends no probes.
    pub(crate) async fn retest_route(&self, limit: Duration) {
        if !self.node.read_diagnosis().lacks_backend || !self.retests.lock().is_due(Instant::now()) {
            return;
        }
        if let Some(route) = self.find_route()
            && !route.probe(limit).await
        {
            return;
        }
        info!("Node {} reaches the backend itself again", self.node.node_id());
        self.retests.lock().note_pass(Instant::now());
        self.node.update_diagnosis(|diagnosis| diagnosis.lacks_backend = false);
    }
}

impl Retests {
    /// A probe can pass where an exchange fails. The pause then keeps the fault listed, and most exchanges on the route that works.
    fn is_due(&mut self, now: Instant) -> bool {
        if self.due_at.is_none() {
            let is_relapse = self.passed_at.is_some_and(|at| now < at + RELAPSE);
            self.pause =
                if is_relapse { (2 * self.pause).clamp(RETEST_PAUSE_MIN, RETEST_PAUSE_MAX) } else { Duration::ZERO };
        }
        now >= *self.due_at.get_or_insert(now + self.pause)
    }

    fn note_pass(&mut self, now: Instant) {
        self.passed_at = Some(now);
        self.due_at = None;
    }
}

async fn serve(State(relay): State<Arc<Relay>>, Query(call): Query<Call>, headers: HeaderMap, body: Bytes) -> Response {
    let kitchen = relay.options.kitchen.as_str();
    // Only a browser sends an origin.
    if headers.get(KITCHEN_HEADER).is_none_or(|name| name != kitchen) || headers.contains_key(ORIGIN) {
        return (StatusCode::FORBIDDEN, "it belongs to another kitchen").into_response();
    }
    let Some(route) = relay.find_route() else { return (StatusCode::CONFLICT, "it knows no backend").into_response() };
    match route.send(call, body).await {
        Ok(response) => {
            let pause = response.headers().get(RETRY_AFTER).map(|pause| [(RETRY_AFTER, pause.clone())]);
            (response.status(), [(KITCHEN_HEADER, kitchen)], pause, Body::new(reqwest::Body::from(response)))
                .into_response()
        }
        Err(error) => (StatusCode::BAD_GATEWAY, error.to_string()).into_response(),
    }
}

/// Sends a call through another node, and returns the backend's response. The caller is responsible for the timeout.
pub(super) async fn send_through(
    via: NodeId,
    (node, options, http): (&RaftNode, &Options, &PeerHttp),
    Call { instance, is_menu, wait_ms }: Call,
    body: Bytes,
) -> Result<reqwest::Response, Error> {
    let fail = |why: String| Error::Unreachable(format!("through node {via}: {why}"));
    let at = node.peers().remove(&via).ok_or_else(|| fail("it is not a member".to_owned()))?;
    let url =
        format!("{}{PATH}?instance={instance}&is_menu={is_menu}&wait_ms={wait_ms}", options.peer_dialer.url(&at.peer));
    let request = Request::post(url).header(KITCHEN_HEADER, options.kitchen.as_str());
    let response = http.send(request, body.into()).await.map_err(|error| fail(innermost(&error)))?;
    match response.headers().contains_key(KITCHEN_HEADER) {
        true => Ok(response),
        false => Err(fail(response.text().await.unwrap_or_default())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn route_that_keeps_failing_after_good_probes_is_tested_less_often() {
        let mut retests = Retests::default();
        let mut now = Instant::now();
        let pauses = [0, 1, 1, 1, 1, 1, 1, 60].map(|works_s| {
            now += Duration::from_secs(works_s);
            let pause_s = (0..).find(|s| retests.is_due(now + Duration::from_secs(*s))).unwrap();
            now += Duration::from_secs(pause_s);
            retests.note_pass(now);
            pause_s
        });
        assert_eq!(pauses, [0, 10, 20, 40, 80, 120, 120, 0]);
    }
}
