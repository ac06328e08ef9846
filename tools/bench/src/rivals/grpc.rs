//! Sends etcd's puts over gRPC, as its own clients do. All puts have the same key, which is the least work for etcd.

use std::net::SocketAddr;

use anyhow::Result;
use http_body_util::{BodyExt, Full};
use hyper::Request;
use hyper::body::Bytes;
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net::TcpStream;

use super::VALUE;
use crate::load::WriteClient;

/// A client with its own connection, which sends one put at a time.
pub(super) struct GrpcClient {
    sender: SendRequest<Full<Bytes>>,
    uri: hyper::Uri,
    message: Bytes,
}

impl GrpcClient {
    pub(super) async fn open(address: SocketAddr) -> Result<Self> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let (sender, connection) = handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
        // An error of the connection also makes the next request fail.
        tokio::spawn(async { drop(connection.await) });
        let uri = format!("http://{address}/etcdserverpb.KV/Put").parse()?;
        Ok(Self { sender, uri, message: encode_put(b"bench", &VALUE).into() })
    }
}

impl WriteClient for GrpcClient {
    async fn send(&mut self) -> Result<bool> {
        let request = Request::post(&self.uri).header("content-type", "application/grpc").header("te", "trailers");
        let response = self.sender.send_request(request.body(Full::new(self.message.clone()))?).await?;
        let body = response.into_body().collect().await?;
        Ok(body.trailers().and_then(|trailers| trailers.get("grpc-status")).is_some_and(|status| status == "0"))
    }
}

/// Returns an uncompressed gRPC frame with a `PutRequest`, in which the key is field 1 and the value is field 2.
fn encode_put(key: &[u8], value: &[u8]) -> Vec<u8> {
    let mut message = Vec::new();
    for (tag, bytes) in [(0x0a, key), (0x12, value)] {
        message.push(tag);
        let mut length = bytes.len();
        while length >= 0x80 {
            message.push(length as u8 | 0x80);
            length >>= 7;
        }
        message.push(length as u8);
        message.extend(bytes);
    }
    [&[0][..], &(message.len() as u32).to_be_bytes(), &message].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_value_gets_length_of_two_bytes() {
        let frame = encode_put(b"k", &VALUE);
        assert_eq!(frame[..11], [0, 0, 0, 0, 134, 0x0a, 1, b'k', 0x12, 0x80, 1]);
        assert_eq!(frame[11..], VALUE);
    }
}
