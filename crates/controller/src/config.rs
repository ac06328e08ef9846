//! A controller's configuration. It is read from a TOML file and from environment variables (`BRIGADE_NODE=2`, `BRIGADE_LOG__FORMAT=json`).
//! The variables take precedence over the file.
//!
//! An unknown key causes an error, so that a misspelt setting is never silently ignored. This module does not open any ports or access the
//! data directory. `Config::faults` finds invalid and contradictory settings. docs/reference/configuration.md explains every key.

mod access;
pub(crate) mod access_options;
mod backend_link;
pub(crate) mod backups;
mod broker_user;
mod check;
pub mod declared;
pub mod document;
mod edit;
mod embedded_access;
pub(crate) mod enrolment;
pub mod environment;
pub mod error;
pub mod shared;
mod signing;
pub(crate) mod stored;
pub(crate) mod traces;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use figment::Figment;
use figment::providers::Serialized;
use serde::{Deserialize, Serialize};

use brigade_kitchen::devices::ceiling::BAKE_MS_MAX;
use brigade_kitchen::{Millis, NodeId, Recipe, Rules, Settings};
use brigade_mqtt::broker;
use brigade_net::tls::{self, ClusterSecret, Identity};
use brigade_protocol as protocol;
use brigade_replica as raft;
use brigade_web::telemetry;

pub use crate::site::SiteConfig;
pub use access::AccessConfig;
pub use backend_link::{BackendConfig, Mode};
pub use broker_user::BrokerUser;
pub use embedded_access::EmbeddedAccess;
pub use error::Error;
pub use stored::{InForce, StoredConfig};

/// `BRIGADE_*` environment variables that are used by `brigade ctl` and the tests, and are not configuration keys.
const NON_CONFIG_KEYS: [&str; 11] = [
    "actor",
    "api",
    "ca",
    "dir",
    "golden",
    "needs_mosquitto",
    "needs_postgres",
    "needs_promtool",
    "needs_python",
    "needs_root",
    "token",
];

/// A controller's configuration. For the fields that `StoredConfig` has too, it gives only a kitchen's first values.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// The kitchen's name. It is also the name of the cluster, and part of every MQTT topic.
    #[serde(deserialize_with = "protocol::Id::deserialize_strictly")]
    pub kitchen: protocol::Id,
    /// ID of this node. `nodes` must contain it.
    pub node: NodeId,
    /// All nodes of the kitchen, including this one.
    pub nodes: Vec<NodeConfig>,
    /// Directory for the node's state.
    pub data_dir: PathBuf,
    /// URLs of all brokers that devices may use, such as `mqtt://host:port`.
    pub brokers: Vec<String>,
    /// Address on which this node listens for other replicas, if it differs from its `peer` address.
    #[serde(default)]
    pub listen_peer: Option<SocketAddr>,
    /// Address on which this node listens for clients, if it differs from its `api` address.
    #[serde(default)]
    pub listen_api: Option<SocketAddr>,
    /// Address on which the embedded MQTT broker listens. If None, there is no embedded broker. Without `embedded_broker_access`, the
    /// broker accepts any client, so it must listen on loopback.
    #[serde(default)]
    pub embedded_broker: Option<SocketAddr>,
    /// Users of the embedded broker and their permissions. If `tls` is set too, the broker uses TLS.
    #[serde(default)]
    pub embedded_broker_access: Option<EmbeddedAccess>,
    /// User name and password for the brokers.
    #[serde(default)]
    pub broker_user: Option<BrokerUser>,
    /// File with the private key that signs all messages to devices. If None, messages are not signed.
    #[serde(default)]
    pub signing_key_file: Option<PathBuf>,
    /// Whether to allow new devices that don't verify signatures. Any broker can control such a device, and so can anyone who has a node's
    /// broker password.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_unsigned_devices: bool,
    /// Incarnation number, which forms the upper bits of every epoch. Increase it after a restore, or when a new cluster takes over
    /// existing devices. This is necessary because a device rejects any epoch lower than the highest one it has seen.
    #[serde(default = "one")]
    pub incarnation: u32,
    /// Highest rules version that this node may use. Set it to postpone the irreversible part of an upgrade. Defaults
    /// to the newest version that this release supports.
    #[serde(default)]
    pub rules_max: Option<u32>,
    /// History file in which this node records its actions. Used by tests. None disables recording.
    #[serde(default)]
    pub history: Option<PathBuf>,
    /// Connection to the main backend. If None, the kitchen accepts only local orders.
    #[serde(default)]
    pub backend: Option<BackendConfig>,
    /// Access control and rate limits for the API.
    #[serde(default)]
    pub access: AccessConfig,
    /// Raft timing and log length.
    #[serde(default)]
    pub raft: RaftConfig,
    /// Limits for the disk that contains `data_dir`.
    #[serde(default)]
    pub storage: StorageConfig,
    /// Scheduled backups of the kitchen. If None, no backups are scheduled.
    #[serde(default)]
    pub backup: Option<backups::Options>,
    /// Allows replicas on other machines to connect without TLS. Anyone who can reach the peer port can then take over
    /// the kitchen.
    #[serde(default)]
    pub peers_trust_network: bool,
    /// TLS certificates. If None, TLS is disabled, which is safe only on loopback and on networks that are protected by other means.
    #[serde(default)]
    pub tls: Option<TlsConfig>,
    /// Lets nodes and devices join with a code. `brigade init` and `brigade join` write this section.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enrolment: Option<enrolment::Options>,
    /// Maximum baking time, in milliseconds.
    #[serde(default = "bake_ms_max")]
    pub bake_ms_max: Millis,
    /// Days for which a closed order keeps its guest's name, phone number, notes and allergy. 0 sets no limit. A new kitchen has 90.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guests_keep_days: Option<u64>,
    /// The kitchen's title and business day.
    #[serde(default, skip_serializing_if = "SiteConfig::is_default")]
    pub site: SiteConfig,
    /// Menu for a new kitchen. Use the API to change it later.
    #[serde(default)]
    pub menu: MenuConfig,
    /// Settings for a new kitchen. Use the API to change them later.
    #[serde(default)]
    pub settings: Settings,
    /// Where to export order traces. None disables tracing.
    #[serde(default)]
    pub traces: Option<traces::Options>,
    /// Allowed destination addresses for webhooks, and the CAs used to verify the receivers' certificates.
    #[serde(default, skip_serializing_if = "brigade_web::webhook::Options::is_default")]
    pub webhooks: brigade_web::webhook::Options,
    /// Log format and filter.
    #[serde(default)]
    pub log: telemetry::Options,
}

