//! TLS for the API, the web page, MQTT and the connections between replicas.
//!
//! A kitchen has two certificate authorities (CAs). One (`ca.pem`) signs the certificates that nodes present to people, devices and the
//! backend. The other (`peers-ca.pem`) signs only certificates for connections between replicas, so any certificate that it has signed
//! identifies a replica. `brigade certs` creates the CAs and the certificates (see `authority`). Renewed certificates are loaded without a
//! restart (see `identity`). `trust` decides which certificates are accepted.
//!
//! After the handshake, replicas also check the revocation list and the cluster secret (see `peer_checks`).

#[cfg(feature = "server")]
mod acceptor;
#[cfg(feature = "server")]
pub mod authority;
#[cfg(feature = "server")]
pub mod bundle;
#[cfg(feature = "server")]
mod client_verifier;
#[cfg(feature = "server")]
mod cluster_secret;
#[cfg(feature = "server")]
pub mod constraints;
#[cfg(all(test, feature = "server"))]
mod date_tests;
#[cfg(feature = "server")]
pub mod device_authority;
mod dialer;
#[cfg(feature = "server")]
mod identity;
#[cfg(feature = "server")]
mod node;
#[cfg(feature = "server")]
mod peer_checks;
#[cfg(feature = "server")]
mod peer_http;
#[cfg(feature = "server")]
pub mod pinning;
#[cfg(feature = "server")]
pub mod renewal;
#[cfg(feature = "server")]
mod revocation;
#[cfg(feature = "server")]
mod stream;
#[cfg(all(test, feature = "server"))]
mod tests;
mod trust;
#[cfg(feature = "server")]
pub mod validity;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

#[cfg(feature = "server")]
pub use acceptor::Acceptor;
pub use dialer::Dialer;
#[cfg(feature = "server")]
pub use identity::{Identity, follow, spawn_renewal};
#[cfg(feature = "server")]
pub use node::Node;
#[cfg(feature = "server")]
pub use {cluster_secret::ClusterSecret, peer_http::PeerHttp, revocation::Revocations, stream::Stream};

/// File name of the CA certificate for the API and the broker. Each node's directory contains this file and the ones listed below.
pub const CA: &str = "ca.pem";
/// Private key for `ca.pem`. Only a machine that issues certificates has it.
pub const CA_KEY: &str = "ca.key";
/// Private key for `peers-ca.pem`. Only a machine that issues certificates has it.
pub const PEERS_CA_KEY: &str = "peers-ca.key";
/// Certificate for the node's API and broker.
pub const NODE: &str = "node.pem";
/// Private key for `node.pem`.
pub const NODE_KEY: &str = "node.key";
/// CA certificate for connections between replicas.
pub const PEERS_CA: &str = "peers-ca.pem";
/// Certificate that the node presents to other replicas.
pub const PEER: &str = "peer.pem";
/// Private key for `peer.pem`.
pub const PEER_KEY: &str = "peer.key";
/// Revocation list for replica certificates. The file exists only if `brigade certs revoke` has been run.
pub const PEERS_CRL: &str = "peers-crl.pem";

/// Reason why a certificate can't be used or created.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file can't be read.
    #[error("{} can't be read: {source}. To create it, run `brigade certs issue`", path.display())]
    File { path: PathBuf, source: std::io::Error },
    /// A file does not contain the expected PEM data.
    #[error("{} is not a {what} in PEM format: {why}", path.display())]
    Form {
        path: PathBuf,
        /// Expected content.
        what: &'static str,
        /// Description of the error.
        why: String,
    },
    /// The certificate and the key don't match, or have an unsupported type.
    #[error("{} and its key can't be used together: {why}", path.display())]
    Pair {
        /// Path of the certificate.
        path: PathBuf,
        /// Description of the error.
        why: String,
    },
    /// The cluster secret is too easy to guess.
    #[error("{} is too short: use at least 32 characters, such as the output of `openssl rand -hex 32`", path.display())]
    WeakSecret { path: PathBuf },
    /// A certificate can't be created.
    #[error("a certificate can't be created: {0}")]
    Make(String),
    /// A file can't be written.
    #[error("{} can't be written: {source}", path.display())]
    Write { path: PathBuf, source: std::io::Error },
}

/// Returns true if a connection has failed because one side did not accept the other's certificate or protocol.
pub fn is_refusal(error: &std::io::Error) -> bool {
    error
        .get_ref()
        .is_some_and(|cause| cause.is::<rustls::Error>() || error.kind() == std::io::ErrorKind::PermissionDenied)
}

/// Returns the cryptography provider (`ring`) that all connections use.
#[expect(deprecated, reason = "ring has no post-quantum key exchange, but the other provider adds a large C library")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Reads a PEM file. The text around its sections may have any encoding.
fn read(path: &Path) -> Result<Vec<u8>, Error> {
    let (text, _) = brigade_types::encoding::decode(&read_bytes(path)?);
    Ok(text.lines().flat_map(|line| [line.trim(), "\n"]).collect::<String>().into_bytes())
}

fn read_bytes(path: &Path) -> Result<Vec<u8>, Error> {
    brigade_host::input::read_bytes(path, brigade_host::input::TEXT_BYTES_MAX)
        .map_err(|source| Error::File { path: path.to_owned(), source })
}

/// Reads all certificates in a file. Fails if there are none.
fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    parse_certificates(&read(path)?, path)
}

/// Parses certificates in PEM format. `path` names their source in errors.
fn parse_certificates(text: &[u8], path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let form = |why: String| Error::Form { path: path.to_owned(), what: "certificate", why };
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text).collect();
    let found = found.map_err(|why| form(why.to_string()))?;
    if found.is_empty() { Err(form("the file contains no certificates".to_owned())) } else { Ok(found) }
}

/// Reads a file of CA certificates into a trust store.
fn roots(path: &Path) -> Result<Arc<rustls::RootCertStore>, Error> {
    parse_roots(&read(path)?, path)
}

fn parse_roots(text: &[u8], path: &Path) -> Result<Arc<rustls::RootCertStore>, Error> {
    let mut roots = rustls::RootCertStore::empty();
    for certificate in parse_certificates(text, path)? {
        let form =
            |why: rustls::Error| Error::Form { path: path.to_owned(), what: "CA certificate", why: why.to_string() };
        roots.add(certificate).map_err(form)?;
    }
    Ok(Arc::new(roots))
}
