//! `brigade backend init --restore`: replaces a lost backend's machine. The CA, the tokens and the settings stay, so kitchens and shops
//! need no change.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use brigade_net::address::parse_movable;
use brigade_net::tls::authority::write_secret;

use super::backend::{issue_certificate, locate_database};
use super::home::Home;
use super::machine::{Host, check_ports};
use super::node_files::write_configuration;
use super::progress::Progress;
use crate::backend::machine::Machine;
use crate::backend::{Options, store};
use crate::cli::backend::recovery::KeyArgs;
use crate::files;
use crate::tls::authority::Authority;
use crate::tls::{CA, CA_KEY, NODE, NODE_KEY};

/// `address` and `port` are those that the operator has given.
pub(super) async fn write_files(
    progress: &Progress,
    backup: &Path,
    key: &KeyArgs,
    (address, port): (Option<&str>, Option<u16>),
) -> Result<()> {
    let (home, keys) = (&progress.home, progress.home.keys());
    let (machine, key) = key.open_backup(backup).await?;
    let host = Host::find(address.or(find_fixed_host(&machine.options).as_deref()), None)?;
    let port = port.unwrap_or(machine.options.listen.port());
    check_ports(home, &[port])?;
    let port = host.reserve(port, "--port")?;
    progress.start_over()?;
    files::create_private_directory(&home.data())?;
    files::replace(&keys.join(CA), &machine.authority, files::PUBLIC)?;
    write_secret(&keys.join(CA_KEY), &machine.authority_key)?;
    key.store(&keys)?;
    issue_certificate(&Authority::load(&keys.join(CA), &keys.join(CA_KEY))?, &host, &keys)?;
    let mut options = relocate(machine, home)?;
    let old_urls = std::mem::replace(&mut options.urls, vec![format!("https://{}", port.address)]);
    options.listen = port.listen;
    store::restore(&options, backup).await?;
    if !old_urls.contains(&options.urls[0]) {
        println!(
            "The lost backend was at {}. Shops need the new address. Kitchens find it only in their own network.",
            old_urls.join(", ")
        );
    }
    let text = toml::to_string(&options).context("the backup's settings can't be written")?;
    write_configuration(home, &format!("# The main backend, restored from a backup.\n{text}"), files::PRIVATE)
}

/// Returns the name, or the router's address, by which the kitchens know the backend. An address of the lost machine itself is not kept.
fn find_fixed_host(options: &Options) -> Option<String> {
    let url = options.urls.first().filter(|url| parse_movable(url) != Some(options.listen))?;
    Some(reqwest::Url::parse(url).ok()?.host_str()?.to_owned())
}

/// Returns the settings with the paths of this machine.
fn relocate(machine: Machine, home: &Home) -> Result<Options> {
    let keys = home.keys();
    let write = |name: &str, pem: Option<String>| -> Result<Option<PathBuf>> {
        pem.map(|pem| Ok(files::replace(&keys.join(name), pem, files::PUBLIC).map(|()| keys.join(name))?)).transpose()
    };
    let mut options = machine.options;
    options.ca = write("kitchens-ca.pem", machine.kitchens_ca)?;
    options.webhooks.ca = write("webhooks-ca.pem", machine.webhooks_ca)?;
    options.tls_cert = Some(keys.join(NODE));
    options.tls_key = Some(keys.join(NODE_KEY));
    options.tls_authority = Some(keys);
    options.database = locate_database(home);
    options.backup.dir = Some(home.data().join("backups"));
    Ok(options)
}

pub(super) fn print_result(options: &Options) {
    println!(
        "\nThe backend is running at {}, with its earlier CA and tokens.\n\n\
         Its page shows which kitchens have made contact. Now follow docs/operate/backend-recovery.md.",
        options.urls.join(", ")
    );
    if options.backup.copy_command.is_some() {
        println!(
            "Install the programs and files of backup.copy_command, and check with `brigade backend backup --copy`."
        );
    }
}