/// One node of the kitchen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeConfig {
    /// Node ID. Never reuse an ID with a different disk.
    pub id: NodeId,
    /// Address at which other replicas reach this node: `host:port`.
    pub peer: String,
    /// Address at which clients reach this node: `host:port`.
    pub api: String,
    /// True for a witness, which votes and keeps the log but is never in charge. Intended for a third machine outside
    /// the kitchen.
    #[serde(default)]
    pub witness: bool,
}

/// Raft timing (in milliseconds) and log length (in entries).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RaftConfig {
    /// Interval between the leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Minimum time without a heartbeat before a node starts an election.
    pub election_min_ms: u64,
    /// Maximum time without a heartbeat before a node starts an election.
    pub election_max_ms: u64,
    /// Number of log entries between snapshots.
    pub snapshot_every: u64,
    /// Number of log entries to keep even though the latest snapshot already covers them.
    pub log_keep: u64,
}

impl Default for RaftConfig {
    fn default() -> Self {
        let (snapshot_every, log_keep) = (100_000, 5_000);
        Self { heartbeat_ms: 50, election_min_ms: 150, election_max_ms: 300, snapshot_every, log_keep }
    }
}

/// Limits for the disk that contains the data directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StorageConfig {
    /// Minimum free space, in MB (2^20 bytes). Below this limit, the node accepts no new orders.
    pub free_min_mb: u64,
}

impl Default for StorageConfig {
    fn default() -> Self {
        Self { free_min_mb: 256 }
    }
}

/// TLS for the API, the web page, the brokers and the connections between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TlsConfig {
    /// Directory with this node's certificates, as created by `brigade certs issue`.
    pub dir: PathBuf,
    /// File that contains the cluster secret. Replicas need this secret in addition to their certificates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_secret_file: Option<PathBuf>,
    /// Whether to accept replicas that don't have the cluster secret. Enable this while introducing or replacing the secret.
    #[serde(default)]
    pub cluster_secret_optional: bool,
}

impl TlsConfig {
    /// Loads the certificates, the revocation list and the cluster secret.
    pub fn load(&self) -> Result<tls::Node, Error> {
        let secret =
            self.cluster_secret_file.as_ref().map(|path| ClusterSecret::load(path, self.cluster_secret_optional));
        let secret = secret.transpose().map_err(|error| Error::Value(format!("tls.cluster_secret_file: {error}")))?;
        tls::Node::load(&self.dir, secret).map_err(|error| Error::Value(format!("tls.dir: {error}")))
    }
}

