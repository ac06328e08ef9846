//! Finds this machine's address, and reserves its ports.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, ToSocketAddrs, UdpSocket};

use anyhow::{Context, Result, anyhow, bail, ensure};

/// An address that is reserved for documentation, so only the default route leads there.
const ELSEWHERE: &str = "192.0.2.1:9";

/// The name under which other machines know this one.
pub struct Host {
    pub name: String,
    /// The address to listen on. It is unspecified if `name` is a host name, or the address of a router that forwards the ports.
    listen: IpAddr,
}

impl Host {
    /// Uses the given name, or else the address from which this machine reaches `neighbour` (`host:port`), or else its only address.
    pub fn find(given: Option<&str>, neighbour: Option<&str>) -> Result<Self> {
        let Some(name) = given.map(|name| name.trim().trim_matches(['[', ']'])) else {
            let listen = neighbour.and_then(find_source).map_or_else(find_own_address, Ok)?;
            return Ok(Self { name: listen.to_string(), listen });
        };
        let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || ".-".contains(c));
        let ip = name.parse::<IpAddr>().ok();
        ensure!(
            ip.map_or(is_name, |ip| !ip.is_unspecified()),
            "--address is {name:?}: give the IP address or host name at which others reach this machine, without a port"
        );
        let own = ip.filter(|ip| UdpSocket::bind((*ip, 0)).is_ok());
        Ok(Self { name: name.to_owned(), listen: own.unwrap_or(Ipv4Addr::UNSPECIFIED.into()) })
    }

    /// Binds a port, so that a conflict is found before anything is written. `flag` is the option that chooses another port.
    pub fn reserve(&self, port: u16, flag: &str) -> Result<Port> {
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
pub struct Port {
    /// The address for other machines: `host:port`.
    pub address: String,
    pub listen: SocketAddr,
    _socket: TcpListener,
}

/// Returns the address from which this machine would send to `target`. Nothing is sent.
fn find_source(target: &str) -> Option<IpAddr> {
    let target = target.to_socket_addrs().ok()?.next()?;
    let socket = UdpSocket::bind(if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
    socket.connect(target).and_then(|()| socket.local_addr()).ok().map(|own| own.ip())
}

fn find_own_address() -> Result<IpAddr> {
    let interfaces = if_addrs::get_if_addrs().context("can't list the network interfaces: specify --address")?;
    let usable = interfaces.iter().filter(|one| one.ip().is_ipv4() && !one.is_loopback() && !one.is_link_local());
    let addresses: Vec<String> = usable.map(|one| one.ip().to_string()).collect();
    match (addresses.as_slice(), find_source(ELSEWHERE)) {
        ([only], _) => Ok(only.parse()?),
        (_, Some(routed)) => Ok(routed),
        ([], None) => bail!("this machine has no network address: connect it, or try Brigade with --address 127.0.0.1"),
        (several, None) => {
            bail!("this machine has several addresses: choose one of {} with --address", several.join(", "))
        }
    }
}
