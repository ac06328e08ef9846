//! API representation of audit records.

use brigade_kitchen::AuditRecord;

use super::time::rfc3339;
use super::word;

pub use brigade_api::kitchen::audit::{AuditPage, AuditView};

pub fn describe_record(number: u64, record: AuditRecord) -> AuditView {
    AuditView {
        number,
        index: record.index,
        at: rfc3339(record.wall),
        actor: record.asked.actor,
        role: record.asked.role.map(|role| role.as_str().to_owned()),
        action: record.action,
        object: record.object,
        detail: record.detail,
        reason: record.asked.reason,
        overrides: record.asked.overrides,
        outcome: word(&record.outcome),
        refusal: Some(record.refusal).filter(|refusal| !refusal.is_empty()),
    }
}
