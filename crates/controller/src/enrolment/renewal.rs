//! Renews a node's two certificates. A witness has no CA key, so it asks the other nodes.

use std::path::{Path, PathBuf};
use std::time::Duration;

use axum::Router;
use axum::extract::Path as UrlPath;
use axum::http::StatusCode;
use axum::http::request::Builder;
use axum::routing::post;
use tokio::time::{sleep, timeout};

use brigade_net::tls::authority::Authority;
use brigade_net::tls::renewal::{CHECK_INTERVAL, renew_if_due};
use brigade_net::tls::{CA, CA_KEY, Dialer, Error, NODE, PEER, PEERS_CA, PEERS_CA_KEY, PeerHttp};
use brigade_replica::RaftNode;

const RETRY_PAUSE: Duration = Duration::from_secs(10);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs until this future is dropped.
pub(crate) async fn follow(node: RaftNode, dir: PathBuf, dialer: Dialer) {
    loop {
        let mut is_done = true;
        for name in [NODE, PEER] {
            let renew = async |old: String| match dir.join(CA_KEY).exists() {
                true => sign(&dir, name, &old),
                false => ask_others(&node, &dialer, name, old).await,
            };
            is_done &= renew_if_due(&dir.join(name), renew).await;
        }
        sleep(if is_done { CHECK_INTERVAL } else { RETRY_PAUSE }).await;
    }
}

/// Returns the route on the peer port that renews another node's certificate. The result is useless without the old certificate's key.
pub(crate) fn route(dir: PathBuf) -> Router {
    let renew = async move |UrlPath(name): UrlPath<String>, old: String| {
        sign(&dir, &name, &old).map_err(|error| (StatusCode::CONFLICT, error.to_string()))
    };
    Router::new().route("/renewal/{name}", post(renew))
}

fn sign(dir: &Path, name: &str, old: &str) -> Result<String, Error> {
    let (certificate, key) = if name == PEER { (PEERS_CA, PEERS_CA_KEY) } else { (CA, CA_KEY) };
    Authority::load(&dir.join(certificate), &dir.join(key))?.renew(old)
}

async fn ask_others(node: &RaftNode, dialer: &Dialer, name: &str, old: String) -> Result<String, Error> {
    let http = PeerHttp::new(dialer);
    for (_, peer) in node.peers().into_iter().filter(|(id, _)| *id != node.node_id()) {
        let request = Builder::new().method("POST").uri(format!("{}/renewal/{name}", dialer.url(&peer.peer)));
        let ask =
            async { http.send(request, old.clone().into()).await.ok()?.error_for_status().ok()?.text().await.ok() };
        if let Ok(Some(new)) = timeout(REQUEST_TIMEOUT, ask).await {
            return Ok(new);
        }
    }
    Err(Error::Make("no node with the CA's key responded".to_owned()))
}
