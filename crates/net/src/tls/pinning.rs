//! Lets a new machine trust a CA that it knows only by its fingerprint. The machine downloads the CA certificate over an unverified
//! connection, and compares it with the fingerprint. Nothing secret may ever be sent over that connection.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, SignatureScheme};
use sha2::{Digest, Sha256};

use super::{Dialer, provider};

/// Path at which a server publishes its CA certificate.
pub const CA_PATH: &str = "/ca.pem";

/// Maximum size of the download, in bytes. The server has not been verified yet.
const BYTES_MAX: usize = 64 << 10;

/// The SHA-256 hash of a CA certificate.
pub type Fingerprint = [u8; 32];

/// Returns the fingerprint of a text in PEM format. It covers every certificate in the text, so that none can be added.
pub fn compute_fingerprint(pem: &str) -> Fingerprint {
    let certificates = CertificateDer::pem_slice_iter(pem.as_bytes()).flatten();
    certificates.fold(Sha256::new(), |hash, der| hash.chain_update(der)).finalize().into()
}

/// Returns the fingerprint as browsers show it.
pub fn format_fingerprint(pem: &str) -> String {
    compute_fingerprint(pem).map(|byte| format!("{byte:02X}")).join(":")
}

/// Downloads a server's CA certificate without verifying the server. The caller must compare its fingerprint.
pub async fn download_authority(url: &str) -> Result<String, reqwest::Error> {
    let builder = ClientConfig::builder_with_provider(provider());
    let builder = builder.with_safe_default_protocol_versions().expect("ring supports TLS 1.2 and 1.3");
    let config = builder.dangerous().with_custom_certificate_verifier(Arc::new(AcceptAny)).with_no_client_auth();
    let http = Dialer::new(Arc::new(config), "https").http().redirect(reqwest::redirect::Policy::none()).build()?;
    let (mut response, mut bytes) = (http.get(format!("{url}{CA_PATH}")).send().await?, Vec::new());
    while bytes.len() < BYTES_MAX
        && let Some(chunk) = response.chunk().await?
    {
        bytes.extend_from_slice(&chunk);
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[derive(Debug)]
struct AcceptAny;

impl ServerCertVerifier for AcceptAny {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        provider().signature_verification_algorithms.supported_schemes()
    }
}
