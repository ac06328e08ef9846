//! Runs one controller process: starts all components, and stops them in the right order.
//!
//! This module makes no decisions about the kitchen. It starts the components in this order: the broker, the replica, the server that other
//! replicas connect to, the API and the leader task. `supervisor` stops them.

pub mod backups;
mod chronicle;
mod diagnosis;
mod enrolled;
mod printing;
mod retention;
mod settings;
mod supervisor;
pub mod syslog;
pub mod traces;
mod webhooks;

use std::fs::{File, TryLockError};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, bail};
use axum::routing::get;
use axum::{Json, Router};
use futures::future::BoxFuture;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tracing::{error, info, warn};

use crate::config::Config;
use crate::enrolment::roster::Roster;
use crate::enrolment::{neighbours, renewal};
use crate::http;
use crate::leader::backend_sync::contact;
use crate::leader::backend_sync::relay::Relay;
use crate::leader::{self, HeartbeatRecorder};
use crate::upkeep::Upkeep;
use crate::upkeep::upgrade::Watcher;
use brigade_host::files;
use brigade_host::program::Program;
use brigade_host::task::{self, Task};
use brigade_mqtt::broker::{Broker, Options as BrokerOptions};
use brigade_net::tls::{self, Acceptor, Dialer};
use brigade_replica::{self as raft, RaftNode};
use brigade_web::telemetry;
use brigade_web::{Limits, serve_with};

use chronicle::HistoryRecorder;
use supervisor::Supervisor;

pub use enrolled::Restart;

/// The node has stopped in order to start this newly installed program.
#[derive(Debug, thiserror::Error)]
#[error("this node has a new program, and must be started again")]
#[non_exhaustive]
pub struct Upgrade(pub Program);

/// Runs one controller until `stop` is cancelled, or until its storage can no longer be trusted. Fails with `Restart` if the node must be
/// started again.
pub async fn run(config: Config, stop: CancellationToken) -> Result<()> {
    run_watching(config, None, stop).await
}

/// Like `run`, but also fails with `Upgrade`. `path` is the configuration's file, which a new program must accept.
pub async fn run_installed(config: Config, path: &Path, stop: CancellationToken) -> Result<()> {
    let program =
        Program::of_this_process().inspect_err(|error| warn!("This node can't notice a new program: {error}"));
    run_watching(config, program.ok().map(|program| Arc::new(Watcher::new(program, path.to_owned()))), stop).await
}

/// The future is boxed, so that the node's code is compiled once, and with this crate's optimisation instead of each caller's.
fn run_watching(
    config: Config,
    watcher: Option<Arc<Watcher>>,
    stop: CancellationToken,
) -> BoxFuture<'static, Result<()>> {
    Box::pin(async move {
        let (config, ending) = (Arc::new(Config { raft: config.read_raft(), ..config }), stop.child_token());
        serve(config, watcher.clone(), &ending).await?;
        match watcher.filter(|watcher| watcher.is_due()) {
            _ if stop.is_cancelled() => Ok(()),
            Some(watcher) => Err(Upgrade(watcher.program.clone()).into()),
            None => Err(Restart.into()),
        }
    })
}

