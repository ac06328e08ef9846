//! The part of the planner's input that says which devices work together. Without it, every robot reaches every oven, and no robot works
//! on both sides of the ovens.

use crate::{Job, Line, Ms};

#[derive(Clone, Debug, Default)]
pub struct Layout {
    /// Indexed by gripper.
    pub hands: Vec<Hand>,
    pub stations: Vec<Station>,
    /// Indexed by oven.
    pub decks: Vec<Deck>,
    /// For each slot, true if it is the entrance of a conveyor that has a free lane. Such a slot becomes free without a robot's help.
    pub has_free_lane: Vec<bool>,
    /// For each after-oven robot, the shelf slots through which it passes its pizzas on. None if it finishes them itself.
    pub passes: Vec<Option<Vec<usize>>>,
    pub shelf_slots: Vec<ShelfSlot>,
    /// Baked pizzas that are on a shelf, or in the gripper of a robot that will put them there.
    pub passed: Vec<Passed>,
    /// The oven program of each recipe.
    pub programs: Vec<usize>,
}

/// The work that a gripper can do.
#[derive(Clone, Debug, Default)]
pub struct Hand {
    pub prepares: bool,
    /// Ovens that the gripper can load.
    pub ovens: Vec<usize>,
    /// The lanes of stations from which the gripper can pick a pizza, as indexes of grippers.
    pub sources: Vec<usize>,
    /// Set if the gripper belongs to a shared arm: the after-oven robot that is the same device.
    pub robot: Option<usize>,
    /// Set if the gripper is a lane of a station.
    pub station: Option<usize>,
    /// On a topping line, the time at which the lane's pizza was started.
    pub entered_at: Ms,
}

/// A device that prepares pizzas, but can't load them.
#[derive(Clone, Copy, Debug)]
pub struct Station {
    /// Minimum time between two starts. If it is not 0, the station is a topping line, whose pizzas keep their order.
    pub interval_ms: Ms,
    /// Earliest times of the next start and the next pick.
    pub entry_at: Ms,
    pub exit_at: Ms,
}

#[derive(Clone, Copy, Debug)]
pub struct Deck {
    /// The after-oven robots that can't unload this oven.
    pub barred: RobotSet,
    /// Time to change the program, for which the oven must be empty. None if the oven never needs a change.
    pub changeover_ms: Option<Ms>,
    /// The selected program, and the time at which the oven can bake with it.
    pub program: Option<usize>,
    pub ready_at: Ms,
    /// The value is 0 only if the program can be changed now.
    pub empty_at: Ms,
}

#[derive(Clone, Debug)]
pub struct ShelfSlot {
    pub free_at: Ms,
    /// The after-oven robots that can fetch and finish the slot's pizza.
    pub finishers: Vec<usize>,
}

#[derive(Clone, Debug)]
pub struct Passed {
    pub recipe: usize,
    pub order: usize,
    /// The pizza is in one of these shelf slots by the time `at`.
    pub slots: Vec<usize>,
    pub at: Ms,
}

/// A set of after-oven robots, whose indexes must be below `CAPACITY`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RobotSet(u64);

impl RobotSet {
    pub const CAPACITY: usize = u64::BITS as usize;

    pub(crate) fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns those of the first `count` robots that are not in the set.
    pub fn list_others(self, count: usize) -> impl Iterator<Item = usize> {
        (0..count).filter(move |robot| self.is_empty() || self.0 >> robot & 1 == 0)
    }
}

impl FromIterator<usize> for RobotSet {
    fn from_iter<I: IntoIterator<Item = usize>>(robots: I) -> Self {
        Self(robots.into_iter().fold(0, |bits, robot| bits | 1 << robot))
    }
}

impl Line {
    /// Returns true if the devices can take the job's pizza all the way to the counter.
    pub fn has_path(&self, job: &Job) -> bool {
        let recipe = &self.recipes[job.recipe];
        let bakes = |oven: usize| recipe.bakes[oven].is_some() && self.slots.iter().any(|slot| slot.oven == oven);
        let Some(layout) = &self.layout else {
            return recipe.preps.iter().any(Option::is_some) && (0..recipe.bakes.len()).any(bakes);
        };
        let has_finisher = |slot: &usize| !layout.shelf_slots[*slot].finishers.is_empty();
        let finishes = |robot: usize| layout.passes[robot].as_ref().is_none_or(|slots| slots.iter().any(has_finisher));
        let has_exit = |oven: usize| layout.decks[oven].barred.list_others(self.robots.len()).any(finishes);
        layout.hands.iter().enumerate().any(|(carrier, hand)| {
            layout.list_sources(self, job, carrier).next().is_some()
                && hand.ovens.iter().any(|oven| bakes(*oven) && has_exit(*oven))
        })
    }

    pub(crate) fn has_shared_arm(&self) -> bool {
        self.layout.as_ref().is_some_and(|layout| layout.hands.iter().any(|hand| hand.robot.is_some()))
    }

    /// Returns true if a shared arm holds the job's pizza. The arm can unload nothing until it has loaded that pizza.
    pub(crate) fn blocks_arm(&self, job: &Job) -> bool {
        self.find_hand(job).is_some_and(|hand| hand.robot.is_some())
    }

    pub(crate) fn find_hand(&self, job: &Job) -> Option<&Hand> {
        Some(&self.layout.as_ref()?.hands[job.gripper?])
    }
}

impl Layout {
    /// Returns the grippers that can provide the job's prepared pizza to `carrier`, which may be one of them.
    pub(crate) fn list_sources(&self, line: &Line, job: &Job, carrier: usize) -> impl Iterator<Item = usize> {
        let preps = &line.recipes[job.recipe].preps;
        let provides =
            move |n: usize| job.gripper.map_or(self.hands[n].prepares && preps[n].is_some(), |holder| holder == n);
        let all = [carrier].into_iter().chain(self.hands[carrier].sources.iter().copied());
        all.filter(move |source| preps[carrier].is_some() && provides(*source))
    }
}
