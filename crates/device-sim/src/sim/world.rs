//! The simulated physical world. Tracks each pizza's location (gripper, slot or shelf) and exposure to heat. Its state
//! survives device reboots.
//!
//! A place holds at most one pizza. A move to an occupied place fails, and the pizza stays where it was.

use std::collections::BTreeMap;

use parking_lot::{Mutex, MutexGuard};

use super::arms::Arms;
use super::belt::Belt;
use super::record::Record;
use brigade_history::DeviceFact;
use brigade_protocol::{Conveyor, Facts, Id, Lane, Layout, Millis};

/// A gripper, an oven slot, or a place on a shelf.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// The device or shelf.
    pub device: Id,
    /// Lane of the device, or slot on the shelf.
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

/// An oven slot that is being heated.
#[derive(Clone, Copy, Debug)]
struct Heat {
    burns_at: Millis,
}

#[derive(Debug, Default)]
struct Contents {
    pizzas: BTreeMap<Place, PizzaState>,
    heat: BTreeMap<Place, Heat>,
    belts: BTreeMap<Id, Belt>,
    /// The occupied lanes of each topping line, starting at its end.
    lines: BTreeMap<Id, Vec<Lane>>,
}

impl Contents {
    /// Returns the place from which a robot actually takes a pizza when the robot is sent to `named`. On a belt, the robot always takes
    /// the pizza at the exit, so the result is that pizza's lane, or None if the exit is empty.
    fn reach(&self, named: &Place) -> Option<Place> {
        let lane = match self.lines.get(&named.device) {
            Some(line) => *line.first()?,
            None => self.belts.get(&named.device).map_or(Some(named.lane), |belt| belt.find_at_exit(named.lane))?,
        };
        Some(Place::new(named.device.clone(), lane))
    }

    fn insert(&mut self, at: Place, pizza: PizzaState) -> Result<(), ImpossibleMove> {
        if self.pizzas.contains_key(&at) || self.belts.get_mut(&at.device).is_some_and(|belt| !belt.enter(at.lane)) {
            return Err(ImpossibleMove::Blocked);
        }
        if let Some(line) = self.lines.get_mut(&at.device) {
            line.push(at.lane);
        }
        self.pizzas.insert(at, pizza);
        Ok(())
    }

    fn remove(&mut self, from: &Place) -> Option<Id> {
        self.heat.remove(from);
        if let Some(line) = self.lines.get_mut(&from.device) {
            line.retain(|lane| *lane != from.lane);
        }
        if let Some(belt) = self.belts.get_mut(&from.device) {
            belt.remove(from.lane);
        }
        self.pizzas.remove(from).map(|found| found.pizza)
    }
}

/// The world, shared by all simulated devices of a kitchen.
#[derive(Debug)]
pub struct World {
    contents: Mutex<Contents>,
    pub(super) arms: Mutex<Arms>,
    /// The IDs of the messages from foreign robots so far.
    pub(super) foreign_ids: Mutex<std::collections::HashSet<u64>>,
    record: Record,
}

impl World {
    /// Creates an empty world.
    pub fn new(record: Record) -> Self {
        Self { contents: Mutex::default(), arms: Mutex::default(), foreign_ids: Mutex::default(), record }
    }

    pub fn record(&self) -> &Record {
        &self.record
    }

    /// Returns the pizza at this location, if any.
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

