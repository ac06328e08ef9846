//! The HTTP/1.1 client for requests to other replicas. reqwest's client can't be used here, because it hides the TLS session that
//! `peer_checks` needs.

use std::io;
use std::time::Duration;

use http::Uri;
use http::request::Builder;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use reqwest::{Body, Response};
use tokio::time::timeout;
use tower::ServiceExt;
use tower::util::BoxCloneSyncService;

use super::{Dialer, Stream};

/// Timeout for establishing a connection, including all handshakes.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// Time after which an unused connection is closed. Must be shorter than the server's idle timeout.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// Interval between TCP keepalive probes. The probes detect when a peer is unreachable, so that long-running requests to that peer fail
/// instead of hanging.
const KEEPALIVE: Duration = Duration::from_secs(15);

/// A client with a pool of connections. Clones share the pool.
#[derive(Clone)]
pub struct PeerHttp(Client<BoxCloneSyncService<Uri, TokioIo<Stream>, io::Error>, Body>);

impl PeerHttp {
    pub fn new(dialer: &Dialer) -> Self {
        let dialer = dialer.clone();
        let connector = tower::service_fn(move |uri: Uri| {
            let connecting = timeout(CONNECT_TIMEOUT, connect(dialer.clone(), uri));
            async move { connecting.await?.map(TokioIo::new) }
        });
        let mut builder = Client::builder(TokioExecutor::new());
        builder.pool_timer(TokioTimer::new()).pool_idle_timeout(IDLE_TIMEOUT);
        Self(builder.build(BoxCloneSyncService::new(connector)))
    }

    /// Sends a request. The caller is responsible for the timeout.
    pub async fn send(&self, request: Builder, body: Body) -> io::Result<Response> {
        let request = request.body(body).map_err(io::Error::other)?;
        let response = self.0.request(request).await.map_err(io::Error::other)?;
        Ok(response.map(Body::wrap).into())
    }

    /// Sends a GET request. The caller is responsible for the timeout.
    pub async fn get(&self, url: &str) -> io::Result<Response> {
        self.send(Builder::new().uri(url), Body::default()).await
    }
}

async fn connect(dialer: Dialer, uri: Uri) -> io::Result<Stream> {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
    tcp.set_keepalive(Some(KEEPALIVE));
    tcp.set_keepalive_interval(Some(KEEPALIVE));
    #[cfg(target_os = "linux")]
    tcp.set_tcp_user_timeout(Some(2 * KEEPALIVE));
    let stream = tcp.oneshot(uri.clone()).await.map_err(io::Error::other)?;
    dialer.secure_stream(stream.into_inner(), uri.host().unwrap_or_default().trim_matches(['[', ']'])).await
}
