//! Manages exits. An exit reserves an after-oven robot to unload a pizza. The reservation is made before the pizza goes into the oven.

use super::robot::Robot;
use super::{conveyor, reservations};
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::orders::pizza::{Exit, Pizza, PizzaState};
use crate::{Action, Device, Kitchen, devices};

/// Reassigns exits whose robot is no longer available. If no replacement is found, a pizza that has not been loaded yet stays out of
/// the oven. A pizza that is already in the oven is taken out by the next free robot.
pub(crate) fn renew_exits(kitchen: &mut Kitchen) {
    for id in &kitchen.pizzas.ids_in(&[PizzaState::Loading, PizzaState::Baking, PizzaState::Baked]) {
        let Some(pizza) = kitchen.pizzas.get(id) else { continue };
        let kept = pizza
            .exit
            .as_ref()
            .and_then(|e| kitchen.devices.get(&e.device))
            .is_some_and(|d| may_take_exits(kitchen, d) && reaches_oven(d, pizza));
        if kept {
            continue;
        }
        let exit = find_replacement_exit(kitchen, pizza);
        if pizza.exit.is_some() || exit.is_some() {
            kitchen.pizzas.set_exit(*id, exit);
        }
    }
}

/// Finds a new exit for a pizza whose reserved robot is no longer available. If the pizza is not in the oven yet, the unload must be
/// scheduled to begin in the first half of the unloading window.
fn find_replacement_exit(kitchen: &Kitchen, pizza: &Pizza) -> Option<Exit> {
    let recipe = &conveyor::recipe_in_oven(kitchen, pizza)?;
    let bake_end = pizza.bake_end.unwrap_or(kitchen.now());
    let mut robots = reservations::plan_robots(kitchen);
    robots.retain(|robot| kitchen.devices.get(robot.id).is_some_and(|device| reaches_oven(device, pizza)));
    let offer = |(n, robot): (usize, &Robot<'_>)| {
        let span = robot.exit_ms(recipe);
        let from = robot.gap(bake_end.max(kitchen.now()), 0, span);
        (from, n, from + span)
    };
    let (from, robot, until) = robots.iter().enumerate().map(offer).min()?;
    let may_wait = pizza.state != PizzaState::Loading || from <= bake_end + recipe.window_ms / 2;
    may_wait.then(|| Exit { device: robots[robot].id.clone(), from, until })
}

/// Transfers the exit reservation to the robot that is actually unloading the pizza, which may differ from the robot originally
/// reserved.
pub(super) fn take_exit(kitchen: &mut Kitchen, id: PizzaId, device: &DeviceId, from: Millis) {
    let Some(recipe) = kitchen.pizzas.get(&id).and_then(|pizza| kitchen.recipes.for_pizza(pizza)) else { return };
    let finish_ms = kitchen.learned.pace(device, Action::Finish, &recipe.id).mean_ms(recipe.finish_ms);
    let until = from + devices::expected_ms(kitchen, device, Action::Unload, recipe.transfer_ms) + finish_ms;
    kitchen.pizzas.set_exit(id, Some(Exit { device: device.clone(), from, until }));
}

/// Returns true if the robot can be relied on to unload and finish pizzas. A robot that keeps refusing tasks does not qualify, because
/// a pizza that depends on it could burn in the oven.
pub(crate) fn may_take_exits(kitchen: &Kitchen, device: &Device) -> bool {
    device.facts.can(Action::Unload)
        && kitchen.is_available(device)
        && !device.keeps_refusing()
        && device.cleaning_phase() == devices::cleaning::Phase::InUse
        && can_release(kitchen, device)
        && !kitchen.holds.covers_zone(&device.facts.zone)
}

/// Returns true if the robot can unload a pizza that is already in an oven, even if no new pizza may depend on it.
pub(crate) fn can_unload(kitchen: &Kitchen, robot: &Device) -> bool {
    robot.facts.can(Action::Unload)
        && can_release(kitchen, robot)
        && (devices::can_take_pizza(kitchen, robot) || super::shared_arm::can_be_freed(kitchen, robot))
}

/// Returns true unless every robot that may take exits is doubtful.
pub(super) fn has_trusted_robot(kitchen: &Kitchen) -> bool {
    kitchen.devices.values().any(|robot| may_take_exits(kitchen, robot) && !devices::is_doubtful(kitchen, robot, None))
}

pub(super) fn is_exit_doubtful(kitchen: &Kitchen, exit: &Exit, loading: Option<PizzaId>) -> bool {
    kitchen.devices.get(&exit.device).is_some_and(|robot| devices::is_doubtful(kitchen, robot, loading))
}

/// Returns true if the robot can get a baked pizza out of its gripper: by finishing it, or by passing it on through a shelf.
pub(super) fn can_release(kitchen: &Kitchen, robot: &Device) -> bool {
    let passes = || kitchen.settings().shelves.keys().any(|shelf| robot.facts.passes_to(shelf));
    robot.facts.can(Action::Finish) || passes()
}

fn reaches_oven(robot: &Device, pizza: &Pizza) -> bool {
    pizza.oven.as_ref().is_none_or(|slot| robot.facts.layout.reaches(&slot.device))
}
