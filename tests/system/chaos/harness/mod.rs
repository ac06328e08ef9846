//! Runs a kitchen as real processes and injects faults. The kitchen has three controllers, plus brokers, devices and guests. They all
//! record their events in a shared history, which is checked at the end.
//!
//! In these tests, making a pizza takes only a few seconds. However, as in a real kitchen, a baked pizza may stay in its oven for long
//! enough to survive a failover. All processes are killed at the end of the test.

mod api;
mod backend;
mod book;
mod devices;
mod faults;
mod guests;
mod idle;
mod late;
mod look;
mod mosquitto;
mod namespaces;
mod net;
mod person;
mod proxies;
mod rabbitmq;
mod site;
mod slowness;
mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use brigade_check_history::{Answer, Ask, BrokerEvent, Fault};
use brigade_testkit::patience::{PATIENCE, poll};
use reqwest::Method;
use serde_json::json;
use tokio::runtime::Runtime;

use backend::Backend;
use devices::Devices;
use late::Replayer;
use mosquitto::Mosquitto;
use net::Net;
use rabbitmq::RabbitMq;
use site::Site;

pub use api::Api;
pub use book::Recorder;
pub use devices::line_with;
pub use guests::Guests;
pub use idle::{measure_idle_ms, measure_longest_gap};
pub use net::{Party, Wiring};
pub use person::decide_incidents;
pub use site::{Brokers, KITCHEN, Plan, TOKEN};
pub use verdict::Verdict;

/// Pause between two checks of a condition.
const POLL_PAUSE: Duration = Duration::from_millis(50);

/// A running kitchen. Field order matters: processes must be dropped before the resources they use.
pub struct TestKitchen {
    /// Nodes that are still running the previous release.
    old: BTreeSet<u64>,
    /// Nodes that are suspended (SIGSTOP).
    paused: Vec<u64>,
    devices: Devices,
    mosquittos: BTreeMap<u64, Mosquitto>,
    rabbitmq: Option<RabbitMq>,
    guests: Option<Guests>,
    replayer: Replayer,
    /// IDs of the orders placed by the harness itself.
    placed: Vec<String>,
    /// Expected number of devices.
    line_length: usize,
    backend: Option<Backend>,
    recorder: Arc<Recorder>,
    api: Arc<Api>,
    runtime: Runtime,
    net: Net,
    site: Site,
    slow_sync: Option<brigade_testkit::shim::Shim>,
}

impl Drop for TestKitchen {
    /// Kills the controllers while their network still exists.
    fn drop(&mut self) {
        self.site.cluster.kill_all();
    }
}

/// Returns the path of the program under test. Set `CHAOS_PROGRAM` to use another build, for example to check that the tests detect a known
/// defect.
pub fn program() -> String {
    std::env::var("CHAOS_PROGRAM").unwrap_or_else(|_| env!("CARGO_BIN_EXE_brigade").to_owned())
}

/// Returns the path of the previous release's binary, from `CHAOS_OLD_PROGRAM`. If that variable is unset, returns the binary under test.
/// In that case, the harness imitates the previous release by configuring an older rules version.
fn old_program() -> String {
    std::env::var("CHAOS_OLD_PROGRAM").unwrap_or_else(|_| program())
}

pub fn describe_quick_recipe() -> serde_json::Value {
    json!({ "title": "Quick", "prep_ms": 600, "transfer_ms": 200, "bake_ms": 2_000, "window_ms": 30_000,
        "stale_ms": 90_000, "finish_ms": 400, "oven_program": "hot",
        "gates": { "prep": "wanted", "bake": "wanted", "finish": "none" } })
}

impl TestKitchen {
    /// Starts a kitchen without the devices in `missing`, and waits until it is NORMAL.
    pub fn open_without_devices(plan: &Plan, missing: &[&str]) -> Self {
        let net = Net::wire(plan.wiring);
        let mut site = Site::prepare_files(plan, &net);
        let recorder = Arc::new(Recorder::begin(&site.history()));
        // Create the runtime after the network, so that its threads belong to the kitchen's network namespace.
        let runtime = Runtime::new().expect("the runtime can be created");
        let backend = plan.has_backend.then(|| Backend::open(&runtime, recorder.clone()));
        site.configure(plan, backend.as_ref().map(Backend::url));
        let api = Arc::new(Api::new(site.apis(), recorder.clone()));
        let rabbitmq = matches!(plan.brokers, Brokers::RabbitMq(_)).then(|| RabbitMq::start(&site.brokers, site.dir()));
        let replayer = Replayer::listen(&runtime, site.own_broker_urls());
        let mosquittos = BTreeMap::new();
        let line_length = plan.line.matches("[[device]]").count() - missing.len();
        let devices = Devices::Off;
        let (paused, placed, guests) = (Vec::new(), Vec::new(), None);
        let old = if plan.rules_max.is_some() { BTreeSet::from([1, 2, 3]) } else { BTreeSet::new() };
        let mut kitchen = Self {
            old,
            paused,
            devices,
            mosquittos,
            rabbitmq,
            guests,
            replayer,
            placed,
            line_length,
            backend,
            recorder,
            api,
            runtime,
            net,
            site,
            slow_sync: plan.has_slow_disks.then(slowness::compile_slow_sync),
        };
        if let Brokers::Mosquitto(count) = plan.brokers {
            (1..=count).for_each(|number| kitchen.start_mosquitto(number));
        }
        (1..=3).for_each(|node| kitchen.launch(node));
        kitchen.start_devices(plan.devices_here, missing);
        kitchen.wait_until_normal();
        kitchen.put_recipe();
        kitchen
    }

