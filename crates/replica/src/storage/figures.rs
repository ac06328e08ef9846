//! Benchmarks a kitchen with a million archived orders. Measures the time to restart a replica, the time to replace one, and the throughput
//! during a backup. Run with `make bench-archive`. These tests are ignored by default, because they need several minutes and about 15 GB of
//! disk space. They fail if a time limit is exceeded.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use rocksdb::WriteBatch;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use brigade_kitchen::{Command, NodeId};

use super::store::{ARCHIVE, Store};
use crate::backup::CopyFile;
use crate::fatal::Fatal;
use crate::transport::server;
use crate::{Options, Peer, RaftNode};

/// Number of concurrent writers. Even a busy kitchen has no more clients than this.
const WRITERS: u64 = 16;
const ORDERS: u64 = 1_000_000;
/// Sizes in bytes of an archived order with one or two pizzas, and of its food-safety record.
const ROW_BYTES: [usize; 2] = [1_000, 1_300];
const SNAPSHOT_EVERY: u64 = 100;
const RESTART_LIMIT: Duration = Duration::from_secs(2);
const REPLACE_LIMIT: Duration = Duration::from_secs(60);

struct Site {
    dir: tempfile::TempDir,
    addresses: BTreeMap<NodeId, SocketAddr>,
    running: BTreeMap<NodeId, (RaftNode, CancellationToken)>,
    snapshot_every: u64,
}

const MEMBERS: [NodeId; 3] = [1, 2, 3];

impl Site {
    /// Starts three nodes with a million archived orders each.
    async fn start(snapshot_every: u64) -> Self {
        let mut addresses = BTreeMap::new();
        let mut held = vec![];
        for id in 1..=4 {
            held.push(TcpListener::bind("127.0.0.1:0").await.unwrap());
            addresses.insert(id, held.last().unwrap().local_addr().unwrap());
        }
        drop(held);
        let dir = std::env::var_os("FIGURES_DIR").map_or_else(tempfile::tempdir, tempfile::tempdir_in).unwrap();
        let mut site = Self { dir, addresses, running: BTreeMap::new(), snapshot_every };
        for id in MEMBERS {
            site.run(id, &MEMBERS).await;
        }
        site.write(1).await;
        for id in MEMBERS {
            site.stop(id).await;
            let (dir, began) = (site.dir(id), Instant::now());
            tokio::task::spawn_blocking(move || fill(&dir)).await.unwrap();
            println!("node {id}: {ORDERS} orders written in {:?}", began.elapsed());
        }
        for id in MEMBERS {
            let took = site.run(id, &MEMBERS).await;
            println!("node {id}: started in {took:?}, {} MB", bytes_in(&site.dir(id)) >> 20);
        }
        site
    }

    /// Returns the throughput of `WRITERS` concurrent writers, in entries per second. Measures until `span` has passed
    /// or `is_over` returns true.
    async fn throughput(&self, span: Duration, is_over: impl Fn() -> bool) -> f64 {
        let (leader, began, done) = (self.leader().await, Instant::now(), Arc::new(AtomicU64::new(0)));
        let over = CancellationToken::new();
        let writers: Vec<_> = (0..WRITERS)
            .map(|_| {
                let (leader, done, over) = (leader.clone(), done.clone(), over.clone());
                tokio::spawn(async move {
                    while !over.is_cancelled() {
                        let command =
                            Command::HoldZone { zone: "a".to_owned(), held: true, actor: "figures".to_owned() };
                        done.fetch_add(u64::from(leader.propose(command, None).await.is_ok()), Ordering::Relaxed);
                    }
                })
            })
            .collect();
        while began.elapsed() < span && !is_over() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let rate = done.load(Ordering::Relaxed) as f64 / began.elapsed().as_secs_f64();
        over.cancel();
        for writer in writers {
            writer.await.unwrap();
        }
        rate
    }

    fn dir(&self, id: NodeId) -> PathBuf {
        self.dir.path().join(format!("node{id}"))
    }

    /// Starts a node, using `known` as its peer list. Returns how long the node took to start.
    async fn run(&mut self, id: NodeId, known: &[NodeId]) -> Duration {
        let peer = |id: &NodeId| (*id, Peer { peer: self.addresses[id].to_string(), api: String::new() });
        let mut options = Options::new("figures", id, self.dir(id), known.iter().map(peer).collect());
        // Purge old log entries, so that the new replica has to catch up from a snapshot.
        (options.snapshot_every, options.log_keep) = (self.snapshot_every, 0);
        let listener = TcpListener::bind(self.addresses[&id]).await.unwrap();
        let began = Instant::now();
        let node = RaftNode::start(options).await.unwrap();
        let took = began.elapsed();
        let stop = CancellationToken::new();
        let (router, stopped) = (server::router(node.clone(), stop.clone()), stop.clone().cancelled_owned());
        tokio::spawn(axum::serve(listener, router).with_graceful_shutdown(stopped).into_future());
        node.bootstrap().await.unwrap();
        self.running.insert(id, (node, stop));
        took
    }

    async fn stop(&mut self, id: NodeId) {
        let (node, stop) = self.running.remove(&id).unwrap();
        node.shutdown().await;
        stop.cancel();
    }

