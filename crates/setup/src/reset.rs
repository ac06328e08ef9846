//! `brigade reset`: stops this machine's node, and sets its files aside. It deletes nothing, and never mixes the files of two nodes.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use brigade_controller::config::Config;
use brigade_controller::node;
use brigade_ctl::Confirm;
use brigade_host::files;

use super::home::{Home, Server};
use super::launch::{is_service, run as run_program};

/// Name prefix of the directories with earlier nodes' files. After `init` or `join`, they are inside the node's directory, because
/// that directory may be a disk of its own.
const OLD: &str = "old-";
/// The directory into which files are moved. It gets its number last, so that an interrupted command can be repeated.
const UNFINISHED: &str = "old-unfinished";
/// The entries that a node writes into its directory. Any other entry stays, such as the backup that the operator is about to restore.
const OWN: [&str; 4] = ["keys", "data", "backups", "setup.json"];

#[derive(clap::Args)]
pub struct Args {
    /// Directory that was given to `init` or `join` [env: BRIGADE_DIR]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    #[command(flatten)]
    confirm: Confirm,
}

pub fn run(args: &Args) -> Result<()> {
    let dir = args.dir.as_deref();
    let home = Home::find(Server::Node, dir).map_or_else(|| Home::choose(Server::Node, dir), Ok)?;
    ensure!(!home.dir.join("backend.toml").exists(), "{} holds a backend, so nothing was changed", home.dir.display());
    let by_hand = find_data_by_hand(&home)?;
    let traces = match &by_hand {
        Some(data) => vec![data.join("identity.json")],
        None => vec![home.config.clone(), home.keys(), home.data(), home.dir.join(UNFINISHED)],
    };
    ensure!(traces.iter().any(|path| path.exists()), "this machine has no node's files, so nothing was changed");
    args.confirm.ask("stop this node, and set its files aside")?;
    if is_service(&home, false) {
        run_program(Command::new("systemctl").args(["stop", home.server.service()]))?;
    }
    let data = by_hand.clone().unwrap_or_else(|| home.data());
    let _stopped = data.exists().then(|| node::claim(&data)).transpose().context("stop the node first")?;
    let (old, next) = match by_hand {
        Some(data) => (
            rename_to_unused(&data, |n| data.with_added_extension(format!("{OLD}{n}"))),
            "Its configuration has stayed",
        ),
        None => (set_aside(&home), "This machine can now run `brigade join` or `brigade init`"),
    };
    let old = old.with_context(|| format!("can't move the files of {}", data.display()))?;
    println!("The node's files are now in {}. {next}.", old.display());
    println!("To recover their orders: brigade ctl backup --data-dir {} --out kitchen.backup", old.display());
    Ok(())
}

/// Returns the data directory if the node was installed by hand.
fn find_data_by_hand(home: &Home) -> Result<Option<PathBuf>> {
    match Config::read(&home.config) {
        Ok(config) => Ok(config.enrolment.is_none().then_some(config.data_dir)),
        Err(_) if !home.is_configured() || home.dir.join("setup.json").exists() => Ok(None),
        Err(error) => {
            Err(anyhow::anyhow!("{error}")).context("the node's data directory is unknown, so nothing was changed")
        }
    }
}

/// The configuration goes first, because the service does not start without it.
fn set_aside(home: &Home) -> std::io::Result<PathBuf> {
    let unfinished = home.dir.join(UNFINISHED);
    files::create_private_directory(&unfinished)?;
    if home.is_configured() {
        files::replace(&unfinished.join("node.toml"), fs::read(&home.config)?, files::PRIVATE)?;
        fs::remove_file(&home.config)?;
    }
    for name in OWN.into_iter().filter(|name| home.dir.join(name).exists()) {
        fs::rename(home.dir.join(name), unfinished.join(name))?;
    }
    rename_to_unused(&unfinished, |n| home.dir.join(format!("{OLD}{n}")))
}

fn rename_to_unused(dir: &Path, locate: impl Fn(u32) -> PathBuf) -> std::io::Result<PathBuf> {
    let old = (1..).map(locate).find(|path| !path.exists()).expect("the range has no end");
    files::rename(dir, &old).map(|()| old)
}
