//! Server-side TLS: presents the server's certificate, and verifies client certificates where they are required.

use std::fmt;
use std::io;
use std::path::Path;
use std::sync::Arc;

use rustls::ServerConfig;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;

use super::client_verifier::ClientVerifier;
use super::peer_checks::PeerChecks;
use super::{Error, Identity, Stream, provider};

/// ALPN protocol of the API.
const HTTP: &[&[u8]] = &[b"http/1.1"];

/// Accepts TLS connections over TCP. Clones share the session cache.
#[derive(Clone)]
pub struct Acceptor {
    tls: TlsAcceptor,
    checks: Option<Arc<PeerChecks>>,
}

impl fmt::Debug for Acceptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Acceptor")
    }
}

impl Acceptor {
    /// Creates an acceptor for the API. Clients need no certificate, because they authenticate with tokens.
    pub fn open(identity: Arc<Identity>) -> Self {
        let builder = ServerConfig::builder_with_provider(provider());
        let builder = builder.with_safe_default_protocol_versions().expect("ring supports TLS 1.2 and 1.3");
        Self::of(builder.with_no_client_auth().with_cert_resolver(identity), HTTP)
    }

    /// Creates an acceptor for a broker. Clients need no certificate, because devices and controllers authenticate with a key. ALPN is
    /// disabled, as it is in mosquitto. With ALPN enabled, a device that offers an unknown protocol would be rejected.
    pub fn for_mqtt(identity: Arc<Identity>) -> Self {
        let builder = ServerConfig::builder_with_provider(provider());
        let builder = builder.with_safe_default_protocol_versions().expect("ring supports TLS 1.2 and 1.3");
        Self::of(builder.with_no_client_auth().with_cert_resolver(identity), &[])
    }

    /// Creates an acceptor for connections between replicas. It rejects clients without a certificate from the CA in `authority`.
    pub(super) fn for_peers(authority: &Path, identity: Arc<Identity>, checks: Arc<PeerChecks>) -> Result<Self, Error> {
        let verifier = Arc::new(ClientVerifier::load(authority)?);
        let builder = ServerConfig::builder_with_provider(provider());
        let builder = builder.with_protocol_versions(&[&rustls::version::TLS13]).expect("ring supports TLS 1.3");
        let mut config = builder.with_client_cert_verifier(verifier).with_cert_resolver(identity);
        config.alpn_protocols = checks.list_protocols();
        // Disable session resumption, because a resumed session reuses the certificates from the original handshake. A replica whose
        // certificate was revoked would then keep being rejected, even after it had installed a new one.
        config.send_tls13_tickets = 0;
        Ok(Self { tls: TlsAcceptor::from(Arc::new(config)), checks: Some(checks) })
    }

    fn of(mut config: ServerConfig, protocols: &[&[u8]]) -> Self {
        config.alpn_protocols = protocols.iter().map(|name| name.to_vec()).collect();
        Self { tls: TlsAcceptor::from(Arc::new(config)), checks: None }
    }

    /// Performs the TLS handshake, followed by the peer checks if the connection is between replicas.
    pub async fn accept(&self, stream: TcpStream) -> io::Result<Stream> {
        let stream = self.tls.accept(stream).await?;
        match &self.checks {
            // Boxing keeps this future small, which matters because the API has many connections.
            Some(checks) => Box::pin(checks.admit_peer(stream.into())).await,
            None => Ok(Stream::new(stream)),
        }
    }
}
