//! Chooses the prepared pizzas that go into the free oven slots.

use super::choose::cost;
use super::plan::{PassageRequest, Plan};
use super::{choose, line, spare};
use crate::schedule::conveyor::{self, adapt_recipe};
use crate::schedule::load::{Entry, ready_to_load, reserve};
use crate::{Action, Device, DeviceId, Kitchen, Millis, Pizza, Place, Recipe, devices, schedule};

/// Minimum wait before `delay_after_loss` is checked again, in milliseconds. Checking more often would not help, because the result changes
/// only when a robot finishes its work.
const RETRY_MS_MIN: Millis = 250;

/// Reserves free slots for prepared pizzas, starting with the pizza that has the lowest cost.
pub(crate) fn reserve_slots(kitchen: &mut Kitchen) {
    let mut ready = ready_to_load(kitchen);
    let mut tried = Vec::new();
    while !ready.is_empty() {
        let Some(slot) = free_slot(kitchen, &ready, &tried) else { return conveyor::replan_after_spacing(kitchen) };
        let oven = slot.device.clone();
        match best_entry(kitchen, &ready, slot) {
            Ok(entry) => {
                ready.retain(|p| p.id != entry.pizza.id);
                reserve(kitchen, entry);
            }
            // No pizza can go into this oven now, so try the next one. Conveyors differ in the recipes they can bake and in their
            // unloading windows.
            Err(later_ms) if kitchen.devices.has_conveyor() => {
                tried.push(oven);
                if let Some(ms) = later_ms {
                    schedule::replan_in(kitchen, ms);
                }
            }
            Err(None) => return,
            Err(Some(later_ms)) => return schedule::replan_in(kitchen, later_ms),
        }
    }
}

/// Returns the pizza with the lowest cost for this slot. If no pizza can be loaded now, returns how long to wait until loading is
/// possible.
fn best_entry(kitchen: &Kitchen, ready: &[Pizza], slot: Place) -> Result<Entry, Option<Millis>> {
    let plan = plan_with_only(kitchen, &slot);
    let shortest = choose::shortest_exit(kitchen, &plan, ready.iter());
    let mut best: Option<(u64, Entry)> = None;
    let mut soonest: Option<Millis> = None;
    for pizza in ready {
        let Some(recipe) = kitchen.recipes.get(&pizza.recipe).filter(|r| may_bake_in(kitchen, &slot, r)) else {
            continue;
        };
        let recipe = &*adapt_recipe(recipe, kitchen.devices.conveyor(&slot.device));
        let request = PassageRequest { recipe, ready_at: plan.now, load_ms: load_ms(kitchen, pizza, recipe) };
        let Some(passage) = plan.passage(request, 0, shortest) else {
            return Err(Some(kitchen.settings().verdict_wait_ms));
        };
        let later_ms = passage.load_at - plan.now;
        if later_ms > 0 {
            soonest = Some(soonest.map_or(later_ms, |s| s.min(later_ms)));
            continue;
        }
        let late_ms = spare::delay_after_loss(kitchen, &plan, recipe, &passage);
        if late_ms > 0 {
            let late_ms = late_ms.max(RETRY_MS_MIN);
            soonest = Some(soonest.map_or(late_ms, |s| s.min(late_ms)));
            continue;
        }
        let cost = cost(&passage, 0, 0);
        if best.as_ref().is_none_or(|(least, _)| cost < *least) {
            let (exit, bake_end) = (passage.exit(&plan), passage.bake_end);
            let (pizza, recipe, slot) = (pizza.clone(), recipe.clone(), slot.clone());
            best = Some((cost, Entry { pizza, recipe, slot, exit, bake_end }));
        }
    }
    best.map(|(_, entry)| entry).ok_or(soonest)
}

/// Returns a plan in which `slot` is the only available oven slot.
fn plan_with_only<'a>(kitchen: &'a Kitchen, slot: &Place) -> Plan<'a> {
    let mut plan = line::build_plan(kitchen);
    plan.slots = vec![line::plan_slot(kitchen, &slot.device, kitchen.now())];
    plan
}

pub(super) fn load_ms(kitchen: &Kitchen, pizza: &Pizza, recipe: &Recipe) -> Millis {
    let robot = pizza.place().map(|p| &p.device);
    robot.map_or(recipe.transfer_ms, |r| devices::expected_ms(kitchen, r, Action::Load, recipe.transfer_ms))
}

fn may_bake_in(kitchen: &Kitchen, slot: &Place, recipe: &Recipe) -> bool {
    kitchen.devices.get(&slot.device).is_some_and(|oven| devices::may_bake(kitchen, oven, recipe))
}

/// Returns a free slot in which one of these pizzas may be baked. Skips the ovens in `tried`.
fn free_slot(kitchen: &Kitchen, ready: &[Pizza], tried: &[DeviceId]) -> Option<Place> {
    let slot = |d: &Device| {
        let suits =
            |p: &Pizza| kitchen.recipes.get(&p.recipe).is_none_or(|recipe| devices::may_bake(kitchen, d, recipe));
        let able = schedule::may_begin(kitchen, d) && d.facts.can(Action::Bake) && ready.iter().any(suits);
        let lane = able.then(|| d.free_lane()).flatten()?;
        Some(Place { device: d.id.clone(), lane })
    };
    kitchen
        .devices
        .values()
        .filter(|d| !tried.contains(&d.id) && conveyor::find_entry_wait(kitchen, d).is_none())
        .find_map(slot)
}
