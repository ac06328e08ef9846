//! The settings that all nodes of a kitchen need, such as `webhooks.allow`.
//!
//! They come from the nodes' files, and outlive any node, so that a new or a restored one can start with them. No API changes them, and no
//! running node takes them over, because one of them is a shell command.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::NodeId;

/// The settings that differ from their defaults: JSON values by dotted key. The state machine does not interpret them.
pub type NodeSettings = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SharedSettings {
    /// The settings that a new node gets.
    pub kitchen: NodeSettings,
    /// The settings that each node has last reported.
    pub nodes: BTreeMap<NodeId, NodeSettings>,
}

impl SharedSettings {
    /// Follows the edits of a node's file. A key stays while any node has it, and a node that never had it can't remove it.
    pub(super) fn note(&mut self, node: NodeId, new: &NodeSettings) {
        let old = self.nodes.insert(node, new.clone()).unwrap_or_default();
        let changed = new.iter().filter(|(key, value)| old.get(*key) != Some(value));
        self.kitchen.extend(changed.map(|(key, value)| (key.clone(), value.clone())));
        for key in old.keys().filter(|key| !new.contains_key(*key)) {
            match self.nodes.values().find_map(|other| other.get(key)) {
                Some(value) => self.kitchen.insert(key.clone(), value.clone()),
                None => self.kitchen.remove(key),
            };
        }
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        self.nodes.remove(&node);
    }
}
