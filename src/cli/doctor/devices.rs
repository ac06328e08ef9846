//! Checks a machine with paired devices: whether each kitchen that it was paired with can be reached and verified.

use std::path::Path;

use futures::future::join_all;

use brigade_adapter::pairing::{PAIRINGS, Pairing};
use brigade_adapter::service::list_units;
use brigade_api::kitchen::enrolment::{DevicesGrant, PairingView};
use brigade_net::address::{parse_movable, replace_host};
use brigade_net::discovery::Group;

use super::network::{find_address, shake_hands};
use super::{Finding, unit};
use crate::tls::{self, Dialer};

pub async fn check_devices(state_dirs: &[std::path::PathBuf]) -> Vec<Finding> {
    let mut findings: Vec<Finding> = list_units().iter().flat_map(|name| unit::check_unit(name, &[])).collect();
    // The services' directory comes first. A device that has a service no longer uses its pairing from the foreground.
    let mut seen = std::collections::BTreeSet::new();
    for dir in state_dirs {
        for pairing in Pairing::list_current(dir) {
            if pairing.grant.passwords.keys().filter(|device| seen.insert((*device).clone())).count() > 0 {
                findings.push(check_pairing(&pairing, dir).await);
            }
        }
    }
    findings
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
