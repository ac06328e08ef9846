//! Decides which addresses a webhook may reach. The APIs check a URL when it is registered, and `Sender` checks every connection.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use reqwest::Url;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use serde::{Deserialize, Serialize};

const URL_BYTES_MAX: usize = 1_000;
/// DNS timeout when a webhook is registered. It is shorter than the APIs' request timeouts. `Sender` has its own timeout.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// Networks that are not on the public Internet, from IANA's special-purpose registries. 168.63.129.16 is Azure's host agent. In IPv6, only
/// 2000::/3 is public, and even that range includes Teredo and 6to4 addresses, which can tunnel to internal IPv4 addresses.
const INTERNAL: &str = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 172.16.0.0/12 \
    192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 224.0.0.0/3 \
    ::/3 4000::/2 8000::/1 2001::/23 2001:db8::/32 2002::/16 3fff::/20";

/// The `webhooks` table in the configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Options {
    /// Internal addresses and networks that webhooks may reach.
    pub allow: Vec<Network>,
    /// CA certificates (PEM) for receivers. If None, the system's trust store is used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}

/// An IP address, or a network in CIDR notation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network(IpNet);

impl TryFrom<String> for Network {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
        network
            .map(Self)
            .map_err(|_| format!("{text:?} is not an address or a network: use the form 10.0.0.7 or 10.0.0.0/24"))
    }
}

impl From<Network> for String {
    fn from(network: Network) -> Self {
        network.0.to_string()
    }
}

/// Why a URL can't receive webhooks. The error messages omit the URL's path and query, which may contain a secret.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    #[error(
        "url is invalid: use an http or https URL of at most {URL_BYTES_MAX} bytes, without a user name or password"
    )]
    Invalid,
    #[error("the name {0} can't be resolved: check its spelling and DNS")]
    Unresolved(String),
    #[error("{0} is an internal address: use a public one, or add it to webhooks.allow in the configuration")]
    Internal(IpAddr),
}

impl Options {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Validates a URL and checks the addresses that its host currently resolves to. Returns the normalised URL.
    pub async fn check_target(&self, url: &str) -> Result<Url, TargetError> {
        let url = self.parse_target(url)?;
        if let Some(name) = url.domain() {
            let lookup = tokio::time::timeout(LOOKUP_TIMEOUT, self.resolve_name(name));
            lookup.await.map_err(|_| TargetError::Unresolved(name.to_owned()))??;
        }
        Ok(url)
    }

    /// Validates a URL without a DNS lookup. The parser normalises octal, hexadecimal and abbreviated IP addresses.
    pub(crate) fn parse_target(&self, text: &str) -> Result<Url, TargetError> {
        let url = Url::parse(text).map_err(|_| TargetError::Invalid)?;
        let has_user = !url.username().is_empty() || url.password().is_some();
        if !matches!(url.scheme(), "http" | "https") || has_user || url.as_str().len() > URL_BYTES_MAX {
            return Err(TargetError::Invalid);
        }
        if let Ok(address) = url.host_str().unwrap_or_default().trim_matches(['[', ']']).parse() {
            self.check_address(address)?;
        }
        Ok(url)
    }

    /// Returns the permitted addresses of a host. Fails if there are none.
    async fn resolve_name(&self, name: &str) -> Result<Vec<SocketAddr>, TargetError> {
        let found = tokio::net::lookup_host((name, 0)).await;
        let mut addresses: Vec<SocketAddr> = found.into_iter().flatten().collect();
        let first = addresses.first().ok_or_else(|| TargetError::Unresolved(name.to_owned()))?.ip();
        addresses.retain(|address| self.check_address(address.ip()).is_ok());
        if addresses.is_empty() { Err(TargetError::Internal(first)) } else { Ok(addresses) }
    }

    fn check_address(&self, address: IpAddr) -> Result<(), TargetError> {
        let address = unwrap_ipv4(address);
        let is_allowed = self.allow.iter().any(|network| network.0.contains(&address));
        if is_allowed || !(is_reserved(address) || is_local(address)) {
            Ok(())
        } else {
            Err(TargetError::Internal(address))
        }
    }
}

/// Ensures that the HTTP client connects only to addresses that have been checked, which prevents DNS rebinding.
impl Resolve for Options {
    fn resolve(&self, name: Name) -> Resolving {
        let options = self.clone();
        Box::pin(async move { Ok(Box::new(options.resolve_name(name.as_str()).await?.into_iter()) as Addrs) })
    }
}

/// Returns the IPv4 address inside an IPv4-mapped or NAT64 address. Other addresses are unchanged.
fn unwrap_ipv4(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V6(v6) if v6.segments()[..6] == [0x64, 0xff9b, 0, 0, 0, 0] => {
            Ipv4Addr::from(v6.to_bits() as u32).into()
        }
        IpAddr::V4(_) | IpAddr::V6(_) => address.to_canonical(),
    }
}

fn is_reserved(address: IpAddr) -> bool {
    INTERNAL.split(' ').any(|network| network.parse::<IpNet>().expect("the constant is valid").contains(&address))
}

/// Returns true if the address belongs to this machine or to its IPv6 subnet. This check is needed because, with IPv6, even machines on an
/// internal network have public addresses.
fn is_local(address: IpAddr) -> bool {
    let (any, prefix): (IpAddr, u8) =
        if address.is_ipv4() { (Ipv4Addr::UNSPECIFIED.into(), 32) } else { (Ipv6Addr::UNSPECIFIED.into(), 64) };
    // Connecting a UDP socket sends nothing, but makes the operating system choose the source address for this destination.
    let source = UdpSocket::bind((any, 0)).and_then(|socket| socket.connect((address, 9)).and(socket.local_addr()));
    source.is_ok_and(|source| IpNet::new(source.ip(), prefix).is_ok_and(|network| network.contains(&address)))
}
