//! Tracks the release that each replica runs, and the newest rules version that it supports. Replicas include both in every request and response.
//!
//! These versions are kept only in memory, because they depend on the releases that the replicas are currently running. `leader::rules`
//! decides when the kitchen switches to a newer rules version.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tokio::sync::watch;

use brigade_kitchen::{NodeId, Rules};

use crate::transport::wire::Refused;

/// The release of this program.
pub(crate) const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// Maximum length of a peer's release, in bytes. A longer one is ignored, because the API shows it.
const RELEASE_LENGTH_MAX: usize = 32;

/// The newest rules versions that this replica and its peers support.
pub(crate) struct PeerRules {
    own: Rules,
    heard: watch::Sender<BTreeMap<NodeId, Rules>>,
    releases: Mutex<BTreeMap<NodeId, String>>,
    refusals: Mutex<BTreeMap<NodeId, Refused>>,
}

impl PeerRules {
    /// Creates the table for a node that supports rules versions up to `own`.
    pub(crate) fn new(node: NodeId, own: Rules) -> Self {
        let releases = Mutex::new(BTreeMap::from([(node, RELEASE.to_owned())]));
        Self { own, heard: watch::Sender::new(BTreeMap::from([(node, own)])), releases, refusals: Mutex::default() }
    }

    /// Returns the newest rules version that this replica supports.
    pub(crate) fn own_rules(&self) -> Rules {
        self.own
    }

    /// Records the rules version and the release that a node announces. Refuses a node that is older than the previous release.
    pub(crate) fn admit(&self, node: NodeId, rules: Option<&str>, release: Option<&str>) -> Result<(), Refused> {
        let rules = rules.and_then(|text| text.parse().ok()).map(Rules).unwrap_or_default();
        self.heard.send_if_modified(|heard| heard.insert(node, rules) != Some(rules));
        let mut releases = self.releases.lock();
        match release.filter(|release| release.len() <= RELEASE_LENGTH_MAX) {
            Some(release) if releases.get(&node).is_some_and(|known| known == release) => {}
            Some(release) => drop(releases.insert(node, release.to_owned())),
            None => drop(releases.remove(&node)),
        }
        if rules < Rules::OLDEST { Err(self.report_once(node, Refused::OldRelease { node, rules })) } else { Ok(()) }
    }

    /// Logs a refusal unless it is the node's latest, and returns it. The refused node can't show it, because its release can't read it.
    pub(crate) fn report_once(&self, node: NodeId, refused: Refused) -> Refused {
        if self.refusals.lock().insert(node, refused.clone()).as_ref() != Some(&refused) {
            tracing::warn!("Rejected node {node}: {refused}");
        }
        refused
    }

    pub(crate) fn find_release(&self, node: NodeId) -> Option<String> {
        self.releases.lock().get(&node).cloned()
    }

    /// Returns a receiver that tracks the newest rules version supported by each node.
    pub(crate) fn watch(&self) -> watch::Receiver<BTreeMap<NodeId, Rules>> {
        self.heard.subscribe()
    }
}
