//! Puts a pizza on a shelf if its robot is needed to save another pizza from burning. Fetches the shelved pizza once a robot is free.
//! A robot that can't finish pizzas shelves all of them.

use super::access::{self, Side};
use super::{off_limits, outlook, unload};
use crate::ids::DeviceId;
use crate::orders::pizza::{Pizza, Place};
use crate::recipe::Recipe;
use crate::report::Job;
use crate::work::outbox::Params;
use crate::{Action, Device, Kitchen, devices, work};

/// Shelves a pizza if that frees its robot to save another pizza from burning. Returns false if the pizza should be finished instead.
pub(super) fn shelve(kitchen: &mut Kitchen, pizza: &Pizza, gripper: &Place, recipe: &Recipe) -> bool {
    let Some(robot) = kitchen.devices.get(&gripper.device) else { return false };
    let must_pass = !robot.facts.can(Action::Finish);
    if !(must_pass || robot.facts.can(Action::Shelve) && outlook::should_shelve(kitchen, &robot.id, recipe)) {
        return false;
    }
    let Some(slot) = choose_shelf_slot(kitchen, robot) else { return must_pass };
    let params = Params { ms: recipe.transfer_ms, shelf: Some(slot.clone()), ..Params::default() };
    let start = work::build_start(kitchen, Job::Shelve, vec![gripper.clone(), slot], params);
    work::open_attempt(kitchen, pizza.id, start);
    true
}

/// Prefers a shelf that has a working finisher. The shelves of a robot that passes its pizzas on are reserved for such robots.
fn choose_shelf_slot(kitchen: &Kitchen, robot: &Device) -> Option<Place> {
    let works = |device: &Device| kitchen.is_available(device);
    let any = |holds: &dyn Fn(&Device) -> bool| kitchen.devices.values().any(|d| holds(d) && works(d));
    let may_use = |shelf: &DeviceId| {
        robot.facts.can_at(Action::Shelve, shelf)
            && (robot.facts.passes_to(shelf) || !any(&|other| other.facts.passes_to(shelf)))
    };
    let slots = work::free_shelf_slots(kitchen)
        .into_iter()
        .filter(|slot| may_use(&slot.device) && !off_limits::is_off_limits(kitchen, slot))
        .filter(|slot| access::may_enter(kitchen, slot, Side::Entry));
    slots.min_by_key(|slot| !any(&|other| other.facts.finishes_from(&slot.device)))
}

/// Sends idle robots to fetch shelved pizzas, unless the robots are needed elsewhere.
pub(crate) fn fetch_shelved(kitchen: &mut Kitchen) {
    for id in work::shelved(kitchen) {
        let Some(pizza) = kitchen.pizzas.get(&id).cloned() else { continue };
        let (Some(recipe), Some(slot)) = (super::recipe_of(kitchen, &pizza), pizza.place().cloned()) else { continue };
        if off_limits::is_off_limits(kitchen, &slot) || !access::may_enter(kitchen, &slot, Side::Exit) {
            continue;
        }
        let idle = |d: &Device| {
            let gripper = unload::find_free_gripper(kitchen, d, &slot).filter(|_| d.facts.can(Action::Finish))?;
            outlook::may_fetch(kitchen, &d.id, &recipe).then_some(gripper)
        };
        let Some(gripper) = kitchen.devices.values().find_map(idle) else {
            // In a layout, another robot may reach the next pizza.
            if devices::has_layout(kitchen) {
                continue;
            }
            return;
        };
        let params = Params { ms: recipe.transfer_ms, oven: Some(slot.clone()), ..Params::default() };
        let start = work::build_start(kitchen, Job::Fetch, vec![gripper, slot], params);
        work::open_attempt(kitchen, id, start);
    }
}
