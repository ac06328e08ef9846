//! Workloads of the two HTTP servers. Each returns its number of repetitions.
//!
//! The server runs on the counted thread, and its client on another. Work that depends on the clock is kept out, because callgrind slows
//! each machine down by a different factor.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use axum::Router;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

use brigade_backend::Backend;
use brigade_backend::store::Store;
use brigade_controller::config::InForce;
use brigade_controller::http::{Api, ClusterInfo, Sources, access};
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Command, Rules};
use brigade_net::tls::Dialer;
use brigade_replica::{Peer, RaftNode};
use brigade_web::{Limits, serve, telemetry};

use super::count_inside;
use crate::backend::kitchens::stepped::SteppedKitchen;
use crate::intake::Customer;
use crate::load::WriteClient;

struct Rig {
    server: Runtime,
    client: Runtime,
    dir: tempfile::TempDir,
}

impl Rig {
    fn new() -> Result<Self> {
        let server = Builder::new_current_thread().enable_all().build()?;
        let client = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        Ok(Self { server, client, dir: tempfile::tempdir()? })
    }

    /// Serves until the client's work is done.
    fn serve_client<T: Send + 'static>(&self, work: impl Future<Output = Result<T>> + Send + 'static) -> Result<T> {
        self.server.block_on(self.client.spawn(work))?
    }
}

async fn listen(router: Router) -> Result<SocketAddr> {
    drop(telemetry::record());
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(serve(listener, router, Limits::default(), CancellationToken::new()));
    Ok(address)
}

pub(super) fn place_orders() -> Result<u64> {
    const ORDERS: u64 = 500;
    let rig = Rig::new()?;
    let node = rig.server.block_on(start_leader(rig.dir.path()))?;
    let address = rig.server.block_on(async { listen(build_api(&node)).await })?;
    let place = async move {
        let mut customer = Customer::open(address, 0).await?;
        for _ in 0..ORDERS {
            ensure!(customer.send().await?, "the leader refused an order");
        }
        Ok(ORDERS)
    };
    let placed = count_inside(|| rig.serve_client(place));
    rig.server.block_on(node.shutdown());
    placed
}

/// The leader has no followers and no devices, because batches and plans depend on the clock.
async fn start_leader(dir: &Path) -> Result<RaftNode> {
    let peers = [(1, Peer { peer: "127.0.0.1:0".to_owned(), api: "127.0.0.1:0".to_owned() })].into();
    let options = brigade_replica::Options {
        heartbeat_ms: 2_000,
        election_min_ms: 20_000,
        election_max_ms: 40_000,
        propose_limit: Duration::from_secs(60),
        ..brigade_replica::Options::new("counted", 1, dir, peers)
    };
    let node = RaftNode::start(options).await?;
    node.bootstrap().await?;
    node.watch_status().wait_for(|status| status.leader.is_some()).await?;
    let (epoch, _) = node.take_charge(1).await?;
    node.propose(Command::RaiseRules { to: Rules::NEWEST }, Some(epoch)).await?;
    for recipe in built_in_menu() {
        node.propose(Command::PutRecipe { recipe }, None).await?;
    }
    Ok(node)
}

fn build_api(node: &RaftNode) -> Router {
    Api::router(Sources {
        node: node.clone(),
        handovers: mpsc::channel(1).0,
        leader: watch::channel(Default::default()).1,
        cluster: ClusterInfo { kitchen: "counted".to_owned(), version: String::new() },
        dialer: Dialer::plain(),
        peer_dialer: Dialer::plain(),
        access: access::Options::open(),
        in_force: InForce::new(Default::default()),
        more_metrics: None,
        stop: CancellationToken::new(),
    })
}

pub(super) fn make_backend_orders() -> Result<u64> {
    // Without the periodic work, every order counts as unconfirmed, and the kitchen soon seems full.
    const ORDERS: u64 = 12;
    let rig = Rig::new()?;
    let mut kitchen = open_chain(&rig)?;
    count_inside(|| {
        rig.serve_client(async move {
            for number in 1..=ORDERS {
                kitchen.make_order(number).await?;
            }
            Ok(ORDERS)
        })
    })
}

pub(super) fn poll_backend() -> Result<u64> {
    const POLLS: u64 = 300;
    let rig = Rig::new()?;
    let mut kitchen = open_chain(&rig)?;
    count_inside(|| {
        rig.serve_client(async move {
            for _ in 0..POLLS {
                kitchen.poll().await?;
            }
            Ok(POLLS)
        })
    })
}

/// Starts a backend whose monotonic clock stands still. Its periodic work runs only during a first order, which fills the caches.
fn open_chain(rig: &Rig) -> Result<SteppedKitchen> {
    let database = format!("sqlite://{}", rig.dir.path().join("counted.db").display());
    let options = brigade_backend::Options {
        database,
        database_timeout_ms: 60_000,
        requests_per_s: 1_000_000,
        ..Default::default()
    };
    let periodic_work = CancellationToken::new();
    let address = rig.server.block_on(async {
        SteppedKitchen::register(&Store::open(&options).await?).await?;
        let backend = Backend::open_with_clocks(
            options,
            Arc::new(|| 1_000_000),
            Arc::new(brigade_host::clock::wall_ms),
            CancellationToken::new(),
        )
        .await?;
        tokio::spawn(backend.clone().run(Dialer::plain(), periodic_work.clone()));
        listen(backend.router()).await
    })?;
    rig.serve_client(async move {
        let mut kitchen = SteppedKitchen::connect(address).await?;
        kitchen.make_order(0).await?;
        periodic_work.cancel();
        kitchen.poll().await?;
        Ok(kitchen)
    })
}
