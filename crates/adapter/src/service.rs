//! Remembers the options with which a machine was paired, and starts it with them again: by hand with `--start`, or at each boot as a
//! systemd service. The options include the code, so they are kept in a private file and not on a command line.

use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};

use brigade_net::discovery::HINTS_FILE;
use brigade_net::files;

use crate::pairing::{PAIRINGS, find_state_dir};

/// The state directory of the services.
pub(crate) const SYSTEM_STATE: &str = "/var/lib/brigade-robot";
const STARTS: &str = "@starts";

/// How a machine was started when it was paired.
#[derive(Serialize, Deserialize)]
pub(crate) struct Start {
    /// The options of `brigade robot`.
    pub words: Vec<String>,
    /// The directory to which their paths are relative.
    pub dir: PathBuf,
}

impl Start {
    pub fn of_this_process() -> io::Result<Self> {
        let words = std::env::args_os()
            .skip(1)
            .map(|word| word.into_string().map_err(|_| io::Error::other("an option is not UTF-8")));
        let mut words: Vec<String> = words.collect::<io::Result<_>>()?;
        words.drain(..usize::from(words.first().is_some_and(|word| word == "robot")));
        Ok(Self { words, dir: std::env::current_dir()? })
    }

    pub fn save(&self, name: &str, state_dir: &Path) -> io::Result<()> {
        files::create_private_directory(&state_dir.join(STARTS))?;
        files::replace(&locate_start(name, state_dir), serde_json::to_vec(self)?, files::PRIVATE)
    }

    /// Returns the start with this name, and the state directory that has it.
    pub fn load(name: &str, state_dir: Option<&Path>) -> Result<(Self, PathBuf)> {
        let found = list_state_dirs(state_dir).into_iter().find(|dir| locate_start(name, dir).exists());
        let dir =
            found.with_context(|| format!("no device {name} has been paired on this machine: use --join CODE"))?;
        let path = locate_start(name, &dir);
        let start = std::fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
        Ok((start.with_context(|| format!("can't read {}: pair again", path.display()))?, std::path::absolute(dir)?))
    }
}

fn locate_start(name: &str, state_dir: &Path) -> PathBuf {
    state_dir.join(STARTS).join(format!("{name}.json"))
}

/// Returns those of the given or the usual state directories that contain a pairing.
pub fn list_state_dirs(given: Option<&Path>) -> Vec<PathBuf> {
    let usual = || [PathBuf::from(SYSTEM_STATE)].into_iter().chain(find_state_dir()).collect();
    let dirs: Vec<PathBuf> = given.map_or_else(usual, |dir| vec![dir.to_owned()]);
    dirs.into_iter().filter(|dir| dir.join(PAIRINGS).is_dir()).collect()
}

/// Returns the systemd units of this machine's devices.
pub fn list_units() -> Vec<String> {
    let starts = std::fs::read_dir(Path::new(SYSTEM_STATE).join(STARTS)).into_iter().flatten().flatten();
    starts.filter_map(|entry| Some(name_unit(entry.file_name().to_str()?.strip_suffix(".json")?))).collect()
}

/// Tells this machine's devices where the kitchen's nodes are now. Returns false if it has no paired device.
pub fn store_hints(hosts: &[IpAddr], state_dir: Option<&Path>) -> io::Result<bool> {
    let (dirs, text) = (list_state_dirs(state_dir), hosts.iter().map(|host| format!("{host}\n")).collect::<String>());
    dirs.iter().try_for_each(|dir| files::replace(&dir.join(PAIRINGS).join(HINTS_FILE), &text, files::PUBLIC))?;
    Ok(!dirs.is_empty())
}

/// Returns true if root runs an installed program by hand, on a machine with systemd. A unit that someone has written stays in charge.
pub(crate) fn is_available() -> bool {
    let is_installed = std::env::current_exe().is_ok_and(|program| program.starts_with("/usr"));
    let is_by_hand = std::env::var_os("INVOCATION_ID").is_none();
    is_installed && is_by_hand && rustix::process::geteuid().is_root() && Path::new("/run/systemd/system").exists()
}

/// Installs the service, enables it, and starts it again if it runs.
pub(crate) fn install(name: &str) -> Result<()> {
    let (unit, program) = (name_unit(name), std::env::current_exe()?);
    let path = Path::new("/etc/systemd/system").join(&unit);
    let text = include_str!("../../../cluster/brigade-robot@.service")
        .replace("/usr/bin/brigade-robot", &program.to_string_lossy());
    files::replace(&path, text, files::PUBLIC).with_context(|| format!("can't write {}", path.display()))?;
    for words in [&["daemon-reload"][..], &["enable", "--quiet", &unit], &["restart", &unit]] {
        let status = Command::new("systemctl").args(words).status().context("can't run systemctl")?;
        ensure!(status.success(), "`systemctl {}` failed", words.join(" "));
    }
    println!("Started the service {unit}, which also starts at each boot. Its log: journalctl --unit {unit}");
    Ok(())
}

fn name_unit(name: &str) -> String {
    format!("brigade-robot@{name}.service")
}
