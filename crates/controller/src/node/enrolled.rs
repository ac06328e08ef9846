//! Starts the additional tasks of a node that has an `[enrolment]` section.

use tokio_util::sync::CancellationToken;

use brigade_net::tls::Dialer;

use super::supervisor::Supervisor;
use crate::config::Config;
use crate::enrolment::roster::Roster;
use crate::enrolment::{keys, logins, member_list, renewal, timers};

/// The node has stopped in order to adopt new settings.
#[derive(Debug, thiserror::Error)]
#[error("this node has stored longer timers, and must be started again")]
pub struct Restart;

pub(super) fn may_create_cluster(config: &Config) -> bool {
    config.enrolment.as_ref().is_none_or(|options| options.dir.join(keys::FOUNDER).exists())
}

/// `stop` is cancelled when the node must restart.
pub(super) fn spawn_duties(
    supervisor: &mut Supervisor,
    roster: Roster,
    reload_broker: Option<impl Fn() + Send + Sync + 'static>,
    peers: &Dialer,
    stop: &CancellationToken,
) {
    let (node, config) = (roster.node.clone(), roster.config.clone());
    let Some(dir) = config.enrolment.as_ref().map(|options| options.dir.clone()) else { return };
    if let (Some(access), Some(reload)) = (&config.embedded_broker_access, reload_broker) {
        supervisor.spawn_observer(logins::follow(node.clone(), config.kitchen.to_string(), access.access(), reload));
    }
    supervisor.spawn_observer(renewal::follow(node.clone(), dir.clone(), peers.clone()));
    supervisor.spawn_observer(member_list::follow(node.clone(), dir.clone()));
    let stop = stop.clone();
    supervisor.spawn_observer(async move {
        tokio::select! {
            () = roster.run(&dir) => {}
            () = timers::wait_for_longer_timers(&node, &config.raft, &dir) => stop.cancel(),
        }
    });
}
