//! A persistent HTTP/1.1 connection. All HTTP benchmarks use it, both for Brigade and for the baseline systems.
//!
//! Clients and servers share the machine. To save CPU time, this uses hyper's plain connections, without pooling, redirects or
//! decompression.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST, RETRY_AFTER};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;

#[derive(Debug)]
pub(super) struct Response {
    pub(super) status: StatusCode,
    pub(super) body: Bytes,
    pub(super) retry_after_s: Option<u64>,
}

impl Response {
    pub(super) fn is_success(&self) -> bool {
        self.status.is_success()
    }
}

/// A connection to one server.
#[derive(Debug)]
pub(super) struct Connection {
    sender: SendRequest<Full<Bytes>>,
    host: String,
    /// Value of the Authorization header, if any.
    pub(super) authorization: Option<String>,
}

impl Connection {
    /// Connects, with Nagle's algorithm disabled.
    pub(super) async fn open(address: SocketAddr) -> Result<Self> {
        let stream = TcpStream::connect(address).await.with_context(|| format!("connect to {address}"))?;
        stream.set_nodelay(true)?;
        let (sender, connection) = handshake(TokioIo::new(stream)).await?;
        // Ignore connection errors here, because they also make the next request fail.
        tokio::spawn(async { drop(connection.await) });
        Ok(Self { sender, host: address.to_string(), authorization: None })
    }

    pub(super) fn is_closed(&self) -> bool {
        self.sender.is_closed()
    }

    /// Sends a request with a JSON body, which may be empty, and reads the whole response.
    pub(super) async fn send(&mut self, method: &str, path: &str, body: &str) -> Result<Response> {
        let request = Request::builder().method(method).uri(path).header(HOST, &self.host);
        let request = self.authorization.iter().fold(request, |request, value| request.header(AUTHORIZATION, value));
        let request = request.header(CONTENT_TYPE, "application/json").body(Full::from(body.to_owned()))?;
        self.sender.ready().await?;
        let response = self.sender.send_request(request).await?;
        let status = response.status();
        let retry_after_s = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
        Ok(Response { status, retry_after_s, body: response.into_body().collect().await?.to_bytes() })
    }
}
