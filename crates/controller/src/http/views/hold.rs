//! API representation of holds and their owners.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::{Hold, HoldTarget, Kitchen};

use super::time::rfc3339;

brigade_api::define_hold_view!();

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
