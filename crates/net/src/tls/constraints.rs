//! Limits a new CA to local names and private addresses, so that a thief with its key can't pose as a website to the kitchen's screens.

use std::net::IpAddr;

use rcgen::{CidrSubnet, GeneralSubtree, NameConstraints};

/// Domains that the public DNS does not contain.
const LOCAL_DOMAINS: [&str; 5] = ["local", "localhost", "internal", "lan", "home.arpa"];
/// All the networks that a new router might use.
const PRIVATE_NETWORKS: [&str; 9] = [
    "10.0.0.0/8",
    "100.64.0.0/10",
    "127.0.0.0/8",
    "169.254.0.0/16",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "::1/128",
    "fc00::/7",
    "fe80::/10",
];

/// Returns constraints that also permit these hosts. Returns None if a host has a name without a domain, such as `box1`: no constraint
/// could permit its future neighbours.
pub(super) fn permit_hosts(hosts: &[String]) -> Option<NameConstraints> {
    let domains = LOCAL_DOMAINS.map(|domain| GeneralSubtree::DnsName(domain.to_owned()));
    let networks = PRIVATE_NETWORKS.iter().filter_map(|network| network.parse().ok()).map(GeneralSubtree::IpAddress);
    let given: Vec<_> = hosts.iter().map(|host| permit_host(host)).collect::<Option<_>>()?;
    let permitted_subtrees = domains.into_iter().chain(networks).chain(given).collect();
    Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() })
}

/// `box1.kitchen.example` permits all of `kitchen.example`, in which further nodes are likely to be.
fn permit_host(host: &str) -> Option<GeneralSubtree> {
    if let Ok(ip) = host.parse::<IpAddr>() {
        return Some(GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(ip, if ip.is_ipv4() { 32 } else { 128 })));
    }
    let domain = host.split_once('.').map(|(_, domain)| domain).or((host == "localhost").then_some(host))?;
    Some(GeneralSubtree::DnsName(if domain.contains('.') { domain } else { host }.to_owned()))
}
