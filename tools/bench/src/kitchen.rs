//! A running kitchen for one measurement. Its three replicas and its brokers are separate processes.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use tempfile::TempDir;
use tokio_util::sync::CancellationToken;

use super::broker::Broker;
use brigade::cli::local::{Client, Plan, Processes, Record, Site, wait_until_open};
use brigade_kitchen::Settings;

/// A running kitchen. Dropping it kills its processes; `stop` shuts them down cleanly.
pub(super) struct RunningKitchen {
    pub(super) site: Site,
    pub(super) processes: Processes,
    pub(super) client: Client,
    /// Brokers in separate processes. Their files are in `_dir`.
    pub(super) brokers: Vec<Broker>,
    _dir: TempDir,
}

impl RunningKitchen {
    /// Starts a kitchen for measuring order intake. It never refuses an order for lack of capacity.
    ///
    /// The kitchen runs at four times real-time speed. At normal speed, a few seconds of load could create a backlog that exceeds the
    /// largest allowed `admit_late_ms`.
    pub(super) async fn start_without_admission(stop: &CancellationToken) -> Result<Self> {
        let settings = Settings { open_pizzas_max: 1_000_000, admit_late_ms: 2_592_000_000, ..Settings::default() };
        Self::start_with(Plan { speed: 4, settings, ..Plan::default() }, 1, stop).await
    }

    /// Starts `brokers` brokers, and a kitchen configured by `plan`.
    pub(super) async fn start_with(plan: Plan, brokers: usize, stop: &CancellationToken) -> Result<Self> {
        let dir = tempfile::Builder::new().prefix("brigade-brokers-").tempdir()?;
        let mut running = Vec::new();
        for _ in 0..brokers {
            running.push(Broker::start(dir.path()).await?);
        }
        let brokers = running.iter().map(Broker::url).collect();
        let mut open = Self::start_on(Plan { brokers, ..plan }, stop).await?;
        (open.brokers, open._dir) = (running, dir);
        Ok(open)
    }

    /// Starts a kitchen configured by `plan`, without starting any brokers.
    pub(super) async fn start_on(plan: Plan, stop: &CancellationToken) -> Result<Self> {
        let site = Site::prepare_files(&plan)?;
        let mut processes = Processes::start(&site)?;
        let client = site.client();
        wait_until_open(&client, &site, &mut processes, stop).await?;
        Ok(Self { site, processes, client, brokers: Vec::new(), _dir: tempfile::tempdir()? })
    }

    /// Returns the leader's node ID.
    pub(super) async fn leader(&self) -> Result<u64> {
        self.client.leader().await.context("the kitchen has no leader")
    }

    /// Returns the API address of a node.
    pub(super) fn address(&self, node: u64) -> Result<SocketAddr> {
        let api = self.site.api(node).context("the node does not belong to this kitchen")?;
        Ok(api.trim_start_matches("http://").parse()?)
    }

    /// Returns the leader's API address, to which clients send their orders.
    pub(super) async fn leader_address(&self) -> Result<SocketAddr> {
        self.address(self.leader().await?)
    }

    /// Returns the node ID of a follower.
    pub(super) async fn follower(&self) -> Result<u64> {
        let leader = self.leader().await?;
        self.site.nodes().find(|node| *node != leader).context("the kitchen has no follower")
    }

    /// Returns the PIDs of the replicas, with `node` first.
    pub(super) fn pids_from(&self, node: u64) -> Vec<u32> {
        let mut nodes: Vec<u64> = self.site.nodes().collect();
        nodes.sort_by_key(|other| *other != node);
        nodes.into_iter().filter_map(|node| self.processes.pid(node)).collect()
    }

    /// Returns the physical events that the devices have recorded.
    pub(super) fn record(&self) -> Result<Record> {
        Record::read(&self.site.record())
    }

    /// Stops all processes, and waits until they have exited.
    pub(super) async fn stop(mut self) {
        self.processes.stop().await;
    }
}
