//! Checks a configuration for errors, and for valid settings that should be reviewed. This module does not open any ports or access the
//! data directory.

use std::net::SocketAddr;

use tracing_subscriber::EnvFilter;

use brigade_kitchen::{NodeId, Recipe, Refusal, Rules};

use super::{Config, Error, NodeConfig};
use crate::address::{is_host, is_host_and_port};

use brigade_kitchen::leadership::cluster::INCARNATION_MAX;

/// Returns all errors in the configuration, most serious first.
pub(super) fn faults(config: &Config) -> Vec<Error> {
    let mut faults = Vec::new();
    nodes(config, &mut faults);
    brokers(config, &mut faults);
    timing(config, &mut faults);
    values(config, &mut faults);
    faults
}

fn nodes(config: &Config, faults: &mut Vec<Error>) {
    let mut ids: Vec<NodeId> = config.nodes.iter().map(|n| n.id).collect();
    ids.sort_unstable();
    faults.extend(ids.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| Error::SameId { id: pair[0] }));
    match config.own() {
        Ok(own) => {
            faults.extend(listen(config.node, &own.peer, config.listen_peer, "peer").err());
            faults.extend(listen(config.node, &own.api, config.listen_api, "api").err());
        }
        Err(error) => faults.push(error),
    }
    let others = config.nodes.iter().filter(|n| n.id != config.node);
    for (node, address, key) in others.flat_map(|n| [(n, &n.peer, "peer"), (n, &n.api, "api")]) {
        if !is_host_and_port(address) {
            let what = format!("{key} of node {}", node.id);
            faults.push(Error::Address { what, address: address.clone(), form: "host:port" });
        }
    }
    if !config.nodes.is_empty() && config.nodes.iter().all(|n| n.witness) {
        faults.push(Error::Value(
            "nodes: all nodes are witnesses, so none can take charge. Remove `witness` from at least one".to_owned(),
        ));
    }
    faults.extend(shared_address(config));
    faults.extend(plain_peers(config));
}

/// Rejects a peer port that listens on a non-loopback address without TLS. Peers on such a port are not authenticated, so anyone could send
/// log entries that add an administrator.
fn plain_peers(config: &Config) -> Option<Error> {
    let (peer, _) = config.listen_addresses().ok()?;
    let is_open = config.tls.is_none() && !config.peers_trust_network && !peer.ip().is_loopback();
    is_open.then(|| {
        Error::Value(format!(
            "the peer port {peer} accepts connections without TLS: anyone who can reach it can take over the kitchen. Set tls.dir (`brigade certs issue` creates the certificates), or accept the risk with peers_trust_network = true"
        ))
    })
}

/// Rejects a configuration that uses the same address twice, because each address can have only one listener.
fn shared_address(config: &Config) -> Option<Error> {
    let of = |n: &NodeConfig| {
        [(format!("peer of node {}", n.id), n.peer.clone()), (format!("api of node {}", n.id), n.api.clone())]
    };
    let broker = config.embedded_broker.map(|a| ("embedded_broker".to_owned(), a.to_string()));
    let named: Vec<(String, String)> = config.nodes.iter().flat_map(of).chain(broker).collect();
    named.iter().enumerate().find_map(|(at, (second, address))| {
        let (first, _) = named[..at].iter().find(|(_, other)| other == address)?;
        Some(Error::SameAddress { address: address.clone(), first: first.clone(), second: second.clone() })
    })
}

fn brokers(config: &Config, faults: &mut Vec<Error>) {
    if config.brokers.is_empty() {
        faults.push(Error::Value("brokers is empty: add at least one, such as mqtt://host:port".to_owned()));
    }
    let is_url = |url: &str| {
        let address = url.strip_prefix("mqtt://").or(url.strip_prefix("mqtts://")).map(|a| a.trim_end_matches('/'));
        address.is_some_and(|a| is_host_and_port(a) || (is_host(a) && !a.contains(':')))
    };
    for (n, url) in config.brokers.iter().enumerate() {
        if url.contains('@') {
            // Leave the URL out of this error, because it contains credentials.
            faults
                .push(Error::Value(format!("entry {} in brokers contains a user or password: use broker_user", n + 1)));
            continue;
        }
        if !is_url(url) {
            let what = format!("entry {} in brokers", n + 1);
            faults.push(Error::Address { what, address: url.clone(), form: "mqtt://host:port or mqtts://host:port" });
        }
        if url.starts_with("mqtts://") && config.tls.is_none() {
            faults.push(Error::Value(format!(
                "brokers: {url} needs TLS: set tls.dir, the directory with the trusted CA certificate"
            )));
        }
        if config.brokers[..n].contains(url) {
            faults.push(Error::Value(format!("brokers: {url} is listed twice: remove one of the entries")));
        }
    }
    let user = config.broker_user.as_ref().and_then(super::BrokerUser::fault);
    let embedded = super::embedded_access::fault(config.embedded_broker, config.embedded_broker_access.as_ref());
    faults.extend(user.into_iter().chain(embedded).map(Error::Value));
    faults.extend(config.read_signing_key().err());
    if config.enrolment.is_some() && config.tls.is_none() {
        faults.push(Error::Value("enrolment needs TLS: set tls.dir to the same directory".to_owned()));
    }
}

