//! Builds a plan from the kitchen's state. The plan shows when each oven slot and each after-oven robot will become free.

use std::collections::BTreeMap;

use crate::ids::{DeviceId, Millis};
use crate::learned::Pace;
use crate::pizza::{Pizza, PizzaState, Place};
use crate::{Action, Device, Kitchen, devices, work};

use super::plan::{Pacing, Plan, Robot, Slot, Span, margin};
use super::{conveyor, exits};

/// Assumed time until an unexpected object is removed from a slot, in milliseconds.
pub(super) const CLEARING_MS: Millis = 60_000;

/// Returns a plan in which every device runs at its mean speed.
pub(super) fn build_plan(kitchen: &Kitchen) -> Plan<'_> {
    plan_at(kitchen, Pacing::Mean)
}

/// Returns a plan that assumes the given speed for all devices.
pub(super) fn plan_at(kitchen: &Kitchen, pace: Pacing) -> Plan<'_> {
    Plan { now: kitchen.now(), robots: plan_robots(kitchen, pace), slots: plan_slots(kitchen, pace) }
}

fn plan_robots<'k>(kitchen: &'k Kitchen, pace: Pacing) -> Vec<Robot<'k>> {
    let robot = |d: &'k Device| Robot {
        id: &d.id,
        unload: pace.of(kitchen.learned.find(&d.id, Action::Unload).map_or(Pace::default(), |l| l.overall)),
        declared_unload_ms: devices::provisional_ms(kitchen, &d.id, Action::Unload),
        pace,
        finish: kitchen.learned.find(&d.id, Action::Finish),
        spans: Vec::new(),
    };
    let mut robots: Vec<Robot<'k>> =
        kitchen.devices.values().filter(|d| exits::may_take_exits(kitchen, d)).map(robot).collect();
    let by_id: BTreeMap<&DeviceId, usize> = robots.iter().enumerate().map(|(n, r)| (r.id, n)).collect();
    for pizza in kitchen.pizzas.list_active() {
        let taken = executor(pizza).and_then(|id| by_id.get(id));
        if let Some(robot) = taken.map(|n| &mut robots[*n])
            && let Some(span) = reserved_span(kitchen, pizza, robot)
        {
            robot.reserve(span);
        }
    }
    reserve_for_shelved(kitchen, &mut robots);
    robots
}

/// Reserves robot time for finishing the shelved pizzas. Each pizza is assigned to the robot that becomes available first.
fn reserve_for_shelved(kitchen: &Kitchen, robots: &mut [Robot<'_>]) {
    for id in work::shelved(kitchen) {
        let Some(recipe) = kitchen.pizzas.get(&id).and_then(|p| kitchen.recipes.get(&p.recipe)) else { continue };
        let gap = |robot: &Robot<'_>| robot.gap(kitchen.now(), 0, robot.exit_ms(recipe));
        if let Some(robot) = robots.iter_mut().min_by_key(|r| gap(r)) {
            let from = gap(robot);
            robot.reserve((from, from + robot.exit_ms(recipe)));
        }
    }
}

/// Returns the after-oven robot that holds a pizza or is reserved for it.
fn executor(pizza: &Pizza) -> Option<&DeviceId> {
    match pizza.state {
        PizzaState::Loading | PizzaState::Baking | PizzaState::Baked | PizzaState::Unloading => {
            pizza.exit.as_ref().map(|e| &e.device)
        }
        PizzaState::Unloaded | PizzaState::Finishing => pizza.place().map(|p| &p.device),
        PizzaState::Shelved
        | PizzaState::Queued
        | PizzaState::Prepping
        | PizzaState::Prepped
        | PizzaState::Finished
        | PizzaState::Packed
        | PizzaState::Uncertain => None,
    }
}

/// Returns the period during which this pizza keeps its robot busy.
fn reserved_span(kitchen: &Kitchen, pizza: &Pizza, robot: &Robot<'_>) -> Option<Span> {
    let now = kitchen.now();
    let recipe = kitchen.recipes.get(&pizza.recipe)?;
    let span = match pizza.state {
        PizzaState::Loading | PizzaState::Baking => {
            let from = pizza.exit.as_ref()?.from.max(now);
            let oven = &pizza.oven.as_ref()?.device;
            let early = margin(kitchen.learned.pace(oven, Action::Bake, &recipe.id).spread_ms(recipe.bake_ms));
            let (span, spread) = robot.exit(recipe);
            (from.saturating_sub(early).max(now), from + span + early + spread)
        }
        // If the unload should already have started, assume that it starts now and takes its full duration. If the unload is in
        // progress, measure that duration from the actual start time.
        PizzaState::Baked => (now, pizza.exit.as_ref()?.from.max(now) + robot.exit_ms(recipe)),
        PizzaState::Unloading => (now, pizza.since + robot.exit_ms(recipe)),
        _ => {
            let begun = if pizza.state == PizzaState::Finishing { pizza.since } else { now };
            (now, begun + robot.pace.learned(robot.finish, &recipe.id).mean_ms(recipe.finish_ms))
        }
    };
    Some((span.0, span.1.max(now + 1)))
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
