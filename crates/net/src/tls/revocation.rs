//! Revoked replica certificates, read from a certificate revocation list (CRL, RFC 5280) in the node's directory.
//!
//! A running node never forgets a revocation, even if the file is damaged or deleted. The list's expiry date is ignored, so that forgetting
//! to renew the list can't bring down a kitchen.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::pki_types::CertificateRevocationListDer;
use rustls::pki_types::pem::PemObject;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use x509_parser::{parse_x509_certificate, parse_x509_crl};

use super::identity::CHECK_INTERVAL;
use super::{Error, PEERS_CA, PEERS_CRL, certificates, read};

/// The serial numbers of the revoked certificates.
#[derive(Debug)]
pub struct Revocations {
    dir: PathBuf,
    serials: watch::Sender<BTreeSet<Vec<u8>>>,
}

impl Revocations {
    /// Loads the list from `dir`. A missing file is treated as an empty list.
    pub fn load(dir: &Path) -> Result<Arc<Self>, Error> {
        Ok(Arc::new(Self { dir: dir.to_owned(), serials: watch::Sender::new(read_serials(dir)?) }))
    }

    /// Reloads the file. Returns true if it contains new revocations.
    pub fn refresh(&self) -> Result<bool, Error> {
        let listed = read_serials(&self.dir)?;
        Ok(self.serials.send_if_modified(|known| {
            let has_grown = !listed.is_subset(known);
            known.extend(listed);
            has_grown
        }))
    }

    /// Polls the file until `stop` is cancelled.
    pub async fn follow(self: Arc<Self>, stop: CancellationToken) {
        while stop.run_until_cancelled(tokio::time::sleep(CHECK_INTERVAL)).await.is_some() {
            match self.refresh() {
                Ok(true) => tracing::info!("Loaded new revocations from {}", self.dir.join(PEERS_CRL).display()),
                Ok(false) => {}
                Err(error) => tracing::warn!(%error, "Could not load the revocation list, so the old one stays in use"),
            }
        }
    }

    pub fn list_serials(&self) -> BTreeSet<Vec<u8>> {
        self.serials.borrow().clone()
    }

    pub(super) fn contains(&self, serial: &[u8]) -> bool {
        self.serials.borrow().contains(serial)
    }

    pub(super) async fn wait_until_revoked(self: Arc<Self>, serial: Vec<u8>) {
        // This can't fail, because `self` keeps the sender alive.
        let _ = self.serials.subscribe().wait_for(|known| known.contains(&serial)).await;
    }
}

fn read_serials(dir: &Path) -> Result<BTreeSet<Vec<u8>>, Error> {
    let path = dir.join(PEERS_CRL);
    if matches!(path.try_exists(), Ok(false)) {
        return Ok(BTreeSet::new());
    }
    let form = |why: String| Error::Form { path: path.clone(), what: "valid revocation list", why };
    let lists: Result<Vec<_>, _> = CertificateRevocationListDer::pem_slice_iter(&read(&path)?).collect();
    let lists = lists.map_err(|why| form(why.to_string()))?;
    let [der] = lists.as_slice() else { return Err(form("the file must contain exactly one list".to_owned())) };
    let (_, list) = parse_x509_crl(der).map_err(|why| form(why.to_string()))?;
    let authorities = certificates(&dir.join(PEERS_CA))?;
    let mut parsed = authorities.iter().filter_map(|der| parse_x509_certificate(der).ok());
    if !parsed.any(|(_, authority)| list.verify_signature(authority.public_key()).is_ok()) {
        return Err(form(format!("it is not signed by any CA in {PEERS_CA}. If the CA was replaced, delete the list")));
    }
    Ok(list.iter_revoked_certificates().map(|revoked| revoked.serial().to_bytes_be()).collect())
}
