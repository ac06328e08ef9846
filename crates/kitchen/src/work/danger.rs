//! Finds the food that no robot can take out of its oven. The headline reports it before anything else. This module changes nothing.

use std::collections::BTreeMap;

use super::removals;
use crate::{
    Action, AttemptState, Device, DeviceId, Job, Kitchen, Millis, Pizza, PizzaId, PizzaState, Place, devices, schedule,
};

/// An oven with pizzas that no robot can take out.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UnattendedOven {
    pub oven: DeviceId,
    /// Kitchen time at which the next pizza burns, or falls off the belt. None if all of them are already spoiled.
    pub spoils_at: Option<Millis>,
    /// That pizza and its slot.
    pub next: Option<(PizzaId, Place)>,
}

pub(crate) fn list_unattended_ovens(kitchen: &Kitchen, now: Millis) -> Vec<UnattendedOven> {
    let spoiled = kitchen.removals.keys().filter(|slot| removals::is_out_of_reach(kitchen, slot));
    let mut ovens: BTreeMap<&DeviceId, Option<(Millis, PizzaId, &Place)>> =
        spoiled.map(|slot| (&slot.device, None)).collect();
    for pizza in kitchen.pizzas.list_active().filter(|pizza| is_in_oven(pizza)) {
        if let Some(slot) = pizza.oven.as_ref().filter(|slot| !is_attended(kitchen, pizza, slot, now)) {
            let first = ovens.entry(&slot.device).or_default();
            *first = first.iter().copied().chain(find_spoil_time(kitchen, pizza).map(|at| (at, pizza.id, slot))).min();
        }
    }
    let describe = |(oven, first): (&DeviceId, Option<(Millis, PizzaId, &Place)>)| UnattendedOven {
        oven: oven.clone(),
        spoils_at: first.map(|(at, ..)| at),
        next: first.map(|(_, pizza, slot)| (pizza, slot.clone())),
    };
    ovens.into_iter().map(describe).collect()
}

fn is_in_oven(pizza: &Pizza) -> bool {
    matches!(pizza.state, PizzaState::Baking | PizzaState::Baked | PizzaState::Unloading)
        && pizza.left_oven_at.is_none()
}

fn find_spoil_time(kitchen: &Kitchen, pizza: &Pizza) -> Option<Millis> {
    let by_recipe = || Some(pizza.bake_end? + kitchen.recipes.for_pizza(pizza)?.window_ms);
    pizza.burn_at.or_else(|| kitchen.devices.ride_of(pizza).map(|ride| ride.falls_at)).or_else(by_recipe)
}

pub(super) fn is_attended(kitchen: &Kitchen, pizza: &Pizza, slot: &Place, now: Millis) -> bool {
    // After a takeover, a task may have ended long ago without the kitchen knowing.
    let hangs = |robot: &Device| devices::is_overrunning(kitchen, robot, now) && !kitchen.has_yet_to_report(&robot.id);
    let unload = kitchen.attempts.latest(pizza.id, Job::Unload);
    // A robot that is inside the oven keeps all others out.
    if let Some(unload) = unload.filter(|unload| unload.started_at.is_some()) {
        let is_moving = |robot: &Device| !kitchen.is_held(&robot.id) && !hangs(robot);
        return unload.state == AttemptState::Running && kitchen.devices.get(&unload.device).is_some_and(is_moving);
    }
    let is_able = |robot: &Device| {
        robot.facts.can_at(Action::Unload, &slot.device)
            && schedule::can_unload(kitchen, robot)
            && !(pizza.state != PizzaState::Baking && hangs(robot))
    };
    !schedule::is_off_limits(kitchen, slot)
        && !schedule::access::is_exit_barred(kitchen, slot, now)
        && kitchen.devices.values().any(is_able)
}
