//! Runs one failover trial: waits until the kitchen is healthy, injects a fault, waits for an instruction, and repairs the fault.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::time::{sleep, timeout};

use super::super::evidence::{describe_replica, keep_logs};
use super::super::http1::Connection;
use super::super::listener::MessageContent;
use super::dinner::{BusyKitchen, is_query};
use super::{Fault, PATIENCE};

/// Maximum time for the kitchen to recover.
const RECOVERY_MAX: Duration = Duration::from_secs(60);
/// Maximum lag at which a replica is considered caught up, in log entries.
const LAG: u64 = 20;
/// Timeout for each step of the health check.
const CHECK_STEP_MAX: Duration = Duration::from_millis(500);
/// Maximum random delay before a fault is injected, in milliseconds. The delay ensures that faults can occur at any point between two
/// heartbeats.
const FAULT_DELAY_MS_MAX: u64 = 200;

impl BusyKitchen {
    /// Injects a fault. Returns the time until the next instruction, or None if there was none.
    pub(super) async fn trial(&mut self, fault: Fault) -> Result<Option<Duration>> {
        self.wait_until_healthy().await?;
        sleep(Duration::from_millis(rand::random_range(0..FAULT_DELAY_MS_MAX))).await;
        while let Some(received) = self.broker_listener.try_next() {
            self.note(&received);
        }
        match fault {
            Fault::Killed => self.kill_leader().await,
            Fault::Frozen => self.freeze_leader().await,
            Fault::HandedOver => self.hand_over().await,
            Fault::Broker => self.kill_broker().await,
            Fault::Machine => self.kill_machine().await,
        }
    }

    async fn kill_leader(&mut self) -> Result<Option<Duration>> {
        let leader = self.open.leader().await?;
        let at = Instant::now();
        self.kill_replica(leader)?;
        let took = self.wait_for_next_tenure(at).await;
        self.open.processes.restart(leader)?;
        Ok(took)
    }

    fn kill_replica(&mut self, node: u64) -> Result<()> {
        if !self.open.processes.kill(node)? {
            bail!("can't kill node {node}: it is not running");
        }
        Ok(())
    }

    async fn kill_machine(&mut self) -> Result<Option<Duration>> {
        let (leader, broker) = (self.open.leader().await?, self.busiest_broker()?);
        let at = Instant::now();
        self.kill_replica(leader)?;
        self.open.brokers[broker].kill()?;
        let took = self.wait_for_next_tenure(at).await;
        self.open.processes.restart(leader)?;
        self.open.brokers[broker].restart().await?;
        Ok(took)
    }

    /// Returns the broker with the most devices.
    fn busiest_broker(&self) -> Result<usize> {
        let devices = |broker: &usize| self.at_broker.values().filter(|at| *at == broker).count();
        (0..self.open.brokers.len()).max_by_key(devices).context("the kitchen has no broker")
    }

    async fn freeze_leader(&mut self) -> Result<Option<Duration>> {
        let leader = self.open.leader().await?;
        let pid = self.open.processes.pid(leader).and_then(|pid| Pid::from_raw(pid as i32));
        let pid = pid.context("the leader is not running")?;
        let at = Instant::now();
        kill_process(pid, Signal::STOP)?;
        let took = self.wait_for_next_tenure(at).await;
        kill_process(pid, Signal::CONT)?;
        Ok(took)
    }

    async fn hand_over(&mut self) -> Result<Option<Duration>> {
        let mut api = Connection::open(self.open.leader_address().await?).await?;
        let at = Instant::now();
        let asked = tokio::spawn(async move { api.send("POST", "/v1/cluster/transfer", "{}").await });
        let took = self.wait_for_next_tenure(at).await;
        let response = timeout(PATIENCE, asked)
            .await
            .context("the leader did not respond to the request to transfer leadership")???;
        if !response.is_success() {
            bail!("the leader did not transfer leadership: {}", String::from_utf8_lossy(&response.body));
        }
        Ok(took)
    }

