//! Backs up and restores the SQLite database. Also keeps a subcommand from creating a second SQLite database, whose tokens the running backend would not know.

use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::Path;

use anyhow::{Context, Result, bail};

use brigade_backend::recovery::backups;
use brigade_backend::recovery::key::{KeyDirectory, seal_backup};
use brigade_backend::{Options, store};
use brigade_ctl::Confirm;
use brigade_host::files;

use crate::home::{Home, Server};
use crate::sealed::KeyArgs;

/// Returns the SQLite file if its path is relative, and nothing is there.
pub(crate) fn find_missing_file(options: &Options) -> Option<&Path> {
    let path = options.database.strip_prefix("sqlite:")?.trim_start_matches("//").split('?').next()?;
    Some(Path::new(path)).filter(|file| file.is_relative() && !file.exists() && !path.starts_with(':'))
}

/// Fails if the database would be new, although a backend seems to exist in another directory.
pub(crate) fn refuse_second_database(options: &Options, config: Option<&Path>) -> Result<()> {
    let Some(file) = find_missing_file(options) else { return Ok(()) };
    let service = Home::of_system(Server::Backend).dir;
    let elsewhere = config.and_then(Path::parent).into_iter().chain([&*service]).map(|dir| dir.join(file));
    let advice =
        "No second database was created. Run this command in the backend's directory, or add --database sqlite://PATH";
    if let Some(found) = elsewhere.into_iter().find(|other| other.exists()) {
        bail!("there is no {} here, but there is {}. {advice}", file.display(), found.display());
    }
    if TcpListener::bind(options.listen).is_err_and(|error| error.kind() == ErrorKind::AddrInUse) {
        bail!("there is no {} here, but a server is running at {}. {advice}", file.display(), options.listen);
    }
    eprintln!("brigade: creating the database {}. Start the backend in this directory", file.display());
    Ok(())
}

pub(super) const KEEP_TOKENS: &str = "Tokens that may have been revoked since the backup are suspended. List them with `brigade backend tokens`, and \
    revoke the unwanted ones. Then run `brigade backend keep --all`.";

/// The plain copy stays beside the database, because `file` may be on another machine.
pub(crate) async fn back_up(options: &Options, file: &Path) -> Result<()> {
    let plain =
        store::locate_backup_source(options, file)?.with_added_extension(format!("sealing-{}", std::process::id()));
    let part = file.with_added_extension("part");
    let write = async {
        store::back_up(options, &plain).await?;
        let has_keys = backups::inspect(&plain).await?.sealed_machine.is_some();
        let sealed = seal_backup(options, &plain, &part).and_then(|()| files::rename(&part, file));
        sealed.map(|()| has_keys).with_context(|| format!("{} can't be written", file.display()))
    };
    let written = write.await;
    for temporary in [&plain, &part] {
        drop(std::fs::remove_file(temporary));
    }
    let contents = if written? { "the database, the keys and the settings" } else { "the database" };
    println!("Backed up {contents} to {}", file.display());
    println!("The file is sealed, and useless without the recovery key from `brigade backend backup --show-key`.");
    Ok(())
}

pub(crate) fn show_key(options: &Options) -> Result<()> {
    let dir =
        KeyDirectory::find(options).context("a backend with PostgreSQL takes no backups, so it has no recovery key")?;
    println!("{}", dir.open()?.reveal());
    Ok(())
}

pub(crate) async fn restore(options: &Options, file: &Path, key: &KeyArgs, confirm: &Confirm) -> Result<()> {
    confirm.ask(&format!("replace the database with {}", file.display()))?;
    let plain = key.open_backend(file, KeyDirectory::find(options).and_then(|dir| dir.read().ok()?))?;
    let kept = store::restore(options, &plain.path).await?;
    match super::recovery::is_of_other_machine(options, &plain.path).await {
        true => println!(
            "Restored only the database of {0}. Its kitchens and shops trust another CA, so they can't connect. To replace the lost \
             machine, move this backend's files away, and run `brigade backend init --restore {0}`.",
            file.display()
        ),
        false => {
            println!("Restored {}. The kitchens bring back later orders when they next make contact.", file.display())
        }
    }
    if store::Store::open(options).await?.tokens().await?.iter().any(|token| token.is_suspended) {
        println!("{KEEP_TOKENS}");
    }
    if let Some(kept) = kept {
        println!("The previous database is in {}", kept.display());
    }
    Ok(())
}
