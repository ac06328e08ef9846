//! Frees a shared arm that can't load its raw pizza, for example because the oven has failed or a verdict is pending. Since rules version 8.
//!
//! The raw pizza is thrown away shortly before a baked one would burn. Otherwise, the ovens would fill with burnt pizzas that the arm can't
//! remove.

use super::{exits, off_limits};
use crate::{Action, Device, DiscardReason, Kitchen, Millis, Pizza, PizzaState, devices, orders};

/// Time that the arm needs, in transfers: one to discard, one to unload, and one as a margin.
const RESCUE_TRANSFERS: Millis = 3;

pub(super) fn free_blocked_arms(kitchen: &mut Kitchen) {
    if !devices::has_layout(kitchen) {
        return;
    }
    for id in kitchen.pizzas.ids_in(&[PizzaState::Prepped]) {
        let holder =
            kitchen.pizzas.get(&id).and_then(Pizza::place).and_then(|place| kitchen.devices.get(&place.device));
        let Some(arm) = holder.filter(|arm| exits::may_take_exits(kitchen, arm)) else { continue };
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

/// Returns how much longer a baked pizza can wait for the arm. None if it does not wait for this arm.
fn measure_until_rescue(kitchen: &Kitchen, arm: &Device, pizza: &Pizza) -> Option<Millis> {
    let slot = pizza.oven.as_ref().filter(|_| pizza.state == PizzaState::Baked)?;
    pizza.exit.as_ref().filter(|exit| exit.device == arm.id && !off_limits::is_off_limits(kitchen, slot))?;
    let transfer_ms =
        devices::expected_ms(kitchen, &arm.id, Action::Unload, kitchen.recipes.for_pizza(pizza)?.transfer_ms);
    Some(pizza.burn_at?.saturating_sub(kitchen.now() + RESCUE_TRANSFERS * transfer_ms))
}
