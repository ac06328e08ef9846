//! Limits a new CA to local names and private addresses, so that a thief with its key can't pose as a website to the kitchen's screens.

use std::net::IpAddr;
use std::path::Path;

use rcgen::{CidrSubnet, GeneralSubtree, NameConstraints};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::ParsedCertificate;

use super::trust::Anchors;
use super::{CA, parse_roots, provider};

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

/// A name permits itself and the names below it. Its parent may be a public suffix such as `co.uk`, or a provider of dynamic DNS.
fn permit_host(host: &str) -> Option<GeneralSubtree> {
    if let Ok(ip) = host.parse::<IpAddr>() {
        return Some(GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(ip, if ip.is_ipv4() { 32 } else { 128 })));
    }
    (host.contains('.') || host == "localhost").then(|| GeneralSubtree::DnsName(host.to_owned()))
}

/// Returns true if only the name constraints of the CAs in `authorities` keep a browser from accepting a certificate. Both are PEM.
pub fn is_outside_constraints(certificate: &str, authorities: &str) -> bool {
    let judge = || {
        let roots = parse_roots(authorities.as_bytes(), Path::new(CA)).ok()?;
        let der = CertificateDer::from_pem_slice(certificate.as_bytes()).ok()?;
        let parsed = ParsedCertificate::try_from(&der).ok()?;
        let algorithms = provider().signature_verification_algorithms.all;
        let is_trusted =
            |store| verify_server_cert_signed_by_trust_anchor(&parsed, store, &[], UnixTime::now(), algorithms).is_ok();
        let unconstrained = Anchors::of(&roots).all;
        Some(is_trusted(&*unconstrained) && !is_trusted(&*roots))
    };
    judge().unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::authority::Authority;

    #[test]
    fn authority_permits_only_the_named_hosts_and_domains() {
        let dir = tempfile::tempdir().unwrap();
        let named = ["pizzeria.co.uk", "kitchen.example"].map(str::to_owned);
        let (pem, key) = (dir.path().join("ca.pem"), dir.path().join("ca.key"));
        let authority = Authority::create_constrained(&pem, &key, "Brigade kitchen k", &named).unwrap();
        let is_refused = |host: &str| {
            let issued = authority.issue_pem("node", &[host.to_owned()], 30).unwrap();
            is_outside_constraints(&issued.certificate, authority.certificate())
        };
        assert_eq!(["pizzeria.co.uk", "box2.kitchen.example", "k.local", "10.0.0.9"].map(is_refused), [false; 4]);
        assert_eq!(["bank.co.uk", "other.example", "198.51.100.7"].map(is_refused), [true; 3]);
    }
}
