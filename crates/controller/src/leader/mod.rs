//! Runs the leadership loop. Only the node in charge may instruct devices. Each node waits until its replica is the leader, and then takes
//! charge by committing a log entry. It serves until the tenure ends, hands over leadership, and waits again.
//!
//! This code never assumes that this node is still the leader. The log determines which node is in charge (`take_charge`). A start lease
//! needs a majority's confirmation (`lease`). Every entry written during a tenure carries that tenure's epoch. Decisions are made in pure
//! functions that the simulation also calls: `dispatch::due`, `lease::answer`, `monitor::judge`, `intake::read`.

pub mod backend_sync;
mod brokers;
mod configured;
pub(crate) mod control;
mod duties;
mod fitness;
mod instructions;
mod liveness;
pub mod memory;
mod reports;
mod serve;
mod status;
pub mod tenure;
#[cfg(test)]
mod tests;

pub(crate) use brokers::endpoints;
pub use brokers::link;
pub use duties::{deadlines, rules};
pub use instructions::{dispatch, lease};
pub use liveness::{heartbeats, monitor};
pub use reports::{intake, throttle};

use std::sync::Arc;
use std::time::Duration;

use brokers::link::Connections;
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use brigade_host::task::keep_turning;
use brigade_kitchen::{Millis, NodeId, Recipe, Settings};
use brigade_net::tls::Dialer;
use brigade_protocol as protocol;
use brigade_replica::{RaftNode, Sideline, TransferError};

pub use liveness::heartbeats::HeartbeatRecorder;
pub use status::{BackendProblem, BackendStatus, BrokerStatus, Status};
pub use tenure::{EndOfTenure, Tenure};

/// Options for this node's tenures.
#[derive(Clone, Debug)]
pub struct Options {
    /// Name of the kitchen, which is part of every topic.
    pub kitchen: protocol::Id,
    pub node: NodeId,
    /// Incarnation number, which forms the upper bits of every epoch. Devices refuse lower epochs, so operators increase this number after
    /// a restore, or when a new cluster takes over existing devices.
    pub incarnation: u32,
    /// URLs of all brokers that devices may use, such as `mqtt://host:port`.
    pub brokers: Vec<String>,
    /// User name and password for the brokers.
    pub credentials: Option<(String, String)>,
    /// Key used to sign all messages to devices. If None, messages are not signed.
    pub signing_key: Option<protocol::signature::SigningKey>,
    /// Whether devices that don't verify signatures may join a kitchen that signs its messages.
    pub allow_unsigned_devices: bool,
    /// TLS settings for connections to brokers.
    pub broker_dialer: Dialer,
    /// TLS settings for fetching heartbeat reports from other replicas.
    pub peer_dialer: Dialer,
    /// Time for which a majority's confirmation also covers later heartbeats, in milliseconds. This is the minimum election timeout.
    pub quorum_lease_ms: u64,
    /// The main backend, if the kitchen has one.
    pub backend: Option<backend_sync::Options>,
    /// Recipes for a new kitchen.
    pub menu: Vec<Recipe>,
    /// Speed-up factor for demos and tests. It raises the rate limits for devices.
    pub speed: u64,
    /// Settings for a new kitchen.
    pub settings: Settings,
    /// Maximum baking time, in milliseconds.
    pub bake_ms_max: Millis,
    /// Site configuration. Its time zone is used for the headline shown on tablets.
    pub site: crate::site::SiteConfig,
    /// The source of `backend`, `bake_ms_max` and `site`.
    pub in_force: crate::config::InForce,
}

/// An operator's request for this node to hand over leadership.
#[derive(Debug)]
pub struct HandOverRequest {
    /// The node that should take charge next. If None, the replica with the most up-to-date log is chosen.
    pub to: Option<NodeId>,
    /// Channel for the result: either the new leader's node ID, or the reason why the transfer failed.
    pub answer: oneshot::Sender<Result<NodeId, TransferError>>,
}

