//! An open demo kitchen, shared by the demo and its control API. It kills replicas and robots on request, and brings them back.

use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::robots::Robots;
use super::tally::Tally;
use super::{Args, control, say};
use crate::cli::local::{Client, Processes, Record, Site};
use crate::clock::boottime_ms;

/// Interval between checks for replicas and robots that must be brought back.
const TICK: Duration = Duration::from_millis(100);

/// Time limit for listing the orders for the live counts. It is short, so that the counts keep updating during a failover.
const LIST_TIMEOUT: Duration = Duration::from_secs(2);

pub struct Kitchen {
    pub client: Client,
    pub speed: u64,
    /// IDs of the orders that the demo placed directly in this kitchen.
    pub accepted: OnceLock<Vec<String>>,
    /// Time of each kill of a leader, in milliseconds since boot.
    pub kills: Mutex<Vec<u64>>,
    /// Lock this field last, and only briefly.
    pub processes: Mutex<Processes>,
    pub robots: Mutex<Robots>,
    live: Mutex<Live>,
    record: PathBuf,
    /// Whether replicas are also restarted if another program killed them.
    restarts_all: bool,
    stop: CancellationToken,
    tasks: TaskTracker,
}

/// The part of the record that has been read, and the latest counts.
#[derive(Default)]
struct Live {
    record: Record,
    offset: u64,
    tally: Tally,
}

impl Kitchen {
    /// Takes over the processes of an open kitchen, and serves its control API until `close` is called or `stop` is cancelled.
    pub fn supervise(args: &Args, site: &Site, processes: Processes, stop: &CancellationToken) -> Result<Arc<Self>> {
        let kitchen = Arc::new(Self {
            client: site.client(),
            speed: args.speed,
            accepted: OnceLock::new(),
            kills: Mutex::default(),
            processes: Mutex::new(processes),
            robots: Mutex::new(Robots::of(&site.devices()?)),
            live: Mutex::default(),
            record: site.record(),
            restarts_all: !args.no_restart,
            stop: stop.child_token(),
            tasks: TaskTracker::new(),
        });
        kitchen.spawn(control::serve(kitchen.clone(), site, kitchen.stop.clone())?);
        kitchen.spawn(kitchen.clone().keep_replicas_running());
        kitchen.spawn(kitchen.clone().keep_robots_running());
        Ok(kitchen)
    }

    fn spawn(&self, task: impl Future<Output: Send> + Send + 'static) {
        self.tasks.spawn(self.stop.clone().run_until_cancelled_owned(async { drop(task.await) }));
    }

    async fn keep_replicas_running(self: Arc<Self>) {
        let mut reported = String::new();
        loop {
            if let Err(error) = self.restart_replicas(&mut *self.processes.lock().await)
                && error.to_string() != reported
            {
                reported = error.to_string();
                say(&format!("Failed to restart a replica: {error:#}"));
            }
            sleep(TICK).await;
        }
    }

    async fn keep_robots_running(self: Arc<Self>) {
        loop {
            self.robots.lock().await.recover(&self).await;
            sleep(TICK).await;
        }
    }

    fn restart_replicas(&self, processes: &mut Processes) -> Result<()> {
        // A replica exits with code 0 after SIGTERM.
        processes.mark_dead(|status| self.restarts_all && (status.signal().is_some() || status.success()))?;
        processes.restart_dead()
    }

    /// Returns an error if a process has exited and will not be restarted.
    pub async fn check(&self) -> Result<()> {
        let mut processes = self.processes.lock().await;
        self.restart_replicas(&mut processes)?;
        processes.check()
    }

    /// Kills the leader, and returns its node ID. Returns None if there is no leader or if a replica is down. With `needs_all_ready`, a
    /// replica counts as down until it has rejoined the others.
    pub async fn kill_leader(&self, needs_all_ready: bool) -> Result<Option<u64>> {
        let mut kills = self.kills.lock().await;
        if needs_all_ready && !self.client.are_all_ready().await {
            return Ok(None);
        }
        let Some(leader) = self.client.leader().await else { return Ok(None) };
        let is_killed = self.processes.lock().await.kill(leader)?;
        kills.extend(is_killed.then(boottime_ms));
        Ok(is_killed.then_some(leader))
    }

    /// Returns the current counts. While the kitchen does not respond, only the number of burnt pizzas is updated.
    pub async fn count_live(&self) -> Result<Tally> {
        // Read this first, so that the list contains every order that had been accepted.
        let accepted = self.accepted.get().map_or(&[][..], Vec::as_slice);
        let orders = timeout(LIST_TIMEOUT, self.client.list_orders("all")).await.ok().flatten();
        let Live { record, offset, tally } = &mut *self.live.lock().await;
        *offset = record.read_more(&self.record, *offset).context("can't read the devices' record")?;
        match orders {
            Some(orders) => *tally = Tally::count(&orders, record, accepted),
            None => tally.burnt = record.burnt(),
        }
        Ok(tally.clone())
    }

    /// Stops all processes gracefully.
    pub async fn close(&self) {
        self.stop.cancel();
        self.tasks.close();
        self.tasks.wait().await;
        self.processes.lock().await.stop().await;
    }
}
