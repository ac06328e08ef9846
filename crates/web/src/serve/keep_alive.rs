//! Decides how long a connection lasts after a response, and tells the client if it ends at once.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use axum::response::Response;
use hyper::body::{Body, Bytes, Frame, Incoming, SizeHint};
use hyper::rt::{Sleep, Timer};
use hyper_util::rt::TokioTimer;

/// How much longer a connection may be idle after a response with `StayConnected`.
const EXTRA_IDLE: Duration = Duration::from_secs(60);

/// An extension for the response to an authenticated client that will soon call again. It saves that client a TLS handshake.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct StayConnected;

/// The state of one connection, and hyper's timer for it. Clones share the state.
#[derive(Clone, Default)]
pub(super) struct KeepAlive(Arc<State>);

#[derive(Default)]
struct State {
    is_body_unread: AtomicBool,
    is_body_dropped: AtomicBool,
    /// Bytes that have arrived since the end of the last request.
    head_bytes: AtomicUsize,
    stays_connected: AtomicBool,
}

/// A request body that records when it has been read.
pub(super) struct WatchedBody(Incoming, KeepAlive);

impl KeepAlive {
    pub(crate) fn watch_body(&self, body: Incoming) -> WatchedBody {
        self.0.is_body_unread.store(!body.is_end_stream(), Relaxed);
        self.0.is_body_dropped.store(false, Relaxed);
        self.0.head_bytes.store(0, Relaxed);
        WatchedBody(body, self.clone())
    }

    /// Counts bytes that have arrived. Returns the size of the next request's head so far, which is 0 while a body arrives.
    pub(super) fn count_head_bytes(&self, count: usize) -> usize {
        let is_body = self.0.is_body_unread.load(Relaxed) && !self.0.is_body_dropped.load(Relaxed);
        if is_body { 0 } else { self.0.head_bytes.fetch_add(count, Relaxed) + count }
    }

    /// Lets hyper dispose of an unread request body before it sends the response.
    ///
    /// hyper skips such a body if all of it has arrived, and ends the connection otherwise. It can only announce that with `Connection: close`
    /// if it decides first. A client that is not told would send its next request over the same connection, and lose it.
    pub(crate) async fn settle_response(self, response: Response) -> Response {
        self.0.stays_connected.store(response.extensions().get::<StayConnected>().is_some(), Relaxed);
        if self.0.is_body_unread.load(Relaxed) {
            tokio::task::yield_now().await;
        }
        response
    }
}

/// With HTTP/1.1, hyper times only the wait for a request's headers.
impl Timer for KeepAlive {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn Sleep>> {
        self.sleep_until(self.now() + duration)
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn Sleep>> {
        TokioTimer::new().sleep_until(if self.0.stays_connected.load(Relaxed) {
            deadline + EXTRA_IDLE
        } else {
            deadline
        })
    }

    fn now(&self) -> Instant {
        TokioTimer::new().now()
    }
}

/// hyper skips or cuts off the rest of the body, so the next bytes belong to a head.
impl Drop for WatchedBody {
    fn drop(&mut self) {
        self.1.0.is_body_dropped.store(true, Relaxed);
    }
}

impl Body for WatchedBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<hyper::Result<Frame<Bytes>>>> {
        let Self(body, KeepAlive(state)) = &mut *self;
        let frame = ready!(Pin::new(&mut *body).poll_frame(context));
        state.is_body_unread.store(frame.is_some() && !body.is_end_stream(), Relaxed);
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::extract::Path;
    use axum::http::StatusCode;
    use axum::routing::post;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};
    use tokio_util::sync::CancellationToken;

    use crate::{Limits, serve};

    /// Connects to a server that answers with the status in the path, and reads no body.
    async fn connect() -> TcpStream {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let answer = async |Path(status): Path<u16>| StatusCode::from_u16(status).unwrap();
        let router = Router::new().route("/{status}", post(answer));
        tokio::spawn(serve(listener, router, Limits::default(), CancellationToken::new()));
        TcpStream::connect(address).await.unwrap()
    }

    /// Returns the head of the response.
    async fn send(stream: &mut TcpStream, status: u16, rest: &str) -> String {
        stream.write_all(format!("POST /{status} HTTP/1.1\r\nhost: kitchen\r\n{rest}").as_bytes()).await.unwrap();
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap().into());
        }
        assert!(head.starts_with(&format!("HTTP/1.1 {status}")), "{head}");
        head
    }

    #[tokio::test]
    async fn response_before_end_of_body_announces_close() {
        for status in [413, 200, 307, 401, 429, 503] {
            for rest in ["content-length: 2\r\n\r\n{", "transfer-encoding: chunked\r\n\r\n1\r\n{\r\n"] {
                let head = send(&mut connect().await, status, rest).await;
                assert!(head.contains("connection: close"), "{head}");
            }
        }
    }

    #[tokio::test]
    async fn connection_that_stays_outlasts_idle_timeout() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = Router::new().route("/200", post(async || axum::Extension(super::StayConnected)));
        let limits = Limits { header_read: std::time::Duration::from_secs(2), ..Limits::default() };
        tokio::spawn(serve(listener, router, limits, CancellationToken::new()));
        let mut staying = TcpStream::connect(address).await.unwrap();
        send(&mut staying, 200, "\r\n").await;
        let mut ordinary = TcpStream::connect(address).await.unwrap();
        send(&mut ordinary, 404, "\r\n").await;
        ordinary.read_to_end(&mut Vec::new()).await.unwrap();
        send(&mut staying, 200, "\r\n").await;
    }

    /// Otherwise each refusal of an overloaded server would cost it another TLS handshake.
    #[tokio::test]
    async fn refusal_of_complete_request_keeps_connection() {
        let mut stream = connect().await;
        for rest in ["content-length: 2\r\n\r\n{}", "\r\n", "content-length: 2\r\n\r\n{}"] {
            let head = send(&mut stream, 429, rest).await;
            assert!(!head.contains("connection: close"), "{head}");
        }
    }
}