    /// Kills the broker with the most devices, and waits until one of these devices receives an instruction through another broker.
    async fn kill_broker(&mut self) -> Result<Option<Duration>> {
        let lost = self.busiest_broker()?;
        let at = Instant::now();
        self.open.brokers[lost].kill()?;
        let mut took = None;
        let mut reconnected = BTreeSet::new();
        while took.is_none()
            && let Some(received) = self.broker_listener.next(at + PATIENCE).await
        {
            let was_on_lost_broker = self.at_broker.get(&received.device) == Some(&lost);
            self.note(&received);
            match &received.content {
                MessageContent::State(_) | MessageContent::Heartbeat
                    if was_on_lost_broker && received.broker != lost && received.at >= at =>
                {
                    reconnected.insert(received.device);
                }
                MessageContent::Instruction(cmd) if reconnected.contains(&received.device) && !is_query(&cmd.op) => {
                    took = Some(received.at - at);
                }
                MessageContent::State(_) | MessageContent::Heartbeat | MessageContent::Instruction(_) => {}
            }
        }
        if took.is_none() {
            self.explain_silence(&format!("{} devices have moved to another broker", reconnected.len())).await;
        }
        self.open.brokers[lost].restart().await?;
        Ok(took)
    }

    async fn wait_for_next_tenure(&mut self, at: Instant) -> Option<Duration> {
        let (mut old, mut queries) = (0, 0);
        while let Some(received) = self.broker_listener.next(at + PATIENCE).await {
            if self.note(&received) {
                self.epochs_caused += 1;
                return Some(received.at.saturating_duration_since(at));
            }
            if let MessageContent::Instruction(cmd) = &received.content {
                *if cmd.epoch.0 > self.epoch { &mut queries } else { &mut old } += 1;
            }
        }
        // Old instructions mean that the fault missed the leader. Queries alone mean that the new leader had no work.
        self.explain_silence(&format!("{old} messages with the old epoch, {queries} queries with a new one")).await;
        None
    }

    async fn explain_silence(&self, seen: &str) {
        let mut views = Vec::new();
        for node in self.open.site.nodes() {
            views.push(describe_replica(self.read_cluster(node)).await);
        }
        let kept =
            keep_logs(self.open.site.dir()).map_or_else(|error| error.to_string(), |dir| dir.display().to_string());
        crate::print_timestamped(&format!("No instruction: {seen}; {}. Logs: {kept}", views.join("; ")));
    }

    /// Waits until all replicas are responding, agree on the leader and have caught up. Also waits until a device receives a new
    /// instruction.
    async fn wait_until_healthy(&mut self) -> Result<()> {
        let limit = Instant::now() + RECOVERY_MAX;
        while Instant::now() < limit {
            self.open.processes.check()?;
            // An item gets stuck if its pizza burns repeatedly. Retry such items, or every open order would eventually be blocked by a
            // stuck item.
            self.open.client.retry_items_that_fail().await;
            let is_healthy = self.is_healthy().await;
            let instructed = self.is_any_device_instructed().await;
            if is_healthy && instructed {
                return Ok(());
            }
        }
        bail!("the kitchen did not recover within {} s", RECOVERY_MAX.as_secs())
    }

    async fn is_healthy(&self) -> bool {
        let mut views = Vec::new();
        for node in self.open.site.nodes() {
            match timeout(CHECK_STEP_MAX, self.cluster_view(node)).await {
                Ok(Ok(cluster_view)) => views.push(cluster_view),
                Ok(Err(_)) | Err(_) => return false,
            }
        }
        let most = views.iter().map(|(_, applied)| *applied).max().unwrap_or(0);
        views.iter().all(|(leader, applied)| leader.is_some() && *leader == views[0].0 && applied + LAG >= most)
    }

    /// Returns the leader and the applied index, as reported by one replica.
    async fn cluster_view(&self, node: u64) -> Result<(Option<u64>, u64)> {
        let view = self.read_cluster(node).await?;
        Ok((view["leader"].as_u64(), view.pointer("/log/applied").and_then(Value::as_u64).unwrap_or(0)))
    }

    async fn read_cluster(&self, node: u64) -> Result<Value> {
        let mut api = Connection::open(self.open.address(node)?).await?;
        Ok(serde_json::from_slice(&api.send("GET", "/v1/cluster?consistency=stale", "").await?.body)?)
    }

    /// Returns true if a device receives an instruction within half a second.
    async fn is_any_device_instructed(&mut self) -> bool {
        let from = Instant::now();
        while let Some(received) = self.broker_listener.next(from + CHECK_STEP_MAX).await {
            self.note(&received);
            let is_now = received.at >= from;
            if matches!(&received.content, MessageContent::Instruction(cmd) if is_now && !is_query(&cmd.op)) {
                return true;
            }
        }
        false
    }
}
