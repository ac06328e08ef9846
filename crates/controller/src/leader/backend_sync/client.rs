//! Chooses the route and the instance for each request to the backend. If one route fails or is late, the request is also sent on the next,
//! and the first answer counts. The backend treats a copy like any repeated request.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use axum::body::Bytes;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use tracing::warn;

use brigade_api::menu::MenuDocumentBody;
use brigade_kitchen::{Millis, NodeId};
use brigade_net::tls::PeerHttp;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};
use brigade_replica::RaftNode;

use super::exchange::{Call, Error, OwnRoute, RESPONSE_TIMEOUT, decode_answer, read_body};
use super::relay;
use crate::leader::Options;

/// Shortest time that a route has for its answer before the next one is tried.
const PATIENCE_MIN: Duration = Duration::from_secs(2);

/// The client of one tenure. A route is the ID of the node that calls the backend.
pub(super) struct BackendClient {
    node: RaftNode,
    options: Arc<Options>,
    own: OwnRoute,
    peers: PeerHttp,
    instance: AtomicUsize,
    /// The route that has last answered in place of another.
    detour: watch::Sender<NodeId>,
    /// Grows with the time of the latest answer, so that a slow backend does not get each request three times.
    patience: Mutex<Duration>,
}

impl BackendClient {
    /// Returns None if the kitchen does not call the backend.
    pub(super) fn new(node: RaftNode, options: Arc<Options>) -> Option<Self> {
        Some(Self {
            own: OwnRoute::new(&options)?,
            peers: PeerHttp::new(&options.peer_dialer),
            instance: AtomicUsize::new(0),
            detour: watch::Sender::new(node.node_id()),
            patience: Mutex::new(PATIENCE_MIN),
            node,
            options,
        })
    }

    /// Returns the URL of the backend instance currently in use.
    pub(super) fn url(&self) -> &str {
        self.own.find_url(self.instance.load(Relaxed))
    }

    /// Waits until a request has been answered on another route than the one that it took first.
    pub(super) async fn wait_for_new_route(&self) {
        self.detour.subscribe().changed().await.expect("the sender is a part of the client");
    }

    /// Sends a request. The backend may hold it for up to `wait_ms` while it has no news. After a failure, the next instance is used.
    pub(super) async fn exchange(&self, request: &ExchangeRequest, wait_ms: Millis) -> Result<ExchangeAnswer, Error> {
        let instance = self.instance.load(Relaxed);
        let body = serde_json::to_vec(request).expect("a request has only strings as keys");
        let answer = self.send(Call { instance, is_menu: false, wait_ms }, body.into(), decode_answer).await;
        answer.inspect_err(|_| _ = self.instance.fetch_max(instance + 1, Relaxed))
    }

    pub(super) async fn put_menu(&self, menu: &MenuDocumentBody) -> Result<(), Error> {
        let body = serde_json::to_vec(menu).expect("a menu has only strings as keys");
        self.send(Call { instance: self.instance.load(Relaxed), is_menu: true, wait_ms: 0 }, body.into(), |_| Ok(()))
            .await
    }

    /// Returns the routes, the most promising one first.
    fn list_routes(&self) -> Vec<NodeId> {
        let own = self.node.node_id();
        let diagnosis = self.node.read_diagnosis();
        let detour = *self.detour.borrow();
        let mut routes: Vec<NodeId> = self.node.peers().into_keys().filter(|id| *id != own).collect();
        routes.sort_by_key(|id| (diagnosis.unreached_peers.contains(id), *id != detour));
        routes.insert(usize::from(diagnosis.lacks_backend).min(routes.len()), own);
        routes
    }

    async fn send<T>(&self, call: Call, body: Bytes, decode: fn(&[u8]) -> Result<T, Error>) -> Result<T, Error> {
        let routes = self.list_routes();
        let deadline = Instant::now() + call.measure_timeout();
        // A large menu takes long on every route.
        let patience = if call.is_menu { RESPONSE_TIMEOUT / 2 } else { *self.patience.lock() };
        let mut tries = FuturesUnordered::new();
        let mut tried = 0;
        let mut next_at = Instant::now();
        let mut failure = None;
        while tried < routes.len() || !tries.is_empty() {
            tokio::select! {
                biased;
                Some((route, result)) = tries.next() => match result {
                    Ok(answer) => {
                        self.note_answer(route, &routes[..tried]);
                        return Ok(answer);
                    }
                    Err(error) if Error::retry_after(&error).is_some() => return Err(error),
                    Err(error) => {
                        // The backend's own word says more than a silence.
                        failure.take_if(|known| matches!(known, Error::Unreachable(_)) && !matches!(error, Error::Unreachable(_)));
                        failure.get_or_insert(error);
                        next_at = Instant::now();
                    }
                },
                () = sleep_until(deadline) => break,
                () = wait_until(next_at), if tried < routes.len() => {
                    // A further try only has to find a route that works.
                    let call = Call { wait_ms: if tried == 0 { call.wait_ms } else { 0 }, ..call };
                    next_at = Instant::now() + Duration::from_millis(call.wait_ms) + patience;
                    tries.push(self.try_route(routes[tried], call, body.clone(), decode));
                    tried += 1;
                }
            }
        }
        Err(failure.unwrap_or_else(|| Error::Unreachable("the request timed out".to_owned())))
    }

    async fn try_route<T>(
        &self,
        route: NodeId,
        call: Call,
        body: Bytes,
        decode: fn(&[u8]) -> Result<T, Error>,
    ) -> (NodeId, Result<T, Error>) {
        let began = Instant::now();
        let exchange = async {
            let response = match route == self.node.node_id() {
                true => self.own.send(call, body).await?,
                false => relay::send_through(route, (&self.node, &self.options, &self.peers), call, body).await?,
            };
            decode(&read_body(response).await?)
        };
        let result = exchange.await;
        if result.is_ok() && call.wait_ms == 0 && !call.is_menu {
            *self.patience.lock() = (2 * began.elapsed()).clamp(PATIENCE_MIN, RESPONSE_TIMEOUT / 2);
        }
        (route, result)
    }

    /// Records that `route` has answered before the others that were tried.
    fn note_answer(&self, route: NodeId, tried: &[NodeId]) {
        if route == tried[0] {
            return;
        }
        let own = self.node.node_id();
        if tried[0] == own {
            warn!("Node {own} does not reach the backend itself, and calls it through node {route}");
        }
        self.node.update_diagnosis(|diagnosis| diagnosis.lacks_backend = route != own);
        self.detour.send_replace(route);
    }
}

/// Unlike a timer, this does not wait for the clock's next tick if the time has come.
async fn wait_until(at: Instant) {
    if at > Instant::now() {
        sleep_until(at).await;
    }
}
