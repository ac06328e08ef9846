//! The planner's input: a purely numeric description of a kitchen. Objects in the description refer to each other by index.

use crate::{Door, Layout, Ms, RobotSet, Time};

/// The available devices, and the pizzas that are in progress or next in the queue.
#[derive(Clone, Debug, Default)]
pub struct Line {
    /// Lanes of the before-oven robots.
    pub grippers: Vec<Gripper>,
    pub slots: Vec<Slot>,
    /// For each after-oven robot, the time at which its current work ends.
    pub robots: Vec<Time>,
    pub recipes: Vec<Recipe>,
    pub orders: Vec<Order>,
    /// Pizzas that are not in an oven yet. Those in grippers come first, followed by queued pizzas in order of urgency.
    pub jobs: Vec<Job>,
    /// Pizzas in ovens.
    pub stays: Vec<Stay>,
    /// Recipe and order of each pizza on a shelf.
    pub shelved: Vec<(usize, usize)>,
    /// True if more pizzas are queued behind `jobs`.
    pub has_backlog: bool,
    /// Limit on overtaking, in milliseconds. An order may overtake a more urgent order only if their due times differ by no more than this.
    pub overtake_ms: Ms,
    pub risk: Risk,
    pub layout: Option<Layout>,
    /// The ovens that admit one arm at a time.
    pub doors: Vec<Door>,
}

/// Failure rates and the cost of failures.
#[derive(Clone, Copy, Debug, Default)]
pub struct Risk {
    /// Cost of one burnt pizza, expressed as lost output. The kitchen is willing to make this many fewer pizzas in order to avoid burning
    /// one.
    pub burn_price: i64,
    /// Mean time between failures for a single after-oven robot. None means that failures are ignored, and 0 means that the robot is
    /// certain to fail.
    pub mtbf_ms: Option<Ms>,
    /// Free shelf slots that the robots can use after a failure.
    pub shelf_slots: usize,
    /// Fraction of pizzas that must be remade, in thousandths.
    pub remake_permille: usize,
}

#[derive(Clone, Copy, Debug)]
pub struct Gripper {
    /// Time at which the gripper becomes free. The value is 0 only if the gripper can start preparing a pizza now. This field is ignored
    /// while the gripper holds a pizza.
    pub free_at: Ms,
}

/// An oven slot, or the entrance of a conveyor.
#[derive(Clone, Copy, Debug)]
pub struct Slot {
    pub oven: usize,
    /// Time at which the slot becomes free. The value is 0 only if a load can start now. If the slot holds a pizza, the planner also waits
    /// for that pizza to be unloaded.
    pub free_at: Ms,
    pub belt: Option<Belt>,
}

#[derive(Clone, Copy, Debug)]
pub struct Belt {
    pub spacing_ms: Ms,
    /// Number of pizzas that can be on the belt. At least 1.
    pub lanes: i64,
}

/// A recipe's timings on each device. None means that the device must not be used for this recipe.
#[derive(Clone, Debug)]
pub struct Recipe {
    /// Indexed by gripper.
    pub preps: Vec<Option<Prep>>,
    /// Indexed by oven.
    pub bakes: Vec<Option<Bake>>,
    /// Indexed by after-oven robot.
    pub exits: Vec<Exit>,
    /// How long a prepared pizza may wait.
    pub stale_ms: Ms,
}

#[derive(Clone, Copy, Debug)]
pub struct Prep {
    pub time: Time,
    pub load_ms: Ms,
}

/// The timing of a bake. Within a `Recipe`, the times are measured from the moment when the pizza has been loaded.
#[derive(Clone, Copy, Debug)]
pub struct Bake {
    /// Time at which the oven reports that the bake has ended.
    pub end: Time,
    /// Time at which the oven's timer will end the bake. The pizza's window (how long it may stay in the oven after baking) starts no later
    /// than this.
    pub timer: Ms,
    /// How long to wait for the oven's report after `timer`. The pizza is then unloaded even without a report.
    pub grace_ms: Ms,
    pub window_ms: Ms,
}

impl Bake {
    pub fn delay(self, ms: Ms) -> Self {
        Self { end: self.end.delay(ms), timer: self.timer + ms, ..self }
    }

    /// Returns the earliest time at which the unload can start. `end` is the time at which the oven reports that the bake has ended.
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
    /// Promised time, shifted according to priority so that higher-priority orders always sort first.
    pub due: Ms,
    /// The earlier of two times: the promised time, and the 95th-percentile ready time from the quote.
    pub target: Ms,
    /// True if the guest arrives at `target`, in which case the order should be neither early nor late.
    pub is_timed: bool,
    /// Number of pizzas.
    pub size: i64,
    /// Mean time to make one pizza in this order, excluding waiting time.
    pub work_ms: Ms,
    /// Time at which each pizza was or will be packed. Covers only pizzas that are already packed or are being handled by an after-oven
    /// robot.
    pub packed_at: Vec<Ms>,
}

/// A pizza that is not in an oven yet. At least one slot and one gripper must be able to handle its recipe.
#[derive(Clone, Copy, Debug, Default)]
pub struct Job {
    pub recipe: usize,
    pub order: usize,
    /// Gripper that holds the pizza, or None while the pizza is queued.
    pub gripper: Option<usize>,
    /// Earliest time at which the pizza's next task can start. The next task is loading if the pizza is in a gripper, and preparation
    /// otherwise. For a pizza in a gripper, the value is 0 only if loading can start now.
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
    /// Slot that holds the pizza. None if the pizza is on a belt or in an unavailable oven.
    pub slot: Option<usize>,
    pub bake: Bake,
    /// The robots that can't unload the pizza. At least one robot must be able to.
    pub barred: RobotSet,
    /// In a line with a layout, the robot that is reserved for the pizza. Another one may be needed at an oven that only it reaches.
    pub robot: Option<usize>,
}
