//! Finds a backend on the local network after its address has changed. The kitchen's token goes only to a server that has shown a
//! certificate from the backend's CA.

use std::path::PathBuf;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::watch;
use tracing::info;

use brigade_kitchen::enrolment::BackendLink;
use brigade_net::address::{parse_movable, replace_host};
use brigade_net::discovery::Group;
use brigade_net::tls::Dialer;
use brigade_replica::RaftNode;

use crate::config::InForce;
use crate::leader::Status;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const ASK_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs until this future is dropped.
pub(crate) async fn follow(node: RaftNode, dir: PathBuf, status: watch::Receiver<Status>, in_force: InForce) {
    let read_link = || {
        node.with_kitchen(|kitchen| {
            in_force.refresh(kitchen).find_link().filter(|_| !in_force.is_backend_in_files(kitchen))
        })
    };
    let is_failing = |status: &Status| status.in_charge && status.backend.as_ref().is_some_and(|b| b.error.is_some());
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(link) = read_link().filter(|_| is_failing(&status.borrow())) else { continue };
        let Some(url) = find_new_url(&link, &dir).await.filter(|_| read_link().as_ref() == Some(&link)) else {
            continue;
        };
        let moved = BackendLink { urls: vec![url.clone()], ..link };
        let command = node.with_kitchen(|kitchen| in_force.plan_link(kitchen, Some(moved)));
        if node.propose(command, None).await.is_ok() {
            info!("Found the backend at its new address, {url}");
        }
    }
}

/// Only a backend like those from `brigade backend init` is searched for: one address, and its own CA.
async fn find_new_url(link: &BackendLink, dir: &std::path::Path) -> Option<String> {
    let ([old], Some(ca)) = (link.urls.as_slice(), &link.ca) else { return None };
    parse_movable(old).filter(|_| old.starts_with("https://"))?;
    let http = Dialer::trusting_pem(ca).ok()?.http().redirect(reqwest::redirect::Policy::none());
    let http = http.timeout(ASK_TIMEOUT).build().ok()?;
    let probe = async |url: String| http.get(format!("{url}/livez")).send().await.ok().map(|_| url);
    let urls = Group::of_backend().find_hosts(dir).await.into_iter().map(|host| replace_host(old, host));
    let found: Vec<String> =
        join_all([old.clone()].into_iter().chain(urls).map(probe)).await.into_iter().flatten().collect();
    found.into_iter().next().filter(|url| url != old)
}
