//! Runs a kitchen with several controller processes, each with its own data directory, and provides a client for their APIs. The processes are
//! killed on drop, even if a test fails.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use brigade::loopback::Claim;
use brigade::tls::Dialer;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::runtime::Runtime;

pub use super::patience::wait_for;

/// A controller: its files and addresses, and its process if it is running.
pub struct Node {
    pub id: u64,
    pub data_dir: PathBuf,
    pub peer: String,
    pub api: String,
    pub log: PathBuf,
    /// Environment variables to set the next time the process starts.
    pub environment: Vec<(String, PathBuf)>,
    broker: String,
    config: PathBuf,
    process: Option<Child>,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
    }
}

impl Node {
    fn new(dir: &Path, id: u64, [peer, api, broker]: [String; 3]) -> Self {
        let file = |suffix: &str| dir.join(format!("node{id}{suffix}"));
        let (data_dir, log, config) = (file(""), file(".log"), file(".toml"));
        Self { id, data_dir, peer, api, log, environment: Vec::new(), broker, config, process: None }
    }

    fn command(&self) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_brigade"));
        command.arg("controller").arg("--config").arg(&self.config).env_remove("RUST_LOG");
        command.envs(self.environment.iter().cloned()).stdin(Stdio::null());
        command
    }

    /// Starts the process. Its output is appended to the log.
    pub fn start(&mut self) {
        let log = File::options().create(true).append(true).open(&self.log).expect("the directory is writable");
        let mut command = self.command();
        command.stdout(log.try_clone().expect("the file handle can be cloned")).stderr(log);
        self.process = Some(command.spawn().expect("the program was built with the tests"));
    }

    /// Kills the process (SIGKILL).
    pub fn kill(&mut self) {
        if let Some(mut process) = self.process.take() {
            let _ = process.kill();
            let _ = process.wait();
        }
    }

    pub fn signal(&self, signal: Signal) {
        let process = self.process.as_ref().expect("the process is running");
        kill_process(Pid::from_raw(process.id() as i32).expect("the process ID is not 0"), signal)
            .expect("the process can receive signals");
    }

    /// Returns the exit code if the process has exited on its own.
    pub fn ended(&mut self) -> Option<i32> {
        let status = self.process.as_mut()?.try_wait().expect("the child's status can be read")?;
        Some(status.code().unwrap_or(-1))
    }

    /// Waits until the process has exited on its own. Returns its exit code and error message.
    pub fn end(&mut self) -> (i32, String) {
        let code = wait_for(&format!("node {} to exit", self.id), || self.ended());
        self.process = None;
        let said = self.log_text();
        let last = said.lines().rev().find(|line| line.starts_with("brigade: ")).unwrap_or_default();
        (code, last.to_owned())
    }

    /// Starts the process, and asserts that it exits with code 70 and a clear error message. Returns the message.
    #[track_caller]
    pub fn refusal(&mut self) -> String {
        self.start();
        let (code, said) = self.end();
        assert_eq!(code, 70, "{said}\n{}", self.log_end());
        for word in ["panicked", "backtrace", "Error {", "Os {", "src/"] {
            assert!(!said.contains(word), "{word:?} in: {said}");
        }
        said
    }

    pub fn log_text(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    pub fn log_end(&self) -> String {
        let text = self.log_text();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(12)..].join("\n")
    }
}

/// Returns loopback addresses for `N` nodes. The addresses do not conflict with those used by other test binaries.
fn free_addresses<const N: usize>() -> [[String; 3]; N] {
    [[(); 3]; N].map(|node| node.map(|()| Claim::reserve_permanently().expect("loopback has free ports").to_string()))
}

/// A response from the API. The status is 0 if there was no response.
#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    pub body: Value,
}

pub struct Kitchen {
    pub nodes: BTreeMap<u64, Node>,
    pub runtime: Runtime,
    pub http: reqwest::Client,
    dir: TempDir,
    more: String,
}

impl Kitchen {
    /// Prepares a kitchen with three nodes, without starting it. `more` is appended to each configuration.
    pub fn prepare_files(more: &str) -> Self {
        let dir = tempfile::tempdir().expect("a temporary directory can be created");
        let runtime = Runtime::new().expect("the runtime can be created");
        let http =
            Dialer::plain().http().timeout(Duration::from_secs(10)).build().expect("the HTTP client can be built");
        let addresses: [_; 3] = free_addresses();
        let nodes = (1..).zip(addresses).map(|(id, own)| (id, Node::new(dir.path(), id, own))).collect();
        Self { nodes, runtime, http, dir, more: more.to_owned() }
    }

