//! Backs up and restores the SQLite database. Also keeps a subcommand from creating a second SQLite database, whose tokens the running backend would not know.

use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::Path;

use anyhow::{Result, bail};

use brigade_backend::{Options, store};
use brigade_ctl::Confirm;

use crate::home::{Home, Server};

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

pub(crate) async fn back_up(options: &Options, file: &Path) -> Result<()> {
    store::back_up(options, file).await?;
    let has_keys = brigade_backend::recovery::backups::inspect(file).await?.sealed_machine.is_some();
    println!("Backed up the database to {}", file.display());
    if has_keys {
        println!("It includes the keys and the settings, which the recovery key opens: see `brigade recovery-sheet`.");
    }
    Ok(())
}

pub(crate) async fn restore(options: &Options, file: &Path, confirm: &Confirm) -> Result<()> {
    confirm.ask(&format!("replace the database with {}", file.display()))?;
    let kept = store::restore(options, file).await?;
    match super::recovery::is_of_other_machine(options, file).await {
        true => println!(
            "Restored only the database of {0}. Its kitchens and shops trust another CA, so they can't connect. To replace the lost \
             machine, move this backend's files away, and run `brigade backend init --restore {0}`.",
            file.display()
        ),
        false => {
            println!("Restored {}. The kitchens bring back later orders when they next make contact.", file.display())
        }
    }
    if let Some(kept) = kept {
        println!("The previous database is in {}", kept.display());
    }
    Ok(())
}
