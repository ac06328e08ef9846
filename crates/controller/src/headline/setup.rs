//! Recognizes a kitchen that is still being set up. Such a kitchen has no orders, so its missing devices don't raise an alarm.

use brigade_kitchen::{Action, Kitchen, Standing};

/// Returns true if the kitchen has a device for each step that every pizza needs, whether or not it works at present.
pub(crate) fn has_whole_line(kitchen: &Kitchen) -> bool {
    let installed =
        || kitchen.devices().filter(|device| !matches!(device.standing, Standing::Pending | Standing::Retired));
    super::STAGES.into_iter().all(|action: Action| installed().any(|device| device.facts.can(action)))
}

/// Returns true if the kitchen lacks devices, has never started a pizza, and has no order.
pub(super) fn is_being_set_up(kitchen: &Kitchen) -> bool {
    let meta = kitchen.meta();
    meta.packed + meta.discarded == 0 && kitchen.orders().next().is_none() && !has_whole_line(kitchen)
}
