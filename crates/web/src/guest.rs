//! Signed links that show a guest the progress of one order, and nothing else. Kitchens and the main backend use the same format.
//!
//! A client requests a link with its API token, and the hash of that token is the signing key. All replicas store the hash, so no
//! additional secret is needed. A link stops working when the token expires or is revoked, and a day after the order's end.

use hmac::{Hmac, KeyInit, Mac};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use utoipa::{IntoParams, ToSchema};

use brigade_api::backend::order::Failure;

use crate::Fault;

/// Maximum length of a link's base URL (`base`), in bytes. A longer link would make the QR code too dense for a phone to scan.
const BASE_BYTES_MAX: usize = 200;

/// How long a link works after the order's hand-out, or after its end if there was none, in milliseconds.
const LIFE_MS: u64 = 24 * 3_600_000;

/// Returns true if the links to an order that ended at this time no longer work. A link shows the guest's notes and allergy.
pub fn has_link_ended(ended_wall: u64, wall: u64) -> bool {
    wall > ended_wall.saturating_add(LIFE_MS)
}

/// The order that a link refers to.
#[derive(Clone, Copy, Debug)]
pub struct Subject<'a> {
    pub id: &'a str,
    /// Time at which the order was placed. Distinguishes the order from a later one with the same ID.
    pub placed_wall: u64,
}

/// The token used to sign a link. Its ID is empty if the token is defined in the configuration.
#[derive(Clone, Debug, Default)]
pub struct Signer {
    pub id: String,
    pub hash: String,
}

impl Signer {
    /// Returns the link key for an order. The key consists of the token's ID, a tilde, and the first 128 bits of an HMAC-SHA256 signature.
    fn sign(&self, order: Subject<'_>) -> String {
        let mut mac = Hmac::<Sha256>::new_from_slice(self.hash.as_bytes()).expect("HMAC accepts keys of any length");
        mac.update(format!("guest link/{}/{}", order.id, order.placed_wall).as_bytes());
        let signature = mac.finalize().into_bytes()[..16].try_into().expect("SHA-256 has 32 bytes");
        format!("{}~{:032x}", self.id, u128::from_be_bytes(signature))
    }

    /// Returns true if the key in `query` was signed with this token for this order.
    pub fn has_signed(&self, order: Subject<'_>, query: &GuestQuery) -> bool {
        brigade_host::secret::is_same(&self.sign(order), &query.key)
    }

    /// Returns the link for an order. Fails if `base` is too long.
    pub fn issue_link(&self, order: Subject<'_>, query: &LinkQuery) -> Result<GuestLink, Fault> {
        let too_long = || Fault::BadQuery(format!("base is too long: use at most {BASE_BYTES_MAX} bytes"));
        let base = Some(query.base.trim_end_matches('/')).filter(|base| base.len() <= BASE_BYTES_MAX);
        let key = self.sign(order);
        // Put the key in the URL fragment, which browsers do not send to other sites.
        let url = format!("{}/guest.html#{}/{key}", base.ok_or_else(too_long)?, order.id);
        let (qr_size, qr_path) = crate::qr::draw_code(&url).ok_or_else(too_long)?;
        Ok(GuestLink { qr_size, qr_path, url, key })
    }
}

/// Query parameters of a request for a link.
#[derive(Clone, Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct LinkQuery {
    /// Base URL at which guests can reach this API, such as `https://pizza.example`. Default: a kitchen's `site.guest_url`. Without either,
    /// `url` contains only a path.
    #[serde(default)]
    #[param(max_length = 200)]
    base: String,
}

impl LinkQuery {
    /// Uses this base URL if the request has none.
    pub fn or_base(self, base: Option<&str>) -> Self {
        Self { base: if self.base.is_empty() { base.unwrap_or_default().to_owned() } else { self.base } }
    }
}

/// Query parameters of a guest's request.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct GuestQuery {
    /// Key from the guest's link.
    key: String,
}

impl GuestQuery {
    /// Returns the token ID embedded in the key. The signature is not verified.
    pub fn signer_id(&self) -> &str {
        let id = self.key.rsplit_once('~').map(|(id, _)| id);
        // Ignore IDs with control characters, because PostgreSQL rejects text that contains NUL.
        id.filter(|id| !id.contains(char::is_control)).unwrap_or_default()
    }
}

/// A link to the guest's page for one order.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct GuestLink {
    /// Address of the page.
    pub url: String,
    /// Key for `GET /guest/{id}`. Use it to show the order's progress on your own page.
    pub key: String,
    /// Width and height of the QR code for `url`, in modules, without the quiet zone.
    pub qr_size: i32,
    /// Dark modules of the QR code, as an SVG path.
    pub qr_path: String,
}

/// The order details that are visible to the guest.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct GuestView {
    /// Display name of the kitchen. Empty if the order is not assigned to a kitchen.
    pub kitchen: String,
    /// Number that staff call out: the shop's own, or else the kitchen's daily number. May be empty.
    pub display_number: String,
    pub stage: Stage,
    /// Why no kitchen will make the order. Present only if the main backend has given the order up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
    /// Display name of each pizza and each side.
    pub pizzas: Vec<String>,
    /// Expected completion time (RFC 3339, UTC). Null if it is unknown, or if the order is closed.
    pub expected_at: Option<String>,
    /// Fallback addresses (`host:port`) to try if this server fails. Empty if the server is behind a proxy.
    pub replicas: Vec<String>,
}

/// Progress of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    Accepted,
    Preparing,
    Baking,
    Packing,
    Ready,
    Collected,
    Cancelled,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_is_valid_only_for_its_order_and_token() {
        let signer = Signer { id: "till".to_owned(), hash: "a".repeat(64) };
        let order = Subject { id: "o1", placed_wall: 7 };
        let query = GuestQuery { key: signer.issue_link(order, &LinkQuery::default()).unwrap().key };
        assert!(signer.has_signed(order, &query) && query.signer_id() == "till");
        assert!(!signer.has_signed(Subject { id: "o2", ..order }, &query));
        assert!(!signer.has_signed(Subject { placed_wall: 8, ..order }, &query));
        assert!(!Signer { hash: "b".repeat(64), ..signer }.has_signed(order, &query));
    }
}
