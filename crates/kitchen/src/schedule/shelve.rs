//! Puts a pizza on a shelf if its robot is needed to save another pizza from burning. Fetches the shelved pizza once a robot is free.

use super::{off_limits, outlook, unload};
use crate::ids::DeviceId;
use crate::outbox::Params;
use crate::pizza::{Pizza, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::{Action, Device, Kitchen, legacy, work};

/// Shelves a pizza if that frees its robot to save another pizza from burning. Returns false if the pizza should be finished instead.
pub(super) fn shelve(kitchen: &mut Kitchen, pizza: &Pizza, gripper: &Place, recipe: &Recipe) -> bool {
    let able = kitchen.devices.get(&gripper.device).is_some_and(|d| d.facts.can(Action::Shelve));
    if !able || !shelving_prevents_burn(kitchen, &gripper.device, pizza, recipe) {
        return false;
    }
    let Some(slot) = work::free_shelf_slots(kitchen).into_iter().find(|slot| !off_limits::is_off_limits(kitchen, slot))
    else {
        return false;
    };
    let params = Params { ms: recipe.transfer_ms, shelf: Some(slot.clone()), ..Params::default() };
    let start = work::build_start(kitchen, Job::Shelve, vec![gripper.clone(), slot], params);
    work::open_attempt(kitchen, pizza.id, start);
    true
}

/// Returns true if shelving this pizza instead of finishing it would keep another one from burning.
fn shelving_prevents_burn(kitchen: &Kitchen, robot: &DeviceId, pizza: &Pizza, recipe: &Recipe) -> bool {
    if kitchen.rules().plans_with_futures() {
        return outlook::should_shelve(kitchen, robot, recipe);
    }
    legacy::scheduler::shelving_prevents_burn(kitchen, robot, pizza, recipe)
}

/// Sends idle robots to fetch shelved pizzas, unless the robots are needed elsewhere.
pub(super) fn fetch_shelved(kitchen: &mut Kitchen) {
    for id in work::shelved(kitchen) {
        let Some(pizza) = kitchen.pizzas.get(&id).cloned() else { continue };
        let (Some(recipe), Some(slot)) = (super::recipe_of(kitchen, &pizza), pizza.place().cloned()) else { continue };
        if off_limits::is_off_limits(kitchen, &slot) {
            continue;
        }
        let idle = |d: &Device| {
            let able = super::may_begin(kitchen, d) && d.facts.can(Action::Unload) && d.facts.can(Action::Finish);
            let lane = able.then(|| d.free_lane()).flatten()?;
            let needed = if kitchen.rules().plans_with_futures() {
                !outlook::may_fetch(kitchen, &d.id, &recipe)
            } else {
                unload::is_needed_elsewhere(kitchen, &d.id, &pizza, &recipe)
            };
            (!needed).then(|| Place { device: d.id.clone(), lane })
        };
        let Some(gripper) = kitchen.devices.values().find_map(idle) else { return };
        let params = Params { ms: recipe.transfer_ms, oven: Some(slot.clone()), ..Params::default() };
        let start = work::build_start(kitchen, Job::Fetch, vec![gripper, slot], params);
        work::open_attempt(kitchen, id, start);
    }
}
