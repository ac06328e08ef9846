//! A test cluster on the loopback interface. Its members can be stopped, and started again on the same disks and ports.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use brigade_kitchen::{Command, NodeId};
use brigade_net::loopback::Claim;
use brigade_replica::{Error, Options, Peer, Proposed, RaftNode, server};
use brigade_web::{Limits, serve};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::gate::{Gate, hold_back};

/// A running replica.
pub struct Member {
    pub node: RaftNode,
    pub gate: Gate,
    /// Number of requests that wait for this replica's process to exit.
    watchers: Arc<AtomicU64>,
    stop: CancellationToken,
    server: JoinHandle<std::io::Result<()>>,
}

/// The disks and ports of a cluster, and its running replicas.
pub struct Cluster {
    dir: TempDir,
    addresses: BTreeMap<NodeId, SocketAddr>,
    pub running: BTreeMap<NodeId, Member>,
    /// The tokio runtimes of the members that can be killed. Each runtime stands in for the member's process.
    processes: BTreeMap<NodeId, Runtime>,
    pub tune: fn(&mut Options),
}

impl Cluster {
    /// Reserves the ports. Does not start any replicas yet.
    pub async fn reserve(size: u64, tune: fn(&mut Options)) -> Self {
        // Set RUST_LOG=openraft=info to see openraft's log messages. `try_init` fails if another test has already installed the subscriber.
        let _ = tracing_subscriber::fmt().with_env_filter(tracing_subscriber::EnvFilter::from_default_env()).try_init();
        let addresses = (1..=size).map(|id| (id, Claim::reserve_permanently().unwrap())).collect();
        let (running, processes) = (BTreeMap::new(), BTreeMap::new());
        Self { dir: tempfile::tempdir().unwrap(), addresses, running, processes, tune }
    }

    /// Starts all members, and waits until there is a leader.
    pub async fn start(size: u64, tune: fn(&mut Options)) -> Self {
        let mut cluster = Self::reserve(size, tune).await;
        for id in 1..=size {
            cluster.run(id).await.unwrap();
        }
        cluster.leader().await;
        cluster
    }

    /// Starts a cluster with only these members, and waits until there is a leader.
    pub async fn start_only<const N: usize>(&mut self, ids: [NodeId; N]) {
        for id in ids {
            let mut options = self.options(id);
            options.peers.retain(|peer, _| ids.contains(peer));
            self.run_with(options).await.unwrap();
        }
        self.leader().await;
    }

    pub fn dir(&self, id: NodeId) -> PathBuf {
        self.dir.path().join(format!("node{id}"))
    }

    pub fn address(&self, id: NodeId) -> SocketAddr {
        self.addresses[&id]
    }

    pub fn options(&self, id: NodeId) -> Options {
        let peer = |(id, at): (&NodeId, &SocketAddr)| (*id, Peer { peer: at.to_string(), api: format!("api-of-{id}") });
        let mut options = Options::new("test", id, self.dir(id), self.addresses.iter().map(peer).collect());
        // Use long timeouts, because the machine may be running many tests in parallel. Performance tests set their own values.
        (options.heartbeat_ms, options.election_min_ms, options.election_max_ms) = (100, 400, 800);
        (self.tune)(&mut options);
        options
    }

    /// Starts a member with its assigned data directory and port.
    pub async fn run(&mut self, id: NodeId) -> Result<RaftNode, Error> {
        self.run_with(self.options(id)).await
    }

    async fn run_with(&mut self, options: Options) -> Result<RaftNode, Error> {
        let (id, address) = (options.node_id, self.addresses[&options.node_id]);
        let process = self.processes.get(&id).map_or_else(Handle::current, |process| process.handle().clone());
        let member = process.spawn(async move {
            let node = RaftNode::start(options).await?;
            let listener = TcpListener::bind(address).await.unwrap();
            let stop = CancellationToken::new();
            let watchers = Arc::new(AtomicU64::new(0));
            let router =
                server::router(node.clone(), stop.clone()).layer(from_fn_with_state(watchers.clone(), count_watcher));
            let gate = Gate::default();
            let router = router.layer(from_fn_with_state(gate.clone(), hold_back));
            let server = tokio::spawn(serve(listener, router, Limits::for_peers(), stop.clone()));
            node.bootstrap().await?;
            Ok::<_, Error>(Member { node, gate, watchers, stop, server })
        });
        let member = member.await.unwrap()?;
        let node = member.node.clone();
        self.running.insert(id, member);
        Ok(node)
    }

