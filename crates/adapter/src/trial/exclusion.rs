//! Keeps a trial away from a machine that an adapter on this computer runs for a kitchen.
//!
//! A trial may name the machine differently, so each adapter also records how it reaches its machine.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};

use crate::lock::try_lock_device;
use crate::{Machine, pairing, service};
use brigade_host::secret;
use brigade_protocol::DeviceId;

/// The directory of the trials' own state. No kitchen's name contains `@`.
pub(super) const TRIALS: &str = "@trials";
const MACHINE: &str = "machine";

/// Records the machine in its device's state directory. If this fails, every trial counts as a trial of that machine.
pub(crate) fn record_machine(machine: &Machine, dir: &Path) {
    let _ = fs::write(dir.join(MACHINE), identify_machine(machine));
}

/// Returns the locks of the stopped adapters of this machine, so that none starts during the trial. Fails if one is running, or another trial.
///
/// Only a name that the user has chosen tells two machines on one computer apart.
pub(super) fn exclude_kitchens(id: &DeviceId, machine: &Machine, is_named: bool, own: &Path) -> Result<Vec<File>> {
    ensure!(!has_hidden_service(), "a device's service is running on this computer: run this command as root");
    let identity = identify_machine(machine);
    let is_same = |dir: &PathBuf| {
        dir.ends_with(id.as_str()) || fs::read_to_string(dir.join(MACHINE)).ok().is_none_or(|other| other == identity)
    };
    let (same, others): (Vec<_>, Vec<_>) = list_devices(own).into_iter().partition(is_same);
    let mut locks = vec![exclude_trials(own)?];
    for dir in same.iter().chain(&others) {
        let (name, is_same) = (dir.file_name().unwrap_or_default().to_string_lossy(), same.contains(dir));
        let lock = match try_lock_device(dir) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            other => other.with_context(|| format!("can't tell whether {name} is working"))?,
        };
        match lock {
            Some(lock) => locks.extend(is_same.then_some(lock)),
            None if is_same || !is_named => {
                let kitchen = dir.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
                let other = if is_same { "" } else { " If you mean another machine, give its --name" };
                bail!(
                    "{name} is working for kitchen {kitchen}, so nothing was moved. Run `brigade ctl devices drain {name}` on a node, \
                     and stop the adapter here, for example with `systemctl stop brigade-robot@{name}`.{other}"
                );
            }
            None => {}
        }
    }
    Ok(locks)
}

/// A second trial must not wait for the first: it would move the machine just when a person has stopped it.
fn exclude_trials(own: &Path) -> Result<File> {
    let dir = own.join(TRIALS);
    let open = || brigade_host::files::create_private_directory(&dir).and_then(|()| File::create(dir.join("@lock")));
    let lock = open().with_context(|| format!("can't write to {}", dir.display()))?;
    lock.try_lock().context("another trial is running on this computer, so nothing was moved: end it first")?;
    Ok(lock)
}

/// Returns a hash, because a URL may contain a password. One script has one hash, whatever its path and interpreter.
fn identify_machine(machine: &Machine) -> String {
    let command = [&machine.exec, &machine.lines, &machine.http, &machine.status].into_iter().flatten().next();
    let base = machine.dir.clone().unwrap_or_default();
    let resolve = |word: &str| base.join(word).canonicalize().unwrap_or_else(|_| word.trim_end_matches('/').into());
    let is_interpreter = |word: &&str| {
        let name =
            word.rsplit('/').next().unwrap_or_default().trim_end_matches(|it: char| it.is_ascii_digit() || it == '.');
        ["sh", "bash", "env", "python"].contains(&name)
    };
    let words = command.into_iter().flat_map(|command| command.split_whitespace());
    let words: Vec<PathBuf> = words.skip_while(is_interpreter).map(resolve).collect();
    secret::digest(&format!("{words:?}"))
}

/// Returns the state directories of all devices that have run for a kitchen.
fn list_devices(own: &Path) -> Vec<PathBuf> {
    let known = [own.to_owned(), service::SYSTEM_STATE.into()].into_iter().chain(pairing::find_state_dir());
    let state_dirs: std::collections::BTreeSet<PathBuf> = known.filter_map(|dir| dir.canonicalize().ok()).collect();
    let list = |dir: PathBuf| fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let is_kitchen = |dir: &PathBuf| dir.file_name().is_some_and(|name| !name.to_string_lossy().starts_with('@'));
    state_dirs.into_iter().flat_map(list).filter(is_kitchen).flat_map(list).filter(|dir| dir.is_dir()).collect()
}

/// Returns true if a service may be running whose lock this user can't see.
fn has_hidden_service() -> bool {
    let words = ["list-units", "--plain", "--no-legend", "--state=active,activating", "brigade-robot@*"];
    let is_quiet =
        || Command::new("systemctl").args(words).output().is_ok_and(|it| it.status.success() && it.stdout.is_empty());
    service::is_hidden() && !is_quiet()
}
