//! Reads the kitchen's state through its API, for example which node is in charge.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{TestKitchen, api};

impl TestKitchen {
    /// Returns the node that claims to be in charge. If several do, returns the one with the highest epoch.
    pub fn in_charge(&self) -> Option<u64> {
        let says = |node| {
            let cluster = self.runtime.block_on(self.api.get(node, "/v1/cluster?consistency=stale")).body;
            let tenure = &cluster["tenure"];
            Some((tenure["in_charge"].as_bool()?.then_some(tenure["epoch"].as_u64()?)?, node))
        };
        let awake = self.site.cluster.list_started().into_iter().filter(|n| !self.paused.contains(n));
        awake.filter_map(says).max().map(|(_, node)| node)
    }

    /// Waits until a node is in charge, and returns it.
    pub fn leader(&self) -> u64 {
        self.wait_for("a node is in charge", Self::in_charge)
    }

    /// Returns the nodes that are not in charge.
    pub fn followers(&self) -> Vec<u64> {
        let leader = self.leader();
        self.api.nodes().filter(|n| *n != leader).collect()
    }

    /// Sends a GET request to each replica in turn, and returns the first successful response.
    pub fn get(&self, path: &str) -> Option<Value> {
        self.runtime.block_on(self.api.get_any(path))
    }

    /// Sends a GET request to one replica.
    pub fn get_from(&self, node: u64, path: &str) -> api::Reply {
        self.runtime.block_on(self.api.get(node, path))
    }

    /// Sends a PUT or POST request to a replica.
    pub fn send(&self, method: reqwest::Method, node: u64, path: &str, body: &Value) -> api::Reply {
        self.runtime.block_on(self.api.send(method, node, path, body))
    }

    /// Returns the state of each device.
    pub fn device_states(&self) -> BTreeMap<String, String> {
        let answer = self.get("/v1/devices").unwrap_or_default();
        let state = |d: &Value| Some((d["id"].as_str()?.to_owned(), d["state"].as_str()?.to_owned()));
        answer["items"].as_array().into_iter().flatten().filter_map(state).collect()
    }
}
