//! Tells other processes whether a running device can take work. Pairing waits for this, and `doctor` reports it.

use std::path::Path;
use std::time::Duration;

use rustix::fs::{Access, access};
use serde::{Deserialize, Serialize};

use super::Machine;
use super::lock::try_lock_device;
use super::panel::Panel;
use brigade_host::files;
use brigade_protocol::{Condition, Mode};

const FILE: &str = "readiness.json";
const CHECK_EVERY: Duration = Duration::from_millis(100);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Readiness {
    Ready,
    /// Time or a person may end this.
    Waiting(String),
    /// The machine's program does not work.
    Failing(String),
}

impl Readiness {
    /// Judges the machine alone, whether or not it has a kitchen.
    pub(crate) fn of_machine(panel: &Panel) -> Self {
        if let Some(fault) = panel.find_fault() {
            return Self::Failing(format!("{}: {}", fault.code, fault.detail));
        }
        let status = panel.read_status();
        let why = match status.mode {
            _ if status.estop => "its emergency stop is pressed",
            Mode::Startup if *panel.needs_stop.borrow() => "its program has not answered `stop`",
            Mode::Startup => "its program has sent no status, or reports STARTUP",
            _ if status.condition == Some(Condition::Stopped) => "it reports that it has stopped",
            Mode::Automatic => return Self::Ready,
            _ => "it is not in automatic mode",
        };
        Self::Waiting(why.to_owned())
    }

    /// Reads the state of the device with this directory. Returns None if no adapter has reported one, or if that adapter has ended.
    pub(crate) fn read(dir: &Path) -> Option<Self> {
        let readiness = serde_json::from_slice(&std::fs::read(dir.join(FILE)).ok()?).ok()?;
        try_lock_device(dir).ok()?.is_none().then_some(readiness)
    }

    /// Removes the report of an earlier adapter.
    pub(crate) fn forget(dir: &Path) {
        let _ = std::fs::remove_file(dir.join(FILE));
    }
}

/// Keeps the device's file up to date, and never returns. `lacks_reading` is true while an oven's sensor is missing.
pub(super) async fn follow(panel: &Panel, machine: &Machine, lacks_reading: impl Fn() -> bool) {
    let mut written = None;
    loop {
        let waiting = |why: &str| Readiness::Waiting(why.to_owned());
        let readiness = match find_missing_script(machine)
            .map_or_else(|| Readiness::of_machine(panel), Readiness::Failing)
        {
            Readiness::Ready if lacks_reading() => waiting("it has not reported `occupied`, and has no `filled_by`"),
            Readiness::Ready if !panel.contact.lock().is_answered => waiting("the kitchen does not answer"),
            other => other,
        };
        if written.as_ref() != Some(&readiness) {
            let path = panel.dir.join(FILE);
            let text = serde_json::to_vec(&readiness).expect("the type has only text");
            // A missing file counts as unknown.
            let _ = tokio::task::spawn_blocking(move || files::replace(&path, text, files::PUBLIC)).await;
            if readiness == Readiness::Ready {
                tracing::info!("Device {} is ready", panel.id);
            }
            written = Some(readiness);
        }
        tokio::time::sleep(CHECK_EVERY).await;
    }
}

/// An oven's or a camera's command first runs with a real pizza, so check at least that its script can be run.
fn find_missing_script(machine: &Machine) -> Option<String> {
    let script = machine.exec.as_deref()?.split_whitespace().next()?;
    let is_path = script.contains('/') && script.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    let error = access(machine.dir.clone().unwrap_or_default().join(script), Access::EXEC_OK).err();
    error.filter(|_| is_path).map(|error| format!("can't run {script}: {error}"))
}
