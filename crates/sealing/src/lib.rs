//! Seals backups with a recovery key, which the owner keeps on paper. The format is that of [age](https://age-encryption.org), with the
//! key as its passphrase, so `age --decrypt` opens a backup too.

use std::fmt;
use std::fs::File;
use std::io::{self, Read, Write};
use std::iter;
use std::path::Path;

use age::stream::StreamWriter;
use age::{DecryptError, Decryptor, Encryptor, scrypt};

use brigade_host::{files, secret};

/// The first bytes of a sealed file.
const MAGIC: &[u8] = b"age-encryption.org/";
const DIGITS: usize = 32;
/// The binary logarithm of scrypt's cost. The key is random, so a high cost would add no protection.
const WORK_FACTOR: u8 = 10;

/// 128 random bits, as eight groups of four hexadecimal digits. Case and separators don't matter, because it is typed from paper.
#[derive(Clone, PartialEq, Eq)]
pub struct RecoveryKey(String);

impl fmt::Debug for RecoveryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecoveryKey(…)")
    }
}

impl RecoveryKey {
    pub fn draw() -> Self {
        Self(secret::draw("")[..DIGITS].to_owned())
    }

    pub fn parse(text: &str) -> Option<Self> {
        let digits: String = text.to_ascii_lowercase().chars().filter(|c| !c.is_whitespace() && *c != '-').collect();
        (digits.len() == DIGITS && digits.chars().all(|c| c.is_ascii_hexdigit())).then_some(Self(digits))
    }

    /// Returns the key as the recovery sheet shows it. This text is the passphrase.
    pub fn reveal(&self) -> String {
        (0..DIGITS).step_by(4).map(|at| &self.0[at..at + 4]).collect::<Vec<_>>().join("-")
    }

    /// Returns a writer that seals its bytes. The result is complete only after `finish`.
    pub fn seal<W: Write>(&self, to: W) -> io::Result<StreamWriter<W>> {
        let mut recipient = scrypt::Recipient::new(self.reveal().into());
        recipient.set_work_factor(WORK_FACTOR);
        Encryptor::with_recipients(iter::once(&recipient as _)).map_err(io::Error::other)?.wrap_output(to)
    }

    /// Returns a reader of the plain bytes. It fails where the sealed ones have been changed or cut off.
    pub fn unseal<R: Read>(&self, sealed: R) -> io::Result<impl Read + use<R>> {
        let identity = scrypt::Identity::new(self.reveal().into());
        let opened = Decryptor::new(sealed).and_then(|file| file.decrypt(iter::once(&identity as _)));
        opened.map_err(|error| match error {
            DecryptError::DecryptionFailed | DecryptError::NoMatchingKeys => io::Error::new(
                io::ErrorKind::InvalidInput,
                "the recovery key does not open this backup: check it for a typing error",
            ),
            other => io::Error::new(io::ErrorKind::InvalidData, other),
        })
    }

    /// Writes a sealed copy of a file, which only its owner can read.
    pub fn seal_file(&self, plain: &Path, sealed: &Path) -> io::Result<()> {
        let mut writer = self.seal(files::create_private(sealed)?)?;
        io::copy(&mut File::open(plain)?, &mut writer)?;
        writer.finish()?.sync_all()
    }

    /// Writes the plain content of a sealed file into one that only its owner can read.
    pub fn unseal_file(&self, sealed: &Path, plain: &Path) -> io::Result<()> {
        io::copy(&mut self.unseal(File::open(sealed)?)?, &mut files::create_private(plain)?).map(drop)
    }
}

/// Returns true if the bytes begin as a sealed file does.
pub fn is_sealed(content: impl Read) -> io::Result<bool> {
    let mut start = Vec::new();
    content.take(MAGIC.len() as u64).read_to_end(&mut start)?;
    Ok(start == MAGIC)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sealed_file_opens_only_whole_and_with_its_key() {
        let dir = tempfile::tempdir().unwrap();
        let [plain, sealed, opened] = ["plain", "sealed", "opened"].map(|name| dir.path().join(name));
        let content = "Ada, Elm Street 5\n".repeat(10_000);
        std::fs::write(&plain, &content).unwrap();
        let key = RecoveryKey::draw();
        key.seal_file(&plain, &sealed).unwrap();
        let bytes = std::fs::read(&sealed).unwrap();
        assert!(is_sealed(&bytes[..]).unwrap() && !is_sealed(content.as_bytes()).unwrap());
        assert!(!String::from_utf8_lossy(&bytes).contains("Elm"));

        let typed = RecoveryKey::parse(&key.reveal().to_uppercase().replace('-', " ")).unwrap();
        typed.unseal_file(&sealed, &opened).unwrap();
        assert_eq!(std::fs::read_to_string(&opened).unwrap(), content);

        let error = RecoveryKey::draw().unseal_file(&sealed, &opened).unwrap_err();
        assert!(error.to_string().contains("typing error"), "{error}");
        std::fs::write(&sealed, &bytes[..bytes.len() - 1]).unwrap();
        assert!(key.unseal_file(&sealed, &opened).is_err());
    }
}
