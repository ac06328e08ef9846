//! Tests this node's links to the other nodes' APIs, and a route to the backend that has failed. The results go into its
//! diagnosis, from which `headline::defects` names the faulty node.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;

use brigade_host::task;
use brigade_kitchen::NodeId;
use brigade_net::probe::probe_api;
use brigade_net::tls::Dialer;
use brigade_replica::{Peer, RaftNode, Sideline};

use crate::leader::backend_sync::relay::Relay;

const CHECK_EVERY: Duration = Duration::from_secs(2);
/// It includes a TLS handshake.
const PROBE_LIMIT: Duration = Duration::from_secs(3);

/// Runs until this future is dropped.
pub(super) async fn run(node: RaftNode, dialer: Dialer, relay: Arc<Relay>) {
    let client = dialer.http().build().expect("the options of the HTTP client are valid");
    loop {
        task::pause(CHECK_EVERY).await;
        task::expect_wait(PROBE_LIMIT);
        let (apis, ()) = tokio::join!(list_unreached_apis(&node, &client, &dialer), relay.retest_route(PROBE_LIMIT));
        node.update_diagnosis(|diagnosis| diagnosis.unreached_apis = apis);
    }
}

/// The nodes don't need each other's API ports, but they are the only ones that can notice a closed one. No till needs a witness's API.
async fn list_unreached_apis(node: &RaftNode, client: &reqwest::Client, dialer: &Dialer) -> BTreeSet<NodeId> {
    let is_box = |id: NodeId| node.sideline_of(id) != Some(Sideline::Witness);
    let is_own_box = node.sideline() != Some(Sideline::Witness);
    let others = node.peers().into_iter().filter(|(id, _)| is_own_box && *id != node.node_id() && is_box(*id));
    let probe = |(id, at): (NodeId, Peer)| async move {
        (!probe_api(client, &dialer.url(&at.api), PROBE_LIMIT).await).then_some(id)
    };
    join_all(others.map(probe)).await.into_iter().flatten().collect()
}
