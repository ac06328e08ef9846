//! The settings that all nodes of a kitchen need.
//!
//! The kitchen stores some of them, such as `bake_ms_max`, and every node follows those. The others stay in the nodes' files. They are
//! only noted here, so that a new or a restored node can start with them.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::NodeId;
use crate::message::Detail;

/// The stored settings are kept as those of a node that can't exist, so that the previous release can carry them.
pub const STORE: NodeId = NodeId::MAX - 1;
/// The same for the stored settings of a restored backup, until the new nodes' files have been compared.
pub(super) const RESTORED: NodeId = NodeId::MAX - 2;
/// The stored value of a key that has its default.
pub const UNSET: &str = "null";
/// The stored value of a key that still waits for its first value.
pub const OPEN: &str = "";
/// The section with the connection to the backend.
pub const BACKEND: &str = "backend";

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

/// New values for stored settings.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsChange {
    pub source: Source,
    pub values: NodeSettings,
}

/// The origin of a `SettingsChange`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// The nodes' files, which never replace a value.
    Files,
    Admin,
    /// A connection to the backend has been made with a code, has moved, or has ended.
    Connection,
}

/// Omits the values, because one of them is a token.
impl fmt::Debug for SettingsChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SettingsChange({:?} {:?})", self.source, self.values.keys())
    }
}

impl SettingsChange {
    /// Returns the action, object and detail for the audit log. The detail has no file's content, because that may be a secret.
    pub(super) fn describe(&self) -> Option<(&'static str, &'static str, Option<Detail>)> {
        let show = |(key, value): (&String, &String)| {
            let is_file = key.ends_with("_file") || key.ends_with(".ca");
            (key.clone(), if is_file && value != UNSET { "(hidden)".to_owned() } else { value.clone() })
        };
        let urls = self.values.get("backend.urls").and_then(|urls| serde_json::from_str(urls).ok());
        match (self.source, urls) {
            (Source::Files, _) => None,
            (Source::Admin, _) => {
                let values = self.values.iter().map(show).collect();
                Some(("change_configuration", "cluster/configuration", Some(Detail::Configuration { values })))
            }
            (Source::Connection, Some(urls)) => Some(("connect_backend", BACKEND, Some(Detail::Backend { urls }))),
            (Source::Connection, None) => Some(("disconnect_backend", BACKEND, None)),
        }
    }
}

/// Returns the name under which a key is decided. The keys of the backend are decided together, because they only work together.
pub fn find_unit(key: &str) -> &str {
    key.split_once('.').map(|(section, _)| section).filter(|section| *section == BACKEND).unwrap_or(key)
}

impl SharedSettings {
    /// Returns true if the change has given the backend a value, or has removed it.
    pub(super) fn store(&mut self, change: &SettingsChange) -> bool {
        let stored = self.nodes.entry(STORE).or_default();
        let mut decides_backend = false;
        for (key, value) in &change.values {
            if change.source != Source::Files || stored.get(key).is_none_or(|old| old == OPEN) {
                stored.insert(key.clone(), value.clone());
                decides_backend |= find_unit(key) == BACKEND && value != OPEN;
            }
        }
        if let Some(restored) = self.nodes.get_mut(&RESTORED) {
            restored.retain(|key, _| !change.values.contains_key(key));
        }
        decides_backend
    }

    /// Lets the files of a restored kitchen give first values again, because its backend may have a new token or a new CA.
    pub(super) fn reopen(&mut self) {
        if let Some(stored) = self.nodes.remove(&STORE) {
            self.nodes.entry(RESTORED).or_default().extend(stored);
        }
    }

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