async fn serve(config: Arc<Config>, watcher: Option<Arc<Watcher>>, stop: &CancellationToken) -> Result<()> {
    let (_, api_address) = config.listen_addresses()?;
    let access = config.access_options()?;
    let signing_key = config.read_signing_key()?;
    let webhook_sender = Arc::new(brigade_web::webhook::Sender::new(config.webhooks.clone()).context("webhooks.ca")?);
    config
        .unsafe_notes()
        .into_iter()
        .chain(crate::config::environment::list_near_misses())
        .for_each(|note| warn!("{note}"));
    config.site.install_languages();
    let _own = claim(&config.data_dir)?;
    if let Some(copies) = config.find_copies() {
        // A network disk may hang, and must not keep the node from starting.
        let removing = tokio::task::spawn_blocking(move || brigade_host::backups::remove_unfinished(&copies));
        drop(tokio::time::timeout(std::time::Duration::from_secs(2), removing).await);
    }
    renewal::update_names(&config).await;
    let Opened { tls, broker, peers, api, chronicle, node } = open(&config).await?;
    let (peers_dialer, dialer) = dialers(tls.as_ref());
    let (acceptor, peers_acceptor) = tls.as_ref().map(|tls| (tls.acceptor.clone(), tls.peers_acceptor.clone())).unzip();

    let options = config.leader_options();
    let in_force = options.in_force.clone();
    node.with_kitchen(|kitchen| in_force.refresh(kitchen));
    let reload_broker = broker.as_ref().map(Broker::reloader);
    let mut supervisor = Supervisor::new(node.clone(), broker);
    let input = (node.clone(), in_force.clone(), webhook_sender.clone());
    supervisor.spawn_observer("settings", input, |(node, in_force, sender)| settings::follow(node, in_force, sender));
    let recorder = Arc::new(HeartbeatRecorder::default());
    let status = Arc::new(watch::Sender::new(leader::Status { node: config.node, ..leader::Status::default() }));
    if let Some(chronicle) = chronicle {
        supervisor.spawn_observer("history", (chronicle, status.subscribe()), |(it, status)| it.follow(status));
    }
    let (handovers, requests) = mpsc::channel(4);
    let upkeep = Upkeep::new(
        node.clone(),
        config.clone(),
        webhook_sender.clone(),
        peers_dialer.clone(),
        status.clone(),
        handovers.clone(),
    );
    let routes = route_peers(node.clone(), recorder.clone(), status.subscribe()).merge(upkeep.route());
    let routes = routes.merge(enrolled::route_peers(&node, &config, status.subscribe(), stop));
    let options =
        leader::Options { signing_key, broker_dialer: dialer.clone(), peer_dialer: peers_dialer.clone(), ..options };
    let options = Arc::new(options);
    let relay = Relay::new(node.clone(), options.clone());
    let routes = routes.merge(relay.route());
    let sources = http::Sources {
        node: node.clone(),
        handovers: handovers.clone(),
        leader: status.subscribe(),
        cluster: describe_cluster(&config),
        dialer: dialer.clone(),
        peer_dialer: peers_dialer.clone(),
        access: access.clone(),
        in_force: in_force.clone(),
        more_metrics: Some(Arc::new(telemetry::record())),
        stop: supervisor.watch_services(),
    };
    let router = http::Api::router_with_status(sources, status.clone(), Some((config.clone(), upkeep.clone())));
    let routes = routes.merge(http::Api::route_calls(router.clone()));
    supervisor.spawn_server("peer-server", |stop| serve_peers(peers, node.clone(), routes, peers_acceptor, stop));
    if let Some(tls) = tls {
        supervisor.spawn("revocations", tls.revocations, |revocations, stop| revocations.follow(stop));
        supervisor.spawn("certificates", vec![tls.public, tls.peer], tls::follow);
    }
    if enrolled::may_create_cluster(&config) {
        node.bootstrap().await?;
    }
    let roster = Roster { node: node.clone(), config: config.clone(), handovers };
    enrolled::spawn_duties(&mut supervisor, roster, reload_broker, (&peers_dialer, &status, &in_force), stop);
    supervisor.spawn_server("api-server", |stop| serve_api(api, router, acceptor, stop));
    supervisor.spawn_observer("diagnosis", (node.clone(), dialer, relay), |(node, dialer, relay)| {
        diagnosis::run(node, dialer, relay)
    });
    let common = (node.clone(), peers_dialer.clone(), status.clone());
    supervisor.spawn_observer("control", (common.clone(), recorder.clone()), |((node, dialer, status), recorder)| {
        leader::control::follow(node, dialer, recorder, status)
    });
    supervisor.spawn_observer("backend-contact", (common, in_force.clone()), |((node, dialer, status), in_force)| {
        contact::follow(node, dialer, status, in_force)
    });
    if config.enrolment.is_none() {
        supervisor.spawn("admin-token", (node.clone(), access), |(node, access), stop| {
            http::access::ensure_admin_token(node, access, stop)
        });
    }
    supervisor
        .spawn("webhooks", (node.clone(), webhook_sender), |(node, sender), stop| webhooks::run(node, sender, stop));
    let input = (node.clone(), in_force);
    supervisor.spawn_observer("printing", input.clone(), |(node, in_force)| printing::run(node, in_force));
    supervisor.spawn_observer("retention", input, |(node, in_force)| retention::run(node, in_force));
    spawn_optional_services(&mut supervisor, &config, &node);
    if let Some(watcher) = watcher {
        let input = (watcher, upkeep.clone(), stop.clone());
        supervisor.spawn_observer("program", input, |(watcher, upkeep, stop)| watcher.run(upkeep, stop));
    }
    supervisor.spawn_observer("upkeep", upkeep, Upkeep::run);
    let leading = leader::run(options, node, recorder, status, requests, stop.clone());
    let leading = Task::essential("leader", task::fail_unless_stopped("leader", leading, stop.clone())).spawn();
    info!("Node {} of kitchen {} is listening on {api_address}", config.node, config.kitchen);
    supervisor.supervise(leading, stop).await.map_or(Ok(()), |why| Err(Stopped(why).into()))
}

