//! The brokers and the backend that the replicated state adds to a node's configuration. When they change, the node opens new connections.

use std::time::Duration;

use brigade_kitchen::Kitchen;
use brigade_kitchen::enrolment::BackendLink;
use brigade_replica::RaftNode;

use super::Options;
use crate::config::BackendConfig;

const CHECK_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoints {
    brokers: Vec<String>,
    backend: Option<BackendLink>,
}

impl Endpoints {
    pub fn of(kitchen: &Kitchen) -> Self {
        let members = kitchen.enrolment().members().filter(|member| !member.is_pending);
        let brokers = members.filter_map(|member| member.new.broker.clone()).collect();
        Self { brokers, backend: kitchen.enrolment().backend().cloned() }
    }

    /// Adds these endpoints to the configured options. A configured backend takes precedence.
    pub fn extend(&self, configured: &Options) -> Options {
        let mut options = configured.clone();
        for url in &self.brokers {
            if !options.brokers.contains(url) {
                options.brokers.push(url.clone());
            }
        }
        options.backend = options.backend.or_else(|| self.backend.as_ref().map(BackendConfig::options_for));
        options
    }

    pub async fn wait_for_change(self, node: &RaftNode) {
        while node.with_kitchen(Self::of) == self {
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}