    /// Starts a kitchen with the given options.
    pub fn open(plan: &Plan) -> Self {
        Self::open_without_devices(plan, &[])
    }

    /// Starts a kitchen, and places the given number of orders with two pizzas each.
    pub fn with_orders(plan: &Plan, orders: u32) -> Self {
        let mut kitchen = Self::open(plan);
        (0..orders).for_each(|_| kitchen.order(2));
        kitchen
    }

    fn put_recipe(&self) {
        let recipe = describe_quick_recipe();
        self.wait_until("the recipe is stored", |d| {
            d.runtime.block_on(d.api.send(Method::PUT, 1, "/v1/recipes/quick", &recipe)).status / 100 == 2
        });
    }

    /// Waits until all devices are present and the kitchen is NORMAL.
    pub fn wait_until_normal(&self) {
        self.wait_until("the kitchen is NORMAL", |d| {
            let there = d.get("/v1/devices").and_then(|v| Some(v["items"].as_array()?.len())).unwrap_or(0);
            there >= d.line_length && d.get("/v1/kitchen").is_some_and(|k| k["state"] == "NORMAL")
        });
    }

    /// Places an order with the given number of pizzas. Retries until a replica accepts it.
    pub fn order(&mut self, pizzas: usize) {
        let order = format!("dinner-{}", self.placed.len());
        let ask = Ask::Place { order: order.clone(), items: vec!["quick".to_owned(); pizzas] };
        self.placed.push(order);
        let mut turn = 0;
        self.wait_until("the order is accepted", |d| {
            turn += 1;
            matches!(d.call(1 + turn % 3, ask.clone()), Answer::Placed { .. })
        });
    }

    /// Tells the main backend to assign an order to the kitchen. `pizzas` is the number of pizzas in the order.
    pub fn assign_order(&self, pizzas: usize) {
        self.backend.as_ref().expect("the plan has a backend").assign_order(pizzas);
    }

    /// Waits until the main backend has received the outcome of every order.
    pub fn wait_until_backend_has_outcomes(&self) {
        self.wait_until("the backend has all outcomes", |d| d.backend.as_ref().is_some_and(Backend::has_all_outcomes));
    }

    /// Calls the order API of a node once, and records the call.
    pub fn call(&self, node: u64, ask: Ask) -> Answer {
        self.runtime.block_on(self.api.call("harness", node, ask))
    }

    /// Starts guests (simulated clients), which place orders until `finish` or `finish_and_verify` is called.
    pub fn start_guests(&mut self, count: u64) {
        self.guests = Some(Guests::start(self.runtime.handle(), &self.api, count));
    }

    /// Returns the number of guest orders that were accepted.
    pub fn accepted(&self) -> u64 {
        self.guests.as_ref().map_or(0, |g| g.accepted.load(std::sync::atomic::Ordering::Relaxed))
    }

    /// Returns what a controller has logged.
    pub fn read_log(&self, node: u64) -> String {
        self.site.cluster.nodes[&node].log_text()
    }

    fn launch(&mut self, node: u64) {
        let program = if self.old.contains(&node) { old_program() } else { program() };
        let mut command = self.net.command(Party::Node(node), &program);
        self.preload_slow_sync(node, &mut command);
        self.site.cluster.configure(node);
        let controller = self.site.cluster.node(node);
        controller.start_with(command);
        self.net.register_process(Party::Node(node), controller.process().id());
    }

    fn start_mosquitto(&mut self, number: u64) {
        let mosquitto = Mosquitto::start(&self.net, number, self.site.brokers[&number], self.site.dir());
        self.mosquittos.insert(number, mosquitto);
        self.recorder.broker(&format!("mosquitto{number}"), BrokerEvent::Started);
    }

    /// Waits until a condition is true. `what` describes the condition, for use in the error message.
    pub fn wait_until(&self, what: &str, mut holds: impl FnMut(&Self) -> bool) {
        self.wait_for(what, |d| holds(d).then_some(()));
    }

    /// Waits until `find` returns a value. `what` describes the expected state, for use in the error message.
    pub fn wait_for<T>(&self, what: &str, mut find: impl FnMut(&Self) -> Option<T>) -> T {
        if let Some(found) = poll(POLL_PAUSE, || find(self)) {
            return found;
        }
        let history = std::fs::read_to_string(self.site.history()).unwrap_or_default();
        let is_of_device = |line: &&str| line.contains("\"device\"");
        let last: Vec<&str> = history.lines().rev().filter(is_of_device).take(20).collect();
        panic!(
            "timed out after {} s. Expected: {what}. Last facts from devices, latest first:\n{}",
            PATIENCE.as_secs(),
            last.join("\n")
        );
    }

    fn mark(&self, fault: Fault, nodes: &[u64], note: &str) -> u64 {
        let leader = self.in_charge();
        self.recorder.fault(fault, nodes, leader.is_some_and(|l| nodes.contains(&l)), note)
    }
}
