//! `brigade reconnect`: does by hand what discovery does, on a network that blocks multicast. The running programs read its files.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use brigade_adapter::service::store_hints;
use brigade_host::files;
use brigade_net::address::{CHOSEN_FILE, is_own};
use brigade_net::discovery::HINTS_FILE;

use super::home::{Home, Server};

#[derive(clap::Args)]
pub struct Args {
    /// New addresses of the kitchen's nodes, and of its backend
    #[arg(value_name = "ADDRESS", required_unless_present = "address")]
    hosts: Vec<IpAddr>,
    /// This machine's own new address, if it has several
    #[arg(long)]
    address: Option<IpAddr>,
    /// Directory that was given to `init` or `join` [env: BRIGADE_DIR]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

pub fn run(args: &Args) -> Result<()> {
    let homes: Vec<Home> = [Server::Node, Server::Backend]
        .into_iter()
        .filter_map(|server| Home::find(server, args.dir.as_deref()))
        .collect();
    if let Some(address) = args.address {
        ensure!(is_own(address), "this machine does not have the address {address}: see `ip address`");
        ensure!(
            !homes.is_empty(),
            "this machine has no node and no backend: omit --address, or run this command as root"
        );
        homes.iter().try_for_each(|home| write(&home.keys().join(CHOSEN_FILE), &[address]))?;
    }
    if !args.hosts.is_empty() {
        homes.iter().try_for_each(|home| write(&home.keys().join(HINTS_FILE), &args.hosts))?;
        let has_devices = store_hints(&args.hosts, None).context("can't tell this machine's devices")?;
        ensure!(
            has_devices || !homes.is_empty(),
            "this machine has no node and no paired device: run this command as root"
        );
    }
    println!("This machine will use the new addresses within a minute. `brigade doctor` shows the result.");
    Ok(())
}

fn write(path: &Path, addresses: &[IpAddr]) -> Result<()> {
    let text: String = addresses.iter().map(|address| format!("{address}\n")).collect();
    // The file belongs to root, and the service must read it whatever root's umask is.
    let share = |()| std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(files::PUBLIC));
    files::replace(path, text, files::PUBLIC).and_then(share).with_context(|| format!("can't write {}", path.display()))
}