    async fn leader(&self) -> RaftNode {
        loop {
            let leads = |node: &&RaftNode| node.is_leading() && node.quorum_age_ms().is_some_and(|age| age < 300);
            if let Some(node) = self.running.values().map(|(node, _)| node).find(leads) {
                return node.clone();
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    async fn write(&self, entries: u64) {
        let command = Command::TakeCharge { node: 1, incarnation: 1, gap_measured: false, kitchen: String::new() };
        let mut left = entries;
        while left > 0 {
            // The proposal may fail, because writing gigabytes of data can trigger a leader change.
            left -= u64::from(self.leader().await.propose(command.clone(), None).await.is_ok());
        }
    }
}

/// Fills the archive with realistically sized rows. The rows compress about as well as text that contains IDs and timestamps.
fn fill(dir: &Path) {
    let store = Store::open(&dir.join("db"), false, Fatal::default()).unwrap();
    let mut random = 1_u64;
    let mut text = |length: usize| {
        let mut text = Vec::with_capacity(length + 16);
        while text.len() < length {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            text.extend(b"attempt-of-");
            text.extend((random >> 44).to_string().bytes());
        }
        text
    };
    for (prefix, length) in (*b"fo").into_iter().zip([ROW_BYTES[1], ROW_BYTES[0]]) {
        for chunk in 0..ORDERS / 1_000 {
            let mut batch = WriteBatch::default();
            for n in chunk * 1_000..(chunk + 1) * 1_000 {
                let key = [&[prefix, b'/'], &n.to_be_bytes()[..]].concat();
                batch.put_cf(store.cf(ARCHIVE), key, text(length));
            }
            store.write(batch).unwrap();
        }
    }
    store.sync().unwrap();
}

fn bytes_in(dir: &Path) -> u64 {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    entries.map(|e| if e.path().is_dir() { bytes_in(&e.path()) } else { e.metadata().map_or(0, |m| m.len()) }).sum()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "benchmark: takes several minutes and 15 GB"]
async fn restart_and_replacement_with_million_archived_orders_are_fast() {
    let mut site = Site::start(SNAPSHOT_EVERY).await;
    let members = MEMBERS;
    let began = Instant::now();
    site.write(SNAPSHOT_EVERY + SNAPSHOT_EVERY / 2).await;
    let is_purged = |node: &RaftNode| node.status().purged.is_some_and(|index| index > 0);
    while !site.running.values().all(|(node, _)| is_purged(node)) {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    println!(
        "all three nodes created a snapshot in {:?}, node 1 uses {} MB",
        began.elapsed(),
        bytes_in(&site.dir(1)) >> 20
    );
    let mut longest = Duration::ZERO;
    for id in members {
        site.stop(id).await;
    }
    for id in members {
        let took = site.run(id, &members).await;
        println!("node {id}: restarted with its snapshot in {took:?}");
        longest = longest.max(took);
    }
    site.write(1).await;
    let leader = site.leader().await;
    let lost = members.into_iter().find(|id| *id != leader.node_id()).unwrap();
    site.stop(lost).await;
    std::fs::remove_dir_all(site.dir(lost)).unwrap();
    let began = Instant::now();
    site.run(4, &[leader.node_id(), 4]).await;
    let peer = Peer { peer: site.addresses[&4].to_string(), api: String::new() };
    // Retry as `ctl` does, because writing gigabytes of data can trigger a leader change.
    while let Err(error) = site.leader().await.replace(lost, 4, peer.clone()).await {
        println!("retrying: {error}");
    }
    let replaced = began.elapsed();
    println!("node {lost} replaced by node 4 in {replaced:?}, {} MB", bytes_in(&site.dir(4)) >> 20);
    let newcomer = &site.running[&4].0;
    let last = newcomer.archive_page_back(None, 1).unwrap();
    assert!(!last.is_empty() && last == site.leader().await.archive_page_back(None, 1).unwrap());
    for id in site.running.keys().copied().collect::<Vec<_>>() {
        site.stop(id).await;
    }
    assert!(longest < RESTART_LIMIT, "{longest:?}");
    assert!(replaced < REPLACE_LIMIT, "{replaced:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "benchmark: takes several minutes and 10 GB"]
async fn measure_throughput_during_backup_of_million_archived_orders() {
    let mut site = Site::start(u64::MAX / 4).await;
    let long = Duration::from_secs(10);
    for who in ["the leader", "a follower"] {
        let before = site.throughput(long, || false).await;
        let leader = site.leader().await.node_id();
        let node = MEMBERS.into_iter().find(|id| (*id == leader) == (who != "a follower")).unwrap();
        let (node, path) = (site.running[&node].0.clone(), site.dir.path().join("copy"));
        let began = Instant::now();
        let copy = std::thread::spawn(move || node.back_up(CopyFile::create(&path).unwrap()).unwrap().sync_all());
        let during = site.throughput(Duration::from_secs(600), || copy.is_finished()).await;
        let took = began.elapsed();
        let bytes = std::fs::metadata(site.dir.path().join("copy")).unwrap().len();
        let after = site.throughput(long, || false).await;
        let usual = (before + after) / 2.0;
        println!(
            "a backup of {} MB from {who} took {took:?}: {during:.0} entries per second with {WRITERS} writers ({before:.0} before, {after:.0} after), or {:.0}% of the normal rate",
            bytes >> 20,
            100.0 * during / usual
        );
    }
    for id in MEMBERS {
        site.stop(id).await;
    }
}
