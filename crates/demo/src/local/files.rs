//! Files and addresses of a kitchen on this machine. All ports are on loopback.

use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use brigade_controller::config::{
    AccessConfig, BackendConfig, Config, MenuConfig, NodeConfig, RaftConfig, SiteConfig, StorageConfig,
};
use brigade_controller::http::access;
use brigade_host::files;
use brigade_kitchen::devices::ceiling::BAKE_MS_MAX;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Action, Settings};
use brigade_line_file::{DeviceLine, Line};
use brigade_simulate::Floor;
use brigade_simulate_cli::floor::read_floor;
use brigade_web::telemetry;

use super::client::Client;
use super::ports::Ports;

/// Number of replicas.
const NODES: u64 = 3;

/// Default name of the kitchen.
const KITCHEN: &str = "demo";

/// Options for a kitchen on this machine.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// Speed-up factor; for example, 20 runs 20 times faster than real time.
    pub speed: u64,
    /// Brokers to use instead of the replicas' embedded brokers.
    pub brokers: Vec<String>,
    /// Line file to use instead of the built-in set of devices.
    pub line: Option<PathBuf>,
    /// Working directory, preserved on exit. If None, a temporary directory is used.
    pub keep: Option<PathBuf>,
    /// Name of the kitchen; `demo` if empty.
    pub name: String,
    /// Connection to the main backend, if there is one.
    pub backend: Option<BackendConfig>,
    /// Initial settings of the kitchen.
    pub settings: Settings,
    /// Whether the API requires tokens and the embedded brokers require passwords, as at a real site. If true, the admin token is stored
    /// in a file. If false, every user of this machine has full access.
    pub closed: bool,
    /// Whether messages to devices are signed even if `closed` is false.
    pub signed: bool,
    /// Whether to use the ports that the README refers to, if they are free.
    pub fixed_ports: bool,
    /// Whether the caller serves the demo's control API. If true, the replicas advertise the control API's URL.
    pub has_control_api: bool,
}

/// Files and addresses of a kitchen.
pub struct Site {
    dir: PathBuf,
    /// Guard that deletes the temporary directory on drop. None if the directory is to be kept.
    temporary: Option<tempfile::TempDir>,
    ports: Ports,
    /// URL of the demo's control API, if there is one.
    demo_url: Option<String>,
    nodes: Vec<NodeConfig>,
    brokers: Vec<String>,
    line: Option<PathBuf>,
    speed: u64,
    name: String,
    backend: Option<BackendConfig>,
    settings: Settings,
    /// Admin token. None if the API does not require tokens.
    token: Option<String>,
    /// True if the caller relays the traffic between the nodes.
    is_relayed: bool,
}

impl Site {
    /// Writes the configuration files for three nodes, and the admin token if the API requires tokens.
    pub fn prepare_files(plan: &Plan) -> Result<Self> {
        Self::prepare(plan, false)
    }

    /// If `is_relayed` is true, the nodes reach each other only through the addresses of `list_relays`.
    pub(crate) fn prepare(plan: &Plan, is_relayed: bool) -> Result<Self> {
        // Validate the line file up front. Otherwise, an unreadable file would make only the device process fail, and the controllers would
        // be left running.
        let floor = plan.line.as_deref().map(read_floor).transpose()?;
        // A missing stage is left to the user's own devices.
        let is_whole = |floor: &&Floor| {
            [Action::Prep, Action::Bake, Action::Finish].iter().all(|step| floor.list_able(*step).next().is_some())
        };
        floor.iter().filter(is_whole).try_for_each(Floor::check)?;
        let (dir, temporary) = match &plan.keep {
            Some(dir) => (dir.clone(), None),
            None => {
                let dir = tempfile::Builder::new().prefix("brigade-").tempdir()?;
                (dir.path().to_owned(), Some(dir))
            }
        };
        std::fs::create_dir_all(&dir).with_context(|| format!("can't create directory {}", dir.display()))?;
        let ports = Ports::reserve(plan.fixed_ports)?;
        let demo_url = plan.has_control_api.then_some(format!("http://{}", ports.control.local_addr()?));
        let at = |n: u64, of: [SocketAddr; 3]| of[n as usize - 1].to_string();
        let node = |n| NodeConfig { id: n, peer: at(n, ports.peers), api: at(n, ports.apis), witness: false };
        let nodes: Vec<NodeConfig> = (1..=NODES).map(node).collect();
        let embedded = ports.brokers;
        let brokers = match plan.brokers.is_empty() {
            false => plan.brokers.clone(),
            true => embedded.iter().map(|address| format!("mqtt://{address}")).collect(),
        };
        let name = if plan.name.is_empty() { KITCHEN.to_owned() } else { plan.name.clone() };
        let (line, backend, token) = (plan.line.clone(), plan.backend.clone(), plan.closed.then(access::draw));
        let (speed, settings) = (plan.speed, plan.settings.clone());
        let mut site = Self {
            dir,
            temporary,
            ports,
            demo_url,
            nodes,
            brokers,
            line,
            speed,
            name,
            backend,
            settings,
            token,
            is_relayed,
        };
        if let Some(token) = &site.token {
            let path = site.admin_token();
            files::replace(&path, token, files::PRIVATE).with_context(|| format!("can't write {}", path.display()))?;
        }
        let configure = |n: u64| site.config(n, plan.brokers.is_empty().then(|| embedded[n as usize - 1]));
        let mut configs: Vec<Config> = (1..=NODES).map(configure).collect();
        if let Some(floor) = &floor {
            configs.iter_mut().for_each(|config| furnish(config, floor));
        }
        if plan.closed || plan.signed {
            site.line = Some(super::keys::secure_kitchen(&site.dir, &mut configs, plan.line.as_deref(), plan.closed)?);
        }
        for config in configs {
            write(&site.node_config(config.node), &toml::to_string(&config)?)?;
        }
        Ok(site)
    }

