//! An adapter process with its own broker and directory, and a scripted controller for it.

use std::path::PathBuf;

use brigade::mqtt::broker::{Broker, Options};
use brigade::protocol::{Action, Mode, Op, State, TaskLine, TaskStart};

use crate::process::{Process, brigade};
use crate::session_controller::{Controller, task};

/// The first lines of the TOML table for the device `arm`.
pub const ROBOT: &str = "[[device]]\nid = 'arm'\nkind = 'robot.before_oven'\n";

pub struct Rig {
    pub process: Option<Process>,
    pub broker: Broker,
    dir: tempfile::TempDir,
}

impl Rig {
    /// Starts an adapter for the devices configured in `devices`. `script` is saved to a file, which the devices' commands can run with
    /// `sh machine.sh`.
    pub fn start(devices: &str, script: &str) -> Self {
        let broker = Broker::start(Options::loopback()).unwrap();
        let mut rig = Self { process: None, broker, dir: tempfile::tempdir().unwrap() };
        rig.write_file("cell.toml", &format!("kitchen = 'k1'\nbrokers = ['{}']\n{devices}", rig.broker.url()));
        rig.write_file("machine.sh", script);
        rig.restart_adapter();
        rig
    }

    /// Kills the adapter with SIGKILL, and starts another one.
    pub fn restart_adapter(&mut self) {
        self.process = None;
        self.process = Some(self.spawn_adapter());
    }

    pub fn spawn_adapter(&self) -> Process {
        let mut command = brigade(&["robot", "--file"]);
        command.arg(self.path("cell.toml")).arg("--state-dir").arg(self.dir.path());
        Process::start(command, &self.path("log"))
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn read_file(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    pub fn write_file(&self, name: &str, text: &str) {
        brigade::files::replace(&self.path(name), text, 0o700).unwrap();
    }

    pub async fn connect_controller(&self) -> Controller {
        Controller::connect(&self.broker.url(), &"k1".parse().unwrap()).await
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}\n{}\n{}", self.read_file("cell.toml"), self.read_file("machine.sh"), self.read_file("log"));
        }
    }
}

impl Controller {
    pub async fn wait_for_state(&mut self, device: &str, matches: impl Fn(&State) -> bool) -> State {
        self.until("a matching state", |c| c.states.get(device).filter(|state| matches(state)).cloned()).await
    }

    /// Waits until the device is ready and has a lease. A device without a lease may be reconnecting, and could miss an instruction. This
    /// controller never resends instructions, so the device would never receive it.
    pub async fn wait_until_ready(&mut self, device: &str) -> State {
        self.wait_for_state(device, |state| {
            state.fence.epoch.0 > 0 && state.mode == Mode::Automatic && state.errors.is_empty()
        })
        .await
    }

    /// Runs a task to completion, and acknowledges it.
    pub async fn run_task(&mut self, device: &str, task: TaskStart) -> TaskLine {
        self.wait_until_ready(device).await;
        self.start(device, task.clone());
        let has_ended = |line: &&TaskLine| line.attempt == task.attempt && line.st.is_over();
        let line = self.until("the task to end", |c| c.states[device].tasks.iter().find(has_ended).cloned()).await;
        self.instruct(device, Op::Ack(task.attempt));
        line
    }

    pub async fn run_action(&mut self, device: &str, action: Action) -> TaskLine {
        self.run_task(device, task(&action.to_string(), action, 1_500)).await
    }
}
