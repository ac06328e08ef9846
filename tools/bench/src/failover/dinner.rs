//! The kitchen for the failover trials, with a steady flow of orders and a listener on both brokers.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use parking_lot::Mutex;
use tempfile::NamedTempFile;
use tokio::task::JoinHandle;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::super::kitchen::RunningKitchen;
use super::super::listener::{BrokerListener, MessageContent, ReceivedMessage};
use super::Figures;
use brigade::cli::local::{Client, Placed, Plan};
use brigade_protocol::{DeviceId, Op};

/// Simulation speed, as a multiple of real time. It is high enough that there is nearly always a task to start. Debug builds use a lower
/// speed because they can't keep up.
const SPEED: u64 = if cfg!(debug_assertions) { 50 } else { 200 };
/// Number of robots of each kind (before-oven and after-oven). With this many robots, the controller sends an instruction every few
/// milliseconds. With the demo's smaller line, the trials would mostly measure idle time.
const ROBOTS: usize = 8;
const OVENS: usize = 16;
/// Target number of open orders.
const OPEN_ORDERS: usize = 90;
/// Timeout for draining the remaining orders.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(180);

/// A kitchen under continuous load.
pub(super) struct BusyKitchen {
    pub(super) open: RunningKitchen,
    /// The line file. It must not be deleted, because devices read it again when they restart.
    _line: NamedTempFile,
    pub(super) broker_listener: BrokerListener,
    /// Broker most recently used by each device.
    pub(super) at_broker: BTreeMap<DeviceId, usize>,
    /// Highest epoch of any instruction so far.
    pub(super) epoch: u64,
    /// Number of distinct epochs seen in instructions.
    pub(super) epochs_seen: u64,
    /// Number of epoch changes caused by trials.
    pub(super) epochs_caused: u64,
    accepted: Arc<Mutex<Vec<Placed>>>,
    stop_ordering: CancellationToken,
    customers: JoinHandle<()>,
}

impl BusyKitchen {
    /// Starts the kitchen and begins placing orders. If `keep` is given, the kitchen's files are stored there.
    pub(super) async fn begin(keep: Option<&Path>, signed: bool, stop: &CancellationToken) -> Result<Self> {
        let line = tempfile::NamedTempFile::with_suffix(".toml")?;
        std::fs::write(line.path(), large_line())?;
        let (line_path, keep) = (Some(line.path().to_owned()), keep.map(Path::to_owned));
        let plan = Plan { speed: SPEED, line: line_path, keep, signed, ..Plan::default() };
        let open = RunningKitchen::start_with(plan, 2, stop).await?;
        let brokers: Vec<String> = open.brokers.iter().map(|broker| broker.url()).collect();
        let broker_listener = BrokerListener::at(&brokers, open.site.name()).await?;
        let (accepted, stop_ordering) = (Arc::default(), CancellationToken::new());
        let customers = tokio::spawn(place_orders(open.site.client(), Arc::clone(&accepted), stop_ordering.clone()));
        let (at_broker, epoch, epochs_seen, epochs_caused) = (BTreeMap::new(), 0, 0, 0);
        Ok(Self {
            open,
            _line: line,
            broker_listener,
            at_broker,
            epoch,
            epochs_seen,
            epochs_caused,
            accepted,
            stop_ordering,
            customers,
        })
    }

    /// Records a message. Returns true if it is the first instruction with a new epoch. `state` and `facts` queries don't count as
    /// instructions.
    pub(super) fn note(&mut self, received: &ReceivedMessage) -> bool {
        match &received.content {
            MessageContent::State(_) | MessageContent::Heartbeat => {
                self.at_broker.insert(received.device.clone(), received.broker);
                false
            }
            MessageContent::Instruction(cmd) => {
                let is_new = cmd.epoch.0 > self.epoch && !is_query(&cmd.op);
                if is_new {
                    self.epoch = cmd.epoch.0;
                    self.epochs_seen += 1;
                }
                is_new
            }
        }
    }

    /// Returns the number of unexpected tenures: all tenures except the first one and those that a trial caused on purpose.
    pub(super) fn unasked_tenures(&self) -> u64 {
        self.epochs_seen.saturating_sub(1 + self.epochs_caused)
    }

    /// Stops placing orders, waits for all open orders to finish, and counts the results.
    pub(super) async fn end(mut self, figures: &mut Figures) -> Result<()> {
        self.stop_ordering.cancel();
        self.customers.await?;
        let placed = self.accepted.lock().clone();
        let limit = Instant::now() + DRAIN_TIMEOUT;
        while self.open.client.open_orders().await != Some(0) && Instant::now() < limit {
            self.open.processes.revive()?;
            self.open.client.retry_items_that_fail().await;
            sleep(Duration::from_millis(100)).await;
        }
        let ends = self.open.client.ends_of(&placed).await?;
        let is_ready = |order: &&Placed| ends.get(&order.id).is_some_and(|end| end == "READY" || end == "COLLECTED");
        figures.accepted = placed.len();
        figures.lost = placed.len() - placed.iter().filter(is_ready).count();
        let record = self.open.record()?;
        (figures.doubled, figures.burnt) = (record.made_twice(), record.burnt());
        if placed.is_empty() {
            bail!("no order was accepted, so the trials prove nothing");
        }
        self.open.stop().await;
        Ok(())
    }
}

/// Returns a line file with many robots and ovens.
fn large_line() -> String {
    let head = "kitchen = \"demo\"\nbrokers = [\"mqtt://127.0.0.1:1\"]\n".to_owned();
    let many = |name: &str, kind: &str, from: usize, count: usize| -> String {
        let device = |n: usize| format!("[[device]]\nid = \"{name}{n}\"\nkind = \"{kind}\"\n");
        (from..from + count).map(device).collect()
    };
    head + &many("robot", "robot.before_oven", 1, ROBOTS)
        + &many("oven", "oven", 1, OVENS)
        + &many("robot", "robot.after_oven", ROBOTS + 1, ROBOTS)
}

/// Returns true for `state` and `facts` queries, which a new leader sends to every device before it sends any instructions.
pub(super) fn is_query(op: &Op) -> bool {
    matches!(op, Op::StateGet | Op::FactsGet)
}

/// Keeps placing orders, and records those that are accepted.
async fn place_orders(client: Client, accepted: Arc<Mutex<Vec<Placed>>>, stop_ordering: CancellationToken) {
    for n in 0_u64.. {
        while client.open_orders().await.is_none_or(|open| open >= OPEN_ORDERS) {
            if stop_ordering.is_cancelled() {
                return;
            }
            sleep(Duration::from_millis(50)).await;
        }
        let order = Placed { id: format!("bench-{n}"), items: vec!["margherita".to_owned(), "funghi".to_owned()] };
        if client.place(&order).await.is_ok() {
            accepted.lock().push(order);
        }
        if stop_ordering.is_cancelled() {
            return;
        }
    }
}