fn describe_cluster(config: &Config) -> http::ClusterInfo {
    let version = env!("CARGO_PKG_VERSION").to_owned();
    http::ClusterInfo { kitchen: config.kitchen.to_string(), version }
}

/// Starts the export of traces and audit records, if they are configured.
fn spawn_optional_services(supervisor: &mut Supervisor, config: &Config, node: &RaftNode) {
    if let Some(traces) = config.traces.clone() {
        let input = (node.clone(), config.kitchen.to_string(), traces);
        supervisor.spawn("traces", input, |(node, kitchen, traces), stop| traces::follow(node, kitchen, traces, stop));
    }
    if let Some(address) = config.access.audit_syslog.clone() {
        supervisor
            .spawn("syslog", (node.clone(), address), |(node, address), stop| syslog::follow(node, address, stop));
    }
}

/// Resources acquired at startup. Acquiring any of them can fail because of a configuration or system error.
struct Opened {
    tls: Option<tls::Node>,
    broker: Option<Broker>,
    peers: TcpListener,
    api: TcpListener,
    chronicle: Option<HistoryRecorder>,
    node: RaftNode,
}

async fn open(config: &Config) -> Result<Opened> {
    let (peer_address, api_address) = config.listen_addresses()?;
    check_address(config)?;
    neighbours::refuse_copy(config).await?;
    let tls = config.tls.as_ref().map(|tls| tls.load()).transpose()?;
    let broker = config.broker_options(tls.as_ref().map(|tls| tls.public.clone()));
    let broker = broker.map(|options| start_broker(options, "embedded_broker")).transpose()?;
    let peers = bind(peer_address, "other replicas", "peer or listen_peer")?;
    let api = bind(api_address, "clients", "api or listen_api")?;
    let chronicle = config.history.as_deref().map(|path| HistoryRecorder::open(path, config.node)).transpose();
    let chronicle = chronicle.context("the file specified by `history` can't be written")?;
    let observer = chronicle.clone().map(|chronicle| Arc::new(chronicle) as Arc<dyn raft::Observer>);
    let (dialer, _) = dialers(tls.as_ref());
    let node = RaftNode::start(raft::Options { observer, dialer, ..config.raft_options() }).await;
    let node = node.with_context(|| format!("data_dir {}", config.data_dir.display()))?;
    if files::is_public(&config.data_dir) {
        warn!("UNSAFE: other users of this machine can read data_dir. Run `chmod 700 {}`", config.data_dir.display());
    }
    Ok(Opened { tls, broker, peers, api, chronicle, node })
}

/// Fails if the machine has lost this node's address, and no other one could be chosen.
pub fn check_address(config: &Config) -> Result<()> {
    let (Some(old), Some(options)) = (config.find_movable_address(), &config.enrolment) else { return Ok(()) };
    let advice = brigade_net::address::RECONNECT_ADVICE;
    let current = brigade_net::address::find_current(old, &options.dir);
    current.map(drop).map_err(|why| anyhow!("the node's address is gone, and {why}: {advice}"))
}

/// Returns two sets of TLS settings: one for connections between replicas, and one for all other connections.
fn dialers(tls: Option<&tls::Node>) -> (Dialer, Dialer) {
    tls.map(|tls| (tls.peers.clone(), tls.dialer.clone())).unwrap_or_default()
}

/// Returns the exit code, which tells operators and systemd what kind of failure occurred. 70 means that the storage
/// can't be trusted or belongs to another node, or that the node was removed, so a restart would not help. 1 means that the failure may be temporary,
/// such as a port in use, a full disk or too many open files.
pub fn exit_code(error: &anyhow::Error) -> u8 {
    let lacks = |cause: &(dyn std::error::Error + 'static)| {
        matches!(cause.downcast_ref(), Some(raft::Error::Lacks { .. }))
            || raft::MissingResource::find_in_text(&cause.to_string()).is_some()
    };
    let is_storage_error = error.chain().any(|cause| cause.is::<raft::Error>() || cause.is::<Stopped>());
    if is_storage_error && !error.chain().any(lacks) { raft::EXIT_CODE as u8 } else { 1 }
}

