//! Authenticates a platform's webhook by its signature: the HMAC-SHA256 of the unchanged body, in hexadecimal. `guard` calls this for
//! imports only, so a platform's secret opens no other route.

use std::collections::BTreeMap;
use std::path::PathBuf;

use axum::body::Body;
use axum::http::request::Parts;
use ring::hmac;

use brigade_host::{input, secret};

use crate::Backend;
use crate::access::Caller;
use crate::api::body::read_body;
use crate::api::problems::Problem;
use crate::import::Platform;

/// Returns the shop that has signed the request, if any, and the body.
pub(crate) async fn find_signer(
    backend: &Backend,
    parts: &mut Parts,
    body: Body,
) -> Result<(Option<Caller>, Body), Problem> {
    let platform = brigade_web::extract::id::<Platform, _>(parts, &()).await.ok();
    let files =
        platform.and_then(|platform| backend.options().imports.get(&platform)).map(|mapping| &mapping.secret_files);
    let signature = platform.and_then(|platform| read_signature(platform, parts));
    let Some((files, signature)) = files.filter(|files| !files.is_empty()).cloned().zip(signature) else {
        return Ok((None, body));
    };
    let (bytes, _share) = read_body(backend, parts, body).await?;
    let body = Body::from(bytes.clone());
    let shop = tokio::task::spawn_blocking(move || find_shop(files, &signature, &bytes)).await;
    Ok((shop.ok().flatten().map(Caller::of_signature), body))
}

fn read_signature(platform: Platform, parts: &Parts) -> Option<String> {
    let names: &[&str] = match platform {
        Platform::Deliverect => &["x-server-authorization-hmac-sha256"],
        // The extension uses the second name until its settings are saved.
        Platform::TastyIgniter => &["ti-signature", "signature"],
        Platform::Square => &[],
    };
    Some(names.iter().find_map(|name| parts.headers.get(*name))?.to_str().ok()?.to_ascii_lowercase())
}

/// Reads the files for each request, so that a secret can be replaced without a restart. A signature that fits two shops proves
/// neither.
fn find_shop(files: BTreeMap<String, PathBuf>, signature: &str, body: &[u8]) -> Option<String> {
    let mut signers = files.into_iter().filter_map(|(shop, path)| {
        let key =
            input::read_secret(&path).inspect_err(|error| tracing::warn!("Can't read {}: {error}", path.display()));
        let key = key.ok().filter(|key| !key.is_empty())?;
        let expected = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()), body);
        secret::is_same(&secret::hex(expected.as_ref()), signature).then_some(shop)
    });
    let first = signers.next()?;
    let Some(second) = signers.next() else { return Some(first) };
    tracing::error!("Refused an import, because the shops {first} and {second} have the same secret");
    None
}
