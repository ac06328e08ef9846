//! Authentication and authorization. Each request carries a bearer token, and one table defines each role's permissions (`routes`).
//!
//! Only admins may use routes that are not in the table. All invalid tokens get the same response, whether they are unknown, expired, revoked or suspended. A
//! follower checks tokens against the state that it has applied. Forwarded requests carry the token, and the leader checks it again. Only SHA-256
//! hashes of tokens are stored, and they are compared in constant time. Tokens are never logged.

mod first;
mod invited;
mod relayed;
mod routes;
mod uses;

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::header::{HeaderValue, WWW_AUTHENTICATE};
use axum::http::request::Parts;

use brigade_host::clock::wall_ms;
use brigade_kitchen::{Order, Role, TokenHash, TokenId};
use brigade_web::access::token::format_actor;
use brigade_web::access::{Credential, Denial};
use brigade_web::bearer;

use super::problems::{Kind, Problem};
use super::state::Api;
use crate::token;

pub use crate::config::access_options::{Mode, Options};
pub use crate::token::{draw, hash};
pub use brigade_web::access::{Bucket, FAILURES_PER_MIN, Gate, Limiter, REQUESTS_PER_S};
pub use first::ensure_admin_token;
pub(crate) use first::is_first_token;
pub(super) use invited::Invited;
pub use relayed::RELAYED;
pub(crate) use relayed::is_relayed;
pub use routes::{OPEN, RULES, Rule, Who, list_rules, who};
pub(crate) use uses::RecordedUses;

/// Name given to callers that authenticate with the token in `access.admin_token_file`.
pub(crate) const CONFIGURED_ADMIN: &str = "admin";

/// The caller that sent a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Caller {
    /// Any caller when authentication is disabled. The name that the caller supplies is not verified.
    Unrestricted,
    /// An anonymous caller on a public route.
    Unknown,
    /// A caller with the admin token from the configuration.
    Configured,
    /// An operator of the main backend, whose request has come through the exchange.
    HeadOffice { name: String },
    /// A caller with one of the kitchen's tokens.
    Holder {
        token: TokenId,
        /// Name of the token's owner.
        name: String,
        role: Role,
        /// True for the kitchen's first token, and for the root tokens that invitations have granted.
        is_root: bool,
        /// True for a `backend` token that may also use the routes of the `shop` role, because it is older than that role.
        places_orders: bool,
        /// Wall-clock time when the token expires, in milliseconds. None if it never expires.
        ends_wall: Option<u64>,
        /// Hour of the token's last recorded use.
        used_hour: Option<u64>,
    },
}

impl Caller {
    /// Returns the caller's role. None for anonymous callers on public routes.
    pub fn role(&self) -> Option<Role> {
        match self {
            Self::Unrestricted | Self::Configured => Some(Role::Admin),
            Self::Unknown => None,
            Self::HeadOffice { .. } => Some(Role::Backend),
            Self::Holder { role, .. } => Some(*role),
        }
    }

    /// Returns the role of the caller's token. None without a token.
    pub(crate) fn token_role(&self) -> Option<Role> {
        self.name().and_then(|_| self.role())
    }

    /// Returns the name of the caller's token. None without a token.
    pub fn name(&self) -> Option<&str> {
        match self {
            Self::Unrestricted | Self::Unknown => None,
            Self::Configured => Some(CONFIGURED_ADMIN),
            Self::HeadOffice { name } | Self::Holder { name, .. } => Some(name),
        }
    }

    /// Returns true if the caller has a root token: either the kitchen's first token or the admin token from the configuration. Also
    /// returns true if authentication is disabled.
    pub fn is_root(&self) -> bool {
        matches!(self, Self::Unrestricted | Self::Configured | Self::Holder { is_root: true, .. })
    }

    /// Returns true if `who`, a route's access rule, permits this caller.
    pub(crate) fn is_permitted_by(&self, who: Who) -> bool {
        let acts_as_shop = matches!(self, Self::Holder { places_orders: true, .. }) && who.has(Role::Shop);
        self.is_root() || acts_as_shop || self.role().is_some_and(|role| who.has(role))
    }

    /// Returns false if the caller is a shop that does not own the order.
    pub fn may_see(&self, order: &Order) -> bool {
        self.role() != Some(Role::Shop) || self.name().is_some_and(|shop| order.belongs_to(shop))
    }

    /// Returns false for a viewer, whose token may be in a wall screen or in Prometheus. The same goes for head office, because an
    /// erasure in the kitchen would not reach the backend's copy of a response.
    pub(crate) fn sees_guests(&self) -> bool {
        self.role() != Some(Role::Viewer) && !matches!(self, Self::HeadOffice { .. })
    }

    /// Returns the actor for the audit log: the token's name, followed by a colon and the name that the caller supplied. Token names
    /// contain no colons, so the part before the first colon can be trusted. If authentication is disabled, the whole actor string is
    /// unverified.
    pub fn actor(&self, claimed: Option<&str>) -> String {
        let claimed = claimed.map(str::trim).filter(|claimed| !claimed.is_empty());
        match (self.name(), claimed) {
            (Some(name), claimed) => format_actor(name, claimed),
            (None, Some(claimed)) => claimed.to_owned(),
            (None, None) => "api".to_owned(),
        }
    }
}

