//! A running demo kitchen, shared by the demo and its control API. It kills replicas and robots on request, and later restarts them.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use brigade_host::clock::boottime_ms;
use brigade_kitchen::PizzaId;
use brigade_protocol::{Action, DeviceId};

use super::failovers::{Failover, follow_record};
use super::losses::Losses;
use super::nodes::{self, NodeFault, Outage};
use super::relay::Relays;
use super::robots::Robots;
use super::score::Score;
use super::tally::{Tally, list_removed_by_staff};
use super::{Args, control, guests, say};
use crate::local::{Client, Processes, Record, Site};

/// Interval between checks for replicas and robots that need to be restarted.
const TICK: Duration = Duration::from_millis(100);

/// Timeout for fetching the order list, which is used to compute the live counts. Kept short so that the counts keep updating during a
/// failover.
const LIST_TIMEOUT: Duration = Duration::from_secs(2);
const LIST_TIME_PER_ORDER: Duration = Duration::from_millis(5);
/// Up to this number of orders, every request gets a new count.
const COUNTED_FREELY: usize = 100;

pub(crate) struct Kitchen {
    pub client: Client,
    pub speed: u64,
    /// IDs of the orders that the demo placed directly in this kitchen.
    pub accepted: parking_lot::Mutex<Vec<String>>,
    pub losses: parking_lot::Mutex<Losses>,
    /// Times at which the leader was killed, in milliseconds since boot.
    pub kills: Mutex<Vec<u64>>,
    pub failover: parking_lot::Mutex<Option<Failover>>,
    /// The kitchen's child processes. Acquire this lock after any others, and hold it only briefly.
    pub processes: Mutex<Processes>,
    pub(super) robots: parking_lot::Mutex<Robots>,
    /// The nodes that a visitor has struck.
    pub(super) outages: parking_lot::Mutex<BTreeMap<u64, Outage>>,
    pub(super) relays: Relays,
    pub(super) replayed: parking_lot::Mutex<Option<super::replayed_day::ReplayedDay>>,
    pub(super) score: parking_lot::Mutex<Score>,
    /// The latest count for which the kitchen listed its orders.
    pub(super) counted: parking_lot::Mutex<Option<Tally>>,
    pub(super) nodes: Vec<u64>,
    /// The simulated robots that take pizzas out of ovens.
    pub unloaders: Vec<DeviceId>,
    live: Mutex<Live>,
    record: PathBuf,
    /// Whether to also restart replicas that were killed by another program.
    restarts_all: bool,
    stop: CancellationToken,
    tasks: TaskTracker,
}

/// State for the live counts: the part of the devices' record that has been read so far, and the latest tally.
#[derive(Default)]
struct Live {
    record: Record,
    offset: u64,
    tally: Tally,
    /// Packed pizzas that the kitchen had given up, and that staff have since thrown away.
    recalled: BTreeSet<PizzaId>,
    /// The tally is kept until then.
    kept_until: Option<Instant>,
}

impl Kitchen {
    /// Takes ownership of a running kitchen's processes, and serves its control API until `close` is called or `stop` is cancelled.
    pub(super) fn supervise(
        args: &Args,
        site: &Site,
        (processes, relays): (Processes, Relays),
        stop: &CancellationToken,
    ) -> Result<Arc<Self>> {
        let kitchen = Arc::new(Self {
            client: site.client(),
            speed: args.speed,
            accepted: Default::default(),
            losses: Losses::new(site.dir()).into(),
            kills: Mutex::default(),
            failover: Default::default(),
            processes: Mutex::new(processes),
            robots: Robots::of(&site.devices()?).into(),
            outages: Default::default(),
            relays,
            score: Default::default(),
            counted: Default::default(),
            replayed: Default::default(),
            nodes: site.nodes().collect(),
            unloaders: site.devices()?.into_iter().filter(|it| it.can(Action::Unload)).map(|it| it.id).collect(),
            live: Mutex::default(),
            record: site.record(),
            restarts_all: !args.no_restart,
            stop: stop.child_token(),
            tasks: TaskTracker::new(),
        });
        kitchen.spawn(control::serve(kitchen.clone(), site, kitchen.stop.clone())?);
        kitchen.spawn(kitchen.clone().keep_replicas_running());
        if !args.exit {
            kitchen.spawn(kitchen.clone().keep_counting());
        }
        let own = kitchen.clone();
        kitchen.spawn(async move { follow_record(&own, &own.record).await });
        if args.is_endless() {
            let own = kitchen.clone();
            kitchen.spawn(async move { guests::collect_orders(&own).await });
        }
        Ok(kitchen)
    }

    pub(super) fn spawn(&self, task: impl Future<Output: Send> + Send + 'static) {
        self.tasks.spawn(self.stop.clone().run_until_cancelled_owned(async { drop(task.await) }));
    }

    async fn keep_replicas_running(self: Arc<Self>) {
        let mut reported = String::new();
        loop {
            let ended = nodes::end_due_outages(&self).await;
            if let Err(error) = ended.and(self.restart_replicas(&mut *self.processes.lock().await))
                && error.to_string() != reported
            {
                reported = error.to_string();
                say(&format!("Failed to restart a node: {error:#}"));
            }
            sleep(TICK).await;
        }
    }

