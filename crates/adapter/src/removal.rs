//! Keeps a paired machine in touch with the kitchen's API. The machine learns new keys there, and ends its program once the kitchen has
//! removed all its devices. A broker refuses a removed device just as it refuses a retired one, so only the API can tell them apart.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use reqwest::Url;
use tokio_util::sync::CancellationToken;

use crate::pairing::Pairing;
use crate::search::Search;
use brigade_api::kitchen::enrolment::{DevicesGrant, PairingView};
use brigade_device::Directory;
use brigade_host::files;
use brigade_net::tls::Dialer;
use brigade_web::invitation::Code;

const ASK_EVERY: Duration = Duration::from_secs(10);
const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// The kitchen has removed these devices, so a restart would not help.
#[derive(Debug, thiserror::Error)]
#[error("the kitchen has removed {0}. To return, pair again with a new code from `brigade ctl invite device`")]
pub(crate) struct Removed(String);

/// Watches whether the devices of one machine are still paired.
#[non_exhaustive]
pub struct RemovalWatch {
    client: reqwest::Client,
    /// The API addresses in the code, preceded by the last one that responded.
    urls: Vec<Url>,
    grant: DevicesGrant,
    ca: PathBuf,
    directory: Arc<Directory>,
}

impl RemovalWatch {
    pub fn new(code: &Code, Pairing { grant, ca }: &Pairing) -> Result<Self> {
        let client =
            Dialer::trusting(ca)?.http().redirect(reqwest::redirect::Policy::none()).timeout(ASK_TIMEOUT).build()?;
        let urls: Vec<Url> = code.urls.iter().take(1).chain(&code.urls).filter_map(|url| url.parse().ok()).collect();
        Ok(Self {
            client,
            urls,
            grant: grant.clone(),
            ca: ca.clone(),
            directory: Directory::of(&grant.kitchen.parse()?),
        })
    }

    /// Runs `work`. If all devices are removed first, cancels `stop`, lets `work` stop the machines, and fails.
    pub async fn guard(
        watch: Option<Self>,
        stop: &CancellationToken,
        work: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        let Some(watch) = watch else { return work.await };
        let (search, directory) =
            (Search::new(&watch.grant, watch.ca.parent().unwrap_or(&watch.ca)), watch.directory.clone());
        let mut work = std::pin::pin!(work);
        let removed = tokio::select! {
            result = &mut work => return result,
            removed = watch.wait_for_removal() => removed,
            never = search.run(&directory) => never,
        };
        stop.cancel();
        work.await?;
        Err(Removed(removed).into())
    }

    /// Returns the names of the devices once all have been removed.
    async fn wait_for_removal(mut self) -> String {
        let mut paired = self.grant.passwords.clone();
        while !paired.is_empty() {
            for (device, password) in paired.clone() {
                match self.ask_kitchen(&device, &password).await {
                    Some(view) if view.paired => self.adopt_keys(view).await,
                    Some(_) => {
                        tracing::error!("The kitchen has removed device {device}, which gets no more work");
                        paired.remove(&device);
                    }
                    None => break,
                }
            }
            tokio::time::sleep(if paired.is_empty() { Duration::ZERO } else { ASK_EVERY }).await;
        }
        self.grant.passwords.into_keys().collect::<Vec<_>>().join(", ")
    }

    /// Returns the first answer of any node.
    async fn ask_kitchen(&mut self, device: &str, password: &str) -> Option<PairingView> {
        for base in self.list_urls() {
            let mut url = base.clone();
            url.path_segments_mut().ok()?.pop_if_empty().extend(["v1", "devices", device, "pairing"]);
            let request =
                self.client.get(url).bearer_auth(password).header("brigade-keys", self.grant.controller_keys.join(","));
            if let Ok(response) = request.send().await.and_then(reqwest::Response::error_for_status)
                && let Ok(view) = response.json().await
            {
                self.urls[0] = base;
                return Some(view);
            }
        }
        None
    }

    /// The boxes in the code may have moved or been replaced. A box with a broker normally has its API on the same port as the others.
    fn list_urls(&self) -> Vec<Url> {
        let on_host = |broker: String| {
            let mut url = self.urls.first()?.clone();
            url.set_host(broker.parse::<Url>().ok()?.host_str()).ok().map(|()| url)
        };
        let brokers = self.directory.list_brokers().into_iter().chain(self.grant.brokers.clone());
        let all = self.urls.iter().take(1).cloned().chain(brokers.filter_map(on_host)).chain(self.urls.clone());
        let mut seen = std::collections::BTreeSet::new();
        all.filter(|url| seen.insert(url.clone())).collect()
    }

    /// The kitchen learns that this machine has the new keys only after they are on its disk.
    async fn adopt_keys(&mut self, PairingView { ca, controller_keys, .. }: PairingView) {
        let Some(ca) = ca.filter(|_| !controller_keys.is_empty() && controller_keys != self.grant.controller_keys)
        else {
            return;
        };
        let (grant, path) = (DevicesGrant { controller_keys, ..self.grant.clone() }, self.ca.clone());
        let store = async {
            let keys = grant.controller_keys.iter().map(|key| key.parse()).collect::<Result<_, _>>()?;
            let text = Dialer::trusting_pem(&ca).map(|_| serde_json::to_vec(&grant))??;
            let write = move || {
                files::replace(&path, ca, files::PUBLIC)?;
                files::replace(&path.with_extension("json"), text, files::PRIVATE)
            };
            tokio::task::spawn_blocking(write).await??;
            anyhow::Ok(keys)
        };
        match store.await {
            Ok(keys) => {
                self.directory.replace_controller_keys(keys);
                self.grant = grant;
                tracing::info!("Stored the kitchen's new keys");
            }
            Err(error) => tracing::warn!("Could not store the kitchen's new keys: {error:#}"),
        }
    }
}
