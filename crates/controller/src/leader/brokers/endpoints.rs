//! The brokers and the stored settings that the replicated state adds to a node's configuration. When they change, the node opens new
//! connections.

use std::time::Duration;

use brigade_kitchen::enrolment::Member;
use brigade_net::address::{parse_movable, replace_host};
use brigade_replica::RaftNode;

use crate::config::BackendConfig;
use crate::config::stored::Recorded;
use crate::leader::Options;

const CHECK_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::leader) struct Endpoints {
    brokers: Vec<String>,
    settings: Recorded,
}

impl Endpoints {
    pub(crate) fn of(node: &RaftNode) -> Self {
        Self { brokers: list_brokers(node), settings: node.with_kitchen(Recorded::read) }
    }

    /// Adds these brokers to the configured options, and replaces the file's values with the kitchen's.
    pub(crate) fn extend(&self, configured: &Options) -> Options {
        let mut options = configured.clone();
        for url in &self.brokers {
            if !options.brokers.contains(url) {
                options.brokers.push(url.clone());
            }
        }
        let stored = configured.in_force.resolve(&self.settings);
        options.backend = stored.backend.as_ref().map(BackendConfig::options);
        options.bake_ms_max = stored.bake_ms_max;
        options.site = stored.site;
        options
    }

    /// Waits until `extend` would return other options. Storing a value that is already in force does not end a tenure.
    pub(crate) async fn wait_for_change(mut self, node: &RaftNode, options: &Options) {
        let list_effects = |endpoints: &Self| {
            let stored = options.in_force.resolve(&endpoints.settings);
            (endpoints.brokers.clone(), stored.backend, stored.bake_ms_max, stored.site)
        };
        loop {
            let present = Self::of(node);
            if present != self && list_effects(&present) != list_effects(&self) {
                return;
            }
            self = present;
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

/// Returns the URLs of the brokers that run on the kitchen's nodes. A broker has the address at which its node is now.
pub(crate) fn list_brokers(node: &RaftNode) -> Vec<String> {
    let mut peers = node.peers();
    peers.extend(node.options().peers.get_key_value(&node.node_id()).map(|(id, own)| (*id, own.clone())));
    let locate = |member: &Member| {
        let (url, now) = (member.new.broker.as_ref()?, peers.get(&member.node).and_then(|at| parse_movable(&at.peer)));
        let is_beside = parse_movable(url).map(|at| at.ip()) == parse_movable(&member.new.peer).map(|at| at.ip());
        Some(now.filter(|_| is_beside).map_or_else(|| url.clone(), |now| replace_host(url, now.ip())))
    };
    node.with_kitchen(|kitchen| {
        kitchen.enrolment().members().filter(|member| !member.is_pending).filter_map(locate).collect()
    })
}
