//! Verifies the certificates of connecting nodes, by the rules in `trust`.

use std::path::Path;
use std::sync::Arc;

use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, SignatureScheme};

use super::trust::{Anchors, find_valid_time};
use super::{Error, provider, roots};

#[derive(Debug)]
pub(super) struct ClientVerifier {
    all: Arc<dyn ClientCertVerifier>,
    /// None if Brigade has created none of the CAs.
    own: Option<Arc<dyn ClientCertVerifier>>,
}

impl ClientVerifier {
    pub(crate) fn load(authority: &Path) -> Result<Self, Error> {
        let Anchors { all, own } = Anchors::of(&*roots(authority)?);
        let build = |store| WebPkiClientVerifier::builder_with_provider(store, provider()).build();
        let form = |why: String| Error::Form { path: authority.to_owned(), what: "CA certificate", why };
        Ok(Self { all: build(all).map_err(|why| form(why.to_string()))?, own: build(own).ok() })
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.all.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        let verify_own = |time| self.own.as_ref()?.verify_client_cert(certificate, intermediates, time).ok();
        let verified = self.all.verify_client_cert(certificate, intermediates, now);
        verified.or_else(|error| find_valid_time(&error).and_then(verify_own).ok_or(error))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.all.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.all.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.all.supported_verify_schemes()
    }
}
