//! Records the devices' heartbeats from all brokers. Every replica does this, whether it is in charge or not. Replicas
//! tell each other how long ago they last heard from each device, and a node that takes charge starts with the
//! heartbeats that it has recorded. This module publishes nothing and makes no decisions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{DeviceId, Millis, NodeId};
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_protocol::{Heartbeat, Leaf, Receipt, Topic, decode};
use brigade_replica::RaftNode;

use crate::leader::brokers::link::{Connections, Inbound, Links};
use crate::leader::control::receipts::{Leased, Receipts};
use crate::leader::memory::{DEVICES_MAX, Pulse};

/// Summary of the device heartbeats that a replica has received, shared with its peers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeartbeatReport {
    /// True if the replica is connected to at least one broker.
    pub listening: bool,
    /// Time since the replica last heard from each device, in milliseconds.
    pub ages_ms: BTreeMap<DeviceId, Millis>,
    /// Node ID of the replica.
    #[serde(default)]
    pub node: NodeId,
    /// True if the replica's disk is nearly full.
    #[serde(default)]
    pub storage_low: bool,
    /// Time since a device last received a lease, as far as the replica knows, in milliseconds.
    #[serde(default)]
    pub obeyed_ms: Option<Millis>,
    /// Time for which the kitchen has stood still although some devices get leases, in milliseconds.
    #[serde(default)]
    pub neglected_ms: Option<Millis>,
}

impl HeartbeatReport {
    /// Adds the replica's node ID and the state of its disk.
    pub(crate) fn with_node_state(self, replica: &RaftNode) -> Self {
        Self { node: replica.node_id(), storage_low: replica.space().is_low(), ..self }
    }
}

/// The heartbeats that this replica has received.
#[derive(Default)]
pub struct HeartbeatRecorder {
    heard: Mutex<BTreeMap<DeviceId, Pulse>>,
    links: Mutex<Option<Arc<Links>>>,
    receipts: Mutex<Receipts>,
}

impl HeartbeatRecorder {
    /// Returns the report that this replica shares with the other replicas. Call `with_node_state` on the report to add the node ID and the
    /// disk status.
    pub fn report(&self) -> HeartbeatReport {
        let now = boottime_ms();
        let ages_ms =
            self.lock_pulses().iter().map(|(id, pulse)| (id.clone(), now.saturating_sub(pulse.heard_ms))).collect();
        let links = self.links.lock().clone();
        let listening = links.is_some_and(|l| l.subscribed_at().is_some());
        let obeyed_ms = self.lock_receipts().obeyed_at.map(|at| now.saturating_sub(at));
        let neglected_ms = self.lock_receipts().neglected_since.map(|at| now.saturating_sub(at));
        HeartbeatReport { listening, ages_ms, obeyed_ms, neglected_ms, ..HeartbeatReport::default() }
    }

    /// Returns the URL of each broker, and the start of this replica's connection to it.
    pub(in crate::leader) fn list_brokers(&self) -> Vec<(String, Option<Millis>)> {
        let links = self.links.lock().clone();
        links.iter().flat_map(|links| links.iter()).map(|link| (link.url.clone(), link.subscribed_at())).collect()
    }

    /// Returns the latest `Pulse` of each device that this replica has heard from.
    pub fn pulses(&self) -> BTreeMap<DeviceId, Pulse> {
        self.lock_pulses().clone()
    }

    /// Stores the broker connections. The `report` method uses them to determine whether this replica is connected to a broker.
    pub(crate) fn use_links(&self, links: Arc<Links>) {
        *self.links.lock() = Some(links);
    }

    /// Records heartbeats until this future is dropped or the connections are closed. All other messages are dropped. This is
    /// safe because the node in charge has its own subscription, and because a node asks every device for its state when it takes charge.
    pub async fn listen(&self, connections: &mut Connections) {
        while let Some(inbound) = connections.inbox.recv().await {
            self.receive(&inbound);
        }
    }

