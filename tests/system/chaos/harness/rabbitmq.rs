//! Runs a RabbitMQ cluster on loopback, with its own port mapper. `RABBITMQ_PREFIX` names the installation (scripts/find-rabbitmq).

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};

use brigade_host::files;
use brigade_net::loopback::Claim;
use brigade_testkit::process::{Process, wait_for};

use super::net::Address;

/// The nodes of a cluster. Their processes are killed on drop.
pub struct RabbitMq {
    pub nodes: BTreeMap<u64, Process>,
    _mapper: Process,
    _ports: Claim,
}

impl RabbitMq {
    /// Starts one node for each address, numbered from 1. The first creates the cluster, and the others join it.
    pub fn start(addresses: &BTreeMap<u64, Address>, dir: &Path) -> Self {
        let ports = Claim::of(addresses.len() + 1).unwrap();
        let port = |n: u64| ports.addresses()[n as usize].port().to_string();
        files::replace(&dir.join(".erlang.cookie"), brigade_host::secret::draw("c"), files::PRIVATE).unwrap();
        let mapper = Process::spawn(&mut create_command("epmd", dir, &port(0)));
        let start_node = |(n, address): (&u64, &Address)| {
            let mut command = create_command("rabbitmq-server", dir, &port(0));
            command.env("RABBITMQ_NODENAME", format!("n{n}@localhost")).env("RABBITMQ_DIST_PORT", port(*n));
            configure_node(&mut command, &dir.join(format!("rabbitmq{n}")), address.own, *n);
            (*n, wait_until_listening(Process::spawn(&mut command), address.own))
        };
        Self { nodes: addresses.iter().map(start_node).collect(), _mapper: mapper, _ports: ports }
    }
}

fn create_command(program: &str, dir: &Path, mapper_port: &str) -> Command {
    let prefix = std::env::var("RABBITMQ_PREFIX").expect("`make long-rabbitmq` sets RABBITMQ_PREFIX");
    let log = File::options().create(true).append(true).open(dir.join("rabbitmq.log")).unwrap();
    let mut command = Command::new(program);
    command.env("PATH", format!("{prefix}/lib/rabbitmq/sbin:{prefix}/bin:/usr/bin:/bin")).env("HOME", dir);
    command.env("ERL_EPMD_PORT", mapper_port).env("ERL_EPMD_ADDRESS", "127.0.0.1");
    command.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log);
    command
}

fn configure_node(command: &mut Command, dir: &Path, address: SocketAddr, number: u64) {
    let peers: String =
        (1..=number).map(|n| format!("cluster_formation.classic_config.nodes.{n} = n{n}@localhost\n")).collect();
    let listeners = format!("listeners.tcp = none\nmqtt.listeners.tcp.1 = {address}\n");
    fs::create_dir(dir).unwrap();
    fs::write(
        dir.join("node.conf"),
        listeners + "cluster_formation.peer_discovery_backend = classic_config\n" + &peers,
    )
    .unwrap();
    fs::write(dir.join("plugins"), "[rabbitmq_mqtt].\n").unwrap();
    let paths = [
        ("CONFIG_FILE", "node.conf"),
        ("CONF_ENV_FILE", "none"),
        ("ENABLED_PLUGINS_FILE", "plugins"),
        ("MNESIA_BASE", "data"),
        ("LOG_BASE", "log"),
    ];
    command.envs(paths.map(|(name, file)| (format!("RABBITMQ_{name}"), dir.join(file))));
    command.env("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-kernel inet_dist_use_interface {127,0,0,1}");
    // The script then replaces itself with the server, so that killing the child kills the server.
    command.env("RUNNING_UNDER_SYSTEMD", "true");
}

fn wait_until_listening(mut node: Process, address: SocketAddr) -> Process {
    wait_for("RabbitMQ to accept connections", || {
        assert!(node.exit_code().is_none(), "RabbitMQ did not start: see rabbitmq.log");
        TcpStream::connect(address).ok()
    });
    node
}
