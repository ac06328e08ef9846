//! Sets up a test kitchen's directory (configuration, data, logs and history) and allocates its server addresses.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use brigade::config::{AccessConfig, BackendConfig, Config, MenuConfig, NodeConfig, RaftConfig, StorageConfig};
use brigade::kitchen::ceiling::BAKE_MS_MAX;
use brigade::kitchen::{Rules, Settings};
use brigade::telemetry;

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
    dir: Option<tempfile::TempDir>,
    peers: BTreeMap<u64, Address>,
    apis: BTreeMap<u64, Address>,
    /// Addresses of the brokers, by node ID or mosquitto number.
    pub brokers: BTreeMap<u64, Address>,
}

impl Site {
    /// Chooses the addresses, and writes the admin token and the line file.
    pub fn prepare_files(plan: &Plan, net: &Net) -> Self {
        let dir =
            tempfile::Builder::new().prefix("brigade-chaos-").tempdir().expect("a temporary directory can be created");
        let of = |port: u16| (1..=3).map(|n| (n, net.address(Party::Node(n), port))).collect();
        let brokers = match plan.brokers {
            Brokers::Embedded => of(1883),
            Brokers::Mosquitto(count) | Brokers::RabbitMq(count) => {
                (1..=count).map(|n| (n, net.address(Party::Broker(n), 1883))).collect()
            }
        };
        let site = Self { dir: Some(dir), peers: of(7001), apis: of(7401), brokers };
        std::fs::write(site.admin_token(), TOKEN).expect("the directory is writable");
        std::fs::write(site.line(), &plan.line).expect("the directory is writable");
        site
    }

    /// Writes each node's configuration, including the main backend settings if there is a backend.
    pub fn configure(&self, plan: &Plan, backend: Option<String>) {
        let backend = backend.map(|url| BackendConfig::pull(vec![url], TOKEN.to_owned()));
        for node in 1..=3 {
            let config = Config { backend: backend.clone(), ..self.config(node, plan) };
            let config = toml::to_string(&config).expect("the configuration can be converted to and from TOML");
            std::fs::write(self.node_config(node), config).expect("the directory is writable");
        }
    }

    fn config(&self, node: u64, plan: &Plan) -> Config {
        let entry = |n: u64| NodeConfig {
            id: n,
            peer: self.peers[&n].seen.to_string(),
            api: self.apis[&n].seen.to_string(),
            witness: false,
        };
        let embedded_broker = (plan.brokers == Brokers::Embedded).then(|| self.brokers[&node].own);
        Config {
            kitchen: KITCHEN.parse().expect("the kitchen ID is valid"),
            node,
            nodes: (1..=3).map(entry).collect(),
            data_dir: self.dir().join(format!("node{node}")),
            brokers: self.broker_urls(),
            listen_peer: Some(self.peers[&node].own),
            listen_api: Some(self.apis[&node].own),
            embedded_broker,
            embedded_broker_access: None,
            broker_user: matches!(plan.brokers, Brokers::RabbitMq(_))
                .then(|| toml::from_str("name = 'guest'\npassword = 'guest'").unwrap()),
            signing_key_file: None,
            allow_unsigned_devices: false,
            peers_trust_network: true,
            tls: None,
            bake_ms_max: BAKE_MS_MAX,
            traces: None,
            webhooks: Default::default(),
            access: AccessConfig::closed(self.admin_token()),
            backend: None,
            enrolment: None,
            incarnation: 1,
            site: Default::default(),
            rules_max: plan.rules_max,
            backup: None,
            history: Some(self.history()),
            raft: RaftConfig {
                snapshot_every: plan.snapshot_every,
                log_keep: plan.snapshot_every / 4,
                ..RaftConfig::default()
            },
            storage: StorageConfig::default(),
            menu: MenuConfig { speed: 40, ..MenuConfig::default() },
            settings: Settings::default().under(plan.rules_max.map_or(Rules::NEWEST, Rules)),
            log: telemetry::Options::default(),
        }
    }

    /// Sets the newest rules version that a node may use, or removes the limit.
    pub fn limit_rules(&self, node: u64, rules_max: Option<u32>) {
        let text = std::fs::read_to_string(self.node_config(node)).expect("the configuration exists");
        let mut config: Config = toml::from_str(&text).expect("the configuration can be converted to and from TOML");
        config.rules_max = rules_max;
        let text = toml::to_string(&config).expect("the configuration can be converted to and from TOML");
        std::fs::write(self.node_config(node), text).expect("the directory is writable");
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

    /// Prevents the directory from being deleted when the test ends, so that it can be used for debugging. Returns its path.
    pub fn keep(&mut self) -> &Path {
        self.dir.as_mut().expect("the directory exists until the value is dropped").disable_cleanup(true);
        self.dir()
    }

    pub fn dir(&self) -> &Path {
        self.dir.as_ref().expect("the directory exists until the value is dropped").path()
    }

    /// Returns the path of a node's configuration.
    pub fn node_config(&self, node: u64) -> PathBuf {
        self.dir().join(format!("node{node}.toml"))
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

    /// Returns the path of a process's log.
    pub fn log(&self, name: &str) -> PathBuf {
        self.dir().join(format!("{name}.log"))
    }
}

impl Drop for Site {
    /// Keeps the directory for debugging if the test failed or `CHAOS_KEEP` is set.
    fn drop(&mut self) {
        let is_wanted = std::thread::panicking() || std::env::var_os("CHAOS_KEEP").is_some();
        if is_wanted && let Some(dir) = self.dir.take() {
            eprintln!("The test's files are in {}", dir.keep().display());
        }
    }
}
