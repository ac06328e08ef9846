//! `brigade ctl invite firmware`: writes everything that firmware needs to pair itself over verified TLS.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use brigade_api::kitchen::enrolment::InvitedView;
use brigade_host::files;
use brigade_net::tls::Dialer;
use brigade_net::tls::device_authority::DEVICE_CA_PATH;
use brigade_web::invitation::Code;

use crate::output::time::time;
use crate::{Failure, Out, Session};

const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(10);

/// `answer` is the kitchen's response to a new invitation for a device.
pub(crate) async fn write(session: &Session, answer: &Value, path: &Path, out: Out<'_>) -> Result<(), Failure> {
    store_settings(answer, path).await.map_err(|error| Failure::Node(format!("{error:#}")))?;
    session.print(out, answer, |InvitedView { invitation, .. }| {
        format!(
            "Wrote {}. Copy it to the device, and start the firmware before {}.\n\
             If it does not verify signatures, the nodes need allow_unsigned_devices = true to admit it.\n",
            path.display(),
            time(&invitation.ends_at)
        )
    })
}

async fn store_settings(answer: &Value, path: &Path) -> Result<()> {
    let code: Code = answer["code"].as_str().unwrap_or_default().parse()?;
    let server = code.find_server().await?;
    let dialer = server.authority.as_deref().map_or_else(|| Ok(Dialer::public()), Dialer::trusting_pem)?;
    let request = dialer.http().timeout(DOWNLOAD_TIMEOUT).build()?.get(format!("{}{DEVICE_CA_PATH}", server.url()));
    let response = request.send().await?.error_for_status()?;
    let settings = json!({ "code": code.to_string(), "urls": code.urls, "device_ca": response.text().await? });
    files::replace(path, format!("{settings:#}\n"), files::PRIVATE)
        .with_context(|| format!("can't write {}", path.display()))
}
