//! Issues the codes with which kitchens connect, and serves the CA certificate that those codes identify.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use axum::Router;
use axum::http::header;
use axum::routing::get;

use brigade_backend::Options;
use brigade_net::tls::CA;
use brigade_net::tls::pinning::{CA_PATH, compute_fingerprint};
use brigade_protocol::Id;
use brigade_web::invitation::{Code, Kind, Secret};

pub(crate) async fn issue_code(options: Options, kitchen: Option<&Id>, life_ms: u64) -> Result<Code> {
    ensure!(
        !options.urls.is_empty(),
        "a code must say where kitchens reach the backend: add urls = [\"https://HOST:PORT\"] to its configuration"
    );
    let options = super::identity::follow_machine(options);
    let fingerprint = read_authority(&options)?.as_deref().map(compute_fingerprint);
    let urls = options.urls.iter().map(|url| url.trim_end_matches('/').to_owned()).collect();
    let code = Code { kind: Kind::Backend, secret: Secret::draw(), fingerprint, urls };
    super::open(options).await?.tokens.invite_kitchen(&code.secret.to_string(), kitchen, life_ms).await?;
    Ok(code)
}

/// Returns the route for the CA certificate, if the backend has its own CA.
pub(crate) fn route_authority(options: &Options) -> Result<Router> {
    let serve = |pem: String| get(async move || ([(header::CONTENT_TYPE, "application/x-x509-ca-cert")], pem));
    Ok(read_authority(options)?.map(|pem| Router::new().route(CA_PATH, serve(pem))).unwrap_or_default())
}

pub(super) fn read_authority(options: &Options) -> Result<Option<String>> {
    let read =
        |path: PathBuf| brigade_host::input::read_text(&path).with_context(|| format!("can't read {}", path.display()));
    options.tls_authority.as_ref().map(|dir| read(dir.join(CA))).transpose()
}
