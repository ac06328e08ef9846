//! Limits a new CA to local names and private addresses, so that a thief with its key can't pose as a website to the kitchen's screens.

use std::collections::BTreeSet;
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

/// Returns constraints that also permit these hosts.
///
/// A name permits itself and the names below it. Its parent may be a public suffix such as `co.uk`, or a provider of dynamic DNS. A name
/// without a domain permits nothing below it, because it may also be a top-level domain, as `kitchen` and `pizza` are.
pub(super) fn permit_hosts(hosts: &[String]) -> NameConstraints {
    let (addresses, names): (Vec<_>, Vec<_>) = hosts.iter().partition(|host| host.parse::<IpAddr>().is_ok());
    let names: BTreeSet<String> =
        names.into_iter().flat_map(|name| list_neighbours(&name.to_ascii_lowercase())).collect();
    let names = Vec::from_iter(names.into_iter().filter(|name| !LOCAL_DOMAINS.contains(&name.as_str())));
    let bare = names.iter().filter(|name| !name.contains('.'));
    let excluded_subtrees = bare.map(|name| GeneralSubtree::DnsName(format!(".{name}"))).collect();
    let domains = LOCAL_DOMAINS.map(str::to_owned).into_iter().chain(names).map(GeneralSubtree::DnsName);
    let single = |ip: IpAddr| CidrSubnet::from_addr_prefix(ip, if ip.is_ipv4() { 32 } else { 128 });
    let given = addresses.into_iter().filter_map(|host| host.parse().ok()).map(single);
    let networks = PRIVATE_NETWORKS.iter().filter_map(|network| network.parse().ok()).chain(given);
    NameConstraints {
        permitted_subtrees: domains.chain(networks.map(GeneralSubtree::IpAddress)).collect(),
        excluded_subtrees,
    }
}

/// Returns a name, and for one such as `box1` also `box0` to `box9`, so that the nodes which join later are permitted too.
fn list_neighbours(name: &str) -> Vec<String> {
    match name.strip_suffix(|c: char| c.is_ascii_digit()).filter(|_| !name.contains('.')) {
        Some(stem) => (0..=9).map(|digit| format!("{stem}{digit}")).collect(),
        None => vec![name.to_owned()],
    }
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
        let named = ["pizzeria.co.uk", "kitchen.example", "box1", "pizza"].map(str::to_owned);
        let (pem, key) = (dir.path().join("ca.pem"), dir.path().join("ca.key"));
        let authority = Authority::create(&pem, &key, "Brigade kitchen k", &named).unwrap();
        let is_refused = |host: &str| {
            let issued = authority.issue_pem("node", &[host.to_owned()], 30).unwrap();
            is_outside_constraints(&issued.certificate, authority.certificate())
        };
        assert_eq!(["pizzeria.co.uk", "box2.kitchen.example", "k.local", "10.0.0.9"].map(is_refused), [false; 4]);
        assert_eq!(["bank.co.uk", "other.example", "198.51.100.7"].map(is_refused), [true; 3]);
        assert_eq!(["box1", "box3", "pizza", "localhost"].map(is_refused), [false; 4]);
        assert_eq!(["order.pizza", "bank.box1", "till"].map(is_refused), [true; 3]);
    }
}
