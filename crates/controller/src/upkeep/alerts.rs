//! Tests the receivers of alerts from every node that may lead, and records the attempts to send alerts.

use std::time::Duration;

use brigade_kitchen::webhooks::{AlertAttempt, WebhookChange, WebhookRow};
use brigade_kitchen::{Command, NodeId};
use brigade_replica::RaftNode;
use brigade_web::webhook::Sender;
use brigade_web::webhook::alerts::{Alert, Attempt, Receiver, TEST_TIMEOUT, describe_failures, list_failures};

use super::{TEST_PATH, Upkeep};

/// The longest wait for the log, which a node without a majority would otherwise spend many seconds on.
const MARGIN: Duration = Duration::from_secs(1);

/// Returns the webhooks for alerts and heartbeats.
pub(crate) fn list_rows(node: &RaftNode) -> Vec<WebhookRow> {
    node.with_kitchen(|kitchen| {
        kitchen.webhooks().values().filter(|row| row.webhook.is_for_alerts()).cloned().collect()
    })
}

pub(crate) fn to_receiver(row: &WebhookRow) -> Receiver {
    (row.webhook.clone(), row.endpoint.clone())
}

/// Returns true once the attempt is stored. `is_last` is true if a failure is not retried.
pub(crate) async fn record_attempt(node: &RaftNode, attempt: &Attempt, is_last: bool) -> bool {
    let Attempt { receiver: (webhook, endpoint), notice, result, retry, .. } = attempt.clone();
    let attempt =
        AlertAttempt { id: webhook.id, url: webhook.url, headers: endpoint.headers, notice, result, retry, is_last };
    let command = Command::ChangeWebhook(WebhookChange::RecordAlert(Box::new(attempt)));
    tokio::time::timeout(MARGIN, node.propose(command, None)).await.is_ok_and(|proposed| proposed.is_ok())
}

/// Sends a test message from this node. Returns a sentence about the receivers that did not take it.
pub(crate) async fn test_here(node: &RaftNode, sender: &Sender) -> Result<(), String> {
    // A webhook that has just been added may not have reached this node. Without a majority, its present ones are tested.
    let _ = tokio::time::timeout(MARGIN, node.read_barrier()).await;
    let alert = Alert::test_from(&node.options().cluster, &format!("node {}", node.node_id()));
    let attempts = alert.try_once(sender, list_rows(node).iter().map(to_receiver).collect()).await;
    if node.is_leading() {
        futures::future::join_all(attempts.iter().map(|attempt| record_attempt(node, attempt, true))).await;
    }
    describe_failures(&list_failures(&attempts)).map_or(Ok(()), Err)
}

impl Upkeep {
    /// Returns a sentence for each node from which a test did not arrive.
    pub(crate) async fn test_alerts(&self) -> Vec<String> {
        let may_lead = |node: NodeId| !self.is_witness(node);
        let own = async {
            let node = self.node.node_id();
            if may_lead(node) { Some((node, Some(test_here(&self.node, &self.sender).await))) } else { None }
        };
        let others = self.ask_others("POST", TEST_PATH, String::new(), TEST_TIMEOUT + 3 * MARGIN, may_lead);
        let (own, mut results) = tokio::join!(own, others);
        results.extend(own);
        results.sort();
        let describe = |(node, result): (NodeId, Option<Result<(), String>>)| match result {
            Some(result) => result.err().map(|why| format!("on node {node}, {why}")),
            None => Some(format!("node {node} was not tested, because it does not respond or runs an earlier release")),
        };
        results.into_iter().filter_map(describe).collect()
    }
}
