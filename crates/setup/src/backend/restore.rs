//! `brigade backend init --restore`: replaces a lost backend's machine. The CA, the tokens and the settings stay, so kitchens and shops
//! need no change.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use brigade_backend::recovery::key::KeyDirectory;
use brigade_backend::recovery::machine::{Machine, list_files};
use brigade_backend::{Options, store};
use brigade_host::files;
use brigade_host::input::read_text;
use brigade_net::address::parse_movable;
use brigade_net::tls::authority::{Authority, write_secret};
use brigade_net::tls::{CA, CA_KEY, NODE, NODE_KEY};

use super::database::KEEP_TOKENS;
use super::init::{issue_certificate, locate_database};
use super::recovery::Unsealed;
use crate::backend::file::check_as_start;
use crate::backup::ERASURES_NOTE;
use crate::home::{Home, Server};
use crate::machine::{Host, check_ports};
use crate::node_files::write_configuration;
use crate::progress::Progress;

/// Where a restored backend runs.
#[derive(Clone, Copy)]
pub(super) struct Place<'a> {
    /// The address and the port that the operator has given.
    pub address: Option<&'a str>,
    pub port: Option<u16>,
    /// True if a file that the backup lacks may be read at its old path.
    pub may_read_old_files: bool,
}

/// Does all that `backend init --restore` does before it starts the backend, in `dir`. Returns the path of the database.
pub(crate) async fn rehearse_restore(opened: Unsealed, dir: &Path) -> Result<PathBuf> {
    let progress = Progress::begin(Home::choose(Server::Backend, Some(dir))?, "rehearsal", "")?;
    let place = Place { address: Some("127.0.0.1"), port: Some(0), may_read_old_files: false };
    write_files(&progress, opened, place).await?;
    Ok(progress.home.data().join("brigade.db"))
}

/// Returns the new settings, which have passed the checks of a start.
pub(super) async fn write_files(
    progress: &Progress,
    Unsealed { backup, machine, key }: Unsealed,
    place: Place<'_>,
) -> Result<Options> {
    let (home, keys) = (&progress.home, progress.home.keys());
    let host = Host::find(place.address.or(find_fixed_host(&machine.options).as_deref()), None)?;
    let port = place.port.unwrap_or(machine.options.listen.port());
    check_ports(home, &[port])?;
    let port = host.reserve(port, "--port")?;
    progress.start_over()?;
    files::create_private_directory(&home.data())?;
    files::replace(&keys.join(CA), &machine.authority, files::PUBLIC)?;
    write_secret(&keys.join(CA_KEY), &machine.authority_key)?;
    let key_directory = KeyDirectory(keys.clone());
    key_directory.store(&key)?;
    key_directory.note_rehearsal(&key)?;
    issue_certificate(&Authority::load(&keys.join(CA), &keys.join(CA_KEY))?, &host, &keys)?;
    let mut options = relocate(machine, home, place.may_read_old_files)?;
    options.urls = vec![format!("https://{}", port.address)];
    options.listen = port.listen;
    let options = check_as_start(options).context("the backend would not start with the backup's settings")?;
    store::restore(&options, &backup.path).await?;
    let text = toml::to_string(&options).context("the backup's settings can't be written")?;
    write_configuration(home, &format!("# The main backend, restored from a backup.\n{text}"), files::PRIVATE)?;
    Ok(options)
}

/// Names the local settings that the restore has changed.
pub(super) fn print_changes(old: &Options, new: &Options) {
    if !old.urls.contains(&new.urls[0]) {
        println!(
            "The lost backend was at {}. Shops need the new address. Kitchens find it only in their own network.",
            old.urls.join(", ")
        );
    }
    if let Some((old, new)) = old.backup.dir.as_ref().zip(new.backup.dir.as_ref()).filter(|(old, new)| old != new) {
        println!("Backups now go to {}, instead of {}. To change that, set backup.dir.", new.display(), old.display());
    }
}

/// Returns the name, or the router's address, by which the kitchens know the backend. An address of the lost machine itself is not kept.
fn find_fixed_host(options: &Options) -> Option<String> {
    let url = options.urls.first().filter(|url| parse_movable(url) != Some(options.listen))?;
    Some(reqwest::Url::parse(url).ok()?.host_str()?.to_owned())
}

/// Writes each file that the settings name, and returns the settings with the paths of this machine.
fn relocate(mut machine: Machine, home: &Home, may_read_old_files: bool) -> Result<Options> {
    let keys = home.keys();
    let is_own_certificate = !machine.has_foreign_certificate();
    if is_own_certificate {
        machine.options.tls_cert = None;
        machine.options.tls_key = None;
    }
    let authorities = [("/ca", machine.kitchens_ca), ("/webhooks/ca", machine.webhooks_ca)];
    machine.files.extend(authorities.into_iter().filter_map(|(pointer, pem)| Some((pointer.to_owned(), pem?))));
    let mut options = serde_json::json!(machine.options);
    let mut missing = Vec::new();
    for (pointer, old) in list_files(&machine.options) {
        let content = machine.files.remove(&pointer).or_else(|| may_read_old_files.then(|| read_text(&old).ok())?);
        let name = pointer[1..].replace('/', ".");
        match content.zip(options.pointer_mut(&pointer)) {
            Some((content, value)) => {
                let path = keys.join(format!("restored-{name}"));
                files::replace(&path, content, files::PRIVATE)?;
                *value = serde_json::json!(path);
            }
            None => missing.push(format!("{} ({name})", old.display())),
        }
    }
    ensure!(
        missing.is_empty(),
        "this backup is from an earlier release, and lacks {}. Take a new one if you can. Otherwise, put each file at that path before the restore, with a new secret if the old one is lost",
        missing.join(", ")
    );
    let mut options: Options = serde_json::from_value(options)?;
    if is_own_certificate {
        options.tls_cert = Some(keys.join(NODE));
        options.tls_key = Some(keys.join(NODE_KEY));
    }
    options.tls_authority = Some(keys);
    options.database = locate_database(home);
    options.backup.dir = Some(home.data().join("backups"));
    Ok(options)
}

pub(super) fn print_result(options: &Options) {
    println!(
        "\nThe backend is running at {}, with its earlier CA.\n\n\
         {KEEP_TOKENS}\n{ERASURES_NOTE}\n\n\
         Its page shows which kitchens have made contact. Now follow docs/operate/backend-recovery.md.",
        options.urls.join(", ")
    );
    if options.backup.copy_command.is_some() {
        println!(
            "Install the programs and files of backup.copy_command, and check with `brigade backend backup --copy`."
        );
    }
}
