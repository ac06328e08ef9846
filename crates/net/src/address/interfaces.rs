//! Lists this machine's interfaces, and guesses which one leads to the kitchen. Nothing is sent. Only the parent module calls this.

use std::net::IpAddr;

use if_addrs::IfAddr;

use super::{Error, is_movable};

/// Name prefixes of the interfaces for containers, virtual machines and VPNs.
const VIRTUAL_INTERFACES: [&str; 8] = ["docker", "br-", "virbr", "lxcbr", "podman", "tailscale", "wg", "tun"];
/// Name prefixes of the interfaces for ZeroTier and modems. These are guessed only on a machine that has no others.
const DISTANT_INTERFACES: [&str; 3] = ["zt", "ww", "ppp"];

/// One address of a network interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Interface {
    pub name: String,
    pub ip: IpAddr,
    pub prefix_bits: u8,
}

impl Interface {
    /// Returns true if `other` is in this interface's network.
    pub(crate) fn has_neighbour(&self, other: IpAddr) -> bool {
        let (IpAddr::V4(own), IpAddr::V4(other)) = (self.ip, other) else { return false };
        (own.to_bits() ^ other.to_bits()).leading_zeros() >= u32::from(self.prefix_bits)
    }

    fn is_named(&self, prefixes: &[&str]) -> bool {
        prefixes.iter().any(|start| self.name.starts_with(start))
    }
}

/// Omits link-local addresses, which a machine gives itself while it waits for a router.
pub(super) fn list_interfaces() -> Result<Vec<Interface>, Error> {
    let all = if_addrs::get_if_addrs().map_err(Error::Unlisted)?;
    let convert = |one: if_addrs::Interface| match one.addr {
        IfAddr::V4(at) => Some(Interface { name: one.name, ip: at.ip.into(), prefix_bits: at.prefixlen }),
        IfAddr::V6(_) => None,
    };
    Ok(all.into_iter().filter(|one| is_movable(one.ip()) && !one.is_link_local()).filter_map(convert).collect())
}

/// `routed` is the address of the default route.
pub(super) fn guess_address(interfaces: &[Interface], routed: Option<IpAddr>) -> Result<IpAddr, Error> {
    let real = interfaces.iter().filter(|one| !one.is_named(&VIRTUAL_INTERFACES));
    let (distant, local): (Vec<_>, Vec<_>) = real.partition(|one| one.is_named(&DISTANT_INTERFACES));
    pick_address(if local.is_empty() { distant } else { local }, routed)
}

/// Returns the only candidate's address, or else `preferred` if a candidate has it.
pub(super) fn pick_address<'a>(
    candidates: impl IntoIterator<Item = &'a Interface>,
    preferred: Option<IpAddr>,
) -> Result<IpAddr, Error> {
    let addresses: Vec<IpAddr> = candidates.into_iter().map(|one| one.ip).collect();
    match (addresses.as_slice(), preferred.filter(|ip| addresses.contains(ip))) {
        ([only], _) => Ok(*only),
        (_, Some(preferred)) => Ok(preferred),
        ([], None) => Err(Error::None),
        (several, None) => Err(Error::Several(several.iter().map(IpAddr::to_string).collect::<Vec<_>>().join(", "))),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Parses a text such as `eth0=10.0.0.5 usb0=10.8.0.2`.
    pub(in crate::address) fn parse_interfaces(text: &str) -> Vec<Interface> {
        let pairs = text.split(' ').map(|word| word.split_once('=').unwrap());
        pairs.map(|(name, ip)| Interface { name: name.to_owned(), ip: ip.parse().unwrap(), prefix_bits: 24 }).collect()
    }

    #[test]
    fn guess_prefers_local_interface_to_default_route() {
        let guess = |text| guess_address(&parse_interfaces(text), Some([10, 8, 0, 2].into())).unwrap().to_string();
        assert_eq!(guess("wwan0=10.8.0.2 ztabc=10.9.0.2 docker0=172.17.0.1 eth0=10.0.0.5"), "10.0.0.5");
        assert_eq!(guess("eth0=10.0.0.5 eth1=10.8.0.2"), "10.8.0.2");
        assert_eq!(guess("docker0=172.17.0.1 ztabc=10.9.0.2"), "10.9.0.2");
    }

    #[test]
    fn network_ends_at_its_prefix() {
        let interface = parse_interfaces("eth0=10.0.0.5").remove(0);
        assert!(interface.has_neighbour([10, 0, 0, 255].into()));
        assert!(!interface.has_neighbour([10, 0, 1, 5].into()));
    }
}
