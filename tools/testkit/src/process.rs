//! Runs a single-node kitchen and its devices as separate processes. Dropping a `Process` or `Kitchen` kills its processes.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use brigade_net::loopback::Claim;
use rustix::io::retry_on_intr;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};
use serde_json::{Value, json};

use crate::cluster::{Addresses, Client, Member, Plan};

pub use crate::cluster::Answer;
pub use crate::patience::{PATIENCE, wait_for};

/// Returns a command that runs `brigade`. Backtraces are enabled, so that tests can detect a panic in the output.
pub fn brigade(args: &[&str]) -> Command {
    let program = std::env::var_os("CARGO_BIN_EXE_brigade").expect("Cargo runs this test, in the package `brigade`");
    let mut command = Command::new(program);
    command
        .args(args)
        .env("RUST_BACKTRACE", "full")
        .env_remove("RUST_LOG")
        .env_remove("BRIGADE_API")
        .env_remove("BRIGADE_TOKEN");
    command.stdin(Stdio::null());
    command
}

/// Returns a loopback address reserved for this test binary.
pub fn free_address() -> String {
    Claim::reserve_permanently().expect("loopback has free ports").to_string()
}

/// The output and exit status of a finished process.
pub struct Ended {
    pub status: ExitStatus,
    pub stdout: String,
    pub stderr: String,
}

impl Ended {
    pub fn code(&self) -> i32 {
        self.status.code().unwrap_or(-1)
    }
}

