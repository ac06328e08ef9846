//! Tokens and their roles.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::fields::Extensible;

/// A token, without its secret.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct TokenView {
    /// Token ID. It is not secret.
    pub id: String,
    /// Name of the token's owner.
    pub name: String,
    /// Role of the token.
    #[schema(value_type = Role)]
    pub role: Extensible<Role>,
    /// Group of kitchens to which the token is limited.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// Time when the token was added.
    pub added_at: String,
    /// Name of the person or program that added the token; empty if unknown.
    pub added_by: String,
    /// Time when the token expires. Null if it never expires.
    pub ends_at: Option<String>,
    /// Whether the token has expired.
    pub ended: bool,
    /// Whether the token comes from a backup, and is refused until an operator keeps it.
    #[serde(default)]
    #[schema(required = true)]
    pub suspended: bool,
    /// Time of the last use, rounded down to the hour. Null if no use has been recorded.
    pub last_used: Option<String>,
}

/// All stored tokens. The token from the configuration is not listed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Items_TokenView)]
pub struct Tokens {
    /// Tokens, oldest first.
    pub items: Vec<TokenView>,
}

/// A new token. Its secret is shown only in this response.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct AddedView {
    /// The secret. Null if the token had already been added by an earlier request.
    pub token: Option<String>,
    /// Stored details of the token.
    #[serde(flatten)]
    pub stored: TokenView,
}

/// A request to add a token. The token's ID is taken from the `Idempotency-Key` header.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTokenBody {
    /// Name of the owner: 1 to 48 letters, digits and `_ . @ -`. Client tokens with the same name have access to the same orders.
    #[schema(max_length = 48, pattern = r"^[\w.@-]{1,48}$", example = "shop")]
    pub name: String,
    /// Role of the token. Kitchens get their tokens when they are registered.
    pub role: TokenRoleWord,
    /// Lifetime of the token, in milliseconds. Default: the token never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1_000, maximum = 315_360_000_000_u64)]
    pub life_ms: Option<u64>,
    /// Limits an operator's token to the kitchens of this group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<brigade_protocol::Id>,
}

/// Role of a new token.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum TokenRoleWord {
    Client,
    Operator,
}

/// Access rights of a token.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, strum::IntoStaticStr,
)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Role {
    /// May access only its own orders.
    Client,
    /// May call the exchange endpoint for one kitchen.
    Kitchen,
    /// May access everything except the exchange endpoint.
    Operator,
}

impl Role {
    /// Returns the name used in the database and in error responses.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    pub fn from_word(word: &str) -> Option<Self> {
        [Self::Client, Self::Kitchen, Self::Operator].into_iter().find(|role| role.as_str() == word)
    }
}
