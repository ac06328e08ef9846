//! Describes a kitchen of any number of nodes, and runs the nodes as processes. Suites add only their own faults and checks.
//!
//! A test creates a `Cluster`, changes its `plan` and its `nodes`, and calls `start`. For one node with the defaults, `process::Kitchen`
//! is a shortcut.

mod api;
mod client;
mod member;
mod plan;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;

use crate::process::Process;

pub use client::{Answer, Client};
pub use member::{Addresses, Member};
pub use plan::Plan;

/// The nodes of a kitchen, and their files. Dropping it kills the processes. It then deletes the files, unless the test has failed.
#[non_exhaustive]
pub struct Cluster {
    pub nodes: BTreeMap<u64, Member>,
    others: Vec<Process>,
    pub plan: Plan,
    pub client: Client,
    /// Scheme of the nodes' APIs.
    pub scheme: &'static str,
    /// This field is last, so that the directory outlives the processes.
    dir: TempDir,
}

impl Cluster {
    /// Describes the nodes 1 to `size` on free loopback ports. Starts nothing. `suite` is a part of the directory's name.
    pub fn describe(suite: &str, size: u64) -> Self {
        let dir = TempDir::with_prefix(format!("brigade-{suite}-")).expect("a temporary directory can be created");
        let nodes = (1..=size).map(|id| (id, Member::new(dir.path(), id, Addresses::reserve()))).collect();
        Self { nodes, others: Vec::new(), plan: Plan::default(), client: Client::default(), scheme: "http", dir }
    }

    /// Describes another node. The running nodes are not told about it.
    pub fn add(&mut self, id: u64, addresses: Addresses) -> &mut Member {
        self.nodes.insert(id, Member::new(self.dir.path(), id, addresses));
        self.node(id)
    }

    pub fn node(&mut self, id: u64) -> &mut Member {
        self.nodes.get_mut(&id).expect("the node exists")
    }

    /// Returns the nodes that have been started, and have not been killed or waited for.
    pub fn list_started(&self) -> Vec<u64> {
        self.nodes.values().filter(|node| node.process.is_some()).map(|node| node.id).collect()
    }

    /// Returns the URLs of the brokers.
    pub fn list_brokers(&self) -> Vec<String> {
        self.plan.list_brokers(&Vec::from_iter(self.nodes.values()))
    }

    /// Writes a node's configuration, which lists all nodes.
    pub fn configure(&self, id: u64) {
        self.plan.write(&self.nodes[&id], &Vec::from_iter(self.nodes.values()));
    }

    /// Configures and starts nodes, without waiting for them.
    pub fn start(&mut self, ids: &[u64]) {
        for id in ids {
            self.configure(*id);
            self.node(*id).start();
        }
    }

    /// Starts a node whose configuration lists only the nodes in `named`.
    pub fn start_among(&mut self, id: u64, named: &[u64]) {
        self.plan.write(&self.nodes[&id], &Vec::from_iter(named.iter().map(|id| &self.nodes[id])));
        self.node(id).start();
    }

    /// Starts a process, such as a broker, that runs until the cluster is dropped. `log` is a file name.
    pub fn start_other(&mut self, command: Command, log: &str) {
        self.others.push(Process::start(command, &self.dir.path().join(log)));
    }

    /// Kills a node (SIGKILL). Panics if it has not been started.
    pub fn kill(&mut self, id: u64) {
        self.node(id).process.take().expect("the node is running").kill();
    }

    pub fn kill_all(&mut self) {
        self.nodes.values_mut().for_each(Member::kill);
    }

    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// Keeps the directory after the test. Returns its path.
    pub fn keep(&mut self) -> &Path {
        self.dir.disable_cleanup(true);
        self.dir()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("The test's files are in {}", self.keep().display());
        }
    }
}
