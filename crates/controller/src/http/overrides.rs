//! Reads requests to end other people's holds. The kitchen decides whether they are granted (`kitchen::holds`).

use serde::Deserialize;
use utoipa::ToSchema;

use brigade_kitchen::access::NAME_LENGTH_MAX;
use brigade_kitchen::holds::HOLDS_MAX;
use brigade_kitchen::{AuditContext, Kitchen, Rules};

use super::Api;
use super::extract::check_text;
use super::problems::{Kind, Problem};
use super::requester::{ACTOR_LENGTH_MAX, Requester, Word};

/// Maximum length of an owner, in characters: a token's name, a colon, a space and a person's name.
const OWNER_LENGTH_MAX: usize = NAME_LENGTH_MAX + 2 + ACTOR_LENGTH_MAX;

/// A request that ends a hold or maintenance.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "actor": "bob", "reason": "Ann has gone home", "override": ["tablet: ann"] })))]
pub struct OverrideBody {
    /// Your name.
    #[serde(default)]
    #[schema(max_length = 100)]
    pub(super) actor: Option<String>,
    /// Reason for the request.
    #[serde(default)]
    #[schema(max_length = 200)]
    pub(super) reason: Option<String>,
    /// Other people whose holds should be ended, named exactly as in `holds`. Requires a reason.
    #[serde(default, rename = "override")]
    #[schema(max_items = 8)]
    pub(super) overrides: Vec<String>,
}

impl From<Word> for OverrideBody {
    fn from(Word { actor, reason }: Word) -> Self {
        Self { actor, reason, overrides: Vec::new() }
    }
}

impl OverrideBody {
    /// Builds the audit context, including the named owners.
    pub(super) fn into_context(self, api: &Api, requester: &Requester) -> Result<AuditContext, Problem> {
        let Self { actor, reason, overrides } = self;
        let mut asked = requester.audit_context(&Word { actor, reason })?;
        if overrides.len() > HOLDS_MAX {
            return Err(Problem::new(Kind::Invalid, format!("override is too long: name at most {HOLDS_MAX} owners")));
        }
        // During an upgrade, holds have no owners yet, and older replicas would omit the field from their audit records.
        if api.node().with_kitchen(Kitchen::rules) < Rules::OWNED_HOLDS {
            return Ok(asked);
        }
        // The kitchen requires a reason for an override. Text that consists only of invisible characters must not count as a reason.
        if !overrides.is_empty() && !asked.reason.contains(char::is_alphanumeric) {
            asked.reason.clear();
        }
        let overrides = overrides.into_iter().map(|owner| check_text("override", owner, OWNER_LENGTH_MAX));
        Ok(AuditContext { overrides: overrides.collect::<Result<_, _>>()?, ..asked })
    }
}