    /// Ctrl-C stops the nodes too, so the last count must be at hand by then.
    async fn keep_counting(self: Arc<Self>) {
        loop {
            let _ = self.count_live().await;
            sleep(LIST_TIMEOUT).await;
        }
    }

    /// Returns the score as a sentence.
    pub(super) async fn describe_score(&self) -> String {
        let (kills, score) = (self.kills.lock().await.len(), self.score.lock());
        let lost = self.counted.lock().as_ref().map_or("not counted".to_owned(), |tally| {
            format!("{}. Made twice: {}. Burnt: {}", tally.lost, tally.made_twice, tally.burnt)
        });
        let pause = score.longest_pause_ms.max(score.measure_standstill(boottime_ms()));
        let pause = pause.map_or("none".to_owned(), |ms| format!("{:.2} s", ms as f64 / 1_000.0));
        format!(
            "Leaders killed: {kills}. Pizzas made: {}. Orders lost: {lost}. Longest pause: {pause}",
            score.count_made()
        )
    }

    fn restart_replicas(&self, processes: &mut Processes) -> Result<()> {
        // Also restart a replica that exited with code 0, because a replica exits with that code when it receives SIGTERM.
        processes.mark_dead(|status| self.restarts_all && (status.signal().is_some() || status.success()))?;
        processes.restart_dead()
    }

    /// Returns an error if a process has exited and will not be restarted.
    pub(crate) async fn check(&self) -> Result<()> {
        let mut processes = self.processes.lock().await;
        self.restart_replicas(&mut processes)?;
        processes.check()
    }

    /// Kills the leader, and returns its node ID. Returns None if there is no leader or if a replica is down. If `needs_all_ready` is true,
    /// also returns None if any replica is not ready yet.
    pub(crate) async fn kill_leader(&self, needs_all_ready: bool) -> Result<Option<u64>> {
        let mut kills = self.kills.lock().await;
        if needs_all_ready && !self.client.are_all_ready().await {
            return Ok(None);
        }
        let Some(leader) = self.client.leader().await else { return Ok(None) };
        let mut processes = self.processes.lock().await;
        let at_ms = boottime_ms();
        let is_killed = self.outages.lock().is_empty() && processes.kill(leader)?;
        if is_killed {
            kills.push(at_ms);
            self.score.lock().note_struck_leader(leader, NodeFault::Kill, at_ms);
        }
        Ok(is_killed.then_some(leader))
    }

    /// Returns the current counts of lost, duplicate and burnt pizzas. While the kitchen is unresponsive, only the number of burnt pizzas
    /// is updated.
    pub(crate) async fn count_live(&self) -> Result<Tally> {
        // Read the accepted IDs before fetching the order list. Otherwise, an order accepted between the two reads would be missing from
        // the list and would appear to be lost.
        let (accepted, began) = (self.accepted.lock().clone(), Instant::now());
        let Live { record, offset, tally, recalled, kept_until } = &mut *self.live.lock().await;
        if kept_until.is_some_and(|until| began < until) {
            return Ok(tally.clone());
        }
        let limit = LIST_TIMEOUT + LIST_TIME_PER_ORDER * accepted.len() as u32;
        let orders = timeout(limit, self.client.list_orders("all")).await.ok().flatten();
        *offset = record.read_more(&self.record, *offset).context("can't read the devices' record")?;
        match orders {
            Some(orders) => {
                *tally = Tally::count(&orders, record, &accepted);
                if tally.lost > 0 {
                    record.add_hand_packed(&self.client).await;
                    *tally = Tally::count(&orders, record, &accepted);
                }
                if tally.made_twice > 0 {
                    recalled.extend(self.list_recalled().await);
                    tally.made_twice = record.made_twice_except(&(&list_removed_by_staff(&orders) | recalled));
                }
                self.losses.lock().report(&tally.lost_orders, &orders, record);
                *self.counted.lock() = Some(tally.clone());
            }
            None => tally.burnt = record.burnt(),
        }
        // A count reads every order, so it takes longer the longer the demo runs. It may use a tenth of the time.
        *kept_until = (accepted.len() > COUNTED_FREELY).then(|| began + 10 * began.elapsed());
        Ok(tally.clone())
    }

    async fn list_recalled(&self) -> Vec<PizzaId> {
        let closed = self.client.get("/v1/incidents?open=false").await.unwrap_or_default();
        let incidents = closed["items"].as_array().into_iter().flatten();
        let answered = incidents.filter(|it| it["kind"] == "remove_from_counter" && it["open"] == false);
        answered.filter_map(|incident| incident["pizza"].as_str()?.parse().ok()).collect()
    }

    /// Returns true if any count so far has had a lost order.
    pub(crate) fn has_counted_loss(&self) -> bool {
        !self.losses.lock().is_empty()
    }

    /// Stops all processes gracefully.
    pub(crate) async fn close(&self) {
        self.stop.cancel();
        self.tasks.close();
        self.tasks.wait().await;
        self.processes.lock().await.stop().await;
    }
}
