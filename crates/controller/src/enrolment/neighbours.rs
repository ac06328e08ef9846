//! Finds the members whose addresses have changed, and notices a member that runs twice. Discovery only suggests addresses. A machine
//! counts once it has shown a node's certificate and the cluster secret.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::routing::get;
use axum::{Json, Router};
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::{error, info};

use brigade_kitchen::NodeId;
use brigade_net::address::parse_movable;
use brigade_net::discovery::Group;
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_replica::{Peer, RaftNode};

use crate::config::Config;
use crate::leader::Status;

const PATH: &str = "/instance";
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between searches while all members respond. These only find clones.
const QUIET_INTERVAL: Duration = Duration::from_secs(30);
/// Interval between searches while a member is missing. A dead box can be missing for weeks.
const MISSING_INTERVAL: Duration = Duration::from_secs(3);
const ASK_TIMEOUT: Duration = Duration::from_secs(2);

/// A running node's description of itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Instance {
    node: NodeId,
    at: Peer,
}

/// Returns the route on the peer port at which this node says who it is.
pub(crate) fn route(node: &RaftNode) -> Router {
    let own = node.options().peers.get(&node.node_id()).map(|at| Instance { node: node.node_id(), at: at.clone() });
    Router::new().route(PATH, get(async move || Json(own.clone())))
}

async fn ask_instances(http: &PeerHttp, candidates: BTreeSet<SocketAddr>) -> Vec<Instance> {
    let ask = async |at: SocketAddr| {
        let reading = async { http.get(&format!("https://{at}{PATH}")).await.ok()?.json::<Instance>().await.ok() };
        timeout(ASK_TIMEOUT, reading).await.ok()?.filter(|instance| instance.at.peer == at.to_string())
    };
    join_all(candidates.into_iter().map(ask)).await.into_iter().flatten().collect()
}

/// Fails if this node runs elsewhere. A copy of a box's disk looks just like that box with a new address, and must not vote beside it.
pub(crate) async fn refuse_copy(config: &Config) -> anyhow::Result<()> {
    let (Some(options), Some(tls)) = (&config.enrolment, &config.tls) else { return Ok(()) };
    let Some(former) = options.former_address else { return Ok(()) };
    let (port, hosts) = (
        config.listen_addresses()?.0.port(),
        Group::of_kitchen(config.kitchen.as_str()).find_hosts(&options.dir).await,
    );
    let candidates = hosts.into_iter().chain([former]).map(|host| SocketAddr::new(host, port)).collect();
    let running = ask_instances(&PeerHttp::new(&tls.load()?.peers), candidates).await;
    let Some(Instance { node, at }) = running.into_iter().find(|other| other.node == config.node) else {
        return Ok(());
    };
    anyhow::bail!(
        "node {node} already runs at {}. On the machine that is a copy, run `brigade reset`, and join with a new code",
        at.peer
    )
}

#[derive(Clone)]
pub(crate) struct Search {
    pub node: RaftNode,
    pub group: Group,
    pub dir: PathBuf,
    pub dialer: Dialer,
    pub status: Arc<watch::Sender<Status>>,
}

impl Search {
    /// Runs until this future is dropped.
    pub(crate) async fn run(self) {
        let http = PeerHttp::new(&self.dialer);
        loop {
            let hosts = self.group.find_hosts(&self.dir).await;
            let found = self.identify(&http, hosts).await;
            let has_clone = self.report_clones(&found);
            join_all(found.into_iter().map(|(node, places)| self.follow_member(node, places))).await;
            let searched_at = Instant::now();
            let is_urgent = || has_clone || self.node.is_member_missing();
            while searched_at.elapsed() < if is_urgent() { MISSING_INTERVAL } else { QUIET_INTERVAL } {
                sleep(CHECK_INTERVAL).await;
            }
        }
    }

    /// Returns the addresses at which each member runs. A new router changes no port, so only the members' ports are tried.
    async fn identify(&self, http: &PeerHttp, hosts: Vec<IpAddr>) -> BTreeMap<NodeId, Vec<Peer>> {
        let known = self.node.peers().into_values().chain(self.node.options().peers.get(&self.node.node_id()).cloned());
        let known: Vec<SocketAddr> = known.filter_map(|at| parse_movable(&at.peer)).collect();
        let moved = hosts.iter().flat_map(|host| known.iter().map(|at| SocketAddr::new(*host, at.port())));
        let candidates: BTreeSet<SocketAddr> = moved.chain(known.iter().copied()).collect();
        let mut found = BTreeMap::<NodeId, Vec<Peer>>::new();
        for Instance { node, at } in ask_instances(http, candidates).await {
            found.entry(node).or_default().push(at);
        }
        found.retain(|node, _| self.node.is_member(*node));
        found
    }

    async fn follow_member(&self, node: NodeId, places: Vec<Peer>) {
        let [new] = places.as_slice() else { return };
        let has_moved = node != self.node.node_id() && self.node.peers().get(&node).is_some_and(|known| known != new);
        if has_moved && self.node.suggest_addresses(node, new.clone()).await.is_ok() {
            info!("Found node {node} at its new address, {new}");
        }
    }

    fn report_clones(&self, found: &BTreeMap<NodeId, Vec<Peer>>) -> bool {
        let cloned: Vec<NodeId> = found.iter().filter(|(_, places)| places.len() > 1).map(|(node, _)| *node).collect();
        if self.status.send_if_modified(|status| std::mem::replace(&mut status.cloned_nodes, cloned.clone()) != cloned)
        {
            for (node, places) in cloned.iter().map(|node| (node, &found[node])) {
                error!("Node {node} runs twice, at {} and {}: switch the copy off", places[0].peer, places[1].peer);
            }
        }
        !cloned.is_empty()
    }
}
