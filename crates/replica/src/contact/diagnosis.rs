//! The findings of each replica about its own links and its disk. Greetings carry them to the others, so that any replica can name a faulty
//! node, whether that one leads or not. They must never affect votes or leases.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use brigade_kitchen::NodeId;

use crate::node::RaftNode;
use crate::progress::Stage;

/// Age at which another replica's diagnosis is dropped. It covers a few lost greetings.
const AGE_MAX: Duration = Duration::from_secs(5);

/// Time after a replica's last failure at a stage after which its failures there are forgotten. It exceeds the longest round of handovers.
const MEMORY: Duration = Duration::from_secs(600);

/// A replica's findings about itself. The controller fills in those that concern other things than replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Diagnosis {
    /// The members whose peer port it can't call.
    pub unreached_peers: BTreeSet<NodeId>,
    /// The members whose API it can't call.
    pub unreached_apis: BTreeSet<NodeId>,
    /// The URLs of the brokers to which it has no connection.
    pub unreached_brokers: BTreeSet<String>,
    /// The URLs of the brokers that the devices have left, although it reaches them.
    pub deserted_brokers: BTreeSet<String>,
    /// True if its own route to the backend fails, although another node's works.
    pub lacks_backend: bool,
    /// Whether the label printer answered its latest question. None if it has not asked.
    pub reaches_printer: Option<bool>,
    pub is_disk_low: bool,
    /// How often it has recently given the lead away, by the name of the stage.
    pub failures: BTreeMap<String, u32>,
    /// The stage at which work waits while it leads, if no other node does better.
    pub stuck_stage: Option<String>,
}

impl Diagnosis {
    /// Returns how often the replica has recently given the lead away because work waited at this stage.
    pub fn count_failures(&self, stage: Stage) -> u32 {
        self.failures.get(stage.as_str()).copied().unwrap_or(0)
    }
}

#[derive(Default)]
pub(super) struct Diagnoses {
    own: Diagnosis,
    failed_at: BTreeMap<String, Instant>,
    heard: BTreeMap<NodeId, (Instant, Diagnosis)>,
}

impl Diagnoses {
    /// The previous release sends no diagnosis.
    pub(super) fn record(&mut self, node: NodeId, diagnosis: Option<Diagnosis>) {
        self.heard.extend(diagnosis.map(|diagnosis| (node, (Instant::now(), diagnosis))));
    }

    pub(super) fn list_heard(&self) -> impl Iterator<Item = (NodeId, &Diagnosis)> {
        self.heard.iter().filter(|(_, (at, _))| at.elapsed() < AGE_MAX).map(|(node, (_, diagnosis))| (*node, diagnosis))
    }
}

impl RaftNode {
    /// Changes this replica's diagnosis.
    pub fn update_diagnosis(&self, change: impl FnOnce(&mut Diagnosis)) {
        change(&mut self.contacts().diagnoses.lock().own);
    }

    pub fn read_diagnosis(&self) -> Diagnosis {
        let is_disk_low = self.space().is_low();
        let unreached_peers = self.list_unreached();
        let Diagnoses { own, failed_at, .. } = &mut *self.contacts().diagnoses.lock();
        own.failures.retain(|stage, _| failed_at.get(stage).is_some_and(|at| at.elapsed() < MEMORY));
        Diagnosis { is_disk_low, unreached_peers, ..own.clone() }
    }

    /// Returns the diagnosis of this replica, and of each member that has recently sent one.
    pub fn list_diagnoses(&self) -> BTreeMap<NodeId, Diagnosis> {
        let mut all: BTreeMap<NodeId, Diagnosis> =
            self.contacts().diagnoses.lock().list_heard().map(|(node, it)| (node, it.clone())).collect();
        all.retain(|node, _| self.is_member(*node));
        all.insert(self.node_id(), self.read_diagnosis());
        all
    }

    /// Records that this replica gives the lead away because work waits at a stage.
    pub fn note_failure(&self, stage: Stage) {
        self.progress().note_giving_way(stage.as_str().to_owned());
        let mut diagnoses = self.contacts().diagnoses.lock();
        *diagnoses.own.failures.entry(stage.as_str().to_owned()).or_default() += 1;
        diagnoses.failed_at.insert(stage.as_str().to_owned(), Instant::now());
    }
}