    /// Starts members that can be killed, and waits until all followers watch the leader's process. Node 1 starts last, because it
    /// campaigns at once.
    pub async fn start_killable(size: u64, tune: fn(&mut Options)) -> Self {
        let mut cluster = Self::reserve(size, tune).await;
        for id in (1..=size).rev() {
            let process = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
            cluster.processes.insert(id, process);
            cluster.run(id).await.unwrap();
        }
        let leader = &cluster.running[&cluster.leader().await.node_id()];
        wait_for("the followers to watch", || (leader.watchers.load(Ordering::Relaxed) >= size - 1).then_some(()))
            .await;
        cluster
    }

    /// Kills a member without a clean shutdown. Its connections break, and it does not accept new ones.
    pub fn kill(&mut self, id: NodeId) {
        self.running.remove(&id).expect("the member is running");
        self.processes.remove(&id).expect("the member can be killed").shutdown_background();
    }

    /// Shuts a member down cleanly: closes its database and frees its port.
    pub async fn stop(&mut self, id: NodeId) {
        let member = self.running.remove(&id).expect("the member is running");
        member.node.shutdown().await;
        member.stop.cancel();
        member.server.abort();
        let _ = member.server.await;
    }

    pub async fn stop_all(&mut self) {
        for id in self.running.keys().copied().collect::<Vec<_>>() {
            self.stop(id).await;
        }
        std::mem::take(&mut self.processes).into_values().for_each(Runtime::shutdown_background);
    }

    pub fn node(&self, id: NodeId) -> &RaftNode {
        &self.running[&id].node
    }

    /// Waits for a leader that has recently been acknowledged by a majority.
    pub async fn leader(&self) -> RaftNode {
        wait_for("a leader", || {
            let mut nodes = self.running.values().map(|member| &member.node);
            nodes.find(|node| node.is_leading() && node.quorum_age_ms().is_some_and(|age| age < 300)).cloned()
        })
        .await
    }

    /// Waits until a running follower knows which node is the leader, and returns that follower.
    pub async fn follower(&self) -> RaftNode {
        let leader = self.leader().await.node_id();
        wait_for("a follower", || {
            let mut nodes = self.running.values().map(|member| &member.node);
            let knows = |node: &RaftNode| node.leader().is_some_and(|known| known.node == leader);
            nodes.find(|node| node.node_id() != leader && knows(node)).cloned()
        })
        .await
    }

    /// Appends one entry to the log.
    pub async fn write(&self) -> Proposed {
        let leader = self.leader().await;
        leader.propose(command(), None).await.unwrap()
    }

    /// Waits until every running member has applied `index`.
    pub async fn wait_until_applied(&self, index: u64) {
        for member in self.running.values() {
            wait_for("the entry to be applied", || (member.node.applied_index() >= index).then_some(())).await;
        }
    }
}

/// Makes the leader's lease last longer than any wait. Only `start_killable` elects the first leader in time with this setting.
pub fn with_long_lease(options: &mut Options) {
    (options.heartbeat_ms, options.election_min_ms, options.election_max_ms) = (100, 40_000, 60_000);
}

async fn count_watcher(State(watchers): State<Arc<AtomicU64>>, request: Request, next: Next) -> Response {
    let is_watching = request.uri().path() == "/raft/beats";
    let response = next.run(request).await;
    watchers.fetch_add(u64::from(is_watching && response.status().is_informational()), Ordering::Relaxed);
    response
}

/// Returns an arbitrary command. The kitchen's reply to it does not matter here.
pub fn command() -> Command {
    Command::TakeCharge { node: 1, incarnation: 1, gap_measured: false, kitchen: String::new() }
}

/// Waits until `condition` returns Some, and returns the value. Fails after 30 seconds.
pub async fn wait_for<T>(what: &str, mut condition: impl FnMut() -> Option<T>) -> T {
    let given_up = Instant::now() + Duration::from_secs(30);
    loop {
        if let Some(value) = condition() {
            return value;
        }
        assert!(Instant::now() < given_up, "timed out waiting for {what}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}