    /// Starts a kitchen with three nodes.
    pub fn open(more: &str) -> Self {
        let mut kitchen = Self::prepare_files(more);
        kitchen.start(&[1, 2, 3]);
        kitchen.wait_until_ready(&[1, 2, 3]);
        kitchen
    }

    /// Adds a node that the running nodes don't know about yet.
    pub fn add(&mut self, id: u64) {
        let [own] = free_addresses();
        let node = Node::new(self.dir.path(), id, own);
        self.nodes.insert(id, node);
    }

    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    pub fn node(&mut self, id: u64) -> &mut Node {
        self.nodes.get_mut(&id).expect("the node exists")
    }

    /// Starts the given controllers.
    pub fn start(&mut self, ids: &[u64]) {
        for id in ids {
            let text = self.config(*id);
            std::fs::write(&self.nodes[id].config, text).expect("the directory is writable");
            self.node(*id).start();
        }
    }

    fn config(&self, id: u64) -> String {
        let node = &self.nodes[&id];
        let entry = |n: &Node| format!("{{ id = {}, peer = {:?}, api = {:?} }}", n.id, n.peer, n.api);
        let nodes: Vec<String> = self.nodes.values().map(entry).collect();
        let brokers: Vec<String> = self.nodes.values().map(|n| format!("\"mqtt://{}\"", n.broker)).collect();
        let (nodes, brokers, more) = (nodes.join(", "), brokers.join(", "), &self.more);
        format!(
            "kitchen = \"power\"\nnode = {id}\ndata_dir = {:?}\nembedded_broker = {:?}\nbrokers = [{brokers}]\nnodes = [{nodes}]\naccess = {{ mode = \"open\" }}\n{more}",
            node.data_dir, node.broker
        )
    }

    /// Returns the URLs of the brokers.
    pub fn brokers(&self) -> Vec<String> {
        self.nodes.values().map(|n| format!("mqtt://{}", n.broker)).collect()
    }

    /// Waits until the given nodes are ready and their menu is loaded.
    pub fn wait_until_ready(&mut self, ids: &[u64]) {
        for id in ids {
            wait_for(&format!("node {id} to be ready"), || {
                let ended = self.node(*id).ended();
                assert!(ended.is_none(), "node {id} exited with {ended:?}:\n{}", self.nodes[id].log_end());
                (self.get(*id, "/readyz").status == 200).then_some(())
            });
            wait_for("the menu", || self.get(*id, "/v1/recipes").body["items"].get(0).map(|_| ()));
        }
    }

    /// Sends a GET request to a node.
    pub fn get(&self, id: u64, path: &str) -> Answer {
        self.send(self.http.get(self.url(id, path)))
    }

    pub fn put(&self, id: u64, path: &str, body: Value) -> Answer {
        self.send(self.http.put(self.url(id, path)).json(&body))
    }

    pub fn post(&self, id: u64, path: &str, body: Value) -> Answer {
        self.send(self.http.post(self.url(id, path)).json(&body))
    }

    pub fn url(&self, id: u64, path: &str) -> String {
        format!("http://{}{path}", self.nodes[&id].api)
    }

    fn send(&self, request: reqwest::RequestBuilder) -> Answer {
        self.runtime.block_on(async {
            let Ok(answer) = request.send().await else { return Answer { status: 0, body: Value::Null } };
            let status = answer.status().as_u16();
            let text = answer.text().await.unwrap_or_default();
            Answer { status, body: serde_json::from_str(&text).unwrap_or(Value::String(text)) }
        })
    }

    /// Waits until a node reports that it is in charge, and returns the node's ID.
    pub fn leader(&self) -> u64 {
        wait_for("a node to take charge", || {
            let in_charge = |id: &&u64| self.get(**id, "/v1/cluster").body["tenure"]["in_charge"] == true;
            self.nodes.keys().find(in_charge).copied()
        })
    }

    /// Returns a running node that is not in charge.
    pub fn follower(&self) -> u64 {
        let leader = self.leader();
        let runs = |n: &&Node| n.id != leader && n.process.is_some();
        self.nodes.values().find(runs).expect("another node is running").id
    }

    /// Orders one margherita. Retries until the order is accepted.
    pub fn order(&self, at: u64, id: &str) {
        wait_for(&format!("order {id} to be accepted"), || {
            let answer = self.put(at, &format!("/v1/orders/{id}"), json!({ "items": ["margherita"] }));
            matches!(answer.status, 200 | 201).then_some(())
        });
    }
}
