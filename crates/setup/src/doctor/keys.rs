//! Checks the certificates and keys in a directory, and the clock by which others judge them.

use std::path::Path;

use brigade_net::tls::authority::Authority;
use brigade_net::tls::pinning::format_fingerprint;
use brigade_net::tls::renewal::Existing;
use brigade_net::tls::validity::is_clock_plausible;
use brigade_net::tls::{CA, CA_KEY, NODE, PEER, PEERS_CA, PEERS_CA_KEY};

use super::Finding;

/// A certificate that expires within this many days is reported.
const DAYS_MIN: i64 = 60;

pub(crate) fn check_keys(dir: &Path) -> Vec<Finding> {
    let authorities =
        [(CA, CA_KEY, NODE), (PEERS_CA, PEERS_CA_KEY, PEER)].into_iter().filter(|(_, key, _)| dir.join(key).exists());
    let mut findings: Vec<Finding> = authorities.filter_map(|files| check_authority(dir, files)).collect();
    findings.extend(check_dates(dir));
    findings.extend(super::constraints::check_constraints(dir));
    let authority = brigade_host::input::read_text(dir.join(CA)).ok();
    let authority = authority.filter(|pem| brigade_net::tls::Dialer::trusting_pem(pem).is_ok());
    findings.extend(
        authority.map(|pem| Finding::ok("certificates", format!("CA fingerprint {}", format_fingerprint(&pem)))),
    );
    if brigade_controller::enrolment::rotation::is_unfinished(dir) {
        let text = "a rotation is unfinished, so the old keys are still accepted";
        findings.push(Finding::warning("keys", text, "repeat `brigade rotate-keys`"));
    }
    findings
}

/// A damaged CA key goes unnoticed until a certificate is due or the address changes.
fn check_authority(dir: &Path, (ca, key, own): (&str, &str, &str)) -> Option<Finding> {
    let fix = format!("copy {ca} and {key} from another node, or replace this node: docs/operate/replicas.md");
    let authority = match Authority::load(&dir.join(ca), &dir.join(key)) {
        Ok(authority) if authority.has_matching_key() => authority,
        Ok(_) => {
            return Some(Finding::fault("keys", format!("{} does not belong to {ca}", dir.join(key).display()), fix));
        }
        Err(error) => return Some(Finding::fault("keys", error.to_string(), fix)),
    };
    let issued = Existing::read(&dir.join(own)).ok().filter(|issued| !issued.is_foreign())?;
    authority
        .check_issued(&issued)
        .err()
        .map(|_| Finding::fault("keys", format!("{} is not from {ca}", dir.join(own).display()), fix))
}

/// With an implausible clock, the dates say nothing about the certificates.
fn check_dates(dir: &Path) -> Vec<Finding> {
    if !is_clock_plausible() {
        return Vec::new();
    }
    let all =
        [NODE, PEER, CA, PEERS_CA].into_iter().filter_map(|name| Some((name, Existing::read(&dir.join(name)).ok()?)));
    let all: Vec<_> = all.collect();
    let findings: Vec<_> = all.iter().filter_map(|(name, certificate)| judge_dates(dir, name, certificate)).collect();
    let days =
        all.iter().map(|(_, certificate)| certificate.validity.count_days_left()).min().filter(|_| findings.is_empty());
    findings
        .into_iter()
        .chain(days.map(|days| Finding::ok("certificates", format!("valid for {days} more days"))))
        .collect()
}

fn judge_dates(dir: &Path, name: &str, certificate: &Existing) -> Option<Finding> {
    let (path, days) = (dir.join(name), certificate.validity.count_days_left());
    let fix = match name {
        CA | PEERS_CA => "check the clock. If it is right, replace the CA: docs/operate/tls.md",
        _ => {
            "check the clock. Once it agrees with the others, a server from `init` or `join` renews it. Otherwise, see docs/operate/tls.md"
        }
    };
    let refused =
        |why: String| Finding::fault("certificates", format!("{} {why}, so browsers refuse it", path.display()), fix);
    match days {
        _ if !certificate.validity.has_begun() => {
            Some(refused(format!("is not valid before {}", certificate.validity.from.date())))
        }
        ..0 => Some(refused("has expired".to_owned())),
        0..DAYS_MIN => {
            Some(Finding::warning("certificates", format!("{} expires in {days} days", path.display()), fix))
        }
        DAYS_MIN.. => None,
    }
}
