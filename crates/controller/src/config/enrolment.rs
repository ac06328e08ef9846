//! The settings of a node that `brigade init` or `brigade join` has set up.

use std::net::IpAddr;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use brigade_net::address::{find_current, parse_movable, replace_host};

use super::Config;

/// The `[enrolment]` section.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Options {
    /// Directory with the node's keys (see `enrolment::keys`).
    pub dir: PathBuf,
    /// Whether the node keeps its configured address, and sends no multicast.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fixed_address: bool,
    /// The address in the file, if the machine has another one by now.
    #[serde(skip)]
    pub former_address: Option<IpAddr>,
}

impl Config {
    /// Returns the address at which this node listens, if the node follows its machine to a new one. A node with a host name, or behind
    /// a router that forwards its ports, does not.
    pub fn find_movable_address(&self) -> Option<IpAddr> {
        self.enrolment.as_ref().filter(|options| !options.fixed_address && self.listen_peer.is_none())?;
        parse_movable(&self.own().ok()?.peer).map(|at| at.ip())
    }

    /// Replaces this node's address with the one that its machine has now. The service can't write its configuration file.
    pub(super) fn follow_machine(mut self) -> Self {
        let (Some(old), Some(options)) = (self.find_movable_address(), &mut self.enrolment) else { return self };
        let Some(new) = find_current(old, &options.dir).ok().filter(|new| *new != old) else { return self };
        options.former_address = Some(old);
        let own =
            self.nodes.iter_mut().filter(|node| node.id == self.node).flat_map(|node| [&mut node.peer, &mut node.api]);
        let brokers = self.brokers.iter_mut().filter(|_| self.embedded_broker.is_some());
        for address in own.chain(brokers).filter(|address| parse_movable(address).is_some_and(|at| at.ip() == old)) {
            *address = replace_host(address, new);
        }
        self.embedded_broker.iter_mut().filter(|at| at.ip() == old).for_each(|at| at.set_ip(new));
        // This machine may now have the address that the file gives for another node.
        self.nodes.retain(|node| node.id == self.node || parse_movable(&node.peer).is_none_or(|at| at.ip() != new));
        self
    }
}
