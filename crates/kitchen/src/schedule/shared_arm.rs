//! Frees a shared arm that can't load its raw pizza, for example because the oven has failed or a verdict is pending.
//!
//! The raw pizza is thrown away shortly before a baked one would burn. Otherwise, the ovens would fill with burnt pizzas that the arm can't
//! remove.

use super::{exits, off_limits};
use crate::{Action, Content, Device, DiscardReason, Kitchen, Millis, Pizza, PizzaState, devices, orders};

/// Time that the arm needs, in transfers: one to discard, one to unload, and one as a margin.
const RESCUE_TRANSFERS: Millis = 3;

pub(crate) fn free_blocked_arms(kitchen: &mut Kitchen) {
    if !devices::has_layout(kitchen) {
        return;
    }
    for id in kitchen.pizzas.ids_in(&[PizzaState::Prepped]) {
        let holder =
            kitchen.pizzas.get(&id).and_then(Pizza::place).and_then(|place| kitchen.devices.get(&place.device));
        let Some(arm) = holder.filter(|arm| exits::may_take_exits(kitchen, arm) || can_be_freed(kitchen, arm)) else {
            continue;
        };
        match kitchen.pizzas.list_active().filter_map(|baked| measure_until_rescue(kitchen, arm, baked)).min() {
            Some(0) => {
                orders::discard(kitchen, id, DiscardReason::Stale, true);
                super::replan_in(kitchen, 0);
            }
            Some(ms) => super::replan_in(kitchen, ms),
            None => {}
        }
    }
}

/// Returns true if only a raw pizza keeps the arm from unloading. An arm that waits for a person's verdict is not available, and so
/// has no exits.
pub(super) fn can_be_freed(kitchen: &Kitchen, arm: &Device) -> bool {
    let is_raw = |pizza: &Pizza| pizza.state == PizzaState::Prepped && pizza.gate.is_some();
    let held = arm.lanes.values().next().and_then(|lane| lane.content);
    matches!(held, Some(Content::Pizza(id)) if kitchen.pizzas.get(&id).is_some_and(is_raw))
        && arm.facts.is_shared_arm()
        && arm.facts.can(Action::Discard)
        && exits::can_release(kitchen, arm)
        && devices::is_operable(kitchen, arm)
}

/// Returns how much longer a baked pizza can wait for the arm. None if it does not wait for this arm.
fn measure_until_rescue(kitchen: &Kitchen, arm: &Device, pizza: &Pizza) -> Option<Millis> {
    let slot = pizza.oven.as_ref().filter(|_| pizza.state == PizzaState::Baked)?;
    let is_last_resort = || can_be_freed(kitchen, arm) && arm.facts.layout.reaches(&slot.device);
    let is_awaited = pizza.exit.as_ref().map_or_else(is_last_resort, |exit| exit.device == arm.id);
    if !is_awaited || off_limits::is_off_limits(kitchen, slot) {
        return None;
    }
    let transfer_ms =
        devices::expected_ms(kitchen, &arm.id, Action::Unload, kitchen.recipes.for_pizza(pizza)?.transfer_ms);
    Some(pizza.burn_at?.saturating_sub(kitchen.now() + RESCUE_TRANSFERS * transfer_ms))
}
