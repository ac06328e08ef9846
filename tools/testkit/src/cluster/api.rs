//! Calls the APIs of a cluster's nodes, and waits for readiness and for a leader.

use serde_json::{Value, json};

use super::{Answer, Cluster};
use crate::patience::wait_for;

impl Cluster {
    pub fn url(&self, id: u64, path: &str) -> String {
        format!("{}://{}{path}", self.scheme, self.nodes[&id].addresses.api)
    }

    pub fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.client.runtime.block_on(future)
    }

    pub fn get(&self, id: u64, path: &str) -> Answer {
        self.client.send(self.client.http.get(self.url(id, path)))
    }

    pub fn put(&self, id: u64, path: &str, body: Value) -> Answer {
        self.client.send(self.client.http.put(self.url(id, path)).json(&body))
    }

    pub fn post(&self, id: u64, path: &str, body: Value) -> Answer {
        self.client.send(self.client.http.post(self.url(id, path)).json(&body))
    }

    /// Waits until the given nodes are ready and their menu is loaded. Panics if one of them exits.
    pub fn wait_until_ready(&mut self, ids: &[u64]) {
        for id in ids {
            wait_for(&format!("node {id} to be ready"), || {
                let code = self.node(*id).exit_code();
                assert!(code.is_none(), "node {id} exited with {code:?}:\n{}", self.nodes[id].log_end());
                (self.get(*id, "/readyz").status == 200).then_some(())
            });
            wait_for("the menu", || self.get(*id, "/v1/recipes").body["items"].get(0).map(|_| ()));
        }
    }

    /// Waits until a node reports that it is in charge, and returns the node's ID.
    pub fn leader(&self) -> u64 {
        let is_in_charge = |id: &u64| self.get(*id, "/v1/cluster").body["tenure"]["in_charge"] == true;
        wait_for("a node to take charge", || self.list_started().into_iter().find(is_in_charge))
    }

    /// Returns a running node that is not in charge.
    pub fn follower(&self) -> u64 {
        let leader = self.leader();
        self.list_started().into_iter().find(|id| *id != leader).expect("another node is running")
    }

    /// Orders one margherita from the node `at`. Retries until the order is accepted.
    pub fn order(&self, at: u64, id: &str) {
        wait_for(&format!("order {id} to be accepted"), || {
            let answer = self.put(at, &format!("/v1/orders/{id}"), json!({ "items": ["margherita"] }));
            matches!(answer.status, 200 | 201).then_some(())
        });
    }
}
