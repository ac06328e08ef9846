//! Tracks the release that each replica runs, and the newest rules version that it supports. Replicas include both in every request and response.
//!
//! These versions are kept only in memory, because they depend on the releases that the replicas are currently running. `leader::rules`
//! decides when the kitchen switches to a newer rules version.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tokio::sync::watch;

use brigade_kitchen::{NodeId, Rules};

/// The release of this program.
pub(crate) const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// Maximum length of a peer's release, in bytes. A longer one is ignored, because the API shows it.
const RELEASE_LENGTH_MAX: usize = 32;

/// The newest rules versions that this replica and its peers support.
pub(crate) struct PeerRules {
    own: Rules,
    heard: watch::Sender<BTreeMap<NodeId, Rules>>,
    releases: Mutex<BTreeMap<NodeId, String>>,
}

impl PeerRules {
    /// Creates the table for a node that supports rules versions up to `own`.
    pub fn new(node: NodeId, own: Rules) -> Self {
        let releases = Mutex::new(BTreeMap::from([(node, RELEASE.to_owned())]));
        Self { own, heard: watch::Sender::new(BTreeMap::from([(node, own)])), releases }
    }

    /// Returns the newest rules version that this replica supports.
    pub fn own_rules(&self) -> Rules {
        self.own
    }

    /// Records the newest rules version that a node supports. A node that announces no version is assumed to be running Brigade's first
    /// release.
    pub fn record_rules(&self, node: NodeId, says: Option<&str>) {
        let rules = says.and_then(|text| text.parse().ok()).map_or(Rules::FIRST, Rules);
        self.heard.send_if_modified(|heard| heard.insert(node, rules) != Some(rules));
    }

    /// Records the release that a node announces. A node that stops announcing one has been downgraded.
    pub fn record_release(&self, node: NodeId, announced: Option<&str>) {
        let mut releases = self.releases.lock();
        match announced.filter(|release| release.len() <= RELEASE_LENGTH_MAX) {
            Some(release) if releases.get(&node).is_some_and(|known| known == release) => {}
            Some(release) => drop(releases.insert(node, release.to_owned())),
            None => drop(releases.remove(&node)),
        }
    }

    pub fn find_release(&self, node: NodeId) -> Option<String> {
        self.releases.lock().get(&node).cloned()
    }

    /// Returns a receiver that tracks the newest rules version supported by each node.
    pub fn watch(&self) -> watch::Receiver<BTreeMap<NodeId, Rules>> {
        self.heard.subscribe()
    }
}