fn timing(config: &Config, faults: &mut Vec<Error>) {
    let raft = &config.raft;
    let twice = raft.heartbeat_ms.saturating_mul(2);
    if raft.heartbeat_ms == 0 || twice > raft.election_min_ms || raft.election_min_ms >= raft.election_max_ms {
        let rule = "raft: the timings must satisfy 0 < 2 × heartbeat_ms ≤ election_min_ms < election_max_ms. Remove all three to use the defaults (50, 150 and 300)";
        faults.push(Error::Value(rule.to_owned()));
    }
    if raft.snapshot_every == 0 {
        faults.push(Error::Value("raft.snapshot_every is 0: use the default, 100000".to_owned()));
    }
}

fn values(config: &Config, faults: &mut Vec<Error>) {
    let (incarnation, newest) = (config.incarnation, Rules::NEWEST);
    let rules = [
        (
            !config.data_dir.as_os_str().is_empty(),
            "data_dir is empty: specify a directory that only this node uses".to_owned(),
        ),
        (config.menu.speed > 0, "menu.speed is 0: use 1 for real time".to_owned()),
        (
            (1..=INCARNATION_MAX).contains(&incarnation),
            format!("incarnation is {incarnation}: use 1 to {INCARNATION_MAX}"),
        ),
        (
            config.rules_max.is_none_or(|rules| (Rules::OLDEST.0..=newest.0).contains(&rules)),
            format!(
                "rules_max: use {} or {newest}, or remove it to allow both rules versions that this release supports",
                Rules::OLDEST
            ),
        ),
    ];
    faults.extend(rules.into_iter().filter(|(holds, _)| !holds).map(|(_, what)| Error::Value(what)));
    faults.extend(EnvFilter::try_new(&config.log.filter).err().map(|error| {
        let filter = &config.log.filter;
        Error::Value(format!("log.filter is {filter:?}: {error}. A valid example is \"info,openraft=warn\""))
    }));
    faults.extend(config.select_stored().faults().into_iter().map(Error::Value));
    menu(config, faults);
    let backups = config.backup.as_ref().map(|backup| ("backup.dir", &backup.dir));
    for (key, dir) in [("data_dir", &config.data_dir)].into_iter().chain(backups) {
        faults.extend(brigade_host::input::find_tilde(key, dir).map(Error::Value));
    }
    faults.extend(config.tls.as_ref().and_then(|tls| tls.load().err()));
    faults.extend(config.traces.as_ref().and_then(|traces| traces.fault()).map(Error::Value));
    let listens = config.listen_addresses().ok().map(|(_, api)| api);
    faults.extend(config.access.faults(listens).into_iter().map(Error::Value));
    faults.extend(config.backup.iter().flat_map(super::backups::Options::faults).map(Error::Value));
    faults.extend(config.leader_options().settings.check().err().map(|refusal| Error::Value(refusal.to_string())));
}

fn menu(config: &Config, faults: &mut Vec<Error>) {
    let (recipes, ceiling) = (&config.menu.recipes, config.bake_ms_max);
    for (n, Recipe { id, bake_ms, .. }) in recipes.iter().enumerate() {
        if *bake_ms > ceiling {
            let what =
                format!("menu.recipes: {id} bakes for {bake_ms} ms, but bake_ms_max is {ceiling}: correct one of them");
            faults.push(Error::Value(what));
        }
        if recipes[..n].iter().any(|other| other.id == *id) {
            faults.push(Error::Value(format!("menu.recipes: {id} is listed twice: remove one of the entries")));
        }
    }
    let refused = |refusal: Refusal| Error::Value(refusal.to_string());
    faults.extend(recipes.iter().filter_map(|recipe| Recipe::check(recipe).err()).map(refused));
    let fault = |recipe: &Recipe| recipe.check_texts().err().map(|why| format!("menu.recipes: {}: {why}", recipe.id));
    faults.extend(recipes.iter().filter_map(fault).map(Error::Value));
}

