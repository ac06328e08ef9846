//! The HTTP/1.1 client for requests to other replicas. reqwest's client can't be used here, because it hides the TLS session that
//! `peer_checks` needs.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use http::Uri;
use http::request::Builder;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use parking_lot::Mutex;
use reqwest::{Body, Response};
use tokio::time::timeout;
use tower::ServiceExt;
use tower::util::BoxCloneSyncService;

use super::{Dialer, Stream};

/// Timeout for establishing a TCP connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The same including all handshakes, which take four round trips.
const HANDSHAKES_TIMEOUT: Duration = Duration::from_secs(3);

/// Time after which an unused connection is closed. Must be shorter than the server's idle timeout.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// Interval between TCP keepalive probes. The probes detect when a peer is unreachable, so that long-running requests to that peer fail
/// instead of hanging.
const KEEPALIVE: Duration = Duration::from_secs(15);

/// A client with a pool of connections. Clones share the pool.
#[derive(Clone)]
pub struct PeerHttp {
    client: Client<BoxCloneSyncService<Uri, TokioIo<Stream>, io::Error>, Body>,
    /// The servers to which `prepare_connection` is connecting.
    connecting: Arc<Mutex<BTreeSet<String>>>,
}

impl PeerHttp {
    pub fn new(dialer: &Dialer) -> Self {
        let dialer = dialer.clone();
        let connector = tower::service_fn(move |uri: Uri| {
            let connecting = timeout(HANDSHAKES_TIMEOUT, connect(dialer.clone(), uri));
            async move { connecting.await?.map(TokioIo::new) }
        });
        let mut builder = Client::builder(TokioExecutor::new());
        builder.pool_timer(TokioTimer::new()).pool_idle_timeout(IDLE_TIMEOUT);
        Self { client: builder.build(BoxCloneSyncService::new(connector)), connecting: Arc::default() }
    }

    /// Sends a request. The caller is responsible for the timeout.
    pub async fn send(&self, request: Builder, body: Body) -> io::Result<Response> {
        let request = request.body(body).map_err(io::Error::other)?;
        let response = self.client.request(request).await.map_err(io::Error::other)?;
        Ok(response.map(Body::wrap).into())
    }

    /// Returns true if an error of `send` proves that the server has received nothing.
    pub fn is_unsent(error: &io::Error) -> bool {
        let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<hyper_util::client::legacy::Error>());
        cause.is_some_and(|cause| cause.is_connect())
    }

    /// Puts a connection to a server into the pool, in the background. A connection takes three round trips to open, so a distant server
    /// can never be reached by requests with a short timeout alone.
    pub fn prepare_connection(&self, url: String) {
        if !self.connecting.lock().insert(url.clone()) {
            return;
        }
        let http = self.clone();
        brigade_host::task::spawn_brief(async move {
            // The response does not matter, but the connection is reused only once it has been read.
            let _ =
                timeout(HANDSHAKES_TIMEOUT + CONNECT_TIMEOUT, async { http.get(&url).await.ok()?.bytes().await.ok() })
                    .await;
            http.connecting.lock().remove(&url);
        });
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
