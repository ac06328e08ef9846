//! A certificate and its private key. The certificate is presented on every new connection. Both are reloaded when their files change.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, RwLock};
use std::time::{Duration, SystemTime};

use rustls::client::ResolvesClientCert;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::{SignatureScheme, crypto::ring::sign::any_supported_type};
use tokio_util::sync::CancellationToken;

use super::authority::Summary;
use super::{Error, certificates, read};

/// How often to check the certificate and key files for changes.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// A certificate with its private key.
pub struct Identity {
    cert: PathBuf,
    key: PathBuf,
    loaded: RwLock<Loaded>,
}

struct Loaded {
    certified: Arc<CertifiedKey>,
    seen: ModifiedTimes,
}

/// Modification times of the certificate and key files. A change to either triggers a reload.
type ModifiedTimes = [Option<SystemTime>; 2];

/// Omits the key, so that it never appears in logs.
impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Identity({})", self.cert.display())
    }
}

impl Identity {
    /// Loads the certificate and the key.
    pub fn load(cert: &Path, key: &Path) -> Result<Arc<Self>, Error> {
        let seen = modified_times(cert, key);
        let loaded = RwLock::new(Loaded { certified: certified(cert, key)?, seen });
        Ok(Arc::new(Self { cert: cert.to_owned(), key: key.to_owned(), loaded }))
    }

    /// Reloads the files if they have changed, and returns true if they were reloaded. If the certificate and the key don't match, returns
    /// an error and keeps the old certificate. A mismatch can mean that only one of the files has been replaced so far, so the next call
    /// tries again.
    pub fn refresh(&self) -> Result<bool, Error> {
        let seen = modified_times(&self.cert, &self.key);
        if seen == self.loaded.read().expect("no thread panics while holding this lock").seen {
            return Ok(false);
        }
        let certified = certified(&self.cert, &self.key)?;
        *self.loaded.write().expect("no thread panics while holding this lock") = Loaded { certified, seen };
        Ok(true)
    }

    /// Returns the expiry time of the certificate, in seconds since 1970.
    pub fn expires_s(&self) -> Option<i64> {
        Summary::of(self.certified().cert.first()?).ok().map(|summary| summary.expires_s)
    }

    /// Returns the path of the certificate.
    pub fn path(&self) -> &Path {
        &self.cert
    }

    fn certified(&self) -> Arc<CertifiedKey> {
        self.loaded.read().expect("no thread panics while holding this lock").certified.clone()
    }
}

impl ResolvesServerCert for Identity {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.certified())
    }
}

impl ResolvesClientCert for Identity {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.certified())
    }

    fn has_certs(&self) -> bool {
        true
    }
}

/// Polls for renewed certificates until `stop` is cancelled, and exports the expiry times as metrics.
pub async fn follow(identities: Vec<Arc<Identity>>, stop: CancellationToken) {
    loop {
        for identity in &identities {
            check(identity);
        }
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
        }
    }
}

/// Runs `follow` in the background.
pub fn spawn_renewal(identities: Vec<Arc<Identity>>, stop: &CancellationToken) {
    let stop = stop.clone();
    brigade_host::task::Task::restartable("certificates", move || follow(identities.clone(), stop.clone())).spawn();
}

fn check(identity: &Identity) {
    let path = identity.path().display().to_string();
    match identity.refresh() {
        Ok(true) => tracing::info!(path, "Loaded the renewed certificate from {path}. New connections will use it"),
        Ok(false) => {}
        Err(error) => {
            tracing::warn!(path, %error, "Could not load the renewed certificate, so the old one stays in use: {error}")
        }
    }
    if let Some(expires_s) = identity.expires_s() {
        metrics::gauge!("brigade_certificate_expiry_timestamp_seconds", "path" => path).set(expires_s as f64);
    }
}

fn modified_times(cert: &Path, key: &Path) -> ModifiedTimes {
    [cert, key].map(|path| std::fs::metadata(path).and_then(|file| file.modified()).ok())
}

fn certified(cert: &Path, key: &Path) -> Result<Arc<CertifiedKey>, Error> {
    let chain = certificates(cert)?;
    let form = |why: String| Error::Form { path: key.to_owned(), what: "private key", why };
    let private = PrivateKeyDer::from_pem_slice(&read(key)?).map_err(|why| form(why.to_string()))?;
    let signing = any_supported_type(&private).map_err(|why| form(why.to_string()))?;
    let certified = CertifiedKey::new(chain, signing);
    let pair = |why: rustls::Error| Error::Pair { path: cert.to_owned(), why: why.to_string() };
    certified.keys_match().map_err(pair)?;
    Ok(Arc::new(certified))
}
