//! The network that connects a kitchen's components. Each direction of a link can be cut separately, which silently blocks its traffic.
//!
//! Links are cut with network namespaces, or with proxies if the machine does not permit namespaces. `CHAOS_NET=proxies` always selects
//! proxies.

use std::net::SocketAddr;
use std::process::Command;

use brigade_net::loopback::Claim;

use super::namespaces::Namespaces;
use super::proxies::Proxies;

/// A participant in the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Party {
    /// A controller, with its embedded broker if it has one.
    Node(u64),
    /// A mosquitto broker.
    Broker(u64),
    /// All devices.
    Devices,
}

/// The kind of network that a test needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wiring {
    /// Loopback. Links can't be cut.
    Plain,
    /// Links can be cut. Uses namespaces if possible.
    Cuttable,
    /// Links can be cut. Always uses proxies.
    Proxied,
}

/// The addresses of a server.
#[derive(Clone, Copy, Debug)]
pub struct Address {
    /// Listen address.
    pub own: SocketAddr,
    /// Address advertised to other parties.
    pub seen: SocketAddr,
}

/// The network of a kitchen.
pub enum Net {
    /// Loopback.
    Plain,
    /// One namespace for each party.
    Namespaces(Namespaces),
    /// A proxy in front of each server.
    Proxies(Proxies),
}

impl Net {
    /// Creates the network. If namespaces are used, the calling thread enters the kitchen's network namespace.
    pub fn wire(wiring: Wiring) -> Self {
        let wants_proxies = std::env::var("CHAOS_NET").is_ok_and(|net| net == "proxies");
        match wiring {
            Wiring::Plain => Self::Plain,
            Wiring::Cuttable if !wants_proxies => match Namespaces::make() {
                Some(namespaces) => Self::Namespaces(namespaces),
                None => Self::Proxies(Proxies::default()),
            },
            Wiring::Cuttable | Wiring::Proxied => Self::Proxies(Proxies::default()),
        }
    }

    /// Returns the name of the network type, for messages.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Plain => "loopback",
            Self::Namespaces(_) => "namespaces",
            Self::Proxies(_) => "proxies",
        }
    }

    /// Returns the addresses of this party's server. `port` is used only if the party has its own IP address.
    pub fn address(&self, party: Party, port: u16) -> Address {
        let loopback = || Claim::reserve_permanently().expect("loopback has free ports");
        match self {
            Self::Plain => {
                let own = loopback();
                Address { own, seen: own }
            }
            Self::Namespaces(namespaces) => {
                let own = namespaces.address(party, port);
                Address { own, seen: own }
            }
            Self::Proxies(proxies) => {
                let own = loopback();
                Address { own, seen: proxies.start_proxy(party, own) }
            }
        }
    }

    /// Returns a command that runs a program as this party.
    pub fn command(&self, party: Party, program: &str) -> Command {
        match self {
            Self::Plain | Self::Proxies(_) => Command::new(program),
            Self::Namespaces(namespaces) => namespaces.command(party, program),
        }
    }

    /// Registers the process that runs as this party.
    pub fn register_process(&self, party: Party, pid: u32) {
        if let Self::Proxies(proxies) = self {
            proxies.register_process(party, pid);
        }
    }

    /// Cuts the link for messages from `from` to `to`.
    pub fn cut(&self, from: Party, to: Party) {
        match self {
            Self::Plain => panic!("links on loopback can't be cut"),
            Self::Namespaces(namespaces) => namespaces.cut(from, to),
            Self::Proxies(proxies) => proxies.cut(from, to),
        }
    }

    /// Repairs all links.
    pub fn heal(&self) {
        match self {
            Self::Plain => {}
            Self::Namespaces(namespaces) => namespaces.heal(),
            Self::Proxies(proxies) => proxies.heal(),
        }
    }
}
