//! Opens a sealed backup for the commands that check or restore one.

use std::fs::File;
use std::io::{BufRead, IsTerminal};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use tempfile::TempDir;

use brigade_sealing::{RecoveryKey, is_sealed};

/// The first bytes of a SQLite database.
const SQLITE: &[u8; 16] = b"SQLite format 3\0";

#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct KeyArgs {
    /// File with the recovery key [default: read it from standard input]
    #[arg(long, value_name = "FILE")]
    recovery_key_file: Option<PathBuf>,
}

/// A plain backup. If the original is sealed, this is a private copy, which is deleted with this value.
pub(crate) struct Opened {
    pub path: PathBuf,
    /// The key that has opened the original.
    pub key: Option<RecoveryKey>,
    _scratch: Option<TempDir>,
}

impl KeyArgs {
    /// Asks for the key only if the backup is sealed, and none of the `known` keys fits.
    pub(crate) fn open(&self, backup: &Path, known: impl IntoIterator<Item = RecoveryKey>) -> Result<Opened> {
        if !is_sealed_file(backup) {
            return Ok(Opened { path: backup.to_owned(), key: None, _scratch: None });
        }
        let fits = |key: &RecoveryKey| File::open(backup).and_then(|file| key.unseal(file)).is_ok();
        let key = known.into_iter().find(fits).map_or_else(|| self.read(), Ok)?;
        let scratch = tempfile::Builder::new().prefix("brigade-backup-").tempdir()?;
        let path = scratch.path().join(backup.file_name().unwrap_or_default());
        key.unseal_file(backup, &path).map_err(|error| match error.kind() {
            std::io::ErrorKind::InvalidInput => anyhow::Error::new(error),
            std::io::ErrorKind::StorageFull => anyhow::anyhow!(
                "{} has no room for the opened backup: set TMPDIR to a larger disk",
                std::env::temp_dir().display()
            ),
            _ => anyhow::anyhow!("{} can't be trusted: {error}. Use another backup", backup.display()),
        })?;
        Ok(Opened { path, key: Some(key), _scratch: Some(scratch) })
    }

    /// Like `open`, but refuses the backup of a backend, which would seem damaged.
    pub(crate) fn open_kitchen(&self, backup: &Path, known: impl IntoIterator<Item = RecoveryKey>) -> Result<Opened> {
        let (opened, mut start) = (self.open(backup, known)?, [0; SQLITE.len()]);
        let is_read =
            File::open(&opened.path).and_then(|mut file| std::io::Read::read_exact(&mut file, &mut start)).is_ok();
        anyhow::ensure!(
            !(is_read && start == *SQLITE),
            "{0} is the backup of a backend, not of a kitchen: use `brigade backend restore {0} --rehearse`",
            backup.display()
        );
        Ok(opened)
    }

    /// Like `open`, but refuses the backup of a kitchen.
    pub(crate) fn open_backend(&self, backup: &Path, known: impl IntoIterator<Item = RecoveryKey>) -> Result<Opened> {
        let opened = self.open(backup, known)?;
        anyhow::ensure!(
            brigade_replica::backup::verify_checksums(&opened.path).is_err(),
            "{0} is the backup of a kitchen, not of a backend: use `brigade ctl restore {0} --rehearse`",
            backup.display()
        );
        Ok(opened)
    }

    pub(crate) fn read(&self) -> Result<RecoveryKey> {
        let text = match &self.recovery_key_file {
            Some(path) => {
                brigade_host::input::read_text(path).with_context(|| format!("can't read {}", path.display()))?
            }
            None => {
                if std::io::stdin().is_terminal() {
                    eprint!("Recovery key: ");
                }
                std::io::stdin().lock().lines().next().transpose()?.unwrap_or_default()
            }
        };
        RecoveryKey::parse(&text).context("give the recovery key from the recovery sheet, which has 32 digits and letters: type it, or use --recovery-key-file")
    }
}

/// A file that can't be read counts as plain, so that its reader reports the cause.
pub(crate) fn is_sealed_file(path: &Path) -> bool {
    File::open(path).and_then(is_sealed).unwrap_or(false)
}
