//! Sends the kitchen's webhooks while this replica is the leader. The queue is replicated, so the next leader picks up where this one left
//! off.

use std::sync::Arc;

use anyhow::Result;
use tokio_util::sync::CancellationToken;

use brigade_kitchen::Command;
use brigade_kitchen::webhooks::{Endpoint, Retry, SendResult, Webhook, WebhookChange, render_delivery};
use brigade_replica::RaftNode;
use brigade_web::webhook::{IN_FLIGHT_MAX, Job, Queue, Sender, dispatch};

/// Runs until `stop` is cancelled.
pub(crate) async fn run(node: RaftNode, sender: Arc<Sender>, stop: CancellationToken) {
    stop.run_until_cancelled(dispatch(ReplicatedQueue(node), sender)).await;
}

#[derive(Clone)]
struct ReplicatedQueue(RaftNode);

impl ReplicatedQueue {
    fn may_send(&self) -> bool {
        self.0.is_leading() && self.0.sideline().is_none()
    }

    /// Returns the deliveries that are due for one webhook. No log entries can be applied while the kitchen is locked, so the lock is taken
    /// separately for each webhook and held only briefly.
    fn list_jobs(&self, webhook: &Webhook) -> Vec<Job> {
        let now = self.0.now();
        self.0.with_kitchen(|kitchen| {
            let due = kitchen.webhooks().list_due_deliveries(&webhook.id, now).take(IN_FLIGHT_MAX);
            due.map(|delivery| Job { webhook: webhook.clone(), delivery: render_delivery(delivery) }).collect()
        })
    }
}

impl Queue for ReplicatedQueue {
    type Error = anyhow::Error;

    async fn list_due(&self) -> Result<Vec<Job>> {
        let webhooks: Vec<Webhook> =
            self.0.with_kitchen(|k| k.webhooks().values().map(|row| row.webhook.clone()).collect());
        Ok(webhooks.iter().filter(|_| self.may_send()).flat_map(|webhook| self.list_jobs(webhook)).collect())
    }

    /// Checks that the job should still be sent. The read barrier prevents a partitioned former leader from resending old messages.
    async fn claim_job(&self, Job { webhook, delivery }: &Job) -> Result<bool> {
        self.0.read_barrier().await?;
        let is_current = self.0.with_kitchen(|kitchen| {
            kitchen.webhooks().find(&webhook.id).is_ok_and(|row| row.webhook == *webhook)
                && kitchen.webhooks().find_delivery(&webhook.id, delivery.number).map(render_delivery).as_ref()
                    == Some(delivery)
        });
        Ok(is_current && self.may_send())
    }

    async fn find_endpoint(&self, Job { webhook, .. }: &Job) -> Result<Option<Endpoint>> {
        let row = self.0.with_kitchen(|kitchen| kitchen.webhooks().find(&webhook.id).ok().cloned());
        Ok(row.filter(|row| row.webhook == *webhook).map(|row| row.endpoint))
    }

    async fn record_failure(&self, job: &Job, result: SendResult, retry: Retry) -> Result<()> {
        if self.find_endpoint(job).await?.is_none() {
            return self.record_result(job, result).await;
        }
        let (id, number, attempts) = (job.webhook.id.clone(), job.delivery.number, job.delivery.attempts);
        self.0
            .propose(Command::ChangeWebhook(WebhookChange::RecordFailure { id, number, attempts, result, retry }), None)
            .await?;
        Ok(())
    }

    async fn record_result(&self, Job { webhook, delivery }: &Job, result: SendResult) -> Result<()> {
        let (id, number, attempts) = (webhook.id.clone(), delivery.number, delivery.attempts);
        self.0
            .propose(Command::ChangeWebhook(WebhookChange::RecordAttempt { id, number, attempts, result }), None)
            .await?;
        Ok(())
    }
}
