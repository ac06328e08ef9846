//! The backend's commands that show whether it could be replaced: a backup with its copy, and the rehearsal of a restore.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use tokio::time::{Instant, sleep};

use brigade_backend::recovery::backups;
use brigade_backend::recovery::key::KeyDirectory;
use brigade_backend::recovery::machine::{Machine, find_keys, list_files};
use brigade_backend::{Options, store};
use brigade_host::backups::Status;
use brigade_net::tls::pinning::format_fingerprint;
use brigade_sealing::RecoveryKey;

use crate::backend::restore::rehearse_restore;
use crate::scratch::create_scratch;
use crate::sealed::{KeyArgs, Opened};

/// How long a backup may take. Its copy has a limit of its own.
const PATIENCE: Duration = Duration::from_secs(300);

/// A plain backup, with the backend's keys and settings.
pub(crate) struct Unsealed {
    pub backup: Opened,
    pub machine: Machine,
    pub key: RecoveryKey,
}

/// Checks a backup, and opens its keys and settings.
pub(crate) async fn open_backup(file: &Path, args: &KeyArgs) -> Result<Unsealed> {
    open_machine(args.open_backend(file, None)?, args).await?.map_err(|_| {
        anyhow!(
            "{} has no keys, because it is from a release before 0.5.0, or from a backend without its own CA: see docs/operate/backend-recovery.md",
            file.display()
        )
    })
}

/// Gives the backup back if it has no keys.
async fn open_machine(backup: Opened, args: &KeyArgs) -> Result<Result<Unsealed, Opened>> {
    let Some(sealed) = backups::inspect(&backup.path).await?.sealed_machine else { return Ok(Err(backup)) };
    let key = backup.key.clone().map_or_else(|| args.read(), Ok)?;
    let machine = Machine::unseal(&sealed, &key);
    let machine = machine.context("the recovery key does not open this backup: check it for a typing error")?;
    Ok(Ok(Unsealed { backup, machine, key }))
}

/// Returns true if a backup has keys that this backend's recovery key does not open.
pub(crate) async fn is_of_other_machine(options: &Options, backup: &Path) -> bool {
    let sealed = backups::inspect(backup).await.ok().and_then(|inspection| inspection.sealed_machine);
    let key = find_keys(options).and_then(|dir| KeyDirectory(dir.to_owned()).open().ok());
    sealed.zip(key).is_some_and(|(sealed, key)| Machine::unseal(&sealed, &key).is_none())
}

/// `options` are those of this machine's backend, whose `doctor` asks for a rehearsal.
pub(crate) async fn rehearse(options: &Options, backup: &Path, args: &KeyArgs) -> Result<()> {
    let opened = open_machine(args.open_backend(backup, None)?, args).await?;
    let scratch = create_scratch(backup)?;
    let keys = opened.as_ref().ok().map(|unsealed| describe_machine(&unsealed.machine));
    let (key, database) = match opened {
        Ok(unsealed) => (Some(unsealed.key.clone()), rehearse_restore(unsealed, scratch.path()).await?),
        Err(plain) => {
            let database = scratch.path().join("brigade.db");
            let options = Options { database: format!("sqlite://{}", database.display()), ..Options::default() };
            store::restore(&options, &plain.path).await?;
            (plain.key, database)
        }
    };
    if let Some((key, dir)) = key.zip(KeyDirectory::find(options))
        && !dir.note_rehearsal(&key).unwrap_or(false)
    {
        eprintln!(
            "brigade: the key is right. To end the warning of `brigade doctor`, rehearse once as root on the backend's machine"
        );
    }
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
    status.failure.map_or(Ok(()), |why| Err(anyhow!("the backup failed: {why}")))?;
    let name = status.newest.context("the backup has vanished")?.name;
    ensure!(
        status.has_copy_command,
        "wrote {name}, but did not copy it: set backup.copy_command, and restart the backend"
    );
    status.copy_failure.map_or(Ok(()), |why| Err(anyhow!("wrote {name}, but its copy failed: {why}")))?;
    println!("Wrote {name}, and copied it.");
    Ok(())
}