/// Returns the address on which a node listens: `chosen` if it is set, otherwise the advertised address.
pub(super) fn listen(
    node: NodeId,
    advertised: &str,
    chosen: Option<SocketAddr>,
    what: &str,
) -> Result<SocketAddr, Error> {
    let wrong = || Error::Address {
        what: format!("{what} of node {node}"),
        address: advertised.to_owned(),
        form: "IP:port, because this node listens there. For host:port, also set listen_peer and listen_api",
    };
    match chosen {
        Some(address) if is_host_and_port(advertised) => Ok(address),
        Some(_) => Err(wrong()),
        None => advertised.parse().ok().filter(|a: &SocketAddr| a.port() != 0).ok_or_else(wrong),
    }
}

/// Returns warnings about settings that a network attacker could exploit. They are also logged at startup.
pub(super) fn unsafe_notes(config: &Config) -> Vec<String> {
    let beyond_loopback = |address: Option<SocketAddr>| address.is_some_and(|a| !a.ip().is_loopback());
    let (peer, api) = config.listen_addresses().ok().unzip();
    let is_plain = config.tls.is_none();
    let is_local = |url: &&String| ["127.", "localhost", "[::1]"].iter().any(|host| url.contains(&format!("//{host}")));
    let plain_broker = config.brokers.iter().find(|url| url.starts_with("mqtt://") && !is_local(url));
    let notes = [
        config.tls.as_ref().filter(|tls| tls.cluster_secret_file.is_none() || tls.cluster_secret_optional).map(|_| {
            "UNSAFE: no cluster secret is required between replicas: anyone who steals a node's certificate can take over the kitchen. Set tls.cluster_secret_file and leave tls.cluster_secret_optional unset".to_owned()
        }),
        (is_plain && beyond_loopback(peer)).then(|| {
            "UNSAFE: no TLS between replicas (peers_trust_network): anyone who can reach the peer port can take over the kitchen".to_owned()
        }),
        (is_plain && beyond_loopback(api)).then(|| "UNSAFE: no TLS for the API: tokens can be read in transit".to_owned()),
        (config.access.mode == super::access_options::Mode::Open && !config.access.names.is_empty())
            .then(|| "UNSAFE: access.mode is open: anyone who can reach the proxy in access.names has full access".to_owned()),
        plain_broker.filter(|_| config.broker_user.is_some()).map(|url| {
            format!("UNSAFE: no TLS to broker {url}: anyone on the network path can read passwords and alter device reports")
        }),
    ];
    notes.into_iter().flatten().chain(super::signing::unsafe_notes(config)).collect()
}

/// Returns notes on settings that are valid but should be reviewed before going live.
pub(super) fn notes(config: &Config) -> Vec<String> {
    let (nodes, speed) = (config.nodes.len(), config.menu.speed);
    let mut notes = Vec::from_iter(match nodes {
        // The file lists only the nodes that existed when this one joined.
        _ if config.enrolment.is_some() => None,
        1 => Some("1 node: if it fails, the kitchen stops. Three nodes survive the loss of one".to_owned()),
        2 => Some(
            "2 nodes: if either fails, the kitchen stops until it is back. Everything that was accepted is on both disks. Add a third node, \
             which may be a witness, to survive the loss of one"
                .to_owned(),
        ),
        4.. if nodes.is_multiple_of(2) => Some(format!("{nodes} nodes tolerate no more failures than {} nodes do", nodes - 1)),
        _ => None,
    });
    if nodes > 1 && config.enrolment.is_none() && config.nodes.iter().filter(|n| !n.witness).count() == 1 {
        notes.push("only one node is not a witness: if it fails, no other node can take charge".to_owned());
    }
    notes.extend(unsafe_notes(config));
    notes.extend(super::environment::list_near_misses());
    if config.tls.is_none() && config.embedded_broker.is_some_and(|address| !address.ip().is_loopback()) {
        notes
            .push("embedded_broker has no TLS: device keys are sent unencrypted. Set tls.dir to enable TLS".to_owned());
    }
    let local = config.brokers.iter().find(|url| url.contains("//127.") || url.contains("//localhost"));
    if let Some(url) = local.filter(|_| config.nodes.iter().any(|n| !n.peer.starts_with("127."))) {
        notes.push(format!(
            "the local broker address {url} is also sent to devices: use an address that they can reach"
        ));
    }
    if !config.data_dir.is_absolute() {
        notes.push(
            "data_dir is a relative path: its location depends on where the program is started. Use an absolute path"
                .to_owned(),
        );
    }
    if let Some(rules) = config.rules_max {
        notes.push(format!(
            "rules_max limits the kitchen to rules version {rules}: remove it once you are satisfied with the upgrade"
        ));
    }
    let ignored = super::environment::list_service_variables();
    if !ignored.is_empty() {
        notes.push(format!("Kubernetes service variables are ignored: {}", ignored.join(", ")));
    }
    if speed != 1 {
        notes.push(format!("menu.speed is {speed}: use this only for demos and tests, never with real food"));
    }
    notes
}
