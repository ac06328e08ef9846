//! API representation of audit records.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::{AuditRecord, Role};

use super::time::rfc3339;
use super::word;
use super::words::{AuditOutcomeWord, TokenRoleWord};

/// A page of the audit log, newest record first.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AuditPage {
    /// The records on this page.
    pub items: Vec<AuditView>,
    /// Value of `cursor` for the next page. Null on the last page. A page can be short or empty even if there are more records after it.
    pub next: Option<u64>,
}

/// An audit record of a successful or attempted change.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AuditView {
    /// Record number, starting at 1.
    pub number: u64,
    /// Log index of the entry that contains the request.
    pub index: u64,
    /// Time of the request (RFC 3339, UTC).
    pub at: String,
    /// Name of the token. If the caller supplied a different name, it is appended after a colon, as in `tablet: ann`.
    pub actor: String,
    /// Role of the token. Null if the API requires no tokens, in which case `actor` is unverified.
    #[schema(value_type = Option<TokenRoleWord>)]
    pub role: Option<&'static str>,
    /// Requested operation, identified by its OpenAPI `operationId`, such as `hold_device`.
    pub action: String,
    /// Target of the request: its path without `/v1/`, such as `devices/oven1`.
    pub object: String,
    /// Human-readable details, such as the pizzas of an order, the changed settings or the new node.
    pub detail: String,
    /// Reason supplied by the caller, or an empty string.
    pub reason: String,
    /// Names of the people whose holds the caller asked to override.
    pub overrides: Vec<String>,
    /// Outcome of the request.
    #[schema(value_type = AuditOutcomeWord)]
    pub outcome: String,
    /// Why the request was refused. Null if it was not refused.
    pub refusal: Option<String>,
}

impl AuditView {
    pub fn of(number: u64, record: AuditRecord) -> Self {
        Self {
            number,
            index: record.index,
            at: rfc3339(record.wall),
            actor: record.asked.actor,
            role: record.asked.role.map(Role::as_str),
            action: record.action,
            object: record.object,
            detail: record.detail,
            reason: record.asked.reason,
            overrides: record.asked.overrides,
            outcome: word(&record.outcome),
            refusal: Some(record.refusal).filter(|refusal| !refusal.is_empty()),
        }
    }
}
