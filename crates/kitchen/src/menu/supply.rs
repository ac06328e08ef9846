//! Tells the scheduler which robots have the ingredients for a pizza.

use super::demand::amount_of;
use crate::{DeviceId, Kitchen, Pizza, PizzaId, Place};

impl Kitchen {
    /// Returns false if every available robot lacks an ingredient for the pizza. Such a pizza must not hold up the queue.
    pub(crate) fn has_ingredients(&self, id: PizzaId) -> bool {
        let Some(pizza) = self.pizzas.get(&id).filter(|pizza| !pizza.uses.is_empty()) else { return true };
        let mut robots = self.list_prep_devices().filter(|device| device.is_up()).peekable();
        robots.peek().is_none() || robots.any(|robot| self.can_supply(pizza, &robot.id))
    }

    /// Returns true if enough of each ingredient remains after the running preparations: in the robot's hopper if it has one, and
    /// otherwise in the kitchen.
    pub(crate) fn can_supply(&self, pizza: &Pizza, robot: &DeviceId) -> bool {
        pizza.uses.iter().all(|(id, amount)| {
            let hopper = self.devices.get(robot).and_then(|device| device.hoppers.get(id).copied());
            let competes =
                |other: &&Pizza| hopper.is_none() || other.place().is_some_and(|place| place.device == *robot);
            let sum_in_use =
                || self.list_preparations().filter(competes).map(|other| amount_of(&other.uses, id)).sum::<u64>();
            hopper
                .or_else(|| self.find_level(id))
                .is_none_or(|level| level >= *amount && level - amount >= sum_in_use())
        })
    }

    /// Returns the index of the first robot that has the ingredients. Robots that have not failed on this pizza come first.
    pub(crate) fn choose_prep_robot(&self, pizza: &Pizza, robots: &[Place]) -> Option<usize> {
        let is_able = |robot: &Place| self.can_supply(pizza, &robot.device);
        let preferred = robots.iter().position(|robot| !pizza.failed_on.contains(&robot.device) && is_able(robot));
        preferred.or_else(|| robots.iter().position(is_able))
    }
}
