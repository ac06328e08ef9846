//! The parts of a backend besides its database: its CA, its settings and the files that they name. A backup includes them all, sealed
//! with a recovery key that the owner keeps elsewhere.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};

use brigade_host::input::read_text;
use brigade_net::tls::renewal::Existing;
use brigade_net::tls::{CA, CA_KEY};
use brigade_sealing::{RecoveryKey, is_sealed};

use super::key::KeyDirectory;
use crate::Options;
use crate::declared::DECLARED;

#[derive(Serialize, Deserialize)]
#[non_exhaustive]
pub struct Machine {
    pub options: Options,
    /// The CA's certificate and key, and the contents of the files that `ca` and `webhooks.ca` name. All are PEM.
    pub authority: String,
    pub authority_key: String,
    pub kitchens_ca: Option<String>,
    pub webhooks_ca: Option<String>,
    /// The content of each file that `options` names, by the JSON pointer of its key. A backup of release 0.5.0 has only the two above.
    #[serde(default)]
    pub files: BTreeMap<String, String>,
}

/// Returns the JSON pointer and the path of each file that the options name.
pub fn list_files(options: &Options) -> Vec<(String, PathBuf)> {
    let options = serde_json::json!(options);
    let values = DECLARED.iter().filter(|key| key.is_file).flat_map(|key| key.list_values(&options));
    values.filter_map(|(pointer, path)| Some((pointer, path.as_str()?.into()))).collect()
}

/// Returns the directory with the key of the backend's own CA.
pub fn find_keys(options: &Options) -> Option<&Path> {
    options.tls_authority.as_deref().filter(|dir| dir.join(CA_KEY).exists())
}

impl Machine {
    /// Returns None for a backend without its own CA. It was installed by hand, from files that its operator keeps.
    pub fn read(options: &Options) -> io::Result<Option<Self>> {
        let Some(dir) = find_keys(options) else { return Ok(None) };
        let read = |(pointer, path): (String, PathBuf)| {
            let explain = |error| io::Error::other(format!("{} can't be read: {error}", path.display()));
            Ok((pointer, read_text(&path).map_err(explain)?))
        };
        let files: BTreeMap<String, String> = list_files(options).into_iter().map(read).collect::<io::Result<_>>()?;
        Ok(Some(Self {
            options: options.clone(),
            authority: read_text(dir.join(CA))?,
            authority_key: read_text(dir.join(CA_KEY))?,
            kitchens_ca: files.get("/ca").cloned(),
            webhooks_ca: files.get("/webhooks/ca").cloned(),
            files,
        }))
    }

    /// Returns None if the text was sealed with another key, or has been changed.
    pub fn unseal(sealed: &str, key: &RecoveryKey) -> Option<Self> {
        let sealed = BASE64_STANDARD.decode(sealed).ok()?;
        let mut json = Vec::new();
        if is_sealed(&sealed[..]).ok()? {
            key.unseal(&sealed[..]).ok()?.read_to_end(&mut json).ok()?;
        } else {
            json = unseal_before_age(sealed, key)?;
        }
        serde_json::from_slice(&json).ok()
    }

    /// Returns true if the owner has replaced the certificate that `init` has issued.
    pub fn has_foreign_certificate(&self) -> bool {
        match self.files.get("/tls_cert") {
            Some(pem) => Existing::parse(pem).is_ok_and(|certificate| certificate.is_foreign()),
            None => self
                .options
                .tls_cert
                .as_ref()
                .is_some_and(|path| path.parent() != self.options.tls_authority.as_deref()),
        }
    }

    /// Returns a text that changes with the keys and the settings, but not with the machine's address.
    pub(crate) fn summarize(mut self) -> String {
        self.options.listen = Options::default().listen;
        self.options.urls.clear();
        // A certificate from the backend's own CA names that address.
        if !self.has_foreign_certificate() {
            self.files.remove("/tls_cert");
        }
        serde_json::json!(self).to_string()
    }
}

pub(crate) fn seal_machine(options: &Options) -> io::Result<Option<String>> {
    let Some((machine, dir)) = Machine::read(options)?.zip(find_keys(options)) else { return Ok(None) };
    let mut sealing = KeyDirectory(dir.to_owned()).open()?.seal(Vec::new())?;
    sealing.write_all(&serde_json::to_vec(&machine)?)?;
    Ok(Some(BASE64_STANDARD.encode(sealing.finish()?)))
}

/// Opens the format of releases 0.5.0 and 0.6.0: a nonce, and the text in ChaCha20-Poly1305 under a hash of the key.
fn unseal_before_age(mut sealed: Vec<u8>, key: &RecoveryKey) -> Option<Vec<u8>> {
    let secret = format!("brigade backend machine {}", key.reveal().replace('-', ""));
    let hash = ring::digest::digest(&ring::digest::SHA256, secret.as_bytes());
    let cipher = LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, hash.as_ref()).ok()?);
    let (nonce, text) = sealed.split_first_chunk_mut::<NONCE_LEN>()?;
    Some(cipher.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), text).ok()?.to_vec())
}
