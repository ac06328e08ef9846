//! Announces a server on the local network with multicast DNS, and finds the servers whose addresses have changed.
//!
//! Anyone on the network can answer, so a result is only an address to try. The caller must verify the server's certificate before it
//! sends anything.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::time::Duration;

use mdns_sd::{IfKind, IfPredicate, ServiceDaemon, ServiceEvent, ServiceInfo};

use crate::address::is_movable;

/// Name of the file with the addresses that `brigade reconnect` has been given, one on each line.
pub const HINTS_FILE: &str = "neighbours";

const SERVICE_TYPE: &str = "_brigade._tcp.local.";
/// The key of the TXT record that names the server's group.
const GROUP_KEY: &str = "group";
/// How long a search collects answers. The query is sent twice in this time.
const SEARCH_TIME: Duration = Duration::from_millis(1_500);
/// Maximum number of results, because the caller connects to each.
const HOSTS_MAX: usize = 32;
/// How long a screen may remember which node has answered for the shared name, in seconds.
const NAME_TTL_S: u32 = 10;

/// The servers that answer to one name: the nodes of a kitchen, or a backend.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Group(String);

impl Group {
    pub fn of_kitchen(kitchen: &str) -> Self {
        let letters =
            kitchen.chars().take(40).map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' });
        let label = letters.collect::<String>().trim_matches('-').to_owned();
        Self(if label.is_empty() { "kitchen".to_owned() } else { label })
    }

    pub fn of_backend() -> Self {
        Self("brigade-backend".to_owned())
    }

    /// Returns the name at which browsers find any of the group's servers.
    pub fn host_name(&self) -> String {
        format!("{}.local", self.0)
    }

    /// Announces a server on the interface with this address, until the result is dropped. `has_page` makes it answer to the shared name.
    pub fn announce(&self, at: SocketAddr, has_page: bool) -> io::Result<Responder> {
        // `IfKind::Addr` would be converted once into the interface's number, which changes when an adapter is replugged.
        let responder = Responder::start(IfKind::Predicate(IfPredicate::new(move |one| one.ip() == at.ip())))?;
        let instance = format!("{}-{}", self.0, at.to_string().replace(['.', ':'], "-"));
        let own = (SERVICE_TYPE, format!("{instance}.local."));
        for (kind, host) in [own].into_iter().chain(has_page.then(|| ("_https._tcp.local.", self.host_name() + "."))) {
            let properties = [(GROUP_KEY, self.0.as_str())];
            let mut service = ServiceInfo::new(kind, &instance, &host, at.ip(), at.port(), &properties[..])
                .map_err(io::Error::other)?;
            // The library announces only such services again when their interface returns.
            service = service.enable_addr_auto();
            // Probing would find the other nodes' claims to the shared name, and rename it.
            service.set_requires_probe(false);
            service.set_host_ttl(NAME_TTL_S).and_then(|()| responder.0.register(service)).map_err(io::Error::other)?;
        }
        Ok(responder)
    }

    /// Returns the addresses in the hints file in `dir`, followed by those that answer on the network.
    pub async fn find_hosts(&self, dir: &Path) -> Vec<IpAddr> {
        let hints = std::fs::read_to_string(dir.join(HINTS_FILE)).unwrap_or_default();
        let mut hosts: Vec<IpAddr> = hints.lines().filter_map(|line| line.trim().parse().ok()).collect();
        for server in self.find_servers().await {
            if !hosts.contains(&server.ip()) {
                hosts.push(server.ip());
            }
        }
        hosts.truncate(HOSTS_MAX);
        hosts
    }

    /// Returns the API addresses of the servers that answer on the network.
    pub async fn find_servers(&self) -> Vec<SocketAddr> {
        let mut servers = Vec::new();
        if let Ok(Err(error)) = tokio::time::timeout(SEARCH_TIME, self.browse(&mut servers)).await {
            tracing::debug!(%error, "Could not search the local network: {error}");
        }
        servers.truncate(HOSTS_MAX);
        servers
    }

    /// Each search has a new cache, so that it never returns the addresses from before a change.
    async fn browse(&self, servers: &mut Vec<SocketAddr>) -> io::Result<()> {
        let responder = Responder::start(IfKind::IPv4)?;
        let events = responder.0.browse(SERVICE_TYPE).map_err(io::Error::other)?;
        while servers.len() < HOSTS_MAX {
            if let ServiceEvent::ServiceResolved(service) = events.recv_async().await.map_err(io::Error::other)?
                && service.get_property_val_str(GROUP_KEY) == Some(&self.0)
            {
                let found = service.get_addresses_v4().into_iter().map(|ip| SocketAddr::from((ip, service.get_port())));
                servers.extend(found.filter(|at| is_movable(at.ip()) && !servers.contains(at)).collect::<Vec<_>>());
            }
        }
        Ok(())
    }
}

/// A thread that sends and answers multicast DNS queries, until this value is dropped.
#[non_exhaustive]
pub struct Responder(ServiceDaemon);

impl Responder {
    fn start(interfaces: IfKind) -> io::Result<Self> {
        let responder = Self(ServiceDaemon::new().map_err(io::Error::other)?);
        responder.0.disable_interface(IfKind::All).map_err(io::Error::other)?;
        responder.0.enable_interface(interfaces).map_err(io::Error::other)?;
        responder.0.disable_interface(IfKind::LoopbackV4).map_err(io::Error::other)?;
        Ok(responder)
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        // This fails only if the thread has already ended.
        let _ = self.0.shutdown();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_name_is_valid_for_any_kitchen() {
        let names = ["main-street", "Via_Roma.2", "_", &"x".repeat(64)].map(|id| Group::of_kitchen(id).host_name());
        assert_eq!(
            names,
            ["main-street.local", "via-roma-2.local", "kitchen.local", &format!("{}.local", "x".repeat(40))]
        );
    }
}
