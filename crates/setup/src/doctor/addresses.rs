//! Says when `brigade reconnect` is the cure for a server that a node can't reach. The network checks call this.

use std::net::IpAddr;

use brigade_controller::config::Config;
use brigade_net::address::{list_addresses_beside, parse_movable};

use super::Finding;

/// Returns the fix for the unreachable address or URL `target`. `usual` is the fix if no address has changed.
pub(crate) fn advise_on_unreachable(config: &Config, target: &str, usual: &str) -> String {
    let (Some(own), Some(target)) = (config.find_movable_address(), parse_movable(target)) else {
        return usual.to_owned();
    };
    advise(own, &list_addresses_beside(target.ip()), usual)
}

/// `beside` has this machine's addresses in the target's network.
fn advise(own: IpAddr, beside: &[IpAddr], usual: &str) -> String {
    let reconnect = "If it has a new address, run `brigade reconnect ADDRESS`";
    match beside {
        [] => format!("it is in no network of this machine. {reconnect}. Otherwise, {usual}"),
        _ if beside.contains(&own) => format!("{usual}. {reconnect}"),
        [other, ..] => format!("{}. Otherwise, {usual}", advise_move(own, *other)),
    }
}

fn advise_move(own: IpAddr, other: IpAddr) -> String {
    format!("if the kitchen is not in the network of {own}, run `brigade reconnect --address {other}`")
}

/// A node that listens in the wrong network still reaches its `peers`, but they can't reach it.
pub(crate) fn check_own_network<'a>(config: &Config, peers: impl Iterator<Item = &'a str>) -> Option<Finding> {
    let own = config.find_movable_address()?;
    let beside: Vec<IpAddr> = peers.filter_map(parse_movable).flat_map(|at| list_addresses_beside(at.ip())).collect();
    let other = beside.first().filter(|_| !beside.contains(&own))?;
    let text = format!("this node uses {own}, but other nodes are in the network of {other}");
    Some(Finding::warning("address", text, advise_move(own, *other)))
}