/// Runs a command to completion. Kills it and panics on timeout.
pub fn run(mut command: Command) -> Ended {
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the program was built");
    let until = Instant::now() + PATIENCE;
    while child.try_wait().expect("the child's status can be read").is_none() {
        if Instant::now() > until {
            let _ = child.kill();
            panic!("the command did not exit in time: {command:?}");
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    let output = child.wait_with_output().expect("the child's output can be read");
    let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
    Ended { status: output.status, stdout: text(output.stdout), stderr: text(output.stderr) }
}

/// A process that is killed on drop.
pub struct Process(Child);

impl Process {
    pub fn start(mut command: Command, log: &Path) -> Self {
        let log =
            || std::fs::OpenOptions::new().create(true).append(true).open(log).expect("the directory is writable");
        Self::spawn(command.stdout(log()).stderr(log()))
    }

    /// Starts a command whose output the caller has directed.
    pub fn spawn(command: &mut Command) -> Self {
        Self(command.spawn().unwrap_or_else(|error| panic!("can't start {:?}: {error}", command.get_program())))
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.0), signal).expect("the process can receive signals");
    }

    /// Returns once every thread has stopped. On a busy machine, some keep working for a while after the signal has been sent.
    pub fn suspend(&self) {
        self.signal(Signal::STOP);
        let changes = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        let _ = retry_on_intr(|| waitid(WaitId::Pid(Pid::from_child(&self.0)), changes));
    }

    /// Returns the exit code, or -1 if the process was terminated by a signal. Returns None if it is still running.
    pub fn exit_code(&mut self) -> Option<i32> {
        self.0.try_wait().expect("the child's status can be read").map(|status| status.code().unwrap_or(-1))
    }

    pub fn kill(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }

    pub fn id(&self) -> u32 {
        self.0.id()
    }

    pub fn is_running(&mut self) -> bool {
        self.0.try_wait().is_ok_and(|ended| ended.is_none())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

pub(crate) fn read_log_end(log: &Path) -> String {
    let text = std::fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(15)..].join("\n")
}

fn start_controller(config: PathBuf, log: &Path) -> Process {
    Member { config, log: log.to_owned(), ..Member::default() }.spawn(brigade(&[]))
}

/// Configuration for a kitchen's only node. Tests can change the fields before they write the file.
#[derive(Clone)]
pub struct Node {
    pub kitchen: String,
    pub id: u64,
    pub data_dir: PathBuf,
    pub peer: String,
    pub api: String,
    pub broker: String,
    pub embedded_broker: Option<String>,
    /// Contents of the `access` table, as TOML.
    pub access: String,
    /// Extra lines to append to the configuration, for example to test invalid keys.
    pub more: String,
}

impl Node {
    /// Creates the configuration for a node with an embedded broker and free ports.
    pub fn new(data_dir: PathBuf) -> Self {
        let broker = free_address();
        let Plan { kitchen, access, more, .. } = Plan::default();
        Self {
            kitchen,
            id: 1,
            data_dir,
            peer: free_address(),
            api: free_address(),
            broker: format!("mqtt://{broker}"),
            embedded_broker: Some(broker),
            access,
            more,
        }
    }

    pub fn text(&self) -> String {
        let Self { kitchen, id, data_dir, peer, api, broker, embedded_broker, access, more } = self.clone();
        let node = Member { id, addresses: Addresses { peer, api }, embedded_broker, data_dir, ..Member::default() };
        Plan { kitchen, brokers: vec![broker], access, more }.render(&node, &[&node])
    }

    /// Waits for the first admin token and returns it, or returns None if the kitchen requires no tokens.
    fn token(&self) -> Option<String> {
        let path = self.data_dir.join("admin-token");
        let is_closed = !self.access.contains("open");
        // The test may have created a token file itself. In that case, wait until the node has overwritten it.
        let before = std::fs::read_to_string(&path).ok();
        let new_token = || std::fs::read_to_string(&path).ok().filter(|now| Some(now) != before.as_ref());
        is_closed.then(|| wait_for("the first admin token", new_token).trim().to_owned())
    }

    /// Writes the configuration to a file next to the data directory.
    pub fn write(&self, name: &str) -> PathBuf {
        let path = self.data_dir.with_file_name(name);
        std::fs::write(&path, self.text()).expect("the directory is writable");
        path
    }
}

/// Removes time-dependent JSON fields.
fn without_ages(value: Value) -> Value {
    match value {
        Value::Object(members) => {
            let is_stable = |name: &str| !["since_ms", "promised_in_ms", "last_entry_at"].contains(&name);
            members.into_iter().filter(|(name, _)| is_stable(name)).map(|(name, v)| (name, without_ages(v))).collect()
        }
        Value::Array(items) => items.into_iter().map(without_ages).collect(),
        other => other,
    }
}

/// A running kitchen with one node.
pub struct Kitchen {
    pub node: Node,
    pub dir: tempfile::TempDir,
    pub process: Process,
    pub log: PathBuf,
    others: Vec<Process>,
    client: Client,
    /// Token for the requests, if the kitchen requires one.
    pub token: Option<String>,
}

impl Kitchen {
    /// Starts a kitchen with an embedded broker.
    pub fn open() -> Self {
        Self::open_at(None)
    }

    /// Starts a kitchen that uses the given broker, or an embedded one if `broker` is None.
    pub fn open_at(broker: Option<String>) -> Self {
        Self::open_with(|node| {
            if let Some(broker) = broker {
                (node.broker, node.embedded_broker) = (broker, None);
            }
        })
    }

    /// Starts a kitchen. `change` can modify its configuration.
    pub fn open_with(change: impl FnOnce(&mut Node)) -> Self {
        let dir = tempfile::tempdir().expect("a temporary directory can be created");
        let mut node = Node::new(dir.path().join("data"));
        change(&mut node);
        let log = dir.path().join("node.log");
        let process = start_controller(node.write("node.toml"), &log);
        let token = node.token();
        let kitchen = Self { node, dir, process, log, others: Vec::new(), client: Client::default(), token };
        wait_for("the kitchen to be ready", || (kitchen.get("/readyz").status == 200).then_some(()));
        wait_for("the menu and the connection to the broker", || {
            let menu = kitchen.get("/v1/recipes").body["items"].as_array().is_some_and(|items| !items.is_empty());
            (menu && kitchen.get("/v1/cluster").body["tenure"]["brokers"][0]["connected"] == true).then_some(())
        });
        kitchen
    }

    /// Starts the built-in line of simulated devices.
    pub fn start_devices(&mut self) {
        let args = ["device", "--kitchen", &self.node.kitchen, "--broker", &self.node.broker, "--speed-pct", "6000"];
        self.others.push(Process::start(brigade(&args), &self.dir.path().join("devices.log")));
    }

    /// Starts the built-in line of simulated devices, and waits until the kitchen is NORMAL.
    pub fn with_devices(mut self) -> Self {
        self.start_devices();
        wait_for("the kitchen to be NORMAL", || {
            (self.get("/v1/kitchen").body["state"] == "NORMAL" && self.devices().len() == 11).then_some(())
        });
        self
    }

    /// Kills the controller (SIGKILL) and starts it again.
    pub fn restart(&mut self) {
        let config = self.dir.path().join("node.toml");
        self.process.kill();
        self.process = start_controller(config, &self.log);
        wait_for("the kitchen to be ready", || (self.get("/readyz").status == 200).then_some(()));
    }

    /// Returns the URL of the API.
    pub fn api(&self) -> String {
        format!("http://{}", self.node.api)
    }

    pub fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.client.runtime.block_on(future)
    }

    pub fn get(&self, path: &str) -> Answer {
        self.send(self.client.http.get(format!("{}{path}", self.api())))
    }

    pub fn put(&self, path: &str, body: impl Into<reqwest::Body>) -> Answer {
        let request = self.client.http.put(format!("{}{path}", self.api())).header("content-type", "application/json");
        self.send(request.body(body))
    }

    pub fn post(&self, path: &str, body: impl Into<reqwest::Body>) -> Answer {
        let request = self.client.http.post(format!("{}{path}", self.api())).header("content-type", "application/json");
        self.send(request.body(body))
    }

    /// Sends a request. The status is 0 if there is no response.
    fn send(&self, request: reqwest::RequestBuilder) -> Answer {
        let request = match &self.token {
            Some(token) => request.bearer_auth(token),
            None => request,
        };
        self.client.send(request)
    }

    /// Orders one margherita. Panics if the order is not accepted.
    pub fn order(&self, id: &str) {
        let answer = self.put(&format!("/v1/orders/{id}"), json!({ "items": ["margherita"] }).to_string());
        assert_eq!(answer.status, 201, "order {id}: {:?}; end of the log:\n{}", answer.body, self.log_end());
    }

    /// Waits until an order is READY. Panics if it is FAILED or CANCELLED.
    pub fn wait_until_ready(&self, id: &str) {
        wait_for(&format!("order {id} to be READY"), || {
            let status = self.get(&format!("/v1/orders/{id}")).body["status"].clone();
            assert!(status != "FAILED" && status != "CANCELLED", "order {id} is {status}");
            (status == "READY").then_some(())
        });
    }

    pub fn devices(&self) -> Vec<Value> {
        self.get("/v1/devices").body["items"].as_array().cloned().unwrap_or_default()
    }

    pub fn payloads_refused(&self) -> u64 {
        self.get("/v1/cluster").body["tenure"]["payloads_refused"].as_u64().expect("the response contains the counter")
    }

    /// Returns a snapshot of the state, for checking that a refused request had no effect.
    pub fn state(&self) -> Value {
        let paths = ["/v1/kitchen", "/v1/orders?status=all", "/v1/recipes", "/v1/devices"];
        Value::from_iter(paths.map(|path| without_ages(self.get(path).body)))
    }

    pub fn log_text(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    pub fn log_end(&self) -> String {
        read_log_end(&self.log)
    }

    /// Asserts that the controller is running, is still in its first tenure, and has not panicked.
    pub fn assert_well(&mut self) {
        assert!(self.process.is_running(), "the controller has exited:\n{}", self.log_end());
        assert!(!self.log_text().contains("panicked"), "the controller has panicked:\n{}", self.log_end());
        assert_eq!(self.get("/livez").status, 200);
        assert_eq!(
            self.get("/v1/cluster").body["tenure"]["tenures"],
            1,
            "the first tenure has ended:\n{}",
            self.log_end()
        );
    }
}

impl Kitchen {
    /// Runs `brigade ctl` and returns its output. Panics if it fails.
    pub fn ctl(&self, words: &[&str]) -> String {
        let ended = run(brigade(&[&["ctl", "--api", &self.api()], words].concat()));
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        ended.stdout
    }

    /// Starts a device named `x1`. `keys` contains extra settings to add to the device's line file.
    pub fn start_device(&self, kind: &str, keys: &str) -> Process {
        self.start_device_with(kind, keys, "")
    }

    /// Like `start_device`, but also adds `device_keys` to the device's own table.
    pub fn start_device_with(&self, kind: &str, keys: &str, device_keys: &str) -> Process {
        let (path, broker) = (self.dir.path().join("x1.toml"), &self.node.broker);
        let text = format!(
            "kitchen = 'k1'\nbrokers = ['{broker}']\n{keys}\n[[device]]\nid = 'x1'\nkind = '{kind}'\n{device_keys}"
        );
        std::fs::write(&path, text).unwrap();
        Process::start(brigade(&["device", "--line", &path.to_string_lossy()]), &path.with_extension("log"))
    }

    #[track_caller]
    pub fn wait_for_field(&self, path: &str, field: &str, value: &str) {
        wait_for(&format!("{field} of {path} to be {value}"), || (self.get(path).body[field] == value).then_some(()));
    }

    /// Adds top-level keys to the configuration, and restarts the node.
    pub fn restart_with(&mut self, keys: &str) {
        self.node.more = format!("{keys}\n{}", self.node.more);
        self.node.write("node.toml");
        self.restart();
    }
}
