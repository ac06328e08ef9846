//! Checks a machine with paired devices: its services, its devices, and whether their kitchens can be reached and verified.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use futures::future::join_all;

use crate::pairing::{PAIRINGS, Pairing};
use crate::readiness::Readiness;
use crate::service::{self, list_state_dirs, list_units};
use brigade_api::kitchen::enrolment::{DevicesGrant, PairingView};
use brigade_net::address::{parse_movable, replace_host};
use brigade_net::discovery::Group;
use brigade_net::doctor::{Finding, check_clock, check_unit, find_address, report_findings, shake_hands};
use brigade_net::tls::{self, Dialer};

/// Implements `doctor` for the program `brigade-robot`.
pub async fn run() -> ExitCode {
    let state_dirs = list_state_dirs(None);
    if state_dirs.is_empty() {
        let cure = if service::is_hidden() { "run this command as root" } else { "run `brigade robot --join CODE`" };
        eprintln!("brigade: found no paired device on this machine: {cure}");
        return ExitCode::from(2);
    }
    let mut findings = vec![check_clock()];
    findings.extend(check_devices(&state_dirs).await);
    report_findings(&findings)
}

/// Checks the devices whose pairings are stored in these directories.
pub async fn check_devices(state_dirs: &[PathBuf]) -> Vec<Finding> {
    let mut findings: Vec<Finding> = list_units().iter().flat_map(|name| check_unit(name, &[])).collect();
    // The services' directory comes first. A device that has a service no longer uses its pairing from the foreground.
    let mut seen = std::collections::BTreeSet::new();
    for dir in state_dirs {
        for pairing in Pairing::list_current(dir) {
            let DevicesGrant { passwords, kitchen, .. } = &pairing.grant;
            let devices: Vec<&String> = passwords.keys().filter(|device| seen.insert((*device).clone())).collect();
            if !devices.is_empty() {
                findings.push(check_pairing(&pairing, dir).await);
            }
            findings.extend(devices.into_iter().map(|device| check_machine(device, &dir.join(kitchen).join(device))));
        }
    }
    findings
}

fn check_machine(device: &str, dir: &Path) -> Finding {
    match Readiness::read(dir) {
        None => Finding::unchecked("machine", format!("no adapter of this release is running for {device}")),
        Some(Readiness::Ready) => Finding::ok("machine", format!("{device} is ready")),
        Some(Readiness::Waiting(why)) => {
            Finding::warning("machine", format!("{device} is not ready: {why}"), "check the machine")
        }
        Some(Readiness::Failing(why)) => Finding::fault(
            "machine",
            format!("{device} is not ready: {why}"),
            "correct its program; the log has its output",
        ),
    }
}

async fn check_pairing(Pairing { grant, ca }: &Pairing, state_dir: &Path) -> Finding {
    let (names, kitchen) = (grant.passwords.keys().cloned().collect::<Vec<_>>().join(", "), &grant.kitchen);
    let pair_again = "pair again with a new code from `brigade ctl invite device`";
    let dialer = match Dialer::trusting(ca) {
        Ok(dialer) => dialer,
        Err(error) => return Finding::fault("devices", format!("{names}: {error}"), pair_again),
    };
    let mut urls = grant.brokers.clone();
    if let Some(movable) = urls.iter().find(|url| parse_movable(url).is_some()).cloned() {
        let hosts = Group::of_kitchen(kitchen).find_hosts(&state_dir.join(PAIRINGS)).await;
        urls.extend(hosts.into_iter().map(|host| replace_host(&movable, host)));
    }
    let results =
        join_all(urls.iter().map(async |url| (url, shake_hands(&find_address(url, 8883), &dialer).await))).await;
    if let Some((url, _)) = results.iter().find(|(_, result)| result.is_ok()) {
        let text = format!("{names} can reach kitchen {kitchen} at {url}");
        return match ask_pairing(grant, url, &dialer).await {
            Some(true) => Finding::ok("devices", text),
            Some(false) => Finding::fault("devices", format!("kitchen {kitchen} has removed {names}"), pair_again),
            None => Finding::unchecked("devices", format!("{text}, but the kitchen did not confirm the pairing")),
        };
    }
    match results
        .iter()
        .find_map(|(url, result)| Some((url, result.as_ref().err().filter(|error| tls::is_refusal(error))?)))
    {
        Some((url, error)) => {
            let fix = format!("if the kitchen was restored or has new keys, {pair_again}");
            Finding::fault("devices", format!("{names} can't trust {url}: {error}"), fix)
        }
        None => {
            let fix =
                "check the network and the nodes. If their addresses have changed, run `brigade reconnect ADDRESS`";
            Finding::fault("devices", format!("{names} can reach no node of kitchen {kitchen}"), fix)
        }
    }
}

/// Asks the API on the broker's machine, at its usual port, whether any of these devices may still log in.
async fn ask_pairing(grant: &DevicesGrant, broker: &str, dialer: &Dialer) -> Option<bool> {
    let http = dialer.http().timeout(std::time::Duration::from_secs(3)).build().ok()?;
    let host = reqwest::Url::parse(broker).ok()?.host_str()?.to_owned();
    let mut is_paired = false;
    for (device, password) in &grant.passwords {
        let request = http.get(format!("https://{host}:7400/v1/devices/{device}/pairing")).bearer_auth(password);
        let response = request.header("brigade-keys", grant.controller_keys.join(",")).send().await.ok()?;
        is_paired |= response.error_for_status().ok()?.json::<PairingView>().await.ok()?.paired;
    }
    Some(is_paired)
}
