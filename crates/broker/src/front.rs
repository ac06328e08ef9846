//! Accepts TLS connections for the embedded broker and forwards them, decrypted, to its loopback port. The broker
//! checks passwords as usual.
//!
//! The MQTT library's own TLS support has two flaws. It performs one handshake at a time, so a client that sends
//! nothing blocks all others. It also never reloads a renewed certificate.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncWriteExt, copy, split};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use brigade_net::tls::Acceptor;

/// Timeout for a TLS handshake.
const HANDSHAKE: Duration = Duration::from_secs(5);

/// Grace period for a half-closed connection to deliver in-flight messages.
const CLOSE_DELAY: Duration = Duration::from_secs(2);

/// Maximum number of connections, including pending handshakes. This limits memory use.
const CONNECTIONS_MAX: usize = 2_048;

/// Accepts and forwards connections until this future is dropped.
pub(super) async fn serve(listener: TcpListener, acceptor: Acceptor, inside: SocketAddr) {
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let place = places.clone().acquire_owned().await.expect("the semaphore is never closed");
        match listener.accept().await {
            Ok((stream, _)) => {
                let acceptor = acceptor.clone();
                tokio::spawn(async move {
                    if let Err(error) = forward_connection(stream, acceptor, inside).await {
                        tracing::debug!(%error, "A connection to the embedded broker ended: {error}");
                    }
                    drop(place);
                });
            }
            // The process has run out of file descriptors, or the client has already disconnected. Try again after a short pause.
            Err(error) => {
                tracing::warn!(%error, "The embedded broker could not accept a connection: {error}");
                sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

async fn forward_connection(stream: TcpStream, acceptor: Acceptor, inside: SocketAddr) -> io::Result<()> {
    // Nagle's algorithm could delay each message by up to 40 ms.
    stream.set_nodelay(true)?;
    let outside = timeout(HANDSHAKE, acceptor.accept(stream)).await??;
    let inside = TcpStream::connect(inside).await?;
    inside.set_nodelay(true)?;
    let (mut from_outside, mut to_outside) = split(outside);
    let (mut from_inside, mut to_inside) = inside.into_split();
    let inwards = async {
        let carried = copy(&mut from_outside, &mut to_inside).await;
        to_inside.shutdown().await.and(carried.map(drop))
    };
    let outwards = async {
        let carried = copy(&mut from_inside, &mut to_outside).await;
        to_outside.shutdown().await.and(carried.map(drop))
    };
    tokio::pin!(inwards, outwards);
    // When one direction closes, let the other drain so that in-flight messages are not lost. The timeout is needed because a
    // client that has lost connectivity never closes its side.
    tokio::select! {
        ended = &mut inwards => timeout(CLOSE_DELAY, outwards).await.map_or(ended, |also| also),
        ended = &mut outwards => timeout(CLOSE_DELAY, inwards).await.map_or(ended, |also| also),
    }
}