/// Asks the leader's task, which must stop granting start leases before another node can be elected. Returns the new leader.
pub(crate) async fn request_handover(
    handovers: &mpsc::Sender<HandOverRequest>,
    to: Option<NodeId>,
) -> Result<NodeId, TransferError> {
    let (answer, answered) = oneshot::channel();
    handovers.send(HandOverRequest { to, answer }).await.map_err(|_| TransferError::Stopped)?;
    answered.await.unwrap_or(Err(TransferError::Stopped))
}

/// Retry delay after a failed attempt to take charge.
const RETRY: Duration = Duration::from_millis(50);

/// Runs until `stop` is cancelled. Takes charge whenever this replica is the leader, and hands over leadership when the
/// tenure ends.
pub async fn run(
    options: Arc<Options>,
    node: RaftNode,
    recorder: Arc<HeartbeatRecorder>,
    status: Arc<watch::Sender<Status>>,
    mut requests: mpsc::Receiver<HandOverRequest>,
    stop: CancellationToken,
) {
    if node.sideline() == Some(Sideline::Witness) {
        return run_witness(&node, &mut requests, &stop).await;
    }
    let mut leading = node.watch_status();
    let mut connections = Connections::open(&options, &node, &status);
    while !stop.is_cancelled() {
        recorder.use_links(connections.links.clone());
        let endpoints = connections.endpoints.clone();
        tokio::select! {
            () = endpoints.wait_for_change(&node, &options) => {
                connections = Connections::open(&options, &node, &status);
                continue;
            }
            () = stop.cancelled() => break,
            () = recorder.listen(&mut connections) => break,
            Some(request) = requests.recv(), if !node.is_leading() || node.sideline().is_some() => {
                let _ = request.answer.send(Err(TransferError::NotLeader));
                continue;
            }
            () = handle_sideline(&node) => continue,
            never = keep_turning() => never,
            led = leading.wait_for(|_| node.is_leading() && node.sideline().is_none()) => if led.is_err() { break },
        }
        // Leases would expire on their way, and the devices would be blamed for starting nothing.
        if node.is_too_slow() {
            let _ = tokio::time::timeout(RETRY, recorder.listen(&mut connections)).await;
            continue;
        }
        let (replica, heartbeats, tenure_status) = (node.clone(), recorder.clone(), status.clone());
        let mut tenure =
            match Tenure::take_charge(connections.links.options(), replica, heartbeats, tenure_status, connections)
                .await
            {
                Ok(tenure) => tenure,
                Err((error, kept)) => {
                    warn!(%error, "This node could not take charge. It will try again if it is still the leader");
                    connections = kept;
                    tokio::time::sleep(RETRY).await;
                    continue;
                }
            };
        let epoch = tenure.epoch();
        info!(%epoch, "Node {} is in charge", options.node);
        let end = tenure.serve(&stop, &mut requests).await;
        info!(%epoch, "The tenure of node {} ended: {end}", options.node);
        tenure.hand_over(end).await;
        connections = Connections::open(&options, &node, &status);
    }
}

/// Interval at which a sidelined node checks whether it is the leader.
const SIDELINE_CHECK: Duration = Duration::from_millis(50);

/// Waits until this node becomes sidelined or stops being sidelined. If the node is elected leader while sidelined, this function instead
/// tries to hand leadership to another node, and then returns.
async fn handle_sideline(node: &RaftNode) {
    let mut own = node.watch_sideline();
    let before = node.sideline();
    if before.is_none() {
        // An error means that the replica has stopped. The caller then stops too.
        let _ = own.changed().await;
        return;
    }
    while node.sideline() == before && !node.is_leading() {
        tokio::time::sleep(SIDELINE_CHECK).await;
    }
    if node.is_leading() {
        node.hand_back_leadership().await;
        tokio::time::sleep(SIDELINE_CHECK).await;
    }
}

/// Runs a witness, which has no broker connections and never takes charge. A witness may be elected leader as a last resort, but it then
/// hands leadership to another node.
async fn run_witness(node: &RaftNode, requests: &mut mpsc::Receiver<HandOverRequest>, stop: &CancellationToken) {
    info!("Node {} is a witness: it votes and stores the log, but never takes charge", node.node_id());
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            Some(request) = requests.recv() => drop(request.answer.send(Err(TransferError::NotLeader))),
            () = handle_sideline(node) => {}
            never = keep_turning() => never,
        }
    }
}
