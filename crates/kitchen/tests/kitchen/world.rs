//! The physical world: where each pizza is, which attempts were started, and which pizzas were packed. It has no access to the kitchen.
//!
//! The model devices update this state. Tests read `violations`, which must stay empty.

use std::collections::BTreeMap;

use brigade_kitchen::{AttemptId, DeviceId, Lane, PizzaId, Place};

#[derive(Default)]
pub struct World {
    /// Pizzas by lane.
    pub lanes: BTreeMap<Place, PizzaId>,
    /// Packed pizzas on the counter.
    pub counter: Vec<PizzaId>,
    /// All pizzas that have ever been packed.
    pub packed: Vec<PizzaId>,
    /// The pizzas that have had heat for their whole bake.
    pub baked: Vec<PizzaId>,
    /// The pizzas that were in an oven while it had no heat.
    pub chilled: Vec<PizzaId>,
    /// Maps each started attempt to its device.
    pub started: BTreeMap<AttemptId, DeviceId>,
    /// Safety violations observed so far.
    pub violations: Vec<String>,
}

pub fn place(device: &DeviceId, lane: Lane) -> Place {
    Place { device: device.clone(), lane }
}

impl World {
    /// Records that a device has started an attempt. Each attempt may start only once.
    pub fn start(&mut self, attempt: AttemptId, device: &DeviceId) {
        if let Some(before) = self.started.insert(attempt, device.clone()) {
            self.violations.push(format!("{attempt} was started on {before} and again on {device}"));
        }
    }

    /// Puts a pizza onto a lane, which must be empty. The pizza must not be anywhere else.
    pub fn put(&mut self, place: Place, pizza: PizzaId) {
        if let Some((other, _)) = self.lanes.iter().find(|(_, p)| **p == pizza) {
            self.violations.push(format!("{pizza} was put onto {place}, but it is also on {other}"));
        }
        if let Some(other) = self.lanes.insert(place.clone(), pizza) {
            self.violations.push(format!("{pizza} was put onto {place}, which already holds {other}"));
        }
    }

    /// Removes the pizza from a lane, and returns it.
    pub fn take(&mut self, place: &Place) -> Option<PizzaId> {
        self.lanes.remove(place)
    }

    /// Moves a pizza. Returns false if it is not at `from`.
    pub fn carry(&mut self, pizza: PizzaId, from: &Place, to: Place) -> bool {
        if self.lanes.get(from) != Some(&pizza) {
            return false;
        }
        self.lanes.remove(from);
        self.put(to, pizza);
        true
    }

    /// Packs a pizza. Each pizza may be packed only once.
    pub fn pack(&mut self, pizza: PizzaId) {
        if self.packed.contains(&pizza) {
            self.violations.push(format!("{pizza} was packed twice"));
        }
        self.packed.push(pizza);
        self.counter.push(pizza);
    }
}
