//! The HTTP server. It accepts connections and enforces limits, so that no client can block the others.
//!
//! The server uses hyper directly, because `axum::serve` does not configure a timer, and hyper's header read timeout has no effect without
//! one. It supports HTTP/1.1, with or without TLS. For HTTP/2, use a reverse proxy.

mod buffers;
mod keep_alive;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use brigade_net::listener::{Listener, Owner, Slot};
use brigade_net::tls::Acceptor;

use buffers::{LARGE_HEADS_MAX, Rationed};
use keep_alive::KeepAlive;
pub use keep_alive::StayConnected;

/// TLS handshake timeout. A connection counts towards `connections_max` even before its handshake is complete.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum size of the request line and headers, in bytes. Also the size of the read buffer for peers' bodies.
const HEAD_BYTES_MAX: usize = 64 << 10;

/// Address of the client, stored in the request's extensions. The extensions also contain the connection's `Slot`.
#[derive(Clone, Copy, Debug)]
pub struct Peer(pub SocketAddr);

/// Limits for a server.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Timeout for reading the request headers. Also serves as the idle connection timeout.
    pub header_read: Duration,
    /// Maximum number of open connections. At the limit, a new connection replaces an existing one; see `Listener`.
    pub connections_max: usize,
    /// Grace period for in-flight requests to finish after `stop` is cancelled.
    pub stop: Duration,
    /// True if the clients may be many, so that their read buffers are kept small.
    pub is_public: bool,
}

impl Limits {
    /// Returns the limits for a server that accepts connections from other replicas. These connections are long-lived. There is room
    /// for all requests that the replicas may forward at once, so that none of those displaces a connection of Raft.
    pub fn for_peers() -> Self {
        Self {
            header_read: Duration::from_secs(120),
            stop: Duration::from_secs(1),
            is_public: false,
            connections_max: 4_096,
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            header_read: Duration::from_secs(15),
            connections_max: 1_024,
            stop: Duration::from_secs(5),
            is_public: true,
        }
    }
}

/// Serves the router until `stop` is cancelled. In-flight requests then have up to `limits.stop` to finish.
pub async fn serve(listener: TcpListener, router: Router, limits: Limits, stop: CancellationToken) -> io::Result<()> {
    serve_with(listener, router, limits, None, stop).await
}

/// Like `serve`, but uses TLS if `acceptor` is set.
///
/// The future is boxed, so that hyper's server is compiled once, and with this crate's optimisation instead of each caller's.
pub fn serve_with(
    listener: TcpListener,
    router: Router,
    limits: Limits,
    acceptor: Option<Acceptor>,
    stop: CancellationToken,
) -> BoxFuture<'static, io::Result<()>> {
    Box::pin(accept_connections(listener, router, limits, acceptor, stop))
}

async fn accept_connections(
    listener: TcpListener,
    router: Router,
    limits: Limits,
    acceptor: Option<Acceptor>,
    stop: CancellationToken,
) -> io::Result<()> {
    let mut listener = Listener::new(listener, limits.connections_max);
    let (connections, abort) = (TaskTracker::new(), CancellationToken::new());
    let large_heads = limits.is_public.then(|| Arc::new(Semaphore::new(LARGE_HEADS_MAX)));
    while let Some((stream, permit)) = stop.run_until_cancelled(listener.accept()).await {
        // Box the future, so that it does not increase the size of every future that wraps it.
        let serving = Box::pin(open(
            stream,
            permit.slot(),
            acceptor.clone(),
            router.clone(),
            limits,
            large_heads.clone(),
            stop.clone(),
        ));
        connections.spawn(abort.clone().run_until_cancelled_owned(permit.run(serving)));
    }
    drop(listener);
    connections.close();
    if timeout(limits.stop, connections.wait()).await.is_err() {
        abort.cancel();
        connections.wait().await;
    }
    Ok(())
}

async fn open(
    stream: TcpStream,
    slot: Slot,
    acceptor: Option<Acceptor>,
    router: Router,
    limits: Limits,
    large_heads: Option<Arc<Semaphore>>,
    stop: CancellationToken,
) {
    let Some(acceptor) = acceptor else { return connection(stream, slot, router, limits, large_heads, stop).await };
    match timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await {
        Ok(Ok(stream)) => connection(stream, slot, router, limits, large_heads, stop).await,
        Ok(Err(error)) => tracing::debug!(%error, "A TLS handshake failed: {error}"),
        Err(_) => tracing::debug!("A TLS handshake timed out"),
    }
}

async fn connection(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    slot: Slot,
    router: Router,
    limits: Limits,
    large_heads: Option<Arc<Semaphore>>,
    stop: CancellationToken,
) {
    let keep_alive = KeepAlive::default();
    let timer = keep_alive.clone();
    let stream = Rationed::new(stream, keep_alive.clone(), large_heads);
    let service = TowerToHyperService::new(router);
    let service = service_fn(move |mut request: Request<Incoming>| {
        slot.assign_owner(Owner::Anonymous);
        request.extensions_mut().insert(Peer(slot.address()));
        request.extensions_mut().insert(slot.clone());
        let keep_alive = keep_alive.clone();
        let response = service.call(request.map(|body| keep_alive.watch_body(body)));
        response.and_then(|response| keep_alive.settle_response(response).map(Ok))
    });
    let mut builder = http1::Builder::new();
    builder.timer(timer).header_read_timeout(limits.header_read);
    // Reject oversized headers with status 431. This limits memory use: a thousand oversized requests consume megabytes rather than
    // gigabytes.
    builder.max_headers(64).max_buf_size(HEAD_BYTES_MAX);
    let connection = builder.serve_connection(TokioIo::new(stream), service).with_upgrades();
    tokio::pin!(connection);
    let result = tokio::select! {
        result = connection.as_mut() => result,
        () = stop.cancelled() => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(error) = result {
        tracing::debug!(%error, "A connection ended with an error: {error}");
    }
}
