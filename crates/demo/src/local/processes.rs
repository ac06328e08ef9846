//! Starts, kills and stops a local kitchen's processes: three controllers, and one process for all devices. A controller that was killed is
//! restarted a second later.

use std::collections::BTreeMap;
use std::io::{PipeWriter, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};
use tokio::time::{Instant, timeout};

use super::files::Site;
use crate::Fault;

/// Delay before a killed controller is restarted.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Grace period between SIGTERM and SIGKILL.
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);

/// Running child processes, killed on drop.
pub struct Processes {
    controllers: BTreeMap<u64, Controller>,
    devices: Child,
    /// Standard input of the device process.
    faults: PipeWriter,
    /// Configuration and log file paths for each controller.
    configs: BTreeMap<u64, (PathBuf, PathBuf)>,
}

enum Controller {
    Running(Child),
    Dead { since: Instant },
}

impl Processes {
    /// Starts all processes.
    pub fn start(site: &Site) -> Result<Self> {
        let configs: BTreeMap<u64, _> =
            site.nodes().map(|n| (n, (site.node_config(n), site.log(&format!("node{n}"))))).collect();
        let mut controllers = BTreeMap::new();
        for (node, (config, log)) in &configs {
            controllers.insert(*node, Controller::Running(controller(config, log)?));
        }
        let (stdin, faults) = std::io::pipe()?;
        let devices = spawn_with(&site.device_args(), &site.log("devices"), &[], stdin.into())?;
        Ok(Self { controllers, devices, faults, configs })
    }

    /// Returns a controller's process ID, or None if it is not running.
    pub fn pid(&self, node: u64) -> Option<u32> {
        match self.controllers.get(&node)? {
            Controller::Running(child) => child.id(),
            Controller::Dead { .. } => None,
        }
    }

    /// Returns an error if a process has exited on its own.
    pub fn check(&mut self) -> Result<()> {
        for (node, controller) in &mut self.controllers {
            if let Controller::Running(child) = controller
                && let Some(status) = child.try_wait()?
            {
                bail!("controller {node} exited unexpectedly: {status}");
            }
        }
        if let Some(status) = self.devices.try_wait()? {
            bail!("the devices exited unexpectedly: {status}");
        }
        Ok(())
    }

    /// Kills a controller (SIGKILL). Does nothing and returns false if any controller is already down, because losing two of the three
    /// would break quorum.
    pub fn kill(&mut self, node: u64) -> Result<bool> {
        let some_dead = self.controllers.values().any(|c| matches!(c, Controller::Dead { .. }));
        let Some(Controller::Running(child)) = self.controllers.get_mut(&node) else { return Ok(false) };
        if some_dead {
            return Ok(false);
        }
        child.start_kill().with_context(|| format!("can't kill controller {node}"))?;
        self.controllers.insert(node, Controller::Dead { since: Instant::now() });
        Ok(true)
    }

    /// Kills a controller whatever the others do, and keeps it down until `restart` is called or `at_most` has passed.
    pub(crate) fn kill_for(&mut self, node: u64, at_most: Duration) -> Result<()> {
        self.send_signal(node, Signal::KILL)?;
        self.controllers.insert(node, Controller::Dead { since: Instant::now() + at_most });
        Ok(())
    }

    pub(crate) fn send_signal(&self, node: u64, signal: Signal) -> Result<()> {
        let pid = self.pid(node).and_then(|id| Pid::from_raw(id as i32));
        Ok(kill_process(pid.with_context(|| format!("node {node} is not running"))?, signal)?)
    }

    /// Kills all controllers at the same time (SIGKILL).
    pub fn kill_all(&mut self) -> Result<()> {
        for (node, controller) in &mut self.controllers {
            if let Controller::Running(child) = controller {
                child.start_kill().with_context(|| format!("can't kill controller {node}"))?;
            }
            *controller = Controller::Dead { since: Instant::now() };
        }
        Ok(())
    }