/// Menu for a new kitchen.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MenuConfig {
    /// Speed-up factor for demos and tests. For example, 20 divides the recipes' task durations and food deadlines by
    /// 20. It also raises the rate limits for devices.
    pub speed: u64,
    /// Recipes. If empty, the built-in menu is used.
    pub recipes: Vec<Recipe>,
    /// Whether a new kitchen starts without the built-in menu.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub start_empty: bool,
}

impl Default for MenuConfig {
    fn default() -> Self {
        Self { speed: 1, recipes: Vec::new(), start_empty: false }
    }
}

fn bake_ms_max() -> Millis {
    BAKE_MS_MAX
}

fn one() -> u32 {
    1
}

impl Config {
    /// Reads the configuration from a file and the environment, and checks it.
    pub fn load(path: &Path) -> Result<Self, Error> {
        let config = Self::read(path)?;
        config.check()?;
        Ok(config)
    }

    /// Reads the configuration from a file and the environment, without running `check`.
    pub fn read(path: &Path) -> Result<Self, Error> {
        let text =
            brigade_host::input::read_text(path).map_err(|source| Error::File { path: path.to_owned(), source })?;
        Self::parse(path, &text).map(Self::follow_machine)
    }

    /// Parses the text of a configuration file and applies the environment variables. `path` is used only in error
    /// messages.
    pub fn parse(path: &Path, text: &str) -> Result<Self, Error> {
        let file = document::parse_table(path, text)?;
        // Variables such as BRIGADE_BACKEND_LEASE_MS belong to the main backend. The controller's own backend settings
        // use a double underscore, as in BRIGADE_BACKEND__URLS.
        let environment = environment::read_settings("BRIGADE_").split("__").ignore(&NON_CONFIG_KEYS);
        let environment = environment.filter(|key| !key.as_str().to_ascii_lowercase().starts_with("backend_"));
        let figment = Figment::from(Serialized::defaults(file)).merge(environment);
        figment.extract().map_err(|why: figment::Error| document::locate_error(path, text, &why))
    }

    /// Returns the first error in the configuration, if there is one.
    pub fn check(&self) -> Result<(), Error> {
        self.faults().into_iter().next().map_or(Ok(()), Err)
    }

    /// Returns all errors in the configuration: invalid values, and settings that contradict each other.
    pub fn faults(&self) -> Vec<Error> {
        check::faults(self)
    }

    /// Returns notes on settings that are valid but should be reviewed before going live.
    pub fn notes(&self) -> Vec<String> {
        check::notes(self)
    }

    /// Returns warnings about settings that a network attacker could exploit.
    pub fn unsafe_notes(&self) -> Vec<String> {
        check::unsafe_notes(self)
    }

    fn own(&self) -> Result<&NodeConfig, Error> {
        self.nodes.iter().find(|n| n.id == self.node).ok_or(Error::UnknownNode { node: self.node })
    }

    /// Returns the addresses on which this node listens for other replicas and for clients.
    pub fn listen_addresses(&self) -> Result<(SocketAddr, SocketAddr), Error> {
        let own = self.own()?;
        let peer = check::listen(self.node, &own.peer, self.listen_peer, "peer")?;
        Ok((peer, check::listen(self.node, &own.api, self.listen_api, "api")?))
    }

    /// Returns the API access control options. Fails if the token file can't be used.
    pub fn access_options(&self) -> Result<access_options::Options, Error> {
        self.access.options(&self.data_dir).map_err(Error::Value)
    }

    pub fn raft_options(&self) -> raft::Options {
        let peer = |n: &NodeConfig| (n.id, raft::Peer { peer: n.peer.clone(), api: n.api.clone() });
        let peers: BTreeMap<NodeId, raft::Peer> = self.nodes.iter().map(peer).collect();
        raft::Options {
            witness: self.own().is_ok_and(|own| own.witness),
            heartbeat_ms: self.raft.heartbeat_ms,
            election_min_ms: self.raft.election_min_ms,
            election_max_ms: self.raft.election_max_ms,
            snapshot_every: self.raft.snapshot_every,
            log_keep: self.raft.log_keep,
            free_min_bytes: self.storage.free_min_mb.saturating_mul(1 << 20),
            rules_max: self.rules_max.map_or(Rules::NEWEST, |rules| Rules(rules).min(Rules::NEWEST)),
            ..raft::Options::new(self.kitchen.as_str(), self.node, &self.data_dir, peers)
        }
    }

