//! One node of a kitchen: its own settings, its files and its process.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::process::{Process, brigade, free_address, read_log_end, wait_for};

/// A node. Changes to its fields apply when it is next configured and started. Dropping it kills its process.
#[derive(Default)]
#[non_exhaustive]
pub struct Member {
    pub id: u64,
    pub addresses: Addresses,
    pub is_witness: bool,
    /// Listen address of the node's own broker.
    pub embedded_broker: Option<String>,
    /// Settings of this node alone. A key may contain dots, and a value is TOML.
    pub keys: BTreeMap<&'static str, String>,
    pub environment: Vec<(String, PathBuf)>,
    pub data_dir: PathBuf,
    pub config: PathBuf,
    /// Every run of the node appends to this file.
    pub log: PathBuf,
    pub(crate) process: Option<Process>,
}

impl Member {
    /// Describes a node whose files are in `dir`.
    pub fn new(dir: &Path, id: u64, addresses: Addresses) -> Self {
        let locate = |suffix: &str| dir.join(format!("node{id}{suffix}"));
        Self { id, addresses, data_dir: locate(""), config: locate(".toml"), log: locate(".log"), ..Self::default() }
    }

    /// Starts the node with its configuration file as it is.
    pub fn start(&mut self) {
        self.start_with(brigade(&[]));
    }

    /// Like `start`, but appends the arguments to `program`. That can be another release, or a wrapper that enters a namespace.
    pub fn start_with(&mut self, program: Command) {
        self.process = Some(self.spawn(program));
    }

    /// Like `start_with`, but the caller owns the process.
    pub fn spawn(&self, mut program: Command) -> Process {
        program.args(["controller", "--config"]).arg(&self.config);
        program.envs(self.environment.iter().cloned()).stdin(Stdio::null());
        Process::start(program, &self.log)
    }

    pub fn process(&self) -> &Process {
        self.process.as_ref().expect("the node is running")
    }

    /// Kills the process (SIGKILL), if there is one.
    pub fn kill(&mut self) {
        self.process = None;
    }

    /// Returns the exit code if the process has exited on its own.
    pub fn exit_code(&mut self) -> Option<i32> {
        self.process.as_mut()?.exit_code()
    }

    /// Waits until the process has exited on its own. Returns its exit code and the last error message in its log.
    pub fn wait_for_exit(&mut self) -> (i32, String) {
        let code = wait_for(&format!("node {} to exit", self.id), || self.exit_code());
        self.process = None;
        (code, self.log_text().lines().rfind(|line| line.starts_with("brigade: ")).unwrap_or_default().to_owned())
    }

    pub fn log_text(&self) -> String {
        std::fs::read_to_string(&self.log).expect("the node has been started")
    }

    pub fn log_end(&self) -> String {
        read_log_end(&self.log)
    }
}

/// The addresses at which others reach a node.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Addresses {
    pub peer: String,
    pub api: String,
}

impl Addresses {
    pub fn new(peer: impl ToString, api: impl ToString) -> Self {
        Self { peer: peer.to_string(), api: api.to_string() }
    }

    /// Reserves two loopback ports until the test program exits.
    pub fn reserve() -> Self {
        Self::new(free_address(), free_address())
    }

    /// Returns the same ports on another name or address of loopback.
    pub fn with_host(&self, host: &str) -> Self {
        Self::new(self.peer.replace("127.0.0.1", host), self.api.replace("127.0.0.1", host))
    }
}
