//! Decides what happens to a forwarded request when its leader is replaced. Called by `forward`.
//!
//! The former leader may have applied the request, so it is sent again only if it can't take effect twice. The client must never be told that
//! nothing was applied, unless the second response proves that.

use std::time::Duration;

use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use tokio::time::sleep;

use brigade_kitchen::NodeId;

use crate::http::answer::RETRY_PAUSE;
use crate::http::problems::Problem;
use crate::http::state::Api;

/// Interval at which a waiting request checks whether it should go through another replica, or whether a former leader still responds.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The reason why a request may be sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Repeatable {
    /// It changes nothing.
    Query,
    /// It places an order, whose ID identifies it.
    Placement,
}

impl Repeatable {
    pub(crate) fn classify(request: &Parts) -> Option<Self> {
        let path = request.uri.path();
        let is_order = path.strip_prefix("/v1/orders/").is_some_and(|id| !id.contains('/'));
        match request.method {
            Method::GET | Method::HEAD if path.starts_with("/v1/orders") => Some(Self::Query),
            Method::POST if path == "/v1/quotes" => Some(Self::Query),
            Method::POST if path == "/v1/orders" => Some(Self::Placement),
            Method::PUT if is_order => Some(Self::Placement),
            _ => None,
        }
    }

    /// Returns the result for the client, after an earlier try has ended without a response.
    pub(crate) fn conclude(self, result: Result<Response, Problem>) -> Result<Response, Problem> {
        match self {
            Self::Query => result,
            Self::Placement => result
                .ok()
                .filter(|response| proves_first_try_failed(response.status()))
                .ok_or_else(Problem::outcome_unknown),
        }
    }
}

/// With 200, the order exists, but either the earlier try or another request may have created it.
fn proves_first_try_failed(status: StatusCode) -> bool {
    status == StatusCode::CREATED || (status.is_client_error() && status != StatusCode::TOO_MANY_REQUESTS)
}

/// Returns once waiting for the response of `leader` has become pointless.
pub(super) async fn wait_until_hopeless(api: &Api, leader: NodeId, repeatable: Option<Repeatable>) {
    tokio::select! {
        () = api.node().wait_until_superseded(leader) => {}
        () = wait_for_relay(api) => {}
    }
    // A leader that has handed over may be about to respond, unlike one that has fallen silent.
    if !api.node().suspects(leader) {
        sleep(RETRY_PAUSE).await;
    }
    // Some requests, such as a transfer, replace the leader themselves, and are answered afterwards.
    while repeatable.is_none() && is_responding(api, leader).await {}
}

async fn wait_for_relay(api: &Api) {
    loop {
        sleep(CHECK_INTERVAL).await;
        if api.find_relay().await.is_some() {
            return;
        }
    }
}

/// Probes a node, and returns after `CHECK_INTERVAL` at the earliest. The address of a former member is unknown, so the result is then true.
async fn is_responding(api: &Api, node: NodeId) -> bool {
    let peer = api.node().peers().remove(&node);
    let ask = async {
        match &peer {
            Some(peer) => api.node().is_responding(node, peer).await,
            None => true,
        }
    };
    tokio::join!(ask, sleep(CHECK_INTERVAL)).0
}

#[cfg(test)]
mod tests {
    use axum::http::Request;
    use axum::response::IntoResponse;

    use super::*;
    use crate::http::problems::Kind;

    #[test]
    fn only_placements_and_queries_are_repeated() {
        let classify = |(method, path)| {
            Repeatable::classify(&Request::builder().method(method).uri(path).body(()).unwrap().into_parts().0)
        };
        let placements = [("PUT", "/v1/orders/o1"), ("POST", "/v1/orders")];
        assert_eq!(placements.map(classify), [Some(Repeatable::Placement); 2]);
        let others = [("PUT", "/v1/orders/o1/items"), ("PATCH", "/v1/orders/o1"), ("POST", "/v1/pizzas/1.0.0/remake")];
        assert_eq!(others.map(classify), [None; 3]);
    }

    #[test]
    fn repeated_placement_is_never_reported_as_not_applied() {
        let conclude =
            |result| Repeatable::Placement.conclude(result).map(|r| r.status().as_u16()).map_err(|p| p.kind());
        let respond = |status| conclude(Ok(StatusCode::from_u16(status).unwrap().into_response()));
        assert_eq!([201, 422].map(respond), [Ok(201), Ok(422)]);
        assert_eq!([200, 429, 503].map(respond), [Err(Kind::OutcomeUnknown); 3]);
        assert_eq!(conclude(Err(Problem::no_leader())), Err(Kind::OutcomeUnknown));
    }
}
