//! Holds and their owners.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::audit::Word;

/// A hold or a maintenance request, with the name of the person who made it.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HoldView {
    /// Name of the token, followed by the name that the person gave, as in `tablet: ann`. Only the token's name is verified.
    pub owner: String,
    /// Reason supplied by the owner, or an empty string.
    pub reason: String,
    /// Time when the hold began (RFC 3339, UTC).
    pub since: String,
    /// Zone that is on hold. An empty name means the whole kitchen. Null for a hold on a single device.
    pub zone: Option<String>,
}

/// A zone to hold or resume.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "zone": "line-2", "actor": "ann", "reason": "cleaning" })))]
pub struct ZoneBody {
    /// Name of the zone, at most 48 bytes in UTF-8. Empty or missing for the whole kitchen.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 48)]
    pub zone: String,
    /// Your name, for the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the request, for the audit log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
    /// Names of other people whose holds should be released, exactly as listed in `holds`. Requires a reason. With a hold, your
    /// own hold takes their place.
    #[serde(default, rename = "override", skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 8)]
    pub overrides: Vec<String>,
    /// For a hold: its expected length, in milliseconds. It does not end by itself. Online orders that would be late move to other
    /// kitchens. Default: five minutes. More than a day counts as a day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub back_in_ms: Option<u64>,
}

/// A request to release a hold or to end maintenance.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "actor": "bob", "reason": "Ann has gone home", "override": ["tablet: ann"] })))]
pub struct OverrideBody {
    /// Your name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
    /// Names of other people whose holds should be released, exactly as listed in `holds`. Requires a reason.
    #[serde(default, rename = "override", skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 8)]
    pub overrides: Vec<String>,
}

impl From<Word> for OverrideBody {
    fn from(Word { actor, reason }: Word) -> Self {
        Self { actor, reason, overrides: Vec::new() }
    }
}
