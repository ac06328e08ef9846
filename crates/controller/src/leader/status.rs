//! Status of a node, including whether it is in charge of the devices. It must never affect votes or leases.

use std::collections::{BTreeMap, BTreeSet};

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{DeviceId, Epoch, LongWait, NodeId, Rules};
use brigade_protocol::recall::Recall;

use crate::headline::{Control, Evidence};

pub use brigade_api::kitchen::status::BackendProblem;

/// Age at which a conclusion no longer counts, for example just after a freeze.
const CONTROL_MS_MAX: u64 = 2_000;

/// Whether a node is in charge of the devices, along with its connections and counters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// True between the calls to `take_charge` and `hand_over`.
    pub in_charge: bool,
    /// Epoch of the node's current tenure, or of its last one.
    pub epoch: Option<Epoch>,
    pub node: NodeId,
    /// Whether the devices obey a controller, which may be another node. Every replica knows it.
    pub control: Control,
    /// Since when `control` has shown a standstill, in milliseconds (CLOCK_BOOTTIME).
    pub standstill_since: Option<u64>,
    /// When `control` was last concluded, in milliseconds (CLOCK_BOOTTIME).
    pub control_checked_at: Option<u64>,
    /// True if a due order waits, and no pizza advances.
    pub is_cooking_stuck: bool,
    /// A due order that has long been waiting for something of its own.
    pub long_wait: Option<LongWait>,
    /// Connection status of each configured broker.
    pub brokers: Vec<BrokerStatus>,
    /// The URLs of the brokers that this node refuses for their announced limits.
    pub unfit_brokers: BTreeSet<String>,
    /// State of the connection to the main backend. None before the first exchange.
    pub backend: Option<BackendStatus>,
    /// The problem with the main backend, according to the node in charge. Every replica knows it.
    pub backend_problem: Option<BackendProblem>,
    /// Head office's requests, on their way from the exchange to the API.
    pub inbox: super::backend_sync::inbox::Inbox,
    /// Number of times this process has taken charge.
    pub tenures: u64,
    /// Number of instructions published by this process, including retransmissions.
    pub instructions_published: u64,
    /// Number of start leases sent by this process.
    pub leases_answered: u64,
    /// Number of rejected payloads. Counts MQTT messages that were invalid or exceeded a limit, and reports that the kitchen refused.
    pub payloads_refused: u64,
    /// Replicas whose disks are nearly full. Only known while this node is in charge.
    pub storage_low: Vec<NodeId>,
    /// When the newest backup that any node has copied to another place was written, in milliseconds since 1970.
    pub copied_wall: Option<u64>,
    /// The lasting problems and the nodes, for the report to the backend. A change notifies no receiver.
    pub health: Option<brigade_protocol::health::KitchenHealth>,
    /// The rules up to which the leader may switch (`upkeep::upgrade`). None for a leader that is not part of a whole node.
    pub allowed_rules: Option<Rules>,
    /// The rules to which an admin or head office has told this node to switch.
    pub decided_rules: Option<Rules>,
    /// Nodes whose files admit other clients than those of most nodes.
    pub odd_access: Vec<NodeId>,
    /// Nodes that run on two machines at once.
    pub cloned_nodes: Vec<NodeId>,
    /// Nodes whose file differs in a key that must match, each with the first such key.
    pub differing_files: Vec<(NodeId, String)>,
    /// Nodes whose newly installed program has failed its check or its trial.
    pub refusing_nodes: Vec<NodeId>,
    /// The public keys that each paired device has last reported to this node, joined by commas.
    pub device_keys: BTreeMap<DeviceId, String>,
}

impl Status {
    pub(crate) fn read_evidence(&self) -> Evidence {
        let Self { control, standstill_since, is_cooking_stuck, .. } = *self;
        let is_stale = self.control_checked_at.is_some_and(|at| boottime_ms() > at + CONTROL_MS_MAX);
        let control = if is_stale { Control::Unknown } else { control };
        Evidence { control, standstill_since, is_cooking_stuck, long_wait: self.long_wait.clone() }
    }

    /// Returns true if the value has changed.
    pub(super) fn set_control(&mut self, control: Control, now: u64) -> bool {
        self.control_checked_at = Some(now);
        self.standstill_since = control.is_standstill().then(|| self.standstill_since.unwrap_or(now));
        std::mem::replace(&mut self.control, control) != control
    }
}

/// Status of this node's connection to one broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerStatus {
    pub url: String,
    /// Whether this node is connected and subscribed.
    pub connected: bool,
}

/// State of this node's connection to the main backend.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackendStatus {
    /// URL of the most recently contacted backend instance. Empty in poll mode.
    pub url: String,
    /// Time of the backend's last response, in milliseconds (CLOCK_BOOTTIME).
    pub heard_ms: Option<u64>,
    /// Why the last request to the backend failed. None if it succeeded.
    pub error: Option<String>,
    /// True if that failure shows that the backend is down or overloaded, whichever node calls it.
    pub is_in_outage: bool,
    /// The orders that the backend's last response asked for.
    pub recall: Option<Recall>,
}
