//! Parses requests that override holds placed by other people. The kitchen decides whether to grant each request (`kitchen::holds`).

use brigade_kitchen::AuditContext;
use brigade_kitchen::people::access::NAME_LENGTH_MAX;
use brigade_kitchen::people::holds::HOLDS_MAX;

use crate::http::extract::check_text;
use crate::http::problems::{Kind, Problem};
use crate::http::requester::{ACTOR_LENGTH_MAX, Requester, Word};

pub(crate) use brigade_api::kitchen::hold::OverrideBody;

/// Maximum length of a hold owner's name, in characters. The name consists of the token name, a colon, a space and the person's name.
const OWNER_LENGTH_MAX: usize = NAME_LENGTH_MAX + 2 + ACTOR_LENGTH_MAX;

/// Builds the audit context, including the owners whose holds are being overridden.
pub(crate) fn build_override_context(body: OverrideBody, requester: &Requester) -> Result<AuditContext, Problem> {
    let OverrideBody { actor, reason, overrides } = body;
    let mut asked = requester.audit_context(&Word { actor, reason })?;
    if overrides.len() > HOLDS_MAX {
        return Err(Problem::new(Kind::Invalid, format!("override lists too many owners: the maximum is {HOLDS_MAX}")));
    }
    // The kitchen requires a reason for an override. Text that consists only of invisible characters must not count as a reason.
    if !overrides.is_empty() && !asked.reason.contains(char::is_alphanumeric) {
        asked.reason.clear();
    }
    let overrides = overrides.into_iter().map(|owner| check_text("override", owner, OWNER_LENGTH_MAX));
    Ok(AuditContext { overrides: overrides.collect::<Result<_, _>>()?, ..asked })
}
