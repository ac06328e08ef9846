//! API representation of holds and their owners.

use brigade_kitchen::{Hold, HoldTarget, Kitchen};

use super::time::rfc3339;

use brigade_api::kitchen::hold::HoldView;

/// Returns the holds on a device or zone, oldest first.
pub fn list_holds(kitchen: &Kitchen, target: &HoldTarget) -> Vec<HoldView> {
    let zone = match target {
        HoldTarget::Zone(zone) => Some(zone),
        HoldTarget::Device(_) => None,
    };
    let view = |Hold { owner, reason, since_wall }| HoldView {
        owner,
        reason,
        since: rfc3339(since_wall),
        zone: zone.cloned(),
    };
    kitchen.holds_on(target).iter().cloned().map(view).collect()
}
