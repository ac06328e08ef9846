//! Routes that let nodes, devices and people join with a code, and that connect the kitchen to its backend.

mod backend;
mod devices;
mod invitations;
mod nodes;
mod people;

use std::path::Path;

use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use utoipa_axum::router::OpenApiRouter;

use brigade_kitchen::enrolment::{EnrolmentChange, Newcomer};
use brigade_kitchen::{AuditContext, Command, TokenHash};
use brigade_net::tls::device_authority::remove_constraints;
use brigade_net::tls::{CA, CA_KEY};
use brigade_web::routes;

use crate::config::Config;
use crate::enrolment::keys::derive_secret;
use crate::http::access::{Invited, hash};
use crate::http::problems::{Kind, Problem};
use crate::http::state::Api;

pub(crate) fn routes<const IS_DESCRIBED: bool>() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(show_authority))
        .routes(routes!(show_device_authority))
        .routes(routes!(invitations::list, invitations::add))
        .routes(routes!(invitations::revoke))
        .routes(routes!(nodes::admit))
        .routes(routes!(devices::pair))
        .routes(routes!(devices::show_pairing, devices::unpair))
        .routes(routes!(people::sign_in))
        .routes(routes!(backend::show, backend::connect, backend::disconnect))
}

/// `GET /ca.pem`: returns the certificate of the kitchen's CA.
///
/// Compare its fingerprint with one from a trusted source before you install it.
#[utoipa::path(
    get,
    path = "/ca.pem",
    operation_id = "show_authority",
    tag = "access",
    security(()),
    responses((status = 200, body = String, content_type = "application/x-x509-ca-cert")),
    extensions(("x-problems" = json!([Kind::NoCertificate]))),
)]
async fn show_authority(State(api): State<Api>) -> Result<Response, Problem> {
    let pem = api.read_authority().ok_or_else(|| Problem::new(Kind::NoCertificate, "this kitchen does not use TLS"))?;
    Ok(([(header::CONTENT_TYPE, "application/x-x509-ca-cert")], pem).into_response())
}

/// `GET /device-ca.pem`: returns the kitchen's CA without its name constraints, for firmware.
///
/// Mbed TLS can't load `/ca.pem`. Never install this copy in a browser.
#[utoipa::path(
    get,
    path = "/device-ca.pem",
    operation_id = "show_device_authority",
    tag = "access",
    security(()),
    responses((status = 200, body = String, content_type = "text/plain")),
    extensions(("x-problems" = json!([Kind::NoCertificate]))),
)]
async fn show_device_authority(State(api): State<Api>) -> Result<String, Problem> {
    api.read_device_authority().ok_or_else(|| Problem::new(Kind::NoCertificate, "this kitchen does not use TLS"))
}

impl Api {
    fn read_device_authority(&self) -> Option<String> {
        let key = brigade_host::input::read_text(self.0.config.as_ref()?.tls.as_ref()?.dir.join(CA_KEY));
        remove_constraints(&self.read_authority()?, &key.unwrap_or_default()).ok()
    }

    fn read_authority(&self) -> Option<String> {
        brigade_host::input::read_text(self.0.config.as_ref()?.tls.as_ref()?.dir.join(CA)).ok()
    }

    /// Returns the configuration and the key directory, if this node can admit machines.
    fn find_keys(&self) -> Result<(&Config, &Path), Problem> {
        if self.node().options().witness {
            // A witness leads only for a moment.
            return Err(Problem::no_leader());
        }
        let found = self.0.config.as_deref().and_then(|config| Some((config, &*config.enrolment.as_ref()?.dir)));
        let detail = "this kitchen was not made by `brigade init`: use `brigade ctl cluster join` for a node, and \
                      `brigade ctl devices enrol` for a device";
        found.ok_or_else(|| Problem::new(Kind::ConfiguredByHand, detail))
    }

    /// Uses the caller's invitation. A request with the same claim is a retry.
    async fn redeem(&self, Invited(invitation): Invited, claim: TokenHash, newcomer: Newcomer) -> Result<(), Problem> {
        let asked = AuditContext { actor: format!("invitation {invitation}"), ..AuditContext::default() };
        let change = EnrolmentChange::Redeem { invitation, claim, newcomer };
        self.write(asked, Command::ChangeEnrolment(change)).await.map(drop)
    }

    /// Returns the URLs of the brokers that run on the kitchen's nodes.
    fn list_brokers(&self) -> Vec<String> {
        crate::leader::endpoints::list_brokers(self.node())
    }
}

/// Checks the key in a newcomer's request, and returns the claim that identifies the request.
fn derive_claim(key: &str, subject: &str) -> Result<TokenHash, Problem> {
    if !(32..=128).contains(&key.chars().count()) {
        return Err(Problem::new(Kind::Invalid, "key must have 32 to 128 random characters"));
    }
    Ok(hash(&derive_secret(key, &format!("claim {subject}"))))
}

/// Marks a response that contains secrets, so that no proxy or browser stores it.
fn conceal(response: impl IntoResponse) -> Response {
    ([(header::CACHE_CONTROL, "no-store")], response).into_response()
}
