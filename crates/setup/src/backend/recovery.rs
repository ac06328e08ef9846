//! The backend's commands that show whether it could be replaced: a backup with its copy, and the rehearsal of a restore.

use std::io::{BufRead, IsTerminal};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use tokio::time::{Instant, sleep};

use brigade_backend::recovery::backups;
use brigade_backend::recovery::machine::{Machine, RecoveryKey, find_keys, list_files};
use brigade_backend::{Options, store};
use brigade_host::backups::Status;
use brigade_net::tls::pinning::format_fingerprint;

use crate::backend::restore::rehearse_restore;
use crate::scratch::create_scratch;

/// How long a backup may take. Its copy has a limit of its own.
const PATIENCE: Duration = Duration::from_secs(300);

#[derive(clap::Args)]
pub(crate) struct KeyArgs {
    /// File with the recovery key [default: read it from standard input]
    #[arg(long, value_name = "FILE")]
    recovery_key_file: Option<PathBuf>,
}

impl KeyArgs {
    /// Checks a backup, and opens its keys and settings.
    pub(crate) async fn open_backup(&self, backup: &Path) -> Result<(Machine, RecoveryKey)> {
        let sealed = backups::inspect(backup).await?.sealed_machine.with_context(|| {
            format!(
                "{} has no keys, because it is from a release before 0.5.0, or from a backend without its own CA: see docs/operate/backend-recovery.md",
                backup.display()
            )
        })?;
        let key = self.read()?;
        Ok((
            key.unseal(&sealed).context("the recovery key does not open this backup: check it for a typing error")?,
            key,
        ))
    }

    fn read(&self) -> Result<RecoveryKey> {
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

/// Returns true if a backup has keys that this backend's recovery key does not open.
pub(crate) async fn is_of_other_machine(options: &Options, backup: &Path) -> bool {
    let sealed = backups::inspect(backup).await.ok().and_then(|inspection| inspection.sealed_machine);
    let key = find_keys(options).and_then(|dir| RecoveryKey::open(dir).ok());
    sealed.zip(key).is_some_and(|(sealed, key)| key.unseal(&sealed).is_none())
}

pub(crate) async fn rehearse(backup: &Path, key: &KeyArgs) -> Result<()> {
    let opened = match backups::inspect(backup).await?.sealed_machine {
        Some(_) => Some(key.open_backup(backup).await?),
        None => None,
    };
    let scratch = create_scratch(backup)?;
    let keys = opened.as_ref().map(|(machine, _)| describe_machine(machine));
    let database = match opened {
        Some(opened) => rehearse_restore(backup, opened, scratch.path()).await?,
        None => {
            let database = scratch.path().join("brigade.db");
            let options = Options { database: format!("sqlite://{}", database.display()), ..Options::default() };
            store::restore(&options, backup).await?;
            database
        }
    };
    let restored = backups::inspect(&database).await?;
    println!("Restored {} into a scratch directory, and deleted that again.", backup.display());
    println!("kitchens  {}\norders    {}", restored.kitchens, restored.contents.work);
    println!("{}", keys.as_deref().unwrap_or("keys      none, so this backup alone can't replace the machine"));
    Ok(())
}

fn describe_machine(machine: &Machine) -> String {
    let files: Vec<String> = list_files(&machine.options).iter().map(|(_, path)| path.display().to_string()).collect();
    let (address, authority) = (machine.options.urls.join(", "), format_fingerprint(&machine.authority));
    format!("address   {address}\nCA        {authority}\nfiles     {}", files.join(", "))
}

/// The running backend does the work, so that the result holds for its user and its sandbox.
pub(crate) async fn back_up_and_copy(options: &Options) -> Result<()> {
    let data_dir = options.backup.dir.as_ref().and(backups::locate_data(options));
    let data_dir = data_dir.context("this backend takes no backups: set backup.dir, or name a file")?;
    let probe = std::net::TcpListener::bind(super::identity::follow_machine(options.clone()).listen);
    ensure!(probe.is_err(), "the backend is not running: start it, or name a file");
    let request = backups::request_backup(&data_dir).context("run this command as root")?;
    let limit = Instant::now() + PATIENCE;
    let status = loop {
        let status = Status::read(&data_dir);
        match status.request == request {
            true if status.failure.is_some() || !status.is_copying => break status,
            false if Instant::now() > limit => bail!("the backend has not taken a backup: see its log"),
            true | false => sleep(Duration::from_millis(250)).await,
        }
    };
    status.failure.map_or(Ok(()), |why| Err(anyhow::anyhow!("the backup failed: {why}")))?;
    let name = status.newest.context("the backup has vanished")?.name;
    ensure!(
        status.has_copy_command,
        "wrote {name}, but did not copy it: set backup.copy_command, and restart the backend"
    );
    status.copy_failure.map_or(Ok(()), |why| Err(anyhow::anyhow!("wrote {name}, but its copy failed: {why}")))?;
    println!("Wrote {name}, and copied it.");
    Ok(())
}
