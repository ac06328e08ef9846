//! Keeps a node's two certificates valid for its current time and address. A witness has no CA key, so it asks the other nodes.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{Path as UrlPath, RawQuery};
use axum::http::StatusCode;
use axum::http::request::Builder;
use axum::routing::post;
use tokio::time::{sleep, timeout};

use brigade_net::discovery::Group;
use brigade_net::tls::authority::Authority;
use brigade_net::tls::renewal::{CHECK_INTERVAL, Existing, FailureLog, Needs};
use brigade_net::tls::{CA, CA_KEY, Dialer, Error, NODE, PEER, PEERS_CA, PEERS_CA_KEY, PeerHttp};
use brigade_replica::RaftNode;

use super::keys::find_host;
use crate::config::Config;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Gives a box the certificates for its current address, before it listens there. Their dates stay, because no other clock is known yet.
pub(crate) async fn update_names(config: &Config) {
    let Some(options) = config.enrolment.as_ref().filter(|options| options.dir.join(CA_KEY).exists()) else { return };
    for name in [NODE, PEER] {
        let (needs, path) = (Needs::new(list_own_hosts(config, name), false), options.dir.join(name));
        // `follow` repeats a failed attempt, and logs it.
        drop(needs.update(&path, async |old| sign(&options.dir, name, &needs, &old)).await);
    }
}

/// Runs until this future is dropped.
pub(crate) async fn follow(node: RaftNode, config: Arc<Config>, dir: PathBuf, dialer: Dialer) {
    let mut logs = [NODE, PEER].map(|name| (name, FailureLog::default()));
    loop {
        for (name, log) in &mut logs {
            let (hosts, path) = (list_own_hosts(&config, name), dir.join(*name));
            let needs = Needs::new(hosts.clone(), node.is_date_confirmed());
            let renew = |old: String| async {
                match dir.join(CA_KEY).exists() {
                    true => sign(&dir, name, &needs, &{ old }),
                    false => ask_others(&node, &dialer, &format!("{name}?{}", hosts.join(",")), old).await,
                }
            };
            let result = needs.update(&path, renew).await;
            log.record(&path, &result);
        }
        sleep(CHECK_INTERVAL).await;
    }
}

fn list_own_hosts(config: &Config, name: &str) -> Vec<String> {
    let Some(own) = config.nodes.iter().find(|node| node.id == config.node) else { return Vec::new() };
    let shared = (name == NODE && !own.witness).then(|| Group::of_kitchen(config.kitchen.as_str()).host_name());
    [find_host(if name == NODE { &own.api } else { &own.peer })].into_iter().chain(shared).collect()
}

/// Returns the route on the peer port that renews another member's certificate. The result is useless without the old certificate's key.
/// The query lists the hosts that the member needs.
pub(crate) fn route(node: RaftNode, dir: PathBuf) -> Router {
    let renew = async move |UrlPath(name): UrlPath<String>, RawQuery(hosts): RawQuery, old: String| {
        let needs = grant_hosts(&node, &name, hosts.as_deref().unwrap_or_default(), &old);
        let signed = needs.and_then(|hosts| sign(&dir, &name, &Needs::new(hosts, node.is_date_confirmed()), &old));
        signed.map_err(|error| (StatusCode::CONFLICT, error.to_string()))
    };
    Router::new().route("/renewal/{name}", post(renew))
}

/// Returns the requested host that the member may have. A certificate for the API gets only the member's verified address, because
/// clients send their tokens to the server that has it.
fn grant_hosts(node: &RaftNode, name: &str, wanted: &str, old: &str) -> Result<Vec<String>, Error> {
    let subject = Existing::parse(old)?.summary.subject;
    let owner = node.peers().into_iter().find(|(id, _)| subject.starts_with(&format!("CN=node {id} of ")));
    let (_, at) = owner.ok_or_else(|| Error::Make("its owner is not a member".to_owned()))?;
    let is_granted = |host: &&str| !host.is_empty() && (name == PEER || *host == find_host(&at.api));
    Ok(wanted.split(',').filter(is_granted).take(1).map(str::to_owned).collect())
}

fn sign(dir: &Path, name: &str, needs: &Needs, old: &str) -> Result<String, Error> {
    let (certificate, key) = if name == PEER { (PEERS_CA, PEERS_CA_KEY) } else { (CA, CA_KEY) };
    needs.reissue(&Authority::load(&dir.join(certificate), &dir.join(key))?, old)
}

/// A witness with a new address is not reachable until it has its certificate, but it can still reach the others.
async fn ask_others(node: &RaftNode, dialer: &Dialer, path: &str, old: String) -> Result<String, Error> {
    let http = PeerHttp::new(dialer);
    for (_, peer) in node.peers().into_iter().filter(|(id, _)| *id != node.node_id()) {
        let request = Builder::new().method("POST").uri(format!("{}/renewal/{path}", dialer.url(&peer.peer)));
        let ask =
            async { http.send(request, old.clone().into()).await.ok()?.error_for_status().ok()?.text().await.ok() };
        if let Ok(Some(new)) = timeout(REQUEST_TIMEOUT, ask).await {
            return Ok(new);
        }
    }
    Err(Error::Make("no node with the CA's key has signed it".to_owned()))
}
