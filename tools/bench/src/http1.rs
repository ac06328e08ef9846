//! A persistent HTTP/1.1 connection. All HTTP benchmarks use it, both for Brigade and for the baseline systems.
//!
//! Clients and servers share the machine. To save CPU time, this uses hyper's plain connections, without pooling, redirects or
//! decompression.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{CONTENT_TYPE, HOST};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;

#[derive(Debug)]
pub(super) struct Response {
    pub(super) status: StatusCode,
    pub(super) body: Bytes,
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
}

impl Connection {
    /// Connects, with Nagle's algorithm disabled.
    pub(super) async fn open(address: SocketAddr) -> Result<Self> {
        let stream = TcpStream::connect(address).await.with_context(|| format!("connect to {address}"))?;
        stream.set_nodelay(true)?;
        let (sender, connection) = handshake(TokioIo::new(stream)).await?;
        // Ignore connection errors here, because they also make the next request fail.
        tokio::spawn(async { drop(connection.await) });
        Ok(Self { sender, host: address.to_string() })
    }

    /// Sends a request with a JSON body, which may be empty, and reads the whole response.
    pub(super) async fn send(&mut self, method: &str, path: &str, body: &str) -> Result<Response> {
        let request = Request::builder().method(method).uri(path).header(HOST, &self.host);
        let request = request.header(CONTENT_TYPE, "application/json").body(Full::from(body.to_owned()))?;
        self.sender.ready().await?;
        let response = self.sender.send_request(request).await?;
        let status = response.status();
        Ok(Response { status, body: response.into_body().collect().await?.to_bytes() })
    }
}
