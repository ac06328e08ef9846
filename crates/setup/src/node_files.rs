//! Writes a new node's keys and its configuration file.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context, Result};

use brigade_api::kitchen::enrolment::{GrantedPeer, NodeGrant};
use brigade_controller::config::Config;
use brigade_controller::enrolment::keys;
use brigade_host::files;

use super::home::Home;
use super::inherited::Inherited;
use super::machine::{Host, Port, check_ports};

#[derive(clap::Args)]
pub(crate) struct PortArgs {
    /// Port for the other nodes
    #[arg(long, value_name = "PORT", default_value_t = 7300)]
    peer_port: u16,
    /// Port for the web page and the API
    #[arg(long, value_name = "PORT", default_value_t = 7400)]
    api_port: u16,
    /// Port for devices
    #[arg(long, value_name = "PORT", default_value_t = 8883)]
    mqtt_port: u16,
}

pub(crate) struct Ports {
    pub peer: Port,
    pub api: Port,
    /// None for a witness.
    pub broker: Option<Port>,
}

impl PortArgs {
    pub(crate) fn reserve(&self, home: &Home, host: &Host, is_witness: bool) -> Result<Ports> {
        check_ports(home, &[self.peer_port, self.api_port, self.mqtt_port])?;
        let (peer, api) = (host.reserve(self.peer_port, "--peer-port")?, host.reserve(self.api_port, "--api-port")?);
        let broker = (!is_witness).then(|| host.reserve(self.mqtt_port, "--mqtt-port")).transpose()?;
        Ok(Ports { peer, api, broker })
    }
}

pub(crate) fn write_keys(home: &Home, grant: &NodeGrant) -> Result<()> {
    for (name, text) in grant.files.iter().filter(|(name, _)| keys::is_granted(name)) {
        let (path, mode) =
            (home.keys().join(name), if name.ends_with(".pem") { files::PUBLIC } else { files::PRIVATE });
        files::replace(&path, text, mode).with_context(|| format!("can't write {}", path.display()))?;
    }
    Ok(())
}

/// Returns the text of the configuration file, after checking it against the keys that have been written.
pub(crate) fn compose_configuration(
    home: &Home,
    grant: &NodeGrant,
    ports: &Ports,
    inherited: &Inherited,
    has_menu: bool,
) -> Result<(String, Config)> {
    let mut text =
        format!("# Node {} of this kitchen. See docs/reference/configuration.md for all keys.\n", grant.node);
    write_node(&mut text, home, grant, ports)?;
    inherited.write_lines(&mut text, "")?;
    write_broker(&mut text, home, grant, ports)?;
    write_sections(&mut text, home, grant, inherited, has_menu)?;
    let config = Config::parse(&home.config, &text)?;
    config.check()?;
    Ok((text, config))
}

pub(crate) fn write_configuration(home: &Home, text: &str, mode: u32) -> Result<()> {
    let write =
        || home.config.parent().map_or(Ok(()), std::fs::create_dir_all).and(files::replace(&home.config, text, mode));
    write().with_context(|| format!("can't write {}", home.config.display()))
}

/// Formats a string for TOML.
pub(crate) fn quote(text: impl AsRef<Path>) -> toml::Value {
    toml::Value::from(text.as_ref().to_string_lossy().into_owned())
}

fn write_node(text: &mut String, home: &Home, grant: &NodeGrant, ports: &Ports) -> std::fmt::Result {
    writeln!(text, "kitchen = {}\nnode = {}\ndata_dir = {}", quote(&grant.kitchen), grant.node, quote(home.data()))?;
    if grant.incarnation != 1 {
        writeln!(text, "incarnation = {}", grant.incarnation)?;
    }
    if grant.bake_ms_max != brigade_kitchen::devices::ceiling::BAKE_MS_MAX {
        writeln!(text, "bake_ms_max = {}", grant.bake_ms_max)?;
    }
    let (peer, api) = (ports.peer.address.clone(), ports.api.address.clone());
    let own = GrantedPeer { node: grant.node, peer, api, witness: ports.broker.is_none() };
    writeln!(text, "\n# Nodes that join later need no entry: the cluster itself knows its members.\nnodes = [")?;
    for GrantedPeer { node, peer, api, witness } in grant.nodes.iter().chain([&own]) {
        let witness = if *witness { ", witness = true" } else { "" };
        writeln!(text, "    {{ id = {node}, peer = {}, api = {}{witness} }},", quote(peer), quote(api))?;
    }
    writeln!(text, "]")?;
    if ports.peer.listen.ip().is_unspecified() {
        writeln!(text, "listen_peer = \"{}\"\nlisten_api = \"{}\"", ports.peer.listen, ports.api.listen)?;
    }
    Ok(())
}

fn write_broker(text: &mut String, home: &Home, grant: &NodeGrant, ports: &Ports) -> std::fmt::Result {
    let Some(broker) = &ports.broker else {
        return writeln!(
            text,
            "\n# A witness connects to no broker.\nbrokers = {}",
            toml::Value::from(grant.brokers.clone())
        );
    };
    let key = |name| quote(home.keys().join(name));
    writeln!(
        text,
        "\n# This node's own broker. The cluster adds those of the other nodes, and writes the two access files."
    )?;
    writeln!(text, "brokers = [\"mqtts://{}\"]\nembedded_broker = \"{}\"", broker.address, broker.listen)?;
    writeln!(text, "embedded_broker_access.password_file = {}", key(keys::PASSWORDS))?;
    writeln!(text, "embedded_broker_access.acl_file = {}", key(keys::RULES))?;
    writeln!(text, "broker_user.password_file = {}", key(keys::BROKER_PASSWORD))?;
    writeln!(text, "signing_key_file = {}", key(keys::SIGNING_KEY))
}

fn write_sections(
    text: &mut String,
    home: &Home,
    grant: &NodeGrant,
    inherited: &Inherited,
    has_menu: bool,
) -> std::fmt::Result {
    let (dir, secret) = (quote(home.keys()), quote(home.keys().join(keys::CLUSTER_SECRET)));
    writeln!(text, "\n[tls]\ndir = {dir}\ncluster_secret_file = {secret}\n\n[enrolment]\ndir = {dir}")?;
    writeln!(
        text,
        "\n[site]\ntime_zone = {}\nday_starts_at = {}",
        quote(&grant.time_zone),
        quote(&grant.day_starts_at)
    )?;
    if let Some(title) = &grant.title {
        writeln!(text, "title = {}", quote(title))?;
    }
    inherited.write_lines(text, "site")?;
    writeln!(
        text,
        "\n# A copy_command takes the backups to another place: see docs/operate/backups.md.\n[backup]\ndir = {}",
        quote(home.dir.join("backups"))
    )?;
    inherited.write_lines(text, "backup")?;
    let [heartbeat_ms, election_min_ms, election_max_ms] = grant.timers_ms;
    writeln!(text, "\n# Chosen from measurements. All nodes adopt longer timers if a slower one joins.\n[raft]")?;
    writeln!(
        text,
        "heartbeat_ms = {heartbeat_ms}\nelection_min_ms = {election_min_ms}\nelection_max_ms = {election_max_ms}"
    )?;
    inherited.write_lines(text, "raft")?;
    inherited.write_sections(text)?;
    if has_menu { Ok(()) } else { writeln!(text, "\n[menu]\nstart_empty = true") }
}
