//! Checks a peer replica after the TLS handshake, before any request is sent or read. `Acceptor` and `Dialer` run the same checks.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use tokio::net::TcpStream;
use tokio_rustls::TlsStream;

use brigade_host::clock::boottime_ms;

use super::authority::Summary;
use super::{ClusterSecret, Revocations, Stream};

/// ALPN protocol for HTTP/1.1 connections on which both sides first prove that they know the cluster secret.
const WITH_PROOFS: &[u8] = b"brigade-peer/1";

/// Minimum interval between warnings. A rejected replica reconnects many times per second.
const WARN_EVERY_MS: u64 = 60_000;

/// The conditions that a replica must meet, other than presenting a certificate.
#[derive(Debug)]
pub(super) struct PeerChecks {
    revocations: Arc<Revocations>,
    secret: Option<ClusterSecret>,
    quiet_until_ms: AtomicU64,
}

impl PeerChecks {
    pub(crate) fn new(revocations: Arc<Revocations>, secret: Option<ClusterSecret>) -> Self {
        Self { revocations, secret, quiet_until_ms: AtomicU64::new(0) }
    }

    /// Returns the ALPN protocols, in order of preference.
    pub(crate) fn list_protocols(&self) -> Vec<Vec<u8>> {
        self.secret.iter().map(|_| WITH_PROOFS.to_vec()).chain([b"http/1.1".to_vec()]).collect()
    }

    /// Runs the checks on a newly connected replica. I/O on the returned stream fails as soon as that replica's certificate is revoked.
    pub(crate) async fn admit_peer(&self, mut stream: TlsStream<TcpStream>) -> io::Result<Stream> {
        let (_, session) = stream.get_ref();
        let has_proof = session.alpn_protocol() == Some(WITH_PROOFS);
        let certificate = session.peer_certificates().and_then(<[_]>::first).ok_or(io::ErrorKind::PermissionDenied)?;
        let peer = Summary::of(certificate).map_err(io::Error::other)?;
        if self.revocations.contains(&peer.serial) {
            return Err(self.report_fault(&peer, "presented a revoked certificate"));
        }
        if let Some(secret) = &self.secret
            && !(has_proof && secret.exchange_proofs(&mut stream).await?)
        {
            let fault = self
                .report_fault(&peer, "lacks this node's cluster secret: check tls.cluster_secret_file on both nodes");
            if !secret.is_optional {
                return Err(fault);
            }
        }
        Ok(Stream::revocable(stream, self.revocations.clone().wait_until_revoked(peer.serial)))
    }

    fn report_fault(&self, peer: &Summary, fault: &str) -> io::Error {
        let (text, now) = (format!("Peer {} {fault}", peer.subject), boottime_ms());
        if now >= self.quiet_until_ms.load(Relaxed) {
            self.quiet_until_ms.store(now + WARN_EVERY_MS, Relaxed);
            tracing::warn!("{text}");
        }
        io::Error::new(io::ErrorKind::PermissionDenied, text)
    }
}
