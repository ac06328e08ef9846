//! The parts of a backend besides its database: its CA, its settings and the files that they name. A backup includes them all, sealed
//! with a recovery key that the owner keeps elsewhere.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};

use brigade_host::input::read_text;
use brigade_host::{files, secret};
use brigade_net::tls::renewal::Existing;
use brigade_net::tls::{CA, CA_KEY};

use crate::Options;
use crate::declared::DECLARED;

/// The file beside the CA's key. It stays on the machine, which has the keys that it protects anyway.
const RECOVERY_KEY: &str = "recovery-key";
/// Exists until the recovery key has been shown to a person.
const UNSEEN: &str = "recovery-key-unseen";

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

/// 128 random bits, as eight groups of four hexadecimal digits. Case and separators don't matter, because it is typed from paper.
pub struct RecoveryKey(String);

impl RecoveryKey {
    pub fn parse(text: &str) -> Option<Self> {
        let digits: String = text.to_ascii_lowercase().chars().filter(|c| !c.is_whitespace() && *c != '-').collect();
        (digits.len() == 32 && digits.chars().all(|c| c.is_ascii_hexdigit())).then_some(Self(digits))
    }

    /// Returns the key in this directory, and creates one if there is none.
    pub fn open(dir: &Path) -> io::Result<Self> {
        if !dir.join(RECOVERY_KEY).exists() {
            files::replace(&dir.join(UNSEEN), "", files::PRIVATE)?;
            Self(secret::draw("")[..32].to_owned()).store(dir)?;
        }
        let damaged = || {
            io::Error::other(format!(
                "{} is damaged: copy the key from the recovery sheet",
                dir.join(RECOVERY_KEY).display()
            ))
        };
        Self::parse(&read_text(dir.join(RECOVERY_KEY))?).ok_or_else(damaged)
    }

    /// The file gets the directory's owner, because root may run the command that creates it.
    pub fn store(&self, dir: &Path) -> io::Result<()> {
        use std::os::unix::fs::{MetadataExt, chown};
        files::replace(&dir.join(RECOVERY_KEY), format!("{}\n", self.format()), files::PRIVATE)?;
        let owner = std::fs::metadata(dir)?;
        // For any other user than root, the call is needless and may fail.
        let _ = chown(dir.join(RECOVERY_KEY), Some(owner.uid()), Some(owner.gid()));
        Ok(())
    }

    /// Like `open`, for a key that is about to be shown to a person.
    pub fn reveal(dir: &Path) -> io::Result<String> {
        let key = Self::open(dir)?;
        if Self::is_unseen(dir) {
            std::fs::remove_file(dir.join(UNSEEN))?;
        }
        Ok(key.format())
    }

    pub fn is_unseen(dir: &Path) -> bool {
        dir.join(UNSEEN).exists() || !dir.join(RECOVERY_KEY).exists()
    }

    fn format(&self) -> String {
        (0..self.0.len()).step_by(4).map(|at| &self.0[at..at + 4]).collect::<Vec<_>>().join("-")
    }

    fn to_cipher(&self) -> LessSafeKey {
        let hash =
            ring::digest::digest(&ring::digest::SHA256, format!("brigade backend machine {}", self.0).as_bytes());
        LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, hash.as_ref()).expect("the hash has the length of a key"))
    }

    fn seal(&self, mut bytes: Vec<u8>) -> String {
        let nonce: [u8; NONCE_LEN] = rand::random();
        let sealed =
            self.to_cipher().seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut bytes);
        sealed.expect("the text is far below the cipher's limit");
        BASE64_STANDARD.encode([&nonce[..], &bytes].concat())
    }

    /// Returns None if the text was sealed with another key, or has been changed.
    pub fn unseal(&self, sealed: &str) -> Option<Machine> {
        let mut bytes = BASE64_STANDARD.decode(sealed).ok()?;
        let (nonce, text) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        serde_json::from_slice(
            self.to_cipher().open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), text).ok()?,
        )
        .ok()
    }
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
    Ok(Some(RecoveryKey::open(dir)?.seal(serde_json::to_vec(&machine)?)))
}
