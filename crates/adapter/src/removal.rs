//! Ends a paired machine's program once the kitchen has removed all its devices. A broker refuses a removed device just as it refuses a
//! retired one, which may be adopted again, so only the kitchen's API can tell them apart.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail};
use reqwest::Url;
use tokio_util::sync::CancellationToken;

use crate::pairing::Pairing;
use brigade_api::kitchen::enrolment::PairingView;
use brigade_net::tls::Dialer;
use brigade_web::invitation::Code;

const ASK_EVERY: Duration = Duration::from_secs(10);
const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// Watches whether the devices of one machine are still paired.
#[non_exhaustive]
pub struct RemovalWatch {
    client: reqwest::Client,
    /// The kitchen's API addresses, starting with the last one that responded.
    urls: Vec<Url>,
    /// The devices that are not known to have been removed, with their passwords.
    passwords: BTreeMap<String, String>,
}

impl RemovalWatch {
    pub fn new(code: &Code, pairing: &Pairing) -> Result<Self> {
        let client = Dialer::trusting(&pairing.ca)?.http().redirect(reqwest::redirect::Policy::none());
        let mut urls: Vec<Url> = code.urls.iter().filter_map(|url| url.parse().ok()).collect();
        // The boxes in the code may have been replaced. A box with a broker normally has its API on the same port as the others.
        let brokers = pairing.grant.brokers.iter().filter_map(|broker| broker.parse::<Url>().ok());
        let on_host = |broker: Url| {
            let mut url = urls.first()?.clone();
            url.set_host(broker.host_str()).ok().map(|()| url).filter(|url| !urls.contains(url))
        };
        urls.extend(brokers.filter_map(on_host).collect::<Vec<_>>());
        Ok(Self { client: client.timeout(ASK_TIMEOUT).build()?, urls, passwords: pairing.grant.passwords.clone() })
    }

    /// Runs `work`. If all devices are removed first, cancels `stop`, lets `work` stop the machines, and fails.
    pub async fn guard(
        watch: Option<Self>,
        stop: &CancellationToken,
        work: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let Some(watch) = watch else { return work.await };
        let mut work = std::pin::pin!(work);
        let removed = tokio::select! {
            result = &mut work => return result,
            removed = watch.wait_for_removal() => removed,
        };
        stop.cancel();
        work.await?;
        bail!(
            "the kitchen has removed {removed}. To return, pair again with a new code from `brigade ctl invite device`"
        )
    }

    /// Returns the names of the devices once all have been removed.
    async fn wait_for_removal(mut self) -> String {
        let names: Vec<String> = self.passwords.keys().cloned().collect();
        while !self.passwords.is_empty() {
            for (device, password) in self.passwords.clone() {
                if self.ask_kitchen(&device, &password).await == Some(false) {
                    tracing::error!("The kitchen has removed device {device}, which gets no more work");
                    self.passwords.remove(&device);
                }
            }
            tokio::time::sleep(if self.passwords.is_empty() { Duration::ZERO } else { ASK_EVERY }).await;
        }
        names.join(", ")
    }

    /// Returns whether the device is paired, or None if no replica says so.
    async fn ask_kitchen(&mut self, device: &str, password: &str) -> Option<bool> {
        for _ in 0..self.urls.len() {
            let mut url = self.urls[0].clone();
            url.path_segments_mut().ok()?.pop_if_empty().extend(["v1", "devices", device, "pairing"]);
            let response = self.client.get(url).bearer_auth(password).send().await;
            if let Ok(response) = response.and_then(reqwest::Response::error_for_status)
                && let Ok(view) = response.json::<PairingView>().await
            {
                return Some(view.paired);
            }
            self.urls.rotate_left(1);
        }
        None
    }
}
