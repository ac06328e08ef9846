//! Issues the codes with which kitchens connect, and serves the CA certificate that those codes identify.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use axum::Router;
use axum::http::header;
use axum::routing::get;

use crate::backend::Options;
use crate::protocol::Id;
use crate::tls::authority::Authority;
use crate::tls::pinning::{CA_PATH, compute_fingerprint};
use crate::tls::renewal::{CHECK_INTERVAL, renew_if_due};
use crate::tls::{CA, CA_KEY};
use crate::web::invitation::{Code, Kind, Secret};

pub async fn issue_code(options: Options, kitchen: Option<&Id>, life_ms: u64) -> Result<Code> {
    ensure!(
        !options.urls.is_empty(),
        "a code must say where kitchens reach the backend: add urls = [\"https://HOST:PORT\"] to its configuration"
    );
    let fingerprint = read_authority(&options)?.as_deref().map(compute_fingerprint);
    let urls = options.urls.iter().map(|url| url.trim_end_matches('/').to_owned()).collect();
    let code = Code { kind: Kind::Backend, secret: Secret::draw(), fingerprint, urls };
    super::open(options).await?.invite_kitchen(&code.secret.to_string(), kitchen, life_ms).await?;
    Ok(code)
}

/// Returns the route for the CA certificate, if the backend has its own CA.
pub fn route_authority(options: &Options) -> Result<Router> {
    let serve = |pem: String| get(async move || ([(header::CONTENT_TYPE, "application/x-x509-ca-cert")], pem));
    Ok(read_authority(options)?.map(|pem| Router::new().route(CA_PATH, serve(pem))).unwrap_or_default())
}

/// Renews the backend's certificate for as long as it runs, if the backend has its CA's key.
pub async fn renew_certificate(authority: Option<PathBuf>, certificate: Option<PathBuf>) {
    let (Some(dir), Some(certificate)) = (authority.filter(|dir| dir.join(CA_KEY).exists()), certificate) else {
        return;
    };
    loop {
        let dir = &dir;
        renew_if_due(&certificate, |old| async move { Authority::load(&dir.join(CA), &dir.join(CA_KEY))?.renew(&old) })
            .await;
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

fn read_authority(options: &Options) -> Result<Option<String>> {
    let read =
        |path: PathBuf| brigade_net::input::read_text(&path).with_context(|| format!("can't read {}", path.display()));
    options.tls_authority.as_ref().map(|dir| read(dir.join(CA))).transpose()
}
