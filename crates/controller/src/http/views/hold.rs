//! API representation of holds and their owners.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::{Hold, HoldTarget, Kitchen};

use super::time::rfc3339;

/// A hold or a maintenance request, with the name of the person who made it.
#[derive(Clone, Debug, Serialize, ToSchema)]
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

impl HoldView {
    /// Returns the holds on a device or zone, oldest first.
    pub fn list(kitchen: &Kitchen, target: &HoldTarget) -> Vec<Self> {
        let zone = match target {
            HoldTarget::Zone(zone) => Some(zone),
            HoldTarget::Device(_) => None,
        };
        let view = |Hold { owner, reason, since_wall }| Self {
            owner,
            reason,
            since: rfc3339(since_wall),
            zone: zone.cloned(),
        };
        kitchen.holds_on(target).iter().cloned().map(view).collect()
    }
}
