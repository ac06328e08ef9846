//! The brokers and the backend that the replicated state adds to a node's configuration. When they change, the node opens new connections.

use std::time::Duration;

use brigade_kitchen::enrolment::{BackendLink, Member};
use brigade_net::address::{parse_movable, replace_host};
use brigade_replica::RaftNode;

use crate::config::BackendConfig;
use crate::leader::Options;

const CHECK_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::leader) struct Endpoints {
    brokers: Vec<String>,
    backend: Option<BackendLink>,
}

impl Endpoints {
    pub(crate) fn of(node: &RaftNode) -> Self {
        Self {
            brokers: list_brokers(node),
            backend: node.with_kitchen(|kitchen| kitchen.enrolment().backend().cloned()),
        }
    }

    /// Adds these endpoints to the configured options. A configured backend takes precedence.
    pub(crate) fn extend(&self, configured: &Options) -> Options {
        let mut options = configured.clone();
        for url in &self.brokers {
            if !options.brokers.contains(url) {
                options.brokers.push(url.clone());
            }
        }
        options.backend = options.backend.or_else(|| self.backend.as_ref().map(BackendConfig::options_for));
        options
    }

    pub(crate) async fn wait_for_change(self, node: &RaftNode) {
        while Self::of(node) == self {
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