impl<S: Send + Sync> FromRequestParts<S> for Caller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        // The `guard` middleware stores the caller in the request. On a route without `guard`, the caller is unknown.
        Ok(parts.extensions.get().cloned().unwrap_or(Self::Unknown))
    }
}

impl Api {
    /// Returns the caller if the request has a known token. The token may have expired.
    pub(super) fn identify(&self, headers: &HeaderMap) -> Option<Caller> {
        let hash = token::hash(bearer(headers)?);
        let options = &self.sources().access;
        if options.admin.as_ref().is_some_and(|admin| token::is_same(admin, &hash)) {
            return Some(Caller::Configured);
        }
        self.holder_of(&hash)
    }

    /// Finds the owner of a token. Always compares all tokens, so that the response time does not reveal which token matches.
    fn holder_of(&self, hash: &TokenHash) -> Option<Caller> {
        self.node().with_kitchen(|kitchen| {
            let mut found = None;
            for known in kitchen.tokens() {
                if token::is_same(&known.new.hash, hash) {
                    found = Some(known);
                }
            }
            found.filter(|known| !known.is_suspended).map(|known| Caller::Holder {
                token: known.new.id.clone(),
                name: known.new.name.clone(),
                role: known.new.role,
                is_root: known.is_root || is_first_token(known),
                places_orders: known.places_orders,
                ends_wall: known.ends_wall(),
                used_hour: known.used_hour,
            })
        })
    }

    /// Returns false if the caller's token has expired or been revoked. Long-running streams check this regularly.
    pub(super) fn is_still_valid(&self, caller: &Caller) -> bool {
        match caller {
            Caller::Unrestricted | Caller::Unknown | Caller::Configured | Caller::HeadOffice { .. } => true,
            Caller::Holder { token, .. } => {
                self.node().with_kitchen(|kitchen| kitchen.token(token).is_some()) && caller.is_unexpired(wall_ms())
            }
        }
    }
}

impl Credential for Caller {
    fn id(&self) -> Option<&str> {
        match self {
            Self::Holder { token, .. } => Some(token.as_str()),
            Self::Unrestricted | Self::Unknown | Self::Configured | Self::HeadOffice { .. } => None,
        }
    }

    fn ends_wall(&self) -> Option<u64> {
        match self {
            Self::Holder { ends_wall, .. } => *ends_wall,
            Self::Unrestricted | Self::Unknown | Self::Configured | Self::HeadOffice { .. } => None,
        }
    }
}

impl From<Denial> for Problem {
    fn from(denial: Denial) -> Self {
        match denial {
            Denial::Unauthenticated => Self::new(Kind::Unauthenticated, denial)
                .with_header(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer realm=\"brigade\"")),
            Denial::TooManyFailures { wait_s } | Denial::TooManyRequests { wait_s } => {
                Self::new(Kind::TooManyRequests, denial).retry_after(wait_s)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::http::header::{AUTHORIZATION, HeaderValue};

    use super::*;

    fn headers(values: &[&str]) -> HeaderMap {
        values.iter().map(|v| (AUTHORIZATION, HeaderValue::from_str(v).unwrap())).collect()
    }

    #[test]
    fn request_must_contain_exactly_one_bearer_token() {
        assert_eq!(bearer(&headers(&["Bearer abc"])), Some("abc"));
        assert_eq!(bearer(&headers(&["bearer  abc "])), Some("abc"));
        for wrong in [&["Basic abc"][..], &["Bearer"], &["Bearer "], &["abc"], &[], &["Bearer a", "Bearer b"]] {
            assert_eq!(bearer(&headers(wrong)), None, "{wrong:?}");
        }
    }

    fn holder(name: &str, ends_wall: Option<u64>) -> Caller {
        let token = "t1".parse().unwrap();
        Caller::Holder {
            token,
            name: name.to_owned(),
            role: Role::Operator,
            is_root: false,
            places_orders: false,
            ends_wall,
            used_hour: None,
        }
    }

    #[test]
    fn actor_combines_token_name_and_claimed_name() {
        let tablet = holder("tablet", None);
        assert_eq!(tablet.actor(None), "tablet");
        assert_eq!(tablet.actor(Some("tablet")), "tablet");
        assert_eq!(tablet.actor(Some("ann")), "tablet: ann");
        assert_eq!(tablet.actor(Some("chef: ann")), "tablet: chef: ann", "the first colon follows the token's name");
        assert_eq!(Caller::Configured.actor(Some(" ")), "admin");
        assert_eq!(
            (Caller::Unrestricted.actor(Some("ann")), Caller::Unrestricted.actor(None)),
            ("ann".into(), "api".into())
        );
    }

    #[test]
    fn token_is_valid_until_it_expires() {
        assert!(holder("a", None).is_unexpired(u64::MAX));
        assert!(holder("a", Some(100)).is_unexpired(99) && !holder("a", Some(100)).is_unexpired(100));
    }
}
