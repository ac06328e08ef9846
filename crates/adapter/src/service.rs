//! Remembers the options with which a machine was paired, and starts it with them again: by hand with `--start`, or at each boot as a
//! systemd service. The options include the code, so they are kept in a private file and not on a command line.

use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use brigade_host::files;
use brigade_net::discovery::HINTS_FILE;

use crate::driver::Variables;
use crate::pairing::{PAIRINGS, find_state_dir};
use crate::readiness::Readiness;

/// The state directory of the services.
pub(crate) const SYSTEM_STATE: &str = "/var/lib/brigade-robot";
const STARTS: &str = "@starts";
/// The variables that decide which programs and libraries a command finds, as in a Python virtual environment.
const KEPT_VARIABLES: [&str; 4] = ["PATH", "VIRTUAL_ENV", "PYTHONPATH", "LD_LIBRARY_PATH"];
/// Time that a new service gets to become ready.
const READY_TIMEOUT: Duration = Duration::from_secs(30);
/// A device must stay ready, or keep failing, for this long. A failed program is restarted every second.
const STEADY: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// How a machine was started when it was paired.
#[derive(Serialize, Deserialize)]
pub(crate) struct Start {
    /// The options of `brigade robot`.
    pub words: Vec<String>,
    /// The directory to which their paths are relative.
    pub dir: PathBuf,
    #[serde(default)]
    pub variables: Variables,
}

impl Start {
    pub(crate) fn of_this_process() -> io::Result<Self> {
        let words = std::env::args_os()
            .skip(1)
            .map(|word| word.into_string().map_err(|_| io::Error::other("an option is not UTF-8")));
        let mut words: Vec<String> = words.collect::<io::Result<_>>()?;
        words.drain(..usize::from(words.first().is_some_and(|word| word == "robot")));
        let variables =
            KEPT_VARIABLES.into_iter().filter_map(|name| Some((name.to_owned(), std::env::var(name).ok()?)));
        Ok(Self { words, dir: std::env::current_dir()?, variables: variables.collect() })
    }

    pub(crate) fn save(&self, name: &str, state_dir: &Path) -> io::Result<()> {
        files::create_private_directory(&state_dir.join(STARTS))?;
        files::replace(&locate_start(name, state_dir), serde_json::to_vec(self)?, files::PRIVATE)
    }

    /// Returns the start with this name, and the state directory that has it.
    pub(crate) fn load(name: &str, state_dir: Option<&Path>) -> Result<(Self, PathBuf)> {
        let found = list_state_dirs(state_dir).into_iter().find(|dir| locate_start(name, dir).exists());
        let cure = if is_hidden() { "run this command as root" } else { "use --join CODE" };
        let dir = found.with_context(|| format!("no device {name} has been paired on this machine: {cure}"))?;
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

/// Returns true if this machine has the services' state directory, but this user can't read it.
pub(crate) fn is_hidden() -> bool {
    let is_denied = |dir: PathBuf| dir.read_dir().is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied);
    is_denied(Path::new(SYSTEM_STATE).join(PAIRINGS))
}

/// Returns the systemd units of this machine's devices.
pub(crate) fn list_units() -> Vec<String> {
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

/// Installs the service, enables it, and starts it again if it runs. Succeeds once all devices are ready. `devices` are their names and
/// their state directories.
pub(crate) async fn install(name: &str, devices: &[(String, PathBuf)]) -> Result<()> {
    let (unit, program) = (name_unit(name), std::env::current_exe()?);
    let path = Path::new("/etc/systemd/system").join(&unit);
    let text = include_str!("../../../cluster/brigade-robot@.service")
        .replace("/usr/bin/brigade-robot", &program.to_string_lossy());
    files::replace(&path, text, files::PUBLIC).with_context(|| format!("can't write {}", path.display()))?;
    run_systemctl(&["daemon-reload"])?;
    run_systemctl(&["enable", "--quiet", &unit])?;
    run_systemctl(&["stop", &unit])?;
    devices.iter().for_each(|(_, dir)| Readiness::forget(dir));
    run_systemctl(&["start", &unit])?;
    if let Err(error) = wait_until_ready(devices).await {
        eprintln!("The last lines of the log:\n\n{}", read_log(&unit));
        bail!(
            "{error}. The service {unit} keeps trying. It has this shell's directory and PATH, but not its other variables. To \
             change its options, repeat this command"
        );
    }
    let names: Vec<&str> = devices.iter().map(|(name, _)| name.as_str()).collect();
    println!("Ready for work: {}", names.join(", "));
    println!("Started the service {unit}, which also starts at each boot. Its log: journalctl --unit {unit}");
    Ok(())
}

fn run_systemctl(words: &[&str]) -> Result<()> {
    let status = Command::new("systemctl").args(words).status().context("can't run systemctl")?;
    ensure!(status.success(), "`systemctl {}` failed", words.join(" "));
    Ok(())
}

async fn wait_until_ready(devices: &[(String, PathBuf)]) -> Result<()> {
    let deadline = Instant::now() + READY_TIMEOUT;
    let mut unready_at = Instant::now();
    let mut working_at = Instant::now();
    loop {
        sleep(POLL_INTERVAL).await;
        let obstacles = devices.iter().filter_map(|(name, dir)| match Readiness::read(dir) {
            Some(Readiness::Ready) => None,
            Some(Readiness::Failing(why)) => Some((true, name, why)),
            Some(Readiness::Waiting(why)) => Some((false, name, why)),
            None => Some((false, name, "its adapter is not running".to_owned())),
        });
        let Some((is_failing, name, why)) = obstacles.max() else {
            if unready_at.elapsed() >= STEADY {
                return Ok(());
            }
            working_at = Instant::now();
            continue;
        };
        unready_at = Instant::now();
        if !is_failing {
            working_at = unready_at;
        }
        ensure!(working_at.elapsed() < STEADY && unready_at < deadline, "{name} is paired, but not ready: {why}");
    }
}

fn read_log(unit: &str) -> String {
    let log = Command::new("journalctl").args(["--output=cat", "--lines=15", &format!("--unit={unit}")]).output();
    let log = log.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    log.lines().map(|line| format!("    {line}\n")).collect()
}

fn name_unit(name: &str) -> String {
    format!("brigade-robot@{name}.service")
}
