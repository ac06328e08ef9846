//! Remembers where a server listens, so that it stays in its network while other interfaces come and go.
//!
//! The default route must play no part here: it leads to the internet, not to the kitchen. Only the parent module calls this.

use std::io;
use std::net::IpAddr;
use std::path::Path;

use super::Error;
use super::interfaces::{Interface, pick_address};
use brigade_host::files;

/// Name of the file in a key directory.
const FILE: &str = "last-address";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Memory {
    /// The address in the configuration file. An edit of that address overrides the memory.
    configured: IpAddr,
    last: Interface,
    /// The address whose loss has moved the server to `last`. If it returns, `last` was only a stopgap.
    lost: Option<IpAddr>,
}

impl Memory {
    /// Returns the memory of a server that listens on `running`.
    pub(crate) fn update(
        old: Option<&Self>,
        configured: IpAddr,
        running: Interface,
        is_own: impl Fn(IpAddr) -> bool,
    ) -> Self {
        let find_lost = |left: IpAddr| (left != running.ip && !is_own(left)).then_some(left);
        let lost = match old {
            Some(old) if old.last.ip == running.ip => old.lost,
            Some(old) => find_lost(old.last.ip),
            None => find_lost(configured),
        };
        Self { configured, last: running, lost }
    }

    /// Returns a remembered address, or else a new one on the same interface, or else a new one in the same network.
    pub(crate) fn choose_address(
        &self,
        interfaces: &[Interface],
        is_own: impl Fn(IpAddr) -> bool,
    ) -> Result<IpAddr, Error> {
        if let Some(known) = self.lost.into_iter().chain([self.last.ip]).find(|ip| is_own(*ip)) {
            return Ok(known);
        }
        let rank = |one: &Interface| (one.name == self.last.name, self.last.has_neighbour(one.ip));
        let best = interfaces.iter().map(rank).max().filter(|best| *best != (false, false));
        let best = best.ok_or_else(|| Error::Disconnected(self.last.name.clone()))?;
        pick_address(interfaces.iter().filter(|one| rank(one) == best), None)
    }

    /// Returns None if the file is missing or damaged, or was written for another configured address.
    pub(crate) fn read(keys: &Path, configured: IpAddr) -> Option<Self> {
        let text = std::fs::read_to_string(keys.join(FILE)).ok()?;
        let find = |key: &str| text.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(' '));
        let (ip, prefix_bits) = find("last")?.split_once('/')?;
        let name = find("interface")?.to_owned();
        let last = Interface { name, ip: ip.parse().ok()?, prefix_bits: prefix_bits.parse().ok()? };
        let lost = find("lost").and_then(|ip| ip.parse().ok());
        (find("configured")? == configured.to_string()).then_some(Self { configured, last, lost })
    }

    pub(crate) fn write(&self, keys: &Path) -> io::Result<()> {
        let Self { configured, last: Interface { name, ip, prefix_bits }, lost } = self;
        let lost = lost.map(|ip| format!("lost {ip}\n")).unwrap_or_default();
        let text = format!("configured {configured}\nlast {ip}/{prefix_bits}\ninterface {name}\n{lost}");
        files::replace(&keys.join(FILE), text, files::PUBLIC)
    }
}

#[cfg(test)]
mod tests {
    use super::super::interfaces::tests::parse_interfaces;
    use super::*;

    const CONFIGURED: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 5));

    /// Starts a server at the machine's first address, and restarts it in each later state. Returns its last address, or the error.
    fn follow(states: &[&str]) -> String {
        let keys = tempfile::tempdir().unwrap();
        let mut outcome = String::new();
        for interfaces in states.iter().copied().map(parse_interfaces) {
            let find = |ip| interfaces.iter().find(|one| one.ip == ip).cloned();
            let is_own = |ip| find(ip).is_some();
            let old = Memory::read(keys.path(), CONFIGURED);
            let chosen = old.as_ref().map_or(Ok(interfaces[0].ip), |old| old.choose_address(&interfaces, is_own));
            if let Ok(ip) = chosen {
                Memory::update(old.as_ref(), CONFIGURED, find(ip).unwrap(), is_own).write(keys.path()).unwrap();
            }
            outcome = chosen.map_or_else(|error| error.to_string(), |ip| ip.to_string());
        }
        outcome
    }

    #[test]
    fn address_is_kept_beside_new_ones() {
        assert_eq!(
            follow(&["eth0=10.0.0.5", "eth0=10.7.0.5", "usb0=10.8.0.2 eth0=10.7.0.4 eth0=10.7.0.5"]),
            "10.7.0.5"
        );
    }

    #[test]
    fn lost_address_is_not_replaced_from_another_network() {
        assert_eq!(follow(&["eth0=10.0.0.5", "usb0=10.8.0.2"]), "its interface eth0 has no address");
        // `init` took the modem's address, and a person has chosen the other one.
        assert_eq!(follow(&["eth0=10.7.0.5 usb0=10.0.0.5", "usb0=10.0.0.5"]), "its interface eth0 has no address");
    }

    #[test]
    fn new_address_is_taken_from_same_interface_or_else_same_network() {
        assert_eq!(follow(&["eth0=10.0.0.5", "usb0=10.0.0.2 eth0=10.7.0.5"]), "10.7.0.5");
        assert_eq!(follow(&["eth0=10.0.0.5", "usb0=10.8.0.2 eth1=10.0.0.6"]), "10.0.0.6");
        assert_eq!(follow(&["eth0=10.0.0.5", "eth0=10.8.0.2 eth0=10.0.0.6"]), "10.0.0.6");
        assert!(follow(&["eth0=10.0.0.5", "eth0=10.8.0.2 eth0=10.9.0.2"]).contains("several addresses"));
    }

    #[test]
    fn stopgap_is_left_once_lost_address_returns() {
        let both = "eth0=10.7.0.5 eth0=10.9.0.2";
        assert_eq!(follow(&[both, "eth0=10.9.0.2", "eth0=10.9.0.2", both, both]), "10.7.0.5");
        // A server without a memory has started before its network.
        assert_eq!(follow(&["usb0=10.8.0.2", "usb0=10.8.0.2 eth0=10.0.0.5"]), "10.0.0.5");
    }

    #[test]
    fn memory_is_ignored_if_damaged_or_configuration_was_edited() {
        let keys = tempfile::tempdir().unwrap();
        let memory = Memory::update(None, CONFIGURED, parse_interfaces("eth0=10.7.0.5").remove(0), |_| false);
        memory.write(keys.path()).unwrap();
        assert_eq!(Memory::read(keys.path(), CONFIGURED), Some(memory));
        assert_eq!(Memory::read(keys.path(), [10, 0, 0, 6].into()), None);
        std::fs::write(keys.path().join(FILE), "configured 10.0.0.5\nlast 10.7").unwrap();
        assert_eq!(Memory::read(keys.path(), CONFIGURED), None);
    }
}
