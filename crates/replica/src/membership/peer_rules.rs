//! Tracks the newest rules version that each replica supports. Replicas include this version in every request and response.
//!
//! These versions are kept only in memory, because they depend on the releases that the replicas are currently running. `leader::rules`
//! decides when the kitchen switches to a newer rules version.

use std::collections::BTreeMap;

use tokio::sync::watch;

use brigade_kitchen::{NodeId, Rules};

/// The newest rules versions that this replica and its peers support.
pub(crate) struct PeerRules {
    own: Rules,
    heard: watch::Sender<BTreeMap<NodeId, Rules>>,
}

impl PeerRules {
    /// Creates the table for a node that supports rules versions up to `own`.
    pub fn new(node: NodeId, own: Rules) -> Self {
        Self { own, heard: watch::Sender::new(BTreeMap::from([(node, own)])) }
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

    /// Returns a receiver that tracks the newest rules version supported by each node.
    pub fn watch(&self) -> watch::Receiver<BTreeMap<NodeId, Rules>> {
        self.heard.subscribe()
    }
}
