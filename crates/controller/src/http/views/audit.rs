//! API representation of audit records.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::{AuditRecord, Role};

use super::time::rfc3339;
use super::word;
use super::words::{AuditOutcomeWord, TokenRoleWord};

brigade_api::define_audit_views!();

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
