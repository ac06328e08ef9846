//! Builds a plan from the kitchen's state. The plan shows when each oven slot and each after-oven robot will become free.

use std::collections::BTreeMap;

use super::plan::{Plan, Slot};
use crate::schedule::reservations::plan_robots;
use crate::schedule::robot::Pacing;
use crate::schedule::{CLEARING_MS, conveyor};
use crate::{Action, Device, DeviceId, Kitchen, Millis, Pizza, PizzaState, Place};

/// Returns a plan in which every device runs at its mean speed.
pub(super) fn build_plan(kitchen: &Kitchen) -> Plan<'_> {
    plan_at(kitchen, Pacing::Mean)
}

/// Returns a plan that assumes the given speed for all devices.
pub(super) fn plan_at(kitchen: &Kitchen, pace: Pacing) -> Plan<'_> {
    Plan { now: kitchen.now(), robots: plan_robots(kitchen, pace), slots: plan_slots(kitchen, pace) }
}

/// Builds a plan `Slot` for this oven.
pub(super) fn plan_slot<'a>(kitchen: &'a Kitchen, oven: &DeviceId, free_at: Millis) -> Slot<'a> {
    let belt = kitchen.devices.conveyor(oven);
    // A belt runs at a fixed speed, so ignore the learned bake timings for a conveyor. They may have been measured on other ovens.
    let bake = kitchen.learned.find(oven, Action::Bake).filter(|_| belt.is_none());
    Slot { bake, pace: Pacing::Mean, free_at, belt, lanes: 1 }
}

/// Combines a conveyor's slots into a single slot that represents its entry. Returns None while the belt needs clearing.
fn plan_entry<'a>(kitchen: &'a Kitchen, oven: &Device, slots: &[Slot<'_>]) -> Option<Slot<'a>> {
    let belt = oven.facts.conveyor.filter(|_| !conveyor::may_have_untracked_object(kitchen, oven))?;
    let loaded_at = |pizza: &Pizza| {
        pizza.oven.as_ref().filter(|slot| slot.device == oven.id && pizza.state == PizzaState::Loading)?;
        Some((pizza.since + kitchen.recipes.get(&pizza.recipe)?.transfer_ms).max(kitchen.now()))
    };
    let spaced_at =
        kitchen.pizzas.list_active().find_map(loaded_at).map_or(oven.entry_free_at, |at| at + belt.spacing_ms);
    let free_at = slots.iter().map(|slot| slot.free_at).min()?.max(spaced_at);
    Some(Slot { lanes: slots.len() as u64, ..plan_slot(kitchen, &oven.id, free_at) })
}

fn plan_slots(kitchen: &Kitchen, pace: Pacing) -> Vec<Slot<'_>> {
    let now = kitchen.now();
    let inside: BTreeMap<&Place, &Pizza> =
        kitchen.pizzas.list_active().filter_map(|p| Some((p.oven.as_ref()?, p))).collect();
    let mut slots = Vec::new();
    for oven in kitchen.devices.values().filter(|d| d.is_up() && d.facts.can(Action::Bake)) {
        let (bake, first) = (kitchen.learned.find(&oven.id, Action::Bake), slots.len());
        for (lane, state) in oven.lanes.iter().filter(|(_, l)| l.blocked.is_none()) {
            let place = Place { device: oven.id.clone(), lane: *lane };
            let free_at = match inside.get(&place) {
                Some(pizza) => leaves_at(kitchen, pizza),
                None if state.is_free() => now,
                None => now + CLEARING_MS,
            };
            slots.push(Slot { bake, pace, free_at, belt: None, lanes: 1 });
        }
        if oven.facts.conveyor.is_some() {
            let lanes = slots.split_off(first);
            slots.extend(plan_entry(kitchen, oven, &lanes));
        }
    }
    slots
}

/// Returns the time at which a pizza will have left its slot.
fn leaves_at(kitchen: &Kitchen, pizza: &Pizza) -> Millis {
    let transfer_ms = kitchen.recipes.get(&pizza.recipe).map_or(0, |r| r.transfer_ms);
    let out_at = match pizza.state {
        PizzaState::Unloading => pizza.since,
        _ => pizza.exit.as_ref().map(|e| e.from).max(pizza.bake_end).unwrap_or(kitchen.now()).max(kitchen.now()),
    };
    (out_at + transfer_ms).max(kitchen.now())
}