    fn receive(&self, inbound: &Inbound) {
        let message = &inbound.message;
        if message.is_retained() {
            return;
        }
        let Ok((_, Topic::Device(device, Leaf::Hb))) = Topic::parse(message.topic()) else { return };
        let Ok(beat) = decode::<Heartbeat>(message.payload()) else { return };
        self.record_heartbeat(&device, &beat, inbound.link);
        self.record_receipt(&device, Receipt::read(message.payload()));
    }

    /// Records the receipt in the heartbeat that has just been recorded. Uptimes date it correctly even if it was delayed.
    pub(in crate::leader) fn record_receipt(&self, device: &DeviceId, receipt: Receipt) {
        let Some(pulse) = self.lock_pulses().get(device).cloned() else { return };
        self.lock_receipts().waits.note_heartbeat(device, receipt, pulse.heard_ms);
        let Receipt::At(leased_up_ms) = receipt else { return };
        let date = |up_ms: Millis| pulse.heard_ms.saturating_sub(pulse.up_ms.saturating_sub(up_ms));
        let leased = Leased { device: device.clone(), at: date(leased_up_ms), booted_at: date(0), is_inferred: false };
        self.lock_receipts().add(leased);
    }

    pub(in crate::leader) fn lock_receipts(&self) -> MutexGuard<'_, Receipts> {
        self.receipts.lock()
    }

    /// Records a heartbeat. New devices are ignored once `DEVICES_MAX` devices are known.
    pub(crate) fn record_heartbeat(&self, device: &DeviceId, beat: &Heartbeat, link: usize) {
        let mut heard = self.lock_pulses();
        let before = heard.get(device);
        if heard.len() < DEVICES_MAX || before.is_some() {
            let pulse = Pulse::of(beat, link, boottime_ms(), before);
            heard.insert(device.clone(), pulse);
        }
    }

    fn lock_pulses(&self) -> MutexGuard<'_, BTreeMap<DeviceId, Pulse>> {
        self.heard.lock()
    }
}

/// Time that another replica has for its report, unless the replicas are slow.
pub(in crate::leader) const ASK_LIMIT: Duration = Duration::from_millis(400);

pub(in crate::leader) async fn ask_others_within(
    limit: Duration,
    http: &PeerHttp,
    urls: &[String],
) -> Vec<HeartbeatReport> {
    brigade_host::task::expect_wait(limit);
    let mut asked = JoinSet::new();
    for url in urls {
        let request = fetch_report(http.clone(), url.clone());
        asked.spawn(async move { tokio::time::timeout(limit, request).await.ok()? });
    }
    asked.join_all().await.into_iter().flatten().collect()
}

/// Returns each other member, and the URL of its report.
pub(in crate::leader) fn locate_reports(node: &RaftNode, dialer: &Dialer) -> BTreeMap<NodeId, String> {
    let others = node.peers().into_iter().filter(|(id, _)| *id != node.node_id());
    others.map(|(id, peer)| (id, format!("{}/witness", dialer.url(&peer.peer)))).collect()
}

pub(in crate::leader) async fn fetch_report(http: PeerHttp, url: String) -> Option<HeartbeatReport> {
    http.get(&url).await.ok()?.json().await.ok()
}

/// Merges the replicas' reports, keeping the latest heartbeat time for each device. The ages in the reports are
/// relative to `asked_at`.
pub fn merged(reports: &[HeartbeatReport], asked_at: Millis) -> BTreeMap<DeviceId, Millis> {
    let mut heard: BTreeMap<DeviceId, Millis> = BTreeMap::new();
    for (device, age) in reports.iter().flat_map(|t| &t.ages_ms) {
        let at = asked_at.saturating_sub(*age);
        heard.entry(device.clone()).and_modify(|known| *known = at.max(*known)).or_insert(at);
    }
    heard
}
