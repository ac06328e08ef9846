//! The machines of a simulated kitchen, their configuration and their commands. Paths are relative, so that no run depends on its directory.

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use brigade_controller::config::RaftConfig;
use brigade_controller::enrolment::timers::choose_timers;
use brigade_testkit::cluster::{Addresses, Member, Plan};
use brigade_testkit::shim::Shim;

use super::scenario::Site;
use crate::chaos::harness::{KITCHEN, TOKEN, line_with, program};

/// Machines have numbers. A box runs the node with its number, until that is replaced by `NEW_NODE`.
pub const BOXES: [u64; 3] = [1, 2, 3];
pub const WITNESS: u64 = 3;
pub const DEVICES: u64 = 10;
pub const CLIENTS: u64 = 11;
pub const OPERATOR: u64 = 12;
pub const BACKEND: u64 = 13;
pub const NEW_NODE: u64 = 4;

pub const HISTORY: &str = "history.jsonl";

pub fn locate_machine(machine: u64) -> Ipv4Addr {
    // This network is reserved for documentation.
    Ipv4Addr::new(192, 0, 2, machine as u8)
}

pub fn locate_api(machine: u64) -> String {
    format!("http://{}:7400", locate_machine(machine))
}

pub fn list_brokers(has_witness: bool) -> Vec<String> {
    let boxes = BOXES.into_iter().filter(|machine| !has_witness || *machine != WITNESS);
    boxes.map(|machine| format!("mqtt://{}:1883", locate_machine(machine))).collect()
}

pub fn name_data_dir(machine: u64) -> String {
    format!("data{machine}")
}

/// Returns the file through which a box's tasks are broken.
pub fn name_fault_file(machine: u64) -> String {
    format!("box{machine}.fault")
}

/// Returns the timers that `init` and `join` would choose.
pub fn choose_raft(site: &Site) -> RaftConfig {
    let timers = choose_timers(site.witness_ms.unwrap_or(0) * 5 / 2 + 2, site.sync_us.div_ceil(1_000));
    RaftConfig {
        heartbeat_ms: timers.heartbeat_ms,
        election_min_ms: timers.election_min_ms,
        election_max_ms: timers.election_max_ms,
        snapshot_every: site.snapshot_every,
        log_keep: site.snapshot_every / 4,
    }
}

/// Builds the commands of one run.
pub struct Programs<'a> {
    pub dir: &'a Path,
    pub site: Site,
}

impl Programs<'_> {
    /// `replaced` is the box that runs `NEW_NODE`. As in the manual, only that box's configuration says so.
    pub fn prepare_controller(&self, machine: u64, replaced: Option<u64>) -> Command {
        let node = if replaced == Some(machine) { NEW_NODE } else { machine };
        self.prepare_node(machine, node, &self.render_config(machine, node))
    }

    /// Returns the configuration with which `machine` runs `node`, and writes the token that it names.
    pub fn render_config(&self, machine: u64, node: u64) -> String {
        let members = BOXES.map(|other| self.describe_node(other, if other == machine { node } else { other }));
        let own = members.iter().find(|member| member.id == node).expect("the machine is a box");
        std::fs::write(self.dir.join("admin-token"), TOKEN).unwrap();
        self.describe_kitchen().render(own, &members.each_ref())
    }

    pub fn prepare_node(&self, machine: u64, node: u64, config: &str) -> Command {
        std::fs::write(self.dir.join(format!("node{node}.toml")), config).unwrap();
        let mut command = self.prepare(&program(), &format!("node{node}"));
        command.args(["controller", "--config", &format!("node{node}.toml")]);
        command.env("TOKIO_WORKER_THREADS", self.site.worker_threads.to_string());
        command.env("TASK_FAULT_FILE", name_fault_file(machine));
        command
    }

    fn describe_node(&self, machine: u64, id: u64) -> Member {
        let host = locate_machine(machine);
        let mut node = Member::new(self.dir, id, Addresses::new(format!("{host}:7300"), format!("{host}:7400")));
        node.data_dir = name_data_dir(machine).into();
        node.is_witness = self.site.witness_ms.is_some() && machine == WITNESS;
        // Only a broker on loopback may go without passwords. Other simulated machines can reach it all the same.
        node.embedded_broker = (!node.is_witness).then(|| "127.0.0.1:1883".to_owned());
        node
    }

    fn describe_kitchen(&self) -> Plan {
        let raft = toml::to_string(&choose_raft(&self.site)).unwrap();
        let speed = self.find_speed();
        let mut plan = Plan::default();
        plan.kitchen = KITCHEN.to_owned();
        plan.brokers = self.list_brokers();
        plan.access = "mode = 'tokens', admin_token_file = 'admin-token'".to_owned();
        plan.more =
            format!("history = {HISTORY:?}\npeers_trust_network = true\n[menu]\nspeed = {speed}\n[raft]\n{raft}");
        plan
    }

    pub fn prepare_devices(&self) -> Command {
        let line = line_with(&[]).replace("speed_pct = 4000", &format!("speed_pct = {}", 100 * self.find_speed()));
        std::fs::write(self.dir.join("line.toml"), line).unwrap();
        let mut command = self.prepare(&program(), "devices");
        command.args(["device", "--line", "line.toml", "--record", HISTORY]);
        command.args(self.list_brokers().iter().flat_map(|url| ["--broker", url]));
        command
    }

    /// Clients are a part of this test program. `module` has their function `run_clients`.
    pub fn prepare_clients(&self, module: &str) -> Command {
        let mut command = self.prepare(std::env::current_exe().unwrap().to_str().unwrap(), "clients");
        command.args(["--exact", &format!("chaos::simulated::{module}::run_clients"), "--ignored", "--nocapture"]);
        command.envs(self.site.has_maintenance.then_some((super::clients::MAINTENANCE, "1")));
        command.envs(self.site.rush.map(|rush| (super::clients::RUSH, format!("{} {}", rush.pizzas, rush.recipe))));
        command
    }

    pub fn prepare_replacement(&self, machine: u64) -> Command {
        let (mut command, host) = (self.prepare(&program(), "operator"), locate_machine(machine));
        let apis: Vec<_> = BOXES.into_iter().filter(|other| *other != machine).map(locate_api).collect();
        let change = format!("--node {machine} --with {NEW_NODE} --peer {host}:7300 --node-api {host}:7400");
        command.args(["ctl", "--api", &apis.join(","), "cluster", "replace", "--yes"]).args(change.split(' '));
        command.env("BRIGADE_TOKEN", TOKEN);
        command
    }

    fn find_speed(&self) -> u64 {
        self.site.rush.map_or(40, |rush| rush.speed)
    }

    fn list_brokers(&self) -> Vec<String> {
        list_brokers(self.site.witness_ms.is_some())
    }

    pub fn prepare(&self, program: &str, log: &str) -> Command {
        static SHIM: LazyLock<Shim> =
            LazyLock::new(|| Shim::compile("machine.c", &brigade_machines::assemble_shim_source()));
        let log = File::options().create(true).append(true).open(self.dir.join(format!("{log}.log"))).unwrap();
        let mut command = Command::new(program);
        command.env_clear().envs([SHIM.preload()]).envs([("TZ", "UTC"), ("TOKIO_WORKER_THREADS", "1")]);
        command.envs(std::env::var("RUST_LOG").map(|filter| ("BRIGADE_LOG__FILTER", filter)));
        command.stdout(log.try_clone().unwrap()).stderr(log);
        command
    }
}
