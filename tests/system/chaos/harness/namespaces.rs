//! Creates a kitchen's network namespaces: one per party, plus a bridge namespace for the test thread.
//!
//! A cut link behaves like an unplugged cable: packets are lost, and neither side gets an error. To cut a link, the sender's neighbour
//! table is given an entry that points to an unused MAC address. Dropping `Namespaces` removes the namespaces, and moves the thread back to
//! its original namespace.

use std::collections::BTreeSet;
use std::fs::File;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::AsFd;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};

use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use super::net::Party;

/// Address of the test thread on the bridge.
const HUB: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 254);
/// A MAC address not assigned to any interface.
const UNUSED_MAC: &str = "02:00:00:00:00:99";
const PARTIES: [Party; 6] =
    [Party::Node(1), Party::Node(2), Party::Node(3), Party::Broker(1), Party::Broker(2), Party::Devices];

/// The network namespaces of a kitchen.
pub struct Namespaces {
    prefix: String,
    /// The thread's original namespace.
    home: File,
    cuts: Mutex<BTreeSet<(Party, Party)>>,
}

impl Namespaces {
    /// Creates the namespaces, and moves the calling thread into the one with the bridge. Returns None if this is not permitted.
    pub fn make() -> Option<Self> {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let home = File::open("/proc/thread-self/ns/net").ok()?;
        let prefix = format!("brigade{}-{number}", std::process::id());
        let namespaces = Self { prefix, home, cuts: Mutex::default() };
        namespaces.set_up().then_some(namespaces)
    }

    fn set_up(&self) -> bool {
        let hub = self.name("hub");
        let is_hub_ready = ip(&["netns", "add", &hub])
            && ip(&["-n", &hub, "link", "set", "lo", "up"])
            && ip(&["-n", &hub, "link", "add", "br0", "type", "bridge"])
            && ip(&["-n", &hub, "addr", "add", &format!("{HUB}/24"), "dev", "br0"])
            && ip(&["-n", &hub, "link", "set", "br0", "up"]);
        if !is_hub_ready || !PARTIES.into_iter().all(|party| self.add_party(&hub, party)) {
            return false;
        }
        let Ok(inside) = File::open(format!("/run/netns/{hub}")) else { return false };
        move_into_link_name_space(inside.as_fd(), Some(LinkNameSpaceType::Network)).is_ok()
    }

    fn add_party(&self, hub: &str, party: Party) -> bool {
        let (name, port) = (self.name(&label(party)), format!("port-{}", label(party)));
        ip(&["netns", "add", &name])
            && ip(&["-n", hub, "link", "add", &port, "type", "veth", "peer", "name", "eth0", "netns", &name])
            && ip(&["-n", hub, "link", "set", &port, "master", "br0", "up"])
            && ip(&["-n", &name, "addr", "add", &format!("{}/24", ip_address(party)), "dev", "eth0"])
            && ip(&["-n", &name, "link", "set", "lo", "up"])
            && ip(&["-n", &name, "link", "set", "eth0", "up"])
    }

    fn name(&self, part: &str) -> String {
        format!("{}-{part}", self.prefix)
    }

    /// Returns the address of this party's server.
    pub fn address(&self, party: Party, port: u16) -> SocketAddr {
        SocketAddr::from((ip_address(party), port))
    }

    /// Returns a command that runs a program in this party's namespace. `ip` execs the program, so the PID stays the same.
    pub fn command(&self, party: Party, program: &str) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.name(&label(party)), program]);
        command
    }

    /// Cuts one direction of a link.
    pub fn cut(&self, from: Party, to: Party) {
        let (name, address) = (self.name(&label(from)), ip_address(to).to_string());
        let done =
            ip(&["-n", &name, "neigh", "replace", &address, "lladdr", UNUSED_MAC, "nud", "permanent", "dev", "eth0"]);
        assert!(done, "can't change the neighbour table");
        self.cuts.lock().unwrap().insert((from, to));
    }

    /// Repairs all links.
    pub fn heal(&self) {
        for (from, to) in std::mem::take(&mut *self.cuts.lock().unwrap()) {
            let (name, address) = (self.name(&label(from)), ip_address(to).to_string());
            assert!(ip(&["-n", &name, "neigh", "del", &address, "dev", "eth0"]), "can't change the neighbour table");
        }
    }
}

impl Drop for Namespaces {
    fn drop(&mut self) {
        let _ = move_into_link_name_space(self.home.as_fd(), Some(LinkNameSpaceType::Network));
        for part in PARTIES.map(label).into_iter().chain(["hub".to_owned()]) {
            ip(&["netns", "del", &self.name(&part)]);
        }
    }
}

fn label(party: Party) -> String {
    match party {
        Party::Node(n) => format!("node{n}"),
        Party::Broker(n) => format!("broker{n}"),
        Party::Devices => "devices".to_owned(),
    }
}

fn ip_address(party: Party) -> Ipv4Addr {
    let last = match party {
        Party::Node(n) => n as u8,
        Party::Broker(n) => 10 + n as u8,
        Party::Devices => 21,
    };
    Ipv4Addr::new(10, 77, 0, last)
}

/// Runs `ip` with the given arguments. Returns true if it succeeds.
fn ip(args: &[&str]) -> bool {
    let quiet = || Stdio::null();
    Command::new("ip").args(args).stdin(quiet()).stdout(quiet()).stderr(quiet()).status().is_ok_and(|s| s.success())
}
