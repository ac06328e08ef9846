//! An adapter process with its own broker and directory, and a scripted controller for it.

use std::path::PathBuf;

use brigade_mqtt::broker::{Broker, Options};

use crate::robot::process::{Process, brigade};
use crate::robot::session_controller::Controller;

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
        brigade_host::files::replace(&self.path(name), text, 0o700).unwrap();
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