/// Error indicating that the replica shut itself down.
#[derive(Debug, thiserror::Error)]
#[error("{}{}", self.introduce(), .0)]
struct Stopped(Arc<str>);

impl Stopped {
    fn introduce(&self) -> &'static str {
        if &*self.0 == raft::REMOVED { "" } else { "this replica stopped to protect its data: " }
    }
}

/// Locks the data directory, so that no other process can write to the same log. The operating system releases the lock when the process
/// exits, even after a crash.
pub fn claim(data_dir: &Path) -> Result<File> {
    let unusable =
        || format!("data_dir {} can't be used: choose another, or give this user access to it", data_dir.display());
    files::create_private_directory(data_dir).with_context(unusable)?;
    let own = File::open(data_dir).with_context(unusable)?;
    if let Err(TryLockError::WouldBlock) = own.try_lock() {
        bail!(
            "another process uses data_dir {}: stop it, or give this node a directory of its own",
            data_dir.display()
        );
    }
    // On file systems that do not support these locks, only RocksDB's own lock protects the directory.
    Ok(own)
}

/// Starts an embedded broker. `key` is the name of the setting that contains the broker's address. The port is checked first, because the
/// broker's own error message is very verbose when the port is in use.
pub fn start_broker(options: BrokerOptions, key: &str) -> Result<Broker> {
    let address = options.address;
    drop(std::net::TcpListener::bind(address).map_err(|error| unbound(address, "devices", key, &error))?);
    Ok(Broker::start(options)?)
}

fn bind(address: SocketAddr, clients: &str, key: &str) -> Result<TcpListener> {
    brigade_net::listener::bind(address).map_err(|error| unbound(address, clients, key, &error))
}

fn unbound(address: SocketAddr, clients: &str, key: &str, error: &std::io::Error) -> anyhow::Error {
    let hint = match error.kind() {
        std::io::ErrorKind::AddrInUse => format!("stop the process that listens there, or change {key}"),
        std::io::ErrorKind::AddrNotAvailable => format!("{key} must be an address of this machine"),
        std::io::ErrorKind::PermissionDenied => format!("use a port above 1023 in {key}"),
        _ => format!("correct {key}"),
    };
    anyhow!("can't listen for {clients} on {address}: {error}; {hint}")
}

/// Returns the controller's own routes on the peer port.
fn route_peers(node: RaftNode, recorder: Arc<HeartbeatRecorder>, status: watch::Receiver<leader::Status>) -> Router {
    let report = get(move || std::future::ready(Json(recorder.report().with_node_state(&node))));
    let backend_problem = get(move || std::future::ready(Json(status.borrow().backend_problem)));
    Router::new().route("/witness", report).route(contact::PATH, backend_problem)
}

async fn serve_peers(
    listener: TcpListener,
    node: RaftNode,
    own_routes: Router,
    acceptor: Option<Acceptor>,
    stop: CancellationToken,
) {
    let router = raft::server::router(node, stop.clone()).merge(own_routes);
    if let Err(error) = serve_with(listener, router, Limits::for_peers(), acceptor, stop).await {
        error!(%error, "The server for other replicas failed");
    }
}

async fn serve_api(listener: TcpListener, router: Router, acceptor: Option<Acceptor>, stop: CancellationToken) {
    let limits = http::Limits { connections_max: http::CONNECTIONS_MAX, ..http::Limits::default() };
    if let Err(error) = http::serve_with(listener, router, limits, acceptor, stop).await {
        error!(%error, "The API server failed");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_permanent_storage_errors_exit_with_code_70() {
        let stopped = |why: &str| anyhow::Error::from(Stopped(why.into()));
        for temporary in ["No space left on device", "Too many open files (os error 24)", "Cannot allocate memory"] {
            assert_eq!(exit_code(&stopped(&format!("sync of the log: {temporary}"))), 1, "{temporary}");
        }
        let lack = raft::Error::Lacks { path: "/data".into(), lack: raft::MissingResource::Files };
        assert_eq!(exit_code(&anyhow::Error::from(lack).context("replica")), 1);
        assert_eq!(exit_code(&stopped("sync of the log: Input/output error")), 70);
        assert_eq!(exit_code(&anyhow!("a port is in use")), 1);
    }
}
