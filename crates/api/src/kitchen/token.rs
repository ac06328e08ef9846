//! Tokens and the caller's permissions.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::TokenRoleWord;
use crate::fields::Keyword;

/// An API token, without its secret.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TokenView {
    /// Token ID. It is not secret.
    pub id: String,
    /// Name of the token's owner.
    pub name: String,
    /// Role of the token. It determines which requests are allowed.
    #[schema(value_type = TokenRoleWord)]
    pub role: Keyword,
    /// Whether this is a root token. Only root tokens can add tokens and change the cluster's members.
    #[serde(default)]
    #[schema(required = true)]
    pub root: bool,
    /// Time when the token was added (RFC 3339, UTC).
    pub added_at: String,
    /// Name of the person or program that added the token.
    pub added_by: String,
    /// Time when the token expires (RFC 3339, UTC). Null if it never expires.
    pub ends_at: Option<String>,
    /// Whether the token has expired.
    pub ended: bool,
    /// Whether the token comes from a backup, and is refused until an admin keeps it.
    #[serde(default)]
    #[schema(required = true)]
    pub suspended: bool,
    /// Time of the last use, rounded down to the hour (RFC 3339, UTC). Null if it was never used.
    pub last_used: Option<String>,
}

/// A new API token. Its secret is shown only in this response.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct AddedView {
    /// The secret. Send it in the header `Authorization: Bearer TOKEN`. Null if the token had already been added by an earlier request.
    pub token: Option<String>,
    /// Stored details of the token.
    #[serde(flatten)]
    pub kept: TokenView,
}

/// The caller's permissions.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AccessView {
    /// Whether the API is open. An open API accepts all requests without a token.
    pub open: bool,
    /// Name of the token's owner. Null if the API is open.
    pub name: Option<String>,
    /// Role of the caller.
    #[schema(value_type = Option<TokenRoleWord>)]
    pub role: Option<Keyword>,
    /// Time when the token expires (RFC 3339, UTC). Null if it never expires.
    pub ends_at: Option<String>,
    /// Methods and paths that the caller may use, such as `POST /v1/devices/{id}/hold`.
    pub may: Vec<String>,
}

/// Omits the secret.
impl std::fmt::Debug for AddedView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "AddedView({:?})", self.kept)
    }
}