    /// Overwrites `places` with the places that are currently occupied. Returns false if the list was already up to date.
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
        self.contents().insert(at, PizzaState { pizza, is_burnt: false })
    }

    /// Moves a pizza from one place to another, and returns its ID.
    pub fn carry(&self, from: &Place, to: Place) -> Result<Id, ImpossibleMove> {
        let mut contents = self.contents();
        let from = contents.reach(from).ok_or(ImpossibleMove::NothingThere)?;
        let found = contents.pizzas.get(&from).cloned().ok_or(ImpossibleMove::NothingThere)?;
        contents.insert(to, found)?;
        contents.remove(&from).ok_or(ImpossibleMove::NothingThere)
    }

    /// Adds a pizza at the given location. Used for robots whose grippers are not simulated in this world.
    pub fn put(&self, at: Place, pizza: Id) -> Result<(), ImpossibleMove> {
        self.make(at, pizza)
    }

    /// Removes a pizza from the kitchen, because it was packed or thrown away.
    pub fn take_away(&self, from: &Place) -> Option<Id> {
        self.contents().remove(from)
    }

    /// Like `take_away`, but limited to a robot's reach: on a conveyor, only the pizza at the exit can be removed.
    pub(crate) fn take_within_reach(&self, from: &Place) -> Option<Id> {
        let mut contents = self.contents();
        let from = contents.reach(from)?;
        contents.remove(&from)
    }

    /// Installs a belt in an oven, unless it already has one.
    pub fn install_belt(&self, oven: Id, conveyor: Conveyor) {
        self.contents().belts.entry(oven).or_insert_with(|| Belt::new(conveyor, Layout::default()));
    }

    /// Installs the belt of a conveyor oven or a topping line, unless the device already has it.
    pub(super) fn install(&self, device: &Id, facts: &Facts) {
        self.arms.lock().install(device, facts);
        if let Some(conveyor) = facts.conveyor {
            self.contents().belts.entry(device.clone()).or_insert_with(|| Belt::new(conveyor, facts.layout.clone()));
        }
        if facts.layout.interval_ms > 0 {
            self.contents().lines.entry(device.clone()).or_default();
        }
    }

    /// Returns the time that a robot needs at least to get a pizza onto this oven's belt.
    pub(super) fn find_approach_ms(&self, oven: &Id) -> Millis {
        self.contents().belts.get(oven).map_or(0, |belt| belt.layout.overlap_ms)
    }

    pub fn has_belt(&self, oven: &Id) -> bool {
        let contents = self.contents();
        contents.belts.contains_key(oven) || contents.lines.contains_key(oven)
    }

    /// Starts or stops the belt of an oven, if it has one.
    pub fn drive_belt(&self, oven: &Id, is_running: bool) {
        if let Some(belt) = self.contents().belts.get_mut(oven) {
            belt.is_running = is_running;
        }
    }

    /// Returns the remaining travel time of the pizza in this slot of a conveyor.
    pub(crate) fn distance_to_exit(&self, slot: &Place) -> Option<Millis> {
        self.contents().belts.get(&slot.device)?.distance_to_exit(slot.lane)
    }

    /// Switches on the heat in a slot. The pizza burns unless it is removed before `burns_at`.
    pub fn heat(&self, slot: Place, burns_at: Millis) {
        self.contents().heat.insert(slot, Heat { burns_at });
    }

    /// Switches off the heat in a slot.
    pub fn switch_off_heat(&self, slot: &Place) {
        self.contents().heat.remove(slot);
    }

    /// Advances time: moves the belts, and burns any pizza left in a hot slot for too long.
    pub fn pass_time(&self, now: Millis) {
        let mut contents = self.contents();
        let Contents { pizzas, heat, belts, .. } = &mut *contents;
        let mut burning: Vec<Place> =
            heat.iter().filter(|(_, heat)| now >= heat.burns_at).map(|(slot, _)| slot.clone()).collect();
        for (oven, belt) in belts {
            let slot = |lane| Place::new(oven.clone(), lane);
            for (slot, fallen) in belt.advance(now).into_iter().filter_map(|lane| pizzas.remove_entry(&slot(lane))) {
                self.record_pizza_loss(&slot, &fallen.pizza, "dropped");
            }
            burning.extend(belt.find_burnt().map(slot));
        }
        for slot in burning {
            if let Some(found) = pizzas.get_mut(&slot).filter(|found| !found.is_burnt) {
                found.is_burnt = true;
                self.record_pizza_loss(&slot, &found.pizza, "burnt");
            }
        }
    }

    fn record_pizza_loss(&self, slot: &Place, pizza: &Id, event: &str) {
        let fact = DeviceFact::new(&slot.device, event);
        self.record.write(DeviceFact { pizza: Some(pizza.to_string()), slot: Some(slot.lane), ..fact });
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock()
    }
}
