//! Tells the scheduler which robots have the ingredients for a pizza.

use super::demand::amount_of;
use super::stock;
use crate::{DeviceId, Kitchen, Pizza};

/// Returns false if none of the available robots has all the ingredients for the pizza. In that case, the pizza must not block the
/// queue.
pub(crate) fn has_ingredients(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    if pizza.uses.is_empty() {
        return true;
    }
    let mut robots = stock::list_prep_devices(kitchen).filter(|device| kitchen.is_available(device)).peekable();
    robots.peek().is_none() || robots.any(|robot| can_supply(kitchen, pizza, &robot.id))
}

/// Returns true if there will still be enough ingredients for this pizza once the pizzas now being prepared have used their share. Each
/// ingredient is checked against the robot's hopper. If the robot has no hopper for an ingredient, the kitchen's stock is used instead.
pub(crate) fn can_supply(kitchen: &Kitchen, pizza: &Pizza, robot: &DeviceId) -> bool {
    pizza.uses.iter().all(|(id, amount)| {
        let hopper = kitchen.devices.get(robot).and_then(|device| device.hoppers.get(id).copied());
        let competes = |other: &&Pizza| hopper.is_none() || other.place().is_some_and(|place| place.device == *robot);
        let sum_in_use =
            || stock::list_preparations(kitchen).filter(competes).map(|other| amount_of(&other.uses, id)).sum::<u64>();
        hopper
            .or_else(|| stock::find_level(kitchen, id))
            .is_none_or(|level| level >= *amount && level - amount >= sum_in_use())
    })
}
