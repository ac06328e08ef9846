//! Audit records.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::{AuditOutcomeWord, TokenRoleWord};
use crate::fields::Keyword;

/// A page of the audit log, newest record first.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditPage {
    /// The records on this page.
    pub items: Vec<AuditView>,
    /// Value of `cursor` for the next page. Null on the last page. A page can be short or empty even if there are more records after it.
    pub next: Option<u64>,
}

/// An audit record of a successful or attempted change.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditView {
    /// Record number, starting at 1.
    pub number: u64,
    /// Log index of the entry that contains the request.
    #[serde(default)]
    #[schema(required = true)]
    pub index: u64,
    /// Time of the request (RFC 3339, UTC).
    pub at: String,
    /// Name of the token. If the caller supplied a different name, it is appended after a colon, as in `tablet: ann`.
    pub actor: String,
    /// Role of the token. Null if the API requires no tokens, in which case `actor` is unverified.
    #[schema(value_type = Option<TokenRoleWord>)]
    pub role: Option<Keyword>,
    /// Requested operation, identified by its OpenAPI `operationId`, such as `hold_device`.
    pub action: String,
    /// Target of the request: its path without `/v1/`, such as `devices/oven1`.
    pub object: String,
    /// Human-readable details, such as the pizzas of an order, the changed settings or the new node.
    pub detail: String,
    /// Reason supplied by the caller, or an empty string.
    pub reason: String,
    /// Names of the people whose holds the caller asked to override.
    #[serde(default)]
    #[schema(required = true)]
    pub overrides: Vec<String>,
    /// Outcome of the request.
    #[schema(value_type = AuditOutcomeWord)]
    pub outcome: String,
    /// Why the request was refused. Null if it was not refused.
    pub refusal: Option<String>,
}

/// The requester's name and the reason for the request. Both are recorded in the audit log.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "actor": "ann", "reason": "cleaning" })))]
pub struct Word {
    /// Your name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}
