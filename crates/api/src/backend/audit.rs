//! Audit records.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::token::Role;
use crate::fields::Extensible;

/// A page of the audit log, newest record first.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditPage {
    /// The records on this page.
    pub items: Vec<AuditView>,
    /// Value of `cursor` for the next page. Null on the last page.
    pub next: Option<u64>,
}

/// An audit record of a successful or attempted change.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditView {
    /// Sequence number of the record. The numbering may have gaps.
    pub number: u64,
    /// Time of the request.
    pub at: String,
    /// Name of the token. If the caller supplied a different name, that name is appended after a colon, as in `shop: ann`.
    pub actor: String,
    /// Role of the token. Null for a `brigade backend` command.
    #[schema(value_type = Option<Role>)]
    pub role: Option<Extensible<Role>>,
    /// Requested operation, identified by its `operationId` in this OpenAPI document.
    pub action: String,
    /// Target of the request, such as `orders/o1`.
    pub object: String,
    /// Human-readable details, such as the owner of a new token.
    pub detail: String,
    /// Reason supplied by the caller, or an empty string.
    pub reason: String,
    /// Outcome of the request.
    #[schema(value_type = AuditOutcomeWord)]
    pub outcome: Extensible<AuditOutcomeWord>,
    /// Problem type of the refusal. Null if the request was not refused.
    pub refusal: Option<String>,
}

/// Outcome of a request.
#[derive(Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum AuditOutcomeWord {
    Done,
    Refused,
}

/// Name and reason to record with a request. Line breaks in the reason become spaces. Other control characters are refused.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Word {
    /// Name of the person making the request, at most 100 characters. It is appended to the token's name, as in `shop: ann`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// Reason, at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}
