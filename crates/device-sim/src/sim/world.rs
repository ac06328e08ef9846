//! The simulated physical world. Tracks each pizza's location (gripper, slot or shelf) and exposure to heat. Its state
//! survives device reboots.
//!
//! A place holds at most one pizza. A move to an occupied place fails, and the pizza stays where it was.

use std::collections::BTreeMap;

use parking_lot::{Mutex, MutexGuard};

use super::record::Record;
use brigade_history::DeviceFact;
use brigade_protocol::{Id, Lane, Millis};

/// A gripper, an oven slot, or a place on a shelf.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// The device or shelf.
    pub device: Id,
    /// Lane of the device, or place on the shelf.
    pub lane: Lane,
}

impl Place {
    pub fn new(device: impl Into<Id>, lane: Lane) -> Self {
        Self { device: device.into(), lane }
    }
}

/// A physically impossible move.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImpossibleMove {
    /// The source is empty.
    NothingThere,
    /// The target is occupied.
    Blocked,
}

impl ImpossibleMove {
    /// Returns the failure code that a device reports.
    pub fn code(self) -> &'static str {
        match self {
            Self::NothingThere => "NOTHING_THERE",
            Self::Blocked => "BLOCKED",
        }
    }
}

/// A pizza and its condition.
#[derive(Clone, Debug)]
struct PizzaState {
    pizza: Id,
    is_burnt: bool,
}

/// A slot whose heat is on.
#[derive(Clone, Copy, Debug)]
struct Heat {
    burns_at: Millis,
}

#[derive(Debug, Default)]
struct Contents {
    pizzas: BTreeMap<Place, PizzaState>,
    heat: BTreeMap<Place, Heat>,
}

/// The world, shared by all simulated devices of a kitchen.
#[derive(Debug)]
pub struct World {
    contents: Mutex<Contents>,
    record: Record,
}

impl World {
    /// Creates an empty world.
    pub fn new(record: Record) -> Self {
        Self { contents: Mutex::default(), record }
    }

    pub fn record(&self) -> &Record {
        &self.record
    }

    /// Returns the pizza in this place.
    pub fn pizza_at(&self, place: &Place) -> Option<Id> {
        self.contents().pizzas.get(place).map(|found| found.pizza.clone())
    }

    /// Returns the occupied lanes of a device.
    pub fn occupied(&self, device: &Id) -> Vec<Lane> {
        let first = Place { device: device.clone(), lane: Lane::MIN };
        let contents = self.contents();
        let places = contents.pizzas.range(first..).map(|(place, _)| place);
        places.take_while(|place| place.device == *device).map(|place| place.lane).collect()
    }

    /// Replaces `places` with all occupied places. Returns false if they were already up to date.
    pub fn refresh_occupied(&self, places: &mut Vec<Place>) -> bool {
        let contents = self.contents();
        let has_changed = !contents.pizzas.keys().eq(places.iter());
        if has_changed {
            *places = contents.pizzas.keys().cloned().collect();
        }
        has_changed
    }

    /// Puts new dough into a gripper.
    pub fn make(&self, at: Place, pizza: Id) -> Result<(), ImpossibleMove> {
        let mut contents = self.contents();
        if contents.pizzas.contains_key(&at) {
            return Err(ImpossibleMove::Blocked);
        }
        contents.pizzas.insert(at, PizzaState { pizza, is_burnt: false });
        Ok(())
    }

    /// Moves a pizza from one place to another, and returns its ID.
    pub fn carry(&self, from: &Place, to: Place) -> Result<Id, ImpossibleMove> {
        let mut contents = self.contents();
        if !contents.pizzas.contains_key(from) {
            return Err(ImpossibleMove::NothingThere);
        }
        if contents.pizzas.contains_key(&to) {
            return Err(ImpossibleMove::Blocked);
        }
        let found = contents.pizzas.remove(from).ok_or(ImpossibleMove::NothingThere)?;
        let pizza = found.pizza.clone();
        contents.heat.remove(from);
        contents.pizzas.insert(to, found);
        Ok(pizza)
    }

    /// Puts a pizza into a place, for a robot whose grippers are not part of this world.
    pub fn put(&self, at: Place, pizza: Id) -> Result<(), ImpossibleMove> {
        self.make(at, pizza)
    }

    /// Removes a pizza from the kitchen, because it was packed or thrown away.
    pub fn take_away(&self, from: &Place) -> Option<Id> {
        let mut contents = self.contents();
        contents.heat.remove(from);
        contents.pizzas.remove(from).map(|found| found.pizza)
    }

    /// Switches on the heat in a slot. The pizza burns unless it is removed before `burns_at`.
    pub fn heat(&self, slot: Place, burns_at: Millis) {
        self.contents().heat.insert(slot, Heat { burns_at });
    }

    /// Switches off the heat in a slot.
    pub fn cool(&self, slot: &Place) {
        self.contents().heat.remove(slot);
    }

    /// Advances time, burning any pizza left in a hot slot for too long.
    pub fn pass_time(&self, now: Millis) {
        let mut contents = self.contents();
        let Contents { pizzas, heat } = &mut *contents;
        for (slot, _) in heat.iter().filter(|(_, heat)| now >= heat.burns_at) {
            if let Some(found) = pizzas.get_mut(slot).filter(|found| !found.is_burnt) {
                found.is_burnt = true;
                let pizza = Some(found.pizza.to_string());
                self.record.write(DeviceFact {
                    pizza,
                    slot: Some(slot.lane),
                    ..DeviceFact::new(&slot.device, "burnt")
                });
            }
        }
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock()
    }
}
