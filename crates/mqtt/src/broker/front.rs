//! Accepts client connections, terminates TLS, and forwards the traffic to the embedded broker's loopback port. The broker checks passwords
//! as usual.
//!
//! The MQTT library's own listener has three flaws. It performs one TLS handshake at a time, so a client that sends nothing blocks all
//! others. It never reloads a renewed certificate. It also lets one client use up all connections.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader, copy, split};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use brigade_net::listener::{Listener, Slot};
use brigade_net::tls::Acceptor;

use super::PACKET_BYTES_MAX;
use super::login::forward_login;
use super::packet::RawPacket;

/// Timeout for a TLS handshake.
const HANDSHAKE: Duration = Duration::from_secs(5);

/// Timeout for the CONNECT packet and its response.
const LOGIN: Duration = Duration::from_secs(10);

/// Grace period in which a half-closed connection can still deliver in-flight messages.
const CLOSE_DELAY: Duration = Duration::from_secs(2);

/// Maximum number of connections, including pending handshakes. This limits memory use.
const CONNECTIONS_MAX: usize = 2_048;

/// Accepts and forwards connections until this future is dropped.
pub(super) async fn serve(listener: TcpListener, acceptor: Option<Acceptor>, inside: SocketAddr) {
    let mut listener = Listener::new(listener, CONNECTIONS_MAX);
    loop {
        let (stream, permit) = listener.accept().await;
        let serving = Box::pin(open_connection(stream, permit.slot(), acceptor.clone(), inside));
        brigade_host::task::spawn_brief(async move {
            if let Some(Err(error)) = permit.run(serving).await {
                tracing::debug!(%error, "A connection to the embedded broker ended: {error}");
            }
        });
    }
}

async fn open_connection(
    stream: TcpStream,
    slot: Slot,
    acceptor: Option<Acceptor>,
    inside: SocketAddr,
) -> io::Result<()> {
    match acceptor {
        Some(acceptor) => forward_connection(timeout(HANDSHAKE, acceptor.accept(stream)).await??, slot, inside).await,
        None => forward_connection(stream, slot, inside).await,
    }
}

async fn forward_connection(
    mut outside: impl AsyncRead + AsyncWrite + Unpin,
    slot: Slot,
    inside: SocketAddr,
) -> io::Result<()> {
    let (inside, version) = timeout(LOGIN, forward_login(&mut outside, &slot, inside)).await??;
    let (from_outside, mut to_outside) = split(outside);
    let (mut from_inside, mut to_inside) = inside.into_split();
    let inwards = async {
        let carried = forward_packets(from_outside, &mut to_inside, version).await;
        to_inside.shutdown().await.and(carried)
    };
    let outwards = async {
        let carried = copy(&mut from_inside, &mut to_outside).await;
        to_outside.shutdown().await.and(carried.map(drop))
    };
    tokio::pin!(inwards, outwards);
    // When one direction of the connection closes, let the other direction drain so that in-flight messages are not lost. The timeout is
    // needed because a client that has lost connectivity never closes its side.
    tokio::select! {
        ended = &mut inwards => timeout(CLOSE_DELAY, outwards).await.unwrap_or(ended),
        ended = &mut outwards => timeout(CLOSE_DELAY, inwards).await.unwrap_or(ended),
    }
}

/// Forwards a client's packets until the client closes the connection or sends an invalid packet.
async fn forward_packets(
    client: impl AsyncRead + Unpin,
    broker: &mut (impl AsyncWrite + Unpin),
    version: u8,
) -> io::Result<()> {
    let mut client = BufReader::new(client);
    while !client.fill_buf().await?.is_empty() {
        let packet = RawPacket::read(&mut client, PACKET_BYTES_MAX).await?;
        packet.check_properties(version)?;
        broker.write_all(&packet.bytes).await?;
    }
    Ok(())
}