    /// Returns the options for the embedded broker, if this node runs one. `identity` is this node's certificate. A
    /// broker without access control does not use the certificate, because it listens only on loopback.
    pub(crate) fn broker_options(&self, identity: Option<Arc<Identity>>) -> Option<broker::Options> {
        let access = self.embedded_broker_access.as_ref().map(EmbeddedAccess::access);
        let identity = identity.filter(|_| access.is_some());
        self.embedded_broker.map(|address| broker::Options { access, identity, ..broker::Options::new(address) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use brigade_kitchen::recipe::built_in_menu;

    const GOOD: &str = r#"
        kitchen = "k1"
        node = 1
        data_dir = "/tmp/x"
        brokers = ["mqtt://127.0.0.1:1883"]
        nodes = [{ id = 1, peer = "127.0.0.1:7001", api = "127.0.0.1:7401" }]
    "#;

    fn with_config_file<T>(text: &str, then: impl FnOnce(&Path) -> T) -> T {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("node.toml");
        std::fs::write(&path, text).unwrap();
        then(&path)
    }

    fn read(text: &str) -> Result<Config, Error> {
        with_config_file(text, Config::load)
    }

    #[test]
    fn minimal_file_uses_defaults() {
        let config = read(GOOD).unwrap();
        assert_eq!(config.raft, RaftConfig::default());
        assert_eq!(config.leader_options().menu.len(), built_in_menu().len());
    }

    #[test]
    fn unknown_key_is_named_in_error() {
        let error = read(&format!("{GOOD}\nheartbeat = 5")).unwrap_err().to_string();
        assert!(error.contains("heartbeat"), "{error}");
        let error = read(&format!("{GOOD}\n[raft]\nheart_ms = 5")).unwrap_err().to_string();
        assert!(error.contains("heart_ms"), "{error}");
    }

    #[test]
    fn duplicate_node_id_is_rejected() {
        let twice =
            GOOD.replace("nodes = [", r#"nodes = [{ id = 1, peer = "127.0.0.1:7002", api = "127.0.0.1:7402" }, "#);
        assert!(matches!(read(&twice), Err(Error::SameId { id: 1 })));
    }

    #[test]
    fn node_missing_from_list_is_rejected() {
        assert!(matches!(read(&GOOD.replace("node = 1", "node = 4")), Err(Error::UnknownNode { node: 4 })));
    }

    #[test]
    fn each_error_fits_on_one_line_and_mentions_key() {
        let text = GOOD.replace("mqtt://127.0.0.1:1883", "mqtt://x:yz").replace("7401", "7001");
        let text = format!("{text}\nincarnation = 9000\n[log]\nfilter = \"=,=\"\n[settings]\nlease_ms = 0");
        let config = with_config_file(&text, |path| Config::read(path).unwrap());
        let faults: Vec<String> = config.faults().iter().map(ToString::to_string).collect();
        for word in ["entry 1 in brokers", "used twice", "incarnation", "log.filter", "lease_ms"] {
            assert!(faults.iter().any(|fault| fault.contains(word)), "{word} in {faults:#?}");
        }
        assert!(faults.iter().all(|fault| !fault.contains('\n')), "{faults:#?}");
    }

    #[test]
    fn syntax_error_contains_line_and_column() {
        let error = read(&format!("{GOOD}\nnot toml [")).unwrap_err().to_string();
        assert!(error.contains("line 8, column") && !error.contains('\n'), "{error}");
    }

    #[test]
    fn missing_or_mistyped_key_is_named_in_error() {
        let error = read(&GOOD.replace("node = 1", "node = \"one\"")).unwrap_err().to_string();
        assert!(error.contains("\"node\" is string \"one\""), "{error}");
        let error = read(&GOOD.replace("node = 1", "")).unwrap_err().to_string();
        assert!(error.contains("\"node\" is missing"), "{error}");
        let error = read(&format!("{GOOD}\n[raft]\nheart_ms = 5")).unwrap_err().to_string();
        assert!(error.contains("\"raft.heart_ms\" is unknown"), "{error}");
    }

    #[test]
    fn heartbeat_too_slow_for_election_timeout_is_rejected() {
        let error = read(&format!("{GOOD}\n[raft]\nheartbeat_ms = 200")).unwrap_err().to_string();
        assert!(error.contains("election_min_ms"), "{error}");
    }
}