    fn config(&self, node: u64, embedded_broker: Option<SocketAddr>) -> Config {
        Config {
            kitchen: self.name.parse().expect("the name of a demo is a valid ID"),
            node,
            nodes: self.nodes.clone(),
            data_dir: self.dir.join(format!("node{node}")),
            brokers: self.brokers.clone(),
            listen_peer: self.is_relayed.then(|| self.ports.relayed[node as usize - 1]),
            listen_api: None,
            embedded_broker,
            embedded_broker_access: None,
            broker_user: None,
            signing_key_file: None,
            allow_unsigned_devices: false,
            peers_trust_network: false,
            tls: None,
            bake_ms_max: BAKE_MS_MAX,
            guests_keep_days: None,
            traces: None,
            webhooks: Default::default(),
            access: match &self.token {
                Some(_) => AccessConfig::closed(self.admin_token()),
                None => AccessConfig::open(),
            },
            backend: self.backend.clone(),
            incarnation: 1,
            site: SiteConfig {
                demo_url: self.demo_url.clone(),
                time_zone: jiff::tz::TimeZone::system().iana_name().unwrap_or("UTC").to_owned(),
                ..SiteConfig::default()
            },
            rules_max: None,
            backup: None,
            raft: RaftConfig::default(),
            storage: StorageConfig::default(),
            menu: MenuConfig { speed: self.speed, ..MenuConfig::default() },
            enrolment: None,
            // No person can reach into a simulated line.
            settings: Settings { guarded_cell: true, ..self.settings.clone() },
            log: telemetry::Options::default(),
            history: None,
        }
    }

    /// Returns the arguments for the process that runs the devices.
    pub(crate) fn device_args(&self) -> Vec<String> {
        let mut args = vec!["device".to_owned(), "--kitchen".to_owned(), self.name.clone()];
        args.extend(self.brokers.iter().flat_map(|url| ["--broker".to_owned(), url.clone()]));
        args.extend(["--speed-pct".to_owned(), (100 * self.speed).to_string()]);
        args.extend(["--record".to_owned(), self.record().to_string_lossy().into_owned()]);
        let line = self.line.iter().flat_map(|path| ["--line".to_owned(), path.to_string_lossy().into_owned()]);
        args.extend(line);
        args.push("--faults-from-stdin".to_owned());
        args
    }

    /// Returns each node's ID, the address that the others dial, and the address on which it listens.
    pub(crate) fn list_relays(&self) -> Vec<(u64, SocketAddr, SocketAddr)> {
        let relay = |node: u64| (node, self.ports.peers[node as usize - 1], self.ports.relayed[node as usize - 1]);
        self.nodes().filter(|_| self.is_relayed).map(relay).collect()
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn brokers(&self) -> &[String] {
        &self.brokers
    }

    /// Returns the path of a node's configuration.
    pub fn node_config(&self, node: u64) -> PathBuf {
        self.dir.join(format!("node{node}.toml"))
    }

    /// Returns the path of the admin token. The file exists only if the API requires tokens.
    pub fn admin_token(&self) -> PathBuf {
        self.dir.join("admin-token")
    }

    /// Returns a client with full access to the replicas.
    pub fn client(&self) -> Client {
        Client::new(self.apis(), self.token.clone())
    }

    /// Returns the path of the file in which the devices record physical events.
    pub fn record(&self) -> PathBuf {
        self.dir.join("record.jsonl")
    }

    /// Returns the path of a process's log.
    pub fn log(&self, name: &str) -> PathBuf {
        self.dir.join(format!("{name}.log"))
    }

    /// Returns the node IDs.
    pub fn nodes(&self) -> impl Iterator<Item = u64> {
        self.nodes.iter().map(|n| n.id)
    }

    /// Returns the URL of each node's API.
    pub fn apis(&self) -> Vec<String> {
        self.nodes.iter().map(|n| format!("http://{}", n.api)).collect()
    }

    /// Returns the URL of one node's API.
    pub fn api(&self, node: u64) -> Option<String> {
        self.nodes.iter().find(|n| n.id == node).map(|n| format!("http://{}", n.api))
    }

    /// Returns true if the kitchen uses the ports that the README refers to.
    pub(crate) fn has_fixed_ports(&self) -> bool {
        self.ports.are_fixed()
    }

    pub fn demo_url(&self) -> Option<&str> {
        self.demo_url.as_deref()
    }

    /// Returns the socket for the demo's control API.
    pub(crate) fn control_socket(&self) -> std::io::Result<TcpListener> {
        self.ports.control.try_clone()
    }

    /// Returns the simulated devices in the line.
    pub fn devices(&self) -> Result<Vec<DeviceLine>> {
        let line = match &self.line {
            Some(path) => Line::load(path)?,
            None => Line::built_in(self.name.parse().expect("the name of a demo is a valid ID"), Vec::new()),
        };
        Ok(line.devices)
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Keeps the directory for debugging, and returns its path.
    pub fn keep(&mut self) -> &Path {
        if let Some(temporary) = &mut self.temporary {
            temporary.disable_cleanup(true);
        }
        &self.dir
    }
}

/// Gives a kitchen the shelves and doors of its line, and a menu for the ovens' programs.
fn furnish(config: &mut Config, floor: &Floor) {
    floor.furnish(&mut config.settings);
    config.menu.recipes = built_in_menu();
    floor.assign_programs(&mut config.menu.recipes);
}

fn write(path: &Path, text: &str) -> Result<()> {
    std::fs::write(path, text).with_context(|| format!("can't write {}", path.display()))
}
