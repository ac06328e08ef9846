//! API representation of tokens (without their secrets) and of the caller's permissions.

use serde::Serialize;
use utoipa::ToSchema;

use crate::http::access::{Caller, OPEN, RULES, is_first_token};
use brigade_kitchen::Token;

use super::time::rfc3339;
use super::words::TokenRoleWord;

/// An API token, without its secret.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct TokenView {
    /// Token ID. It is not secret.
    pub id: String,
    /// Name of the token's owner.
    pub name: String,
    /// Role of the token. It determines which requests are allowed.
    #[schema(value_type = TokenRoleWord)]
    pub role: &'static str,
    /// Whether this is a root token. Only root tokens can add tokens and change the cluster's members.
    pub root: bool,
    /// Time when the token was added (RFC 3339, UTC).
    pub added_at: String,
    /// Name of the person or program that added the token.
    pub added_by: String,
    /// Time when the token expires (RFC 3339, UTC). Null if it never expires.
    pub ends_at: Option<String>,
    /// Whether the token has expired.
    pub ended: bool,
    /// Time of the last use, rounded down to the hour (RFC 3339, UTC). Null if it was never used.
    pub last_used: Option<String>,
}

impl TokenView {
    /// Builds the view of a token. `wall` is the current wall-clock time in milliseconds.
    pub fn of(token: &Token, wall: u64) -> Self {
        Self {
            id: token.new.id.to_string(),
            name: token.new.name.clone(),
            role: token.new.role.as_str(),
            root: is_first_token(token),
            added_at: rfc3339(token.added_wall),
            added_by: token.added_by.clone(),
            ends_at: token.ends_wall().map(rfc3339),
            ended: token.ends_wall().is_some_and(|ends| ends <= wall),
            last_used: token.used_hour.map(|hour| rfc3339(hour.saturating_mul(3_600_000))),
        }
    }
}

/// A new API token. Its secret is shown only in this response.
#[derive(Clone, Serialize, ToSchema)]
pub struct AddedView {
    /// The secret. Send it in the header `Authorization: Bearer TOKEN`. Null if the token had already been added by an earlier request.
    pub token: Option<String>,
    /// Stored details of the token.
    #[serde(flatten)]
    pub kept: TokenView,
}

/// Omits the secret.
impl std::fmt::Debug for AddedView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "AddedView({:?})", self.kept)
    }
}

/// The caller's permissions.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AccessView {
    /// Whether the API is open. An open API accepts all requests without a token.
    pub open: bool,
    /// Name of the token's owner. Null if the API is open.
    pub name: Option<String>,
    /// Role of the caller.
    #[schema(value_type = Option<TokenRoleWord>)]
    pub role: Option<&'static str>,
    /// Time when the token expires (RFC 3339, UTC). Null if it never expires.
    pub ends_at: Option<String>,
    /// Methods and paths that the caller may use, such as `POST /v1/devices/{id}/hold`.
    pub may: Vec<String>,
}

impl AccessView {
    pub fn of(caller: &Caller, open: bool) -> Self {
        let role = caller.role();
        let rules = OPEN.iter().chain(&RULES).filter(|(_, _, who)| caller.is_permitted_by(*who));
        let ends_wall = match caller {
            Caller::Holder { ends_wall, .. } => *ends_wall,
            Caller::Unrestricted | Caller::Unknown | Caller::Configured => None,
        };
        Self {
            open,
            name: caller.name().map(ToOwned::to_owned),
            role: role.map(|role| role.as_str()),
            ends_at: ends_wall.map(rfc3339),
            may: rules.map(|(method, path, _)| format!("{method} {path}")).collect(),
        }
    }
}
