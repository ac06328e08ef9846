//! A short-term plan that tracks when each oven slot becomes free and when each after-oven robot is busy. The plan is rebuilt from the
//! kitchen's state for every decision.

use crate::learned::Learned;
use crate::pizza::Exit;
use crate::schedule::conveyor::adapt_recipe;
use crate::schedule::robot::{Pacing, Robot, Span, margin};
use crate::{Conveyor, Millis, Recipe};

/// An oven slot, or the entrance of a conveyor.
#[derive(Clone)]
pub(super) struct Slot<'k> {
    pub bake: Option<&'k Learned>,
    pub pace: Pacing,
    /// Earliest time at which a pizza can be loaded.
    pub free_at: Millis,
    pub belt: Option<Conveyor>,
    /// Number of oven lanes that this slot feeds. It is 1 for an ordinary slot, but a conveyor's entrance can feed several lanes.
    pub lanes: u64,
}

impl Slot<'_> {
    /// Returns false if this is a conveyor that can't bake the recipe.
    pub fn suits(&self, recipe: &Recipe) -> bool {
        self.belt.is_none_or(|belt| belt.suits(recipe.bake_ms, recipe.transfer_ms))
    }
}

/// Projected availability of after-oven robots and oven slots.
#[derive(Clone)]
pub(super) struct Plan<'k> {
    pub now: Millis,
    pub robots: Vec<Robot<'k>>,
    pub slots: Vec<Slot<'k>>,
}

/// The planned times at which a pizza is loaded, baked and unloaded, and the robot that unloads it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Passage {
    /// Robot that takes the pizza out, as an index into `Plan::robots`.
    pub robot: usize,
    /// Start of the load.
    pub load_at: Millis,
    /// End of the bake.
    pub bake_end: Millis,
    /// Start of the unload.
    pub out_at: Millis,
    /// Time at which the robot is free again.
    pub done_at: Millis,
    /// Period during which the robot is busy, including safety margins.
    pub taken: Span,
    /// Wasted robot time: the total length of any gaps directly before and after `taken` that are too short to use.
    pub unusable_gaps_ms: Millis,
    /// Slot idle time before the load.
    pub idle_ms: Millis,
    pub held_ms: Millis,
}

impl Passage {
    /// Returns the `Exit` (the reservation of the unloading robot) for this pizza.
    pub fn exit(&self, plan: &Plan<'_>) -> Exit {
        Exit { device: plan.robots[self.robot].id.clone(), from: self.out_at, until: self.done_at }
    }
}

/// A pizza to schedule.
#[derive(Clone, Copy)]
pub(super) struct PassageRequest<'r> {
    pub recipe: &'r Recipe,
    /// Earliest time at which the pizza can be loaded.
    pub ready_at: Millis,
    /// Expected duration of the load.
    pub load_ms: Millis,
}

/// Returns the longest time that a baked pizza may be scheduled to wait in the oven: a quarter of its window. The remaining three quarters
/// are reserved for unexpected delays.
pub(super) fn planned_wait(recipe: &Recipe) -> Millis {
    recipe.window_ms / 4
}

impl<'k> Plan<'k> {
    /// Returns the suitable slot that becomes free first.
    pub fn next_slot(&self, is_suitable: impl Fn(&Slot<'_>) -> bool) -> Option<usize> {
        (0..self.slots.len()).filter(|n| is_suitable(&self.slots[*n])).min_by_key(|n| self.slots[*n].free_at)
    }

    /// Plans the loading, baking and unloading of a pizza, using this slot at the earliest possible time. Returns None if there are no
    /// robots.
    pub fn passage(&self, request: PassageRequest<'_>, slot: usize, shortest_exit: Millis) -> Option<Passage> {
        let slot = &self.slots[slot];
        let request = PassageRequest { recipe: &adapt_recipe(request.recipe, slot.belt), ..request };
        let bake = slot.pace.learned(slot.bake, &request.recipe.id);
        let (bake_ms, early) = (bake.mean_ms(request.recipe.bake_ms), margin(bake.spread_ms(request.recipe.bake_ms)));
        let wanted_at = request.ready_at.max(slot.free_at);
        let baked_at = wanted_at + request.load_ms + bake_ms;
        let offer = |(n, robot): (usize, &Robot<'_>)| {
            let (span, spread) = robot.exit(request.recipe);
            let late = early + spread;
            let out_at = robot.gap(baked_at, early, span + late);
            let taken = (out_at - early.min(out_at), out_at + span + late);
            (out_at, robot.unusable_gaps_ms(self.now, taken, shortest_exit), n, out_at + span, taken)
        };
        let (out_at, unusable_gaps_ms, robot, done_at, taken) = self.robots.iter().enumerate().map(offer).min()?;
        // Delay the load if the pizza would otherwise wait in the oven for too long. On a conveyor, the maximum wait may be shorter than
        // the recipe allows, because loading and unloading use up part of the available time.
        let transfers_ms = request.load_ms + self.robots[robot].unload_ms(request.recipe);
        let spare_ms = slot.belt.map_or(Millis::MAX, |belt| belt.exit_ms.saturating_sub(transfers_ms));
        let later = (out_at - baked_at).saturating_sub(planned_wait(request.recipe).min(spare_ms / 2));
        let load_at = wanted_at + later;
        let idle_ms = wanted_at - slot.free_at;
        Some(Passage {
            robot,
            load_at,
            bake_end: baked_at + later,
            out_at,
            done_at,
            taken,
            unusable_gaps_ms,
            idle_ms,
            held_ms: later,
        })
    }

    /// Reserves the robot and the slot for a passage.
    pub fn book(&mut self, slot: usize, recipe: &Recipe, passage: &Passage) {
        let robot = &mut self.robots[passage.robot];
        robot.reserve(passage.taken);
        let (slot, left_at) = (&mut self.slots[slot], passage.out_at + robot.unload_ms(recipe));
        slot.free_at = match slot.belt {
            None => left_at,
            Some(belt) => {
                let lane_interval_ms = (left_at - passage.load_at) / slot.lanes;
                passage.load_at + lane_interval_ms.max(recipe.transfer_ms + belt.spacing_ms)
            }
        };
    }
}

impl Robot<'_> {
    /// Sums the unusable gaps on either side of a new span. A gap is unusable if it is shorter than `shortest`.
    fn unusable_gaps_ms(&self, now: Millis, (from, until): Span, shortest: Millis) -> Millis {
        let before = self.spans.iter().map(|s| s.1).filter(|end| *end <= from).max().unwrap_or(now).max(now);
        let after = self.spans.iter().map(|s| s.0).filter(|start| *start >= until).min();
        let scrap = |ms: Millis| if ms < shortest { ms } else { 0 };
        scrap(from.saturating_sub(before)) + after.map_or(0, |start| scrap(start - until))
    }
}
