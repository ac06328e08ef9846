//! Decides which certificates a Brigade program accepts. `Dialer` and `Acceptor` use these verifiers.
//!
//! A certificate from a CA that Brigade has created is accepted at any date, because a machine's clock must never lock it out of its
//! kitchen. Such a CA's name constraints are ignored too: they protect browsers, which trust the CA for every site. The signature and the
//! name are always checked, and a certificate from any other CA gets all the usual checks.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, TrustAnchor, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme};

use super::{Error, provider, roots};

/// How the names of the CAs that Brigade creates begin.
const OWN_NAMES: [&str; 3] = ["Brigade kitchen ", "Brigade replicas of ", "Brigade backend at "];

/// Returns true if Brigade has created the CA with this subject, which may be text or DER.
pub(super) fn is_own_authority(subject: &[u8]) -> bool {
    OWN_NAMES.iter().any(|name| subject.windows(name.len()).any(|part| part == name.as_bytes()))
}

/// The trusted CAs.
#[derive(Debug)]
pub(super) struct Anchors {
    pub all: Arc<RootCertStore>,
    /// Those that Brigade has created.
    pub own: Arc<RootCertStore>,
}

impl Anchors {
    pub(crate) fn of(store: &RootCertStore) -> Self {
        let (own, foreign): (Vec<_>, Vec<_>) =
            store.roots.iter().cloned().partition(|ca| is_own_authority(&ca.subject));
        let own: Vec<_> = own.into_iter().map(|ca| TrustAnchor { name_constraints: None, ..ca }).collect();
        let all = own.iter().cloned().chain(foreign).collect();
        Self { all: Arc::new(RootCertStore { roots: all }), own: Arc::new(RootCertStore { roots: own }) }
    }
}

/// Returns a time at which a certificate is valid, if its dates are the reason for the error.
pub(super) fn find_valid_time(error: &rustls::Error) -> Option<UnixTime> {
    match error {
        rustls::Error::InvalidCertificate(
            CertificateError::ExpiredContext { not_after: time, .. }
            | CertificateError::NotValidYetContext { not_before: time, .. },
        ) => Some(*time),
        _ => None,
    }
}

/// The inode, size and modification time of a file.
type Version = Option<(u64, u64, i64, i64)>;

/// Verifies servers. If the CAs come from a file, each handshake uses its current content, so that a CA can be replaced without a restart.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    file: Option<PathBuf>,
    loaded: Mutex<(Version, Arc<Anchors>)>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerVerifier {
    pub(crate) fn new(store: &RootCertStore) -> Self {
        let loaded = Mutex::new((None, Arc::new(Anchors::of(store))));
        Self { file: None, loaded, algorithms: provider().signature_verification_algorithms }
    }

    /// Applies all the usual checks, also to Brigade's own CAs. A machine that is also a screen has the kitchen's CA in its system store.
    pub(crate) fn strict(store: RootCertStore) -> Self {
        let anchors = Anchors { all: Arc::new(store), own: Arc::new(RootCertStore::empty()) };
        Self { loaded: Mutex::new((None, Arc::new(anchors))), ..Self::new(&RootCertStore::empty()) }
    }

    pub(crate) fn following(file: &Path) -> Result<Self, Error> {
        Ok(Self { file: Some(file.to_owned()), ..Self::new(&*roots(file)?) })
    }

    /// A file that has become unreadable leaves the earlier CAs in use.
    fn read_anchors(&self) -> Arc<Anchors> {
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(file) = &self.file
            && let Ok(found) = std::fs::metadata(file)
            && let version = Some((found.ino(), found.size(), found.mtime(), found.mtime_nsec()))
            && found.is_file()
            && version != loaded.0
            && let Ok(store) = roots(file)
        {
            *loaded = (version, Arc::new(Anchors::of(&store)));
        }
        loaded.1.clone()
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let (parsed, anchors) = (ParsedCertificate::try_from(certificate)?, self.read_anchors());
        let verify = |store, time| {
            verify_server_cert_signed_by_trust_anchor(&parsed, store, intermediates, time, self.algorithms.all)
        };
        verify(&anchors.all, now)
            .or_else(|error| find_valid_time(&error).and_then(|time| verify(&anchors.own, time).ok()).ok_or(error))?;
        verify_server_name(&parsed, name).map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
