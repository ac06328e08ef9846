//! The planner's input: a kitchen as plain numbers. Its parts refer to each other by index.

use crate::{Ms, Time};

/// The working devices, and the pizzas that are in progress or next in the queue.
#[derive(Clone, Debug, Default)]
pub struct Line {
    /// Lanes of the before-oven robots.
    pub grippers: Vec<Gripper>,
    pub slots: Vec<Slot>,
    /// For each after-oven robot, the end of its current work.
    pub robots: Vec<Time>,
    pub recipes: Vec<Recipe>,
    pub orders: Vec<Order>,
    /// Pizzas that are not in an oven yet: those in grippers, and then the queued ones by urgency.
    pub jobs: Vec<Job>,
    /// Pizzas in ovens.
    pub stays: Vec<Stay>,
    /// Recipe and order of each pizza on a shelf.
    pub shelved: Vec<(usize, usize)>,
    /// True if more pizzas are queued behind `jobs`.
    pub has_backlog: bool,
    /// An order may overtake one that is due up to this much earlier.
    pub overtake_ms: Ms,
    pub risk: Risk,
}

/// Failure rates, and the price of their consequences.
#[derive(Clone, Copy, Debug, Default)]
pub struct Risk {
    /// Output that the kitchen gives up to avoid one burnt pizza, in pizzas.
    pub burn_price: i64,
    /// Mean time between failures of one after-oven robot. None ignores failures, and 0 treats a failure as certain.
    pub mtbf_ms: Option<Ms>,
    /// Free shelf slots that the robots can use after a failure.
    pub shelf_slots: usize,
    /// Share of the pizzas that must be remade.
    pub remake_permille: usize,
}

#[derive(Clone, Copy, Debug)]
pub struct Gripper {
    /// 0 only if a preparation can start now. Ignored while the gripper holds a job.
    pub free_at: Ms,
}

/// An oven slot, or the entry of a conveyor.
#[derive(Clone, Copy, Debug)]
pub struct Slot {
    pub oven: usize,
    /// 0 only if a load can start now. A stay in this slot postpones this time.
    pub free_at: Ms,
    pub belt: Option<Belt>,
}

#[derive(Clone, Copy, Debug)]
pub struct Belt {
    pub spacing_ms: Ms,
    /// Number of pizzas that can be on the belt. At least 1.
    pub lanes: i64,
}

/// The times of a recipe on each device. None means that the device must not be used.
#[derive(Clone, Debug)]
pub struct Recipe {
    /// By gripper.
    pub preps: Vec<Option<Prep>>,
    /// By oven.
    pub bakes: Vec<Option<Bake>>,
    /// By after-oven robot.
    pub exits: Vec<Exit>,
    /// How long a prepared pizza may wait.
    pub stale_ms: Ms,
}

#[derive(Clone, Copy, Debug)]
pub struct Prep {
    pub time: Time,
    pub load_ms: Ms,
}

/// A bake. In a recipe, its times count from the end of the load.
#[derive(Clone, Copy, Debug)]
pub struct Bake {
    /// Time at which the oven reports the end.
    pub end: Time,
    /// Instructed end. The window starts no later than this.
    pub timer: Ms,
    /// This long after `timer`, the pizza is unloaded even without a report.
    pub grace_ms: Ms,
    pub window_ms: Ms,
}

impl Bake {
    pub fn delay(self, ms: Ms) -> Self {
        Self { end: self.end.delay(ms), timer: self.timer + ms, ..self }
    }

    /// Returns the earliest start of the unload if the oven reports at `end`.
    pub(crate) fn release(&self, end: Ms) -> Ms {
        end.min(self.timer + self.grace_ms)
    }
}

/// The work of an after-oven robot on one pizza.
#[derive(Clone, Copy, Debug, Default)]
pub struct Exit {
    pub unload: Time,
    pub finish: Time,
}

#[derive(Clone, Debug, Default)]
pub struct Order {
    /// Promised time, shifted so that a higher priority is always due first.
    pub due: Ms,
    /// The earlier of the promised time and the quoted 95th percentile.
    pub target: Ms,
    /// Number of pizzas.
    pub size: i64,
    /// Mean time to make one of its pizzas without waiting.
    pub work_ms: Ms,
    /// Packing times of the pizzas that are packed or with an after-oven robot.
    pub packed_at: Vec<Ms>,
}

/// A pizza that is not in an oven yet. At least one slot and one gripper must suit its recipe.
#[derive(Clone, Copy, Debug, Default)]
pub struct Job {
    pub recipe: usize,
    pub order: usize,
    /// None while the pizza is queued.
    pub gripper: Option<usize>,
    /// For a pizza in a gripper, the earliest load, which is 0 only if it can start now. Otherwise, the earliest preparation.
    pub ready_at: Ms,
    pub stale_at: Option<Ms>,
    /// Number of less urgent pizzas that were started before this one.
    pub overtaken: i64,
}

/// A pizza in an oven.
#[derive(Clone, Copy, Debug)]
pub struct Stay {
    pub recipe: usize,
    pub order: usize,
    /// None on a belt, and in an oven that is unavailable.
    pub slot: Option<usize>,
    pub bake: Bake,
}
