//! The cluster secret: a second credential for replicas, so that a stolen certificate is not enough to access the log.
//!
//! The secret is never sent. Immediately after the TLS handshake, each side sends a proof: an HMAC-SHA256 over its role and the channel
//! binding (RFC 9266). A proof therefore can't be replayed on another connection or reflected back to its sender.

use std::path::Path;
use std::{fmt, io};

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsStream;

use super::{Error, read_bytes};

/// Minimum length of the secret. An attacker with a stolen certificate can obtain proofs and test guesses against them offline.
const SECRET_BYTES_MIN: usize = 32;

const BINDING_LABEL: &[u8] = b"EXPORTER-Channel-Binding";

/// A secret that all replicas of a kitchen share.
#[derive(Clone)]
pub struct ClusterSecret {
    key: Hmac<Sha256>,
    /// Further secrets that peers may use while the secret is being rotated.
    accepted: Vec<Hmac<Sha256>>,
    /// True if peers without this secret are accepted. Used while the secret is being introduced or rotated.
    pub(super) is_optional: bool,
}

/// Omits the key, so that it never appears in logs.
impl fmt::Debug for ClusterSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClusterSecret")
    }
}

impl ClusterSecret {
    /// Extension of the file beside the secret that lists further accepted secrets, one on each line.
    pub const ACCEPTED: &str = "accepted";

    pub fn load(path: &Path, is_optional: bool) -> Result<Self, Error> {
        // A secret that is not one line of ASCII, such as random bytes, is used as it is.
        let line = brigade_host::input::read_secret(path).ok().filter(|line| line.is_ascii());
        let text = line.map_or_else(|| read_bytes(path), |line| Ok(line.into_bytes()))?;
        if text.trim_ascii().len() < SECRET_BYTES_MIN {
            return Err(Error::WeakSecret { path: path.to_owned() });
        }
        let prepare =
            |secret: &[u8]| Hmac::new_from_slice(secret.trim_ascii()).expect("HMAC accepts keys of any length");
        let accepted = std::fs::read_to_string(path.with_added_extension(Self::ACCEPTED)).unwrap_or_default();
        let accepted = accepted.lines().filter(|line| line.trim().len() >= SECRET_BYTES_MIN);
        Ok(Self { key: prepare(&text), accepted: accepted.map(|line| prepare(line.as_bytes())).collect(), is_optional })
    }

    /// Sends this side's proof. Returns true if the peer's proof is correct.
    pub(super) async fn exchange_proofs(&self, stream: &mut TlsStream<TcpStream>) -> io::Result<bool> {
        let (binding, own_role, peer_role) = match &*stream {
            TlsStream::Client(tls) => {
                (tls.get_ref().1.export_keying_material([0; 32], BINDING_LABEL, None), "client", "server")
            }
            TlsStream::Server(tls) => {
                (tls.get_ref().1.export_keying_material([0; 32], BINDING_LABEL, None), "server", "client")
            }
        };
        let binding: [u8; 32] = binding.map_err(io::Error::other)?;
        let prove = |key: &Hmac<Sha256>, role: &str| key.clone().chain_update(role).chain_update(binding);
        stream.write_all(&prove(&self.key, own_role).finalize().into_bytes()).await?;
        stream.flush().await?;
        let mut proof = [0; 32];
        stream.read_exact(&mut proof).await?;
        Ok([&self.key].into_iter().chain(&self.accepted).any(|key| prove(key, peer_role).verify_slice(&proof).is_ok()))
    }
}
