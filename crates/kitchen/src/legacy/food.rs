//! The handling of burnt pizzas in rules versions 1 and 2, which keep a pizza when in doubt. `work::burning` has replaced it.

use crate::{Attempt, AttemptState, DeviceId, DiscardReason, Job, Kitchen, Pizza, PizzaId, PizzaState, Place, orders};

/// Discards a pizza that has stayed in the oven longer than its window allows, unless a robot has already started to unload it.
pub(crate) fn discard_unless_unloading(kitchen: &mut Kitchen, id: PizzaId) {
    let unloads = |a: &Attempt| a.started_at.is_some() && a.state != AttemptState::Unknown;
    let being_unloaded = kitchen.attempts.latest(id, Job::Unload).is_some_and(unloads);
    if being_unloaded {
        kitchen.pizzas.set_burn_time(id, None);
    } else {
        orders::discard(kitchen, id, DiscardReason::Burnt, true);
    }
}

/// Discards burnt pizzas after an oven has reported OVERDUE, but only those that the kitchen's own clock also considers burnt.
pub(crate) fn discard_overdue(kitchen: &mut Kitchen, id: &DeviceId) {
    let is_quiet = |slot: &Place| kitchen.devices.lane(slot).is_some_and(|lane| lane.busy.is_empty());
    let overdue =
        |p: &Pizza| p.state == PizzaState::Baked && p.oven.as_ref().is_some_and(|o| o.device == *id && is_quiet(o));
    let burnt: Vec<PizzaId> = kitchen.pizzas.list_active().filter(|p| overdue(p)).map(|p| p.id).collect();
    for pizza in burnt {
        if kitchen.pizzas.get(&pizza).and_then(|p| p.burn_at).is_some_and(|at| at <= kitchen.now() + 1_000) {
            orders::discard(kitchen, pizza, DiscardReason::Burnt, true);
        }
    }
}
