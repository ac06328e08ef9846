//! Finds this machine's address, and reserves its ports.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};

use anyhow::{Result, anyhow, ensure};

use brigade_net::address::{detect_address, find_source, is_own};

use super::home::Home;

/// The name under which other machines know this one.
pub(crate) struct Host {
    pub name: String,
    /// The address to listen on. It is unspecified if `name` is a host name, or the address of a router that forwards the ports.
    listen: IpAddr,
}

impl Host {
    /// Uses the given name, or else the address from which this machine reaches `neighbour` (`host:port`), or else its only address.
    pub(crate) fn find(given: Option<&str>, neighbour: Option<&str>) -> Result<Self> {
        let Some(name) = given.map(|name| name.trim().trim_matches(['[', ']'])) else {
            let listen = neighbour.and_then(find_source).map_or_else(detect_address, Ok);
            let listen =
                listen.map_err(|why| anyhow!("{why}: specify --address, or try Brigade with --address 127.0.0.1"))?;
            return Ok(Self { name: listen.to_string(), listen });
        };
        let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || ".-".contains(c));
        let ip = name.parse::<IpAddr>().ok();
        ensure!(
            ip.map_or(is_name, |ip| !ip.is_unspecified()),
            "--address is {name:?}: give the IP address or host name at which others reach this machine, without a port"
        );
        let own = ip.filter(|ip| is_own(*ip));
        Ok(Self { name: name.to_owned(), listen: own.unwrap_or(Ipv4Addr::UNSPECIFIED.into()) })
    }

    /// Binds a port, so that a conflict is found before anything is written. `flag` is the option that chooses another port.
    pub(crate) fn reserve(&self, port: u16, flag: &str) -> Result<Port> {
        let listen = SocketAddr::new(self.listen, port);
        let socket = TcpListener::bind(listen).map_err(|error| match error.kind() {
            ErrorKind::AddrInUse => {
                anyhow!("port {port} is in use: stop the program that listens there, or choose another with {flag}")
            }
            _ => anyhow!("can't listen on {listen} ({error}): choose another port with {flag}"),
        })?;
        let listen = socket.local_addr()?;
        let host = if self.name.contains(':') { format!("[{}]", self.name) } else { self.name.clone() };
        Ok(Port { address: format!("{host}:{}", listen.port()), listen, _socket: socket })
    }
}

/// A port that is bound until this value is dropped.
pub(crate) struct Port {
    /// The address for other machines: `host:port`.
    pub address: String,
    pub listen: SocketAddr,
    _socket: TcpListener,
}

/// Root can open any port, but the service can't.
pub(crate) fn check_ports(home: &Home, ports: &[u16]) -> Result<()> {
    let low = ports.iter().find(|port| home.is_system && (1..1024).contains(*port));
    low.map_or(Ok(()), |port| Err(anyhow!("the service may not open port {port}: choose one above 1023")))
}

/// A repeated command only starts the server, so it must not seem to accept another address.
pub(crate) fn check_same_address(home: &Home, given: Option<&str>) -> Result<()> {
    let Some(given) = given.map(|name| name.trim().trim_matches(['[', ']'])) else { return Ok(()) };
    let text = std::fs::read_to_string(&home.config).unwrap_or_default();
    let is_configured = text.contains(&format!("{given}:")) || text.contains(&format!("{given}]:"));
    ensure!(
        is_configured,
        "this machine is already set up: omit --address, or change it with `brigade reconnect --address`"
    );
    Ok(())
}