    /// Restarts a killed controller immediately.
    pub fn restart(&mut self, node: u64) -> Result<()> {
        let (config, log) = self.configs.get(&node).context("the node does not belong to this site")?;
        self.controllers.insert(node, Controller::Running(controller(config, log)?));
        Ok(())
    }

    /// Breaks or repairs a simulated device.
    pub(crate) fn send_fault(&mut self, fault: &Fault) -> Result<()> {
        self.tell_devices(fault)
    }

    pub(crate) fn tell_devices(&mut self, command: &impl serde::Serialize) -> Result<()> {
        writeln!(self.faults, "{}", serde_json::to_string(command)?).context("the devices are not running")
    }

    /// Restarts each killed controller once `RESTART_DELAY` has passed. This includes controllers that the user killed manually.
    pub fn revive(&mut self) -> Result<()> {
        self.mark_dead(|status| status.signal().is_some())?;
        self.restart_dead()?;
        self.check()
    }

    /// Marks a controller for restart if it has exited and `is_killed` returns true for its exit status.
    pub fn mark_dead(&mut self, is_killed: impl Fn(ExitStatus) -> bool) -> Result<()> {
        for state in self.controllers.values_mut() {
            if let Controller::Running(child) = state
                && child.try_wait()?.is_some_and(&is_killed)
            {
                *state = Controller::Dead { since: Instant::now() };
            }
        }
        Ok(())
    }

    /// Restarts the controllers that were killed or marked as dead at least `RESTART_DELAY` ago.
    pub(crate) fn restart_dead(&mut self) -> Result<()> {
        for (node, state) in &mut self.controllers {
            if matches!(state, Controller::Dead { since } if since.elapsed() >= RESTART_DELAY) {
                let (config, log) = &self.configs[node];
                *state = Controller::Running(controller(config, log)?);
            }
        }
        Ok(())
    }

    /// Stops all processes gracefully.
    pub async fn stop(&mut self) {
        let running = self.controllers.values_mut().filter_map(|c| match c {
            Controller::Running(child) => Some(child),
            Controller::Dead { .. } => None,
        });
        terminate(&mut running.chain([&mut self.devices]).collect::<Vec<_>>()).await;
    }
}

/// Sends SIGTERM to processes and waits for them. Kills those that do not exit in time.
pub(super) async fn terminate(children: &mut [&mut Child]) {
    for child in children.iter() {
        if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id as i32)) {
            // A frozen process handles no signal until it continues.
            let _ = (kill_process(pid, Signal::TERM), kill_process(pid, Signal::CONT));
        }
    }
    for child in children {
        if timeout(EXIT_TIMEOUT, child.wait()).await.is_err() {
            let _ = child.kill().await;
        }
    }
}

/// Path of the `brigade` binary. Set when the current executable is something else, such as a test.
static PROGRAM: OnceLock<PathBuf> = OnceLock::new();

/// Overrides the binary used for child processes. Only the first call has an effect.
pub fn use_program(program: PathBuf) {
    let _ = PROGRAM.set(program);
}

fn controller(config: &Path, log: &Path) -> Result<Child> {
    let args = ["controller".to_owned(), "--config".to_owned(), config.to_string_lossy().into_owned()];
    spawn_with(&args, log, &[], Stdio::null())
}

/// Starts this program with the given arguments and additional environment variables, and appends its output to a log.
pub(super) fn spawn_with(args: &[String], log: &Path, environment: &[(&str, &str)], stdin: Stdio) -> Result<Child> {
    let program = match PROGRAM.get() {
        Some(program) => program.clone(),
        None => std::env::current_exe().context("can't find the path of this program")?,
    };
    let open = || std::fs::OpenOptions::new().create(true).append(true).open(log);
    let log_file = || open().with_context(|| format!("log {}", log.display()));
    let mut command = Command::new(program);
    command.envs(environment.iter().copied());
    command.args(args).stdin(stdin).stdout(log_file()?).stderr(log_file()?).kill_on_drop(true);
    command.spawn().with_context(|| format!("can't start brigade {}", args[0]))
}
