//! Starts the additional tasks of a node that has an `[enrolment]` section.

use std::path::Path;
use std::sync::Arc;

use axum::Router;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use brigade_net::address::wait_for_move;
use brigade_net::discovery::Group;
use brigade_net::tls::Dialer;
use brigade_replica::RaftNode;

use super::supervisor::Supervisor;
use crate::config::{Config, InForce};
use crate::enrolment::neighbours::{self, Search};
use crate::enrolment::roster::Roster;
use crate::enrolment::{backend_search, keys, logins, member_list, renewal, rotation, timers};
use crate::leader::Status;

/// The node has stopped in order to adopt new settings.
#[derive(Debug, thiserror::Error)]
#[error("this node has new timers, new keys or a new address, and must be started again")]
pub struct Restart;

pub(super) fn may_create_cluster(config: &Config) -> bool {
    config.enrolment.as_ref().is_none_or(|options| options.dir.join(keys::FOUNDER).exists())
}

/// Returns the additional routes on the peer port. `stop` is cancelled when the node must restart.
pub(super) fn route_peers(
    node: &RaftNode,
    config: &Arc<Config>,
    status: watch::Receiver<Status>,
    stop: &CancellationToken,
) -> Router {
    let Some(dir) = config.enrolment.as_ref().map(|options| options.dir.clone()) else { return Router::new() };
    let rotation = rotation::route((node.clone(), config.clone(), dir.clone()), status, stop.clone());
    renewal::route(node.clone(), dir).merge(neighbours::route(node)).merge(rotation)
}

/// `stop` is cancelled when the node must restart.
pub(super) fn spawn_duties(
    supervisor: &mut Supervisor,
    roster: Roster,
    reload_broker: Option<impl Fn() + Send + Sync + 'static>,
    (peers, status, in_force): (&Dialer, &Arc<watch::Sender<Status>>, &InForce),
    stop: &CancellationToken,
) {
    let (node, config) = (roster.node.clone(), roster.config.clone());
    let Some(dir) = config.enrolment.as_ref().map(|options| options.dir.clone()) else { return };
    if let (Some(access), Some(reload)) = (&config.embedded_broker_access, reload_broker) {
        let input = (node.clone(), config.kitchen.to_string(), access.access(), Arc::new(reload));
        supervisor.spawn_observer("logins", input, |(node, name, access, reload)| {
            logins::follow(node, name, access, move || reload())
        });
    }
    let input = (node.clone(), config.clone(), dir.clone(), peers.clone());
    supervisor.spawn_observer("renewal", input, |(node, config, dir, peers)| renewal::follow(node, config, dir, peers));
    supervisor.spawn_observer("member-list", (node.clone(), dir.clone()), |(node, dir)| member_list::follow(node, dir));
    if config.find_movable_address().is_some() {
        let (group, dialer) = (Group::of_kitchen(config.kitchen.as_str()), peers.clone());
        let input = (node.clone(), dir.clone(), status.subscribe(), in_force.clone());
        supervisor.spawn_observer("backend-search", input, |(node, dir, status, in_force)| {
            backend_search::follow(node, dir, status, in_force)
        });
        let search = Search { node: node.clone(), group, dir: dir.clone(), dialer, status: status.clone() };
        supervisor.spawn_observer("node-search", search, Search::run);
    }
    supervisor.spawn_observer("roster", (roster, dir, stop.clone()), |(roster, dir, stop)| async move {
        let Roster { node, config, .. } = roster.clone();
        tokio::select! {
            () = roster.run(&dir) => {}
            () = timers::wait_for_longer_timers(&node, &config.raft, &dir) => stop.cancel(),
            () = announce_until_moved(&config, &dir) => stop.cancel(),
        }
    });
}

/// Announces this node on the local network, and returns once its machine has another address.
async fn announce_until_moved(config: &Config, dir: &Path) {
    let (Some(running), Ok((_, api))) = (config.find_movable_address(), config.listen_addresses()) else {
        return std::future::pending().await;
    };
    let announced = Group::of_kitchen(config.kitchen.as_str()).announce(api, config.embedded_broker.is_some());
    let _responder = announced.inspect_err(|error| tracing::warn!("This node can't announce its address: {error}"));
    let configured = config.enrolment.as_ref().and_then(|options| options.former_address).unwrap_or(running);
    wait_for_move(configured, running, dir).await;
}
