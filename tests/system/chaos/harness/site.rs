//! Sets up a test kitchen's directory (configuration, data, logs and history) and allocates its server addresses.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use brigade_controller::config::BackendConfig;
use brigade_kitchen::{Rules, Settings};
use brigade_testkit::cluster::{Addresses, Cluster};

use super::net::{Address, Net, Party, Wiring};

pub const KITCHEN: &str = "demo";

/// Admin token. The API must require tokens, because it listens on a non-loopback address when the kitchen runs in network namespaces.
pub const TOKEN: &str = "chaos-0123456789abcdef0123456789abcdef";

/// Which brokers a kitchen uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Brokers {
    /// An embedded broker in each controller.
    Embedded,
    /// The given number of mosquitto brokers.
    Mosquitto(u64),
    /// A RabbitMQ cluster with the given number of nodes. The controllers log in, so their client IDs are fixed.
    RabbitMq(u64),
}

/// Options for a kitchen.
#[derive(Clone, Debug)]
pub struct Plan {
    pub brokers: Brokers,
    /// The kind of network that the test needs.
    pub wiring: Wiring,
    /// The line file (TOML) that describes the devices.
    pub line: String,
    /// True if the devices run in the test process, so that the test can break individual devices.
    pub devices_here: bool,
    /// Number of log entries between snapshots.
    pub snapshot_every: u64,
    /// True if a main backend assigns orders to the kitchen.
    pub has_backend: bool,
    /// Newest rules version that the controllers support until the test upgrades them.
    pub rules_max: Option<u32>,
    /// True if the test can delay the controllers' syncs.
    pub has_slow_disks: bool,
}

impl Default for Plan {
    fn default() -> Self {
        let line = super::line_with(&[]);
        Self {
            brokers: Brokers::Embedded,
            wiring: Wiring::Plain,
            line,
            devices_here: false,
            snapshot_every: 20_000,
            has_backend: false,
            rules_max: None,
            has_slow_disks: false,
        }
    }
}

/// The files and addresses of a kitchen.
pub struct Site {
    pub cluster: Cluster,
    apis: BTreeMap<u64, Address>,
    /// Addresses of the brokers, by node ID or mosquitto number.
    pub brokers: BTreeMap<u64, Address>,
}

impl Site {
    /// Chooses the addresses, and writes the admin token and the line file.
    pub fn prepare_files(plan: &Plan, net: &Net) -> Self {
        let of = |port: u16| (1..=3).map(|n| (n, net.address(Party::Node(n), port))).collect();
        let brokers = match plan.brokers {
            Brokers::Embedded => of(1883),
            Brokers::Mosquitto(count) | Brokers::RabbitMq(count) => {
                (1..=count).map(|n| (n, net.address(Party::Broker(n), 1883))).collect()
            }
        };
        let mut site = Self { cluster: Cluster::describe("chaos", 0), apis: of(7401), brokers };
        (1..=3).for_each(|node| site.add_node(node, net.address(Party::Node(node), 7001), plan));
        if std::env::var_os("CHAOS_KEEP").is_some() {
            eprintln!("The test's files are in {}", site.cluster.keep().display());
        }
        std::fs::write(site.admin_token(), TOKEN).expect("the directory is writable");
        std::fs::write(site.line(), &plan.line).expect("the directory is writable");
        site
    }

    fn add_node(&mut self, id: u64, peer: Address, plan: &Plan) {
        let api = self.apis[&id];
        let node = self.cluster.add(id, Addresses::new(peer.seen, api.seen));
        node.keys.insert("listen_peer", format!("'{}'", peer.own));
        node.keys.insert("listen_api", format!("'{}'", api.own));
        node.embedded_broker = (plan.brokers == Brokers::Embedded).then(|| self.brokers[&id].own.to_string());
        self.limit_rules(id, plan.rules_max);
    }

    /// Chooses the settings that all nodes share. `backend` is the URL of the main backend, if there is one.
    pub fn configure(&mut self, plan: &Plan, backend: Option<String>) {
        let history = self.history().display().to_string();
        let snapshot_every = plan.snapshot_every;
        let log_keep = snapshot_every / 4;
        let settings =
            Settings { guarded_cell: true, ..Settings::default() }.under(plan.rules_max.map_or(Rules::NEWEST, Rules));
        let mut more = toml::toml! {
            peers_trust_network = true
            history = history
            raft = { snapshot_every = snapshot_every, log_keep = log_keep }
            menu = { speed = 40 }
        };
        more.insert("settings".to_owned(), toml::Value::try_from(settings).expect("TOML can hold the settings"));
        if let Some(url) = backend {
            let backend = BackendConfig::pull(vec![url], TOKEN.to_owned());
            more.insert("backend".to_owned(), toml::Value::try_from(backend).expect("TOML can hold the settings"));
        }
        if matches!(plan.brokers, Brokers::RabbitMq(_)) {
            more.extend(toml::toml! { broker_user = { name = "guest", password = "guest" } });
        }
        self.cluster.plan.kitchen = KITCHEN.to_owned();
        self.cluster.plan.brokers = self.broker_urls();
        self.cluster.plan.access = format!("admin_token_file = {:?}", self.admin_token());
        self.cluster.plan.more = more.to_string();
    }

    /// Sets the newest rules version that a node may use from its next start, or removes the limit.
    pub fn limit_rules(&mut self, node: u64, rules_max: Option<u32>) {
        let keys = &mut self.cluster.node(node).keys;
        match rules_max {
            Some(version) => keys.insert("rules_max", version.to_string()),
            None => keys.remove("rules_max"),
        };
    }

    /// Returns the broker URLs for nodes and devices.
    pub fn broker_urls(&self) -> Vec<String> {
        self.brokers.values().map(|address| format!("mqtt://{}", address.seen)).collect()
    }

    /// Returns the direct broker URLs, so that the test process can bypass the proxies.
    pub fn own_broker_urls(&self) -> Vec<String> {
        self.brokers.values().map(|address| format!("mqtt://{}", address.own)).collect()
    }

    /// Returns each node's direct API URL, so that the test process can bypass the proxies.
    pub fn apis(&self) -> BTreeMap<u64, String> {
        self.apis.iter().map(|(n, address)| (*n, format!("http://{}", address.own))).collect()
    }

    pub fn dir(&self) -> &Path {
        self.cluster.dir()
    }

    /// Returns the path of the admin token file.
    fn admin_token(&self) -> PathBuf {
        self.dir().join("admin-token")
    }

    /// Returns the path of the line file.
    pub fn line(&self) -> PathBuf {
        self.dir().join("line.toml")
    }

    /// Returns the path of the history. All processes append to it.
    pub fn history(&self) -> PathBuf {
        self.dir().join("history.jsonl")
    }
}
