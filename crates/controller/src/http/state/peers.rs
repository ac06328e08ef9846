//! The APIs of the other replicas: their addresses, and the client that calls them. It uses the peer port, so that nodes need only one link
//! to each other. The API port is the last resort.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::Request;
use axum::http::header::HOST;
use axum::http::{HeaderMap, HeaderValue, Method, Uri};
use axum::response::Response;
use axum::routing::any;
use axum::{Router, http};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tower::ServiceExt;

use brigade_kitchen::NodeId;
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_replica::Peer;

use super::Api;

/// Precedes the API's paths on the peer port, so that no forwarded request can reach the routes that only replicas may call.
const PREFIX: &str = "/api";

/// Timeout for a call. Must exceed the proposal timeout.
const CALL_TIMEOUT: Duration = Duration::from_secs(8);

/// Maximum number of calls at once. Each takes one of the connections that the other replica's peer port admits.
const CALLS_MAX: usize = 512;
const PERMIT_WAIT: Duration = Duration::from_secs(1);

/// The release before this one, which serves the API only on the API's own port.
const PREVIOUS_RELEASE: &str = "0.6.";

pub(in crate::http) struct Client {
    apis: PeerHttp,
    calls: Semaphore,
}

impl Client {
    pub(super) fn new(dialer: &Dialer) -> Self {
        Self { apis: PeerHttp::new(dialer), calls: Semaphore::new(CALLS_MAX) }
    }
}

/// A request to another replica's API.
pub(in crate::http) struct Call<'a> {
    pub method: Method,
    /// The path and the query.
    pub target: &'a str,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl<'a> Call<'a> {
    pub(in crate::http) fn get(target: &'a str, headers: HeaderMap) -> Self {
        Self { method: Method::GET, target, headers, body: Bytes::new() }
    }
}

/// Why a call has no response.
#[derive(Debug, thiserror::Error)]
pub(in crate::http) enum CallError {
    #[error("the request was not sent")]
    Unsent,
    /// The other replica may have handled the request.
    #[error("{0}")]
    Unanswered(String),
}

impl Api {
    /// Sends a request to another replica's API, and returns the whole response.
    pub(in crate::http) async fn call_member(
        &self,
        (node, at): (NodeId, &Peer),
        mut call: Call<'_>,
    ) -> Result<http::Response<Bytes>, CallError> {
        let client = &self.0.client;
        let (http, base) = if self.can_call_peer_port(node) {
            (self.node().forwarding_client(), self.sources().peer_dialer.url(&at.peer) + PREFIX)
        } else {
            // That server may close an idle connection just as it is reused, and the outcome of a write would then be unknown.
            if !call.method.is_safe() {
                call.headers.insert(http::header::CONNECTION, HeaderValue::from_static("close"));
            }
            (&client.apis, self.sources().dialer.url(&at.api))
        };
        let mut request = http::Request::builder().method(call.method).uri(base + call.target);
        // An API without tokens accepts only its own names.
        call.headers.insert(HOST, host_of(&at.api).unwrap_or(&at.api).parse().map_err(|_| CallError::Unsent)?);
        *request.headers_mut().ok_or(CallError::Unsent)? = call.headers;
        let _permit = timeout(PERMIT_WAIT, client.calls.acquire()).await.map_err(|_| CallError::Unsent)?;
        let exchange = async {
            let response = http.send(request, call.body.into()).await.map_err(|error| {
                if PeerHttp::is_unsent(&error) { CallError::Unsent } else { CallError::Unanswered(error.to_string()) }
            })?;
            let mut whole = http::Response::new(());
            *whole.status_mut() = response.status();
            whole.headers_mut().clone_from(response.headers());
            let body = response.bytes().await.map_err(|error| CallError::Unanswered(error.to_string()))?;
            Ok(whole.map(|()| body))
        };
        timeout(CALL_TIMEOUT, exchange).await.unwrap_or_else(|late| Err(CallError::Unanswered(late.to_string())))
    }

    /// A restarted node remembers its leader, but learns that node's release only from its first message.
    fn can_call_peer_port(&self, node: NodeId) -> bool {
        self.node().find_release(node).is_some_and(|release| !release.starts_with(PREVIOUS_RELEASE))
            && !self.node().list_unreached().contains(&node)
    }

    /// Returns the routes on the peer port that pass the other replicas' calls to `router`. It checks their tokens as usual.
    pub fn route_calls(router: Router) -> Router {
        let serve = any(move |request| serve_call(router.clone(), request));
        Router::new().route(&format!("{PREFIX}/"), serve.clone()).route(&format!("{PREFIX}/{{*path}}"), serve)
    }
}

async fn serve_call(router: Router, request: Request) -> Response {
    let (mut parts, body) = request.into_parts();
    let target = parts.uri.path_and_query().and_then(|target| target.as_str().strip_prefix(PREFIX));
    parts.uri = target.and_then(|target| target.parse::<Uri>().ok()).unwrap_or_default();
    // The other extensions describe the peer port's route and connection.
    let caller = parts.extensions.remove::<brigade_web::Peer>();
    parts.extensions.clear();
    if let Some(caller) = caller {
        parts.extensions.insert(caller);
    }
    let Ok(response) = router.oneshot(Request::from_parts(parts, body)).await;
    response
}

/// Returns the API address of each member: `host:port`.
pub(crate) fn addresses(api: &Api) -> Vec<String> {
    let peers = api.node().peers().into_values();
    peers.map(|peer| host_of(&peer.api).unwrap_or(&peer.api).to_owned()).collect()
}

/// Returns the part after the scheme. None for an origin without an HTTP scheme, such as `null`.
pub(crate) fn host_of(origin: &str) -> Option<&str> {
    let host = origin.strip_prefix("http://").or_else(|| origin.strip_prefix("https://"));
    host.map(|host| host.trim_end_matches('/'))
}

#[cfg(test)]
mod tests {
    use super::host_of;

    #[test]
    fn host_of_origin_includes_port() {
        assert_eq!(host_of("http://10.0.0.11:7400"), Some("10.0.0.11:7400"));
        assert_eq!(host_of("https://k1.example:7400/"), Some("k1.example:7400"));
        assert_eq!(host_of("null"), None);
        assert_eq!(host_of("file:///etc"), None);
    }
}
