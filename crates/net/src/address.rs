//! Finds this machine's address on the local network. A server that `init` or `join` has set up follows that address when it changes.

use std::net::{IpAddr, SocketAddr, ToSocketAddrs, UdpSocket};
use std::path::Path;
use std::time::Duration;

/// Name of the file in a key directory with the address that `brigade reconnect --address` has chosen.
pub const CHOSEN_FILE: &str = "address";

/// An address that is reserved for documentation, so only the default route leads there.
const ELSEWHERE: &str = "192.0.2.1:9";
/// Name prefixes of the interfaces for containers, virtual machines and VPNs.
const VIRTUAL_INTERFACES: [&str; 8] = ["docker", "br-", "virbr", "lxcbr", "podman", "tailscale", "wg", "tun"];
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Why no address could be chosen.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("can't list the network interfaces: {0}")]
    Unlisted(std::io::Error),
    #[error("this machine has no network address")]
    None,
    #[error("this machine has several addresses: {0}")]
    Several(String),
}

/// Returns true for an address that a router can change. Discovery is off for all others, so that a test on loopback sends nothing.
pub fn is_movable(ip: IpAddr) -> bool {
    ip.is_ipv4() && !ip.is_loopback() && !ip.is_unspecified()
}

pub fn is_own(ip: IpAddr) -> bool {
    UdpSocket::bind((ip, 0)).is_ok()
}

/// Returns the address from which this machine would send to `target` (`host:port`). Nothing is sent.
pub fn find_source(target: &str) -> Option<IpAddr> {
    let target = target.to_socket_addrs().ok()?.next()?;
    let socket = UdpSocket::bind(if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
    socket.connect(target).and_then(|()| socket.local_addr()).ok().map(|own| own.ip())
}

/// Returns this machine's only address, or else that of its default route.
pub fn detect_address() -> Result<IpAddr, Error> {
    let mut interfaces = if_addrs::get_if_addrs().map_err(Error::Unlisted)?;
    interfaces.retain(|one| is_movable(one.ip()) && !one.is_link_local());
    interfaces.retain(|one| !VIRTUAL_INTERFACES.iter().any(|start| one.name.starts_with(start)));
    let addresses: Vec<IpAddr> = interfaces.iter().map(if_addrs::Interface::ip).collect();
    match (addresses.as_slice(), find_source(ELSEWHERE).filter(|routed| addresses.contains(routed))) {
        ([only], _) => Ok(*only),
        (_, Some(routed)) => Ok(routed),
        ([], None) => Err(Error::None),
        (several, None) => Err(Error::Several(several.iter().map(IpAddr::to_string).collect::<Vec<_>>().join(", "))),
    }
}

/// Returns the address at which a server listens: the chosen or the configured one if this machine has it, and otherwise a detected one.
pub fn find_current(configured: IpAddr, keys: &Path) -> Result<IpAddr, Error> {
    let chosen = std::fs::read_to_string(keys.join(CHOSEN_FILE)).ok().and_then(|text| text.trim().parse().ok());
    chosen.into_iter().chain([configured]).find(|ip| is_own(*ip)).map_or_else(detect_address, Ok)
}

/// Returns once a server that listens at `running` must restart with another address. A machine without any address keeps waiting.
pub async fn wait_for_move(configured: IpAddr, running: IpAddr, keys: &Path) {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        if let Some(new) = find_current(configured, keys).ok().filter(|new| *new != running) {
            return tracing::info!(
                "This machine's address has changed from {running} to {new}, so the server restarts"
            );
        }
    }
}

/// Returns the host and the port of an address such as `10.0.0.1:7400` or `mqtts://10.0.0.1:8883`, if a router can change the host.
pub fn parse_movable(address: &str) -> Option<SocketAddr> {
    let address = address.split_once("://").map_or(address, |(_, rest)| rest).trim_end_matches('/');
    address.parse().ok().filter(|at: &SocketAddr| is_movable(at.ip()))
}

/// Returns the same address or URL with another host. An address that no router can change is returned as it is.
pub fn replace_host(address: &str, host: IpAddr) -> String {
    let replace =
        |old: SocketAddr| address.replacen(&old.to_string(), &SocketAddr::new(host, old.port()).to_string(), 1);
    parse_movable(address).map_or_else(|| address.to_owned(), replace)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replace_host_changes_only_movable_addresses() {
        let replace = |address| replace_host(address, [192, 168, 1, 7].into());
        assert_eq!(replace("10.0.0.1:7400"), "192.168.1.7:7400");
        assert_eq!(replace("mqtts://10.0.0.1:8883/"), "mqtts://192.168.1.7:8883/");
        for fixed in ["127.0.0.1:7400", "https://box1.example:7400", "[fd00::1]:7400", "0.0.0.0:7400", ""] {
            assert_eq!(replace(fixed), fixed);
        }
    }
}
