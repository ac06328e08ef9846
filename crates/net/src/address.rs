//! Finds this machine's address on the local network. A server that `init` or `join` has set up follows that address when it changes.

mod interfaces;
mod memory;

use std::net::{IpAddr, SocketAddr, ToSocketAddrs, UdpSocket};
use std::path::Path;
use std::time::Duration;

use interfaces::{guess_address, list_interfaces};
use memory::Memory;

/// Name of the file in a key directory with the address that `brigade reconnect --address` has chosen.
pub const CHOSEN_FILE: &str = "address";
/// The cure if `find_current` fails.
pub const RECONNECT_ADVICE: &str = "connect it, or choose an address with `brigade reconnect --address ADDRESS`";

/// An address that is reserved for documentation, so only the default route leads there.
const ELSEWHERE: &str = "192.0.2.1:9";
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
    #[error("its interface {0} has no address")]
    Disconnected(String),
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

/// Returns this machine's only address on a local network, or else that of its default route.
pub fn detect_address() -> Result<IpAddr, Error> {
    guess_address(&list_interfaces()?, find_source(ELSEWHERE))
}

/// Returns this machine's addresses that are in the same network as `other`.
pub fn list_addresses_beside(other: IpAddr) -> Vec<IpAddr> {
    list_interfaces().unwrap_or_default().iter().filter(|one| one.has_neighbour(other)).map(|one| one.ip).collect()
}

/// Returns the address at which a server listens: the chosen one if this machine has it, or else one in the server's last network. A
/// server that remembers no network takes the configured address, or else a detected one.
pub fn find_current(configured: IpAddr, keys: &Path) -> Result<IpAddr, Error> {
    choose_address(configured, Memory::read(keys, configured).as_ref(), keys)
}

fn choose_address(configured: IpAddr, memory: Option<&Memory>, keys: &Path) -> Result<IpAddr, Error> {
    let chosen = std::fs::read_to_string(keys.join(CHOSEN_FILE)).ok().and_then(|text| text.trim().parse().ok());
    match (chosen.filter(|ip| is_own(*ip)), memory) {
        (Some(chosen), _) => Ok(chosen),
        (None, Some(memory)) => memory.choose_address(&list_interfaces().unwrap_or_default(), is_own),
        (None, None) if is_own(configured) => Ok(configured),
        (None, None) => detect_address(),
    }
}

/// Remembers in `keys` that a server listens at `running`, and returns once the server must restart with another address. A machine
/// without an address in the server's network keeps waiting.
pub async fn wait_for_move(configured: IpAddr, running: IpAddr, keys: &Path) {
    let mut memory = Memory::read(keys, configured);
    let mut is_loss_logged = false;
    loop {
        remember_address(&mut memory, configured, running, keys).await;
        tokio::time::sleep(CHECK_INTERVAL).await;
        match choose_address(configured, memory.as_ref(), keys) {
            Ok(same) if same == running => is_loss_logged = false,
            Ok(new) => {
                return tracing::info!(
                    "This machine's address has changed from {running} to {new}, so the server restarts"
                );
            }
            Err(_) if is_loss_logged => {}
            Err(why) => {
                tracing::warn!("This machine's address {running} is gone, and {why}: {RECONNECT_ADVICE}");
                is_loss_logged = true;
            }
        }
    }
}

/// If the file can't be written, `memory` still holds the server in its network until it restarts.
async fn remember_address(memory: &mut Option<Memory>, configured: IpAddr, running: IpAddr, keys: &Path) {
    let Some(interface) = list_interfaces().unwrap_or_default().into_iter().find(|one| one.ip == running) else {
        return;
    };
    let new = Memory::update(memory.as_ref(), configured, interface, is_own);
    if memory.as_ref() == Some(&new) {
        return;
    }
    *memory = Some(new.clone());
    let keys = keys.to_owned();
    if let Ok(Err(error)) = tokio::task::spawn_blocking(move || new.write(&keys)).await {
        tracing::warn!(%error, "The server could not store its address, and may take another after a restart: {error}");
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
