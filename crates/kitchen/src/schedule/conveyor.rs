//! Decides when a robot may use the entry or the exit of a conveyor oven. For other ovens, these checks always succeed.
//!
//! Apart from its entry and exit, a conveyor is scheduled like any other oven, using the times from `adapt_recipe`.

use std::borrow::Cow;

use crate::device::LaneState;
use crate::{AttemptId, Conveyor, Device, Job, Kitchen, Millis, Pizza, Place, Recipe};

/// Reason why a pizza can't be put on a belt yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryWait {
    /// The belt carries an object whose position is unknown.
    Stray,
    /// Another pizza is being loaded.
    Loading,
    /// The previous pizza is still too close to the entry. The value is the remaining wait in milliseconds.
    Spacing(Millis),
}

/// Returns the recipe with its baking time and window adjusted for `belt`, if given.
pub(super) fn adapt_recipe(recipe: &Recipe, belt: Option<Conveyor>) -> Cow<'_, Recipe> {
    let Some(belt) = belt else { return Cow::Borrowed(recipe) };
    // The oven might report the start of the bake only after the robot has finished loading. By then, the pizza is already moving along the
    // belt, so shorten the unloading window by the transfer time.
    let window_ms = recipe.window_ms.min(belt.exit_ms.saturating_sub(recipe.transfer_ms));
    Cow::Owned(Recipe { bake_ms: belt.travel_ms, window_ms, ..recipe.clone() })
}

impl Kitchen {
    /// Returns the pizza's recipe, adapted to its oven.
    pub(super) fn recipe_in_oven(&self, pizza: &Pizza) -> Option<Cow<'_, Recipe>> {
        let belt = pizza.oven.as_ref().and_then(|slot| self.conveyor(&slot.device));
        Some(adapt_recipe(self.recipes.get(&pizza.recipe)?, belt))
    }

    pub(super) fn find_entry_wait(&self, oven: &Device) -> Option<EntryWait> {
        oven.facts.conveyor?;
        let is_unstarted = |id: &AttemptId| self.attempts.get(id).is_some_and(|bake| bake.started_at.is_none());
        let uses_entry = |id: &AttemptId| id.task.job == Job::Load || (id.task.job == Job::Bake && is_unstarted(id));
        if self.may_have_untracked_object(oven) {
            Some(EntryWait::Stray)
        } else if oven.lanes.values().flat_map(|lane| &lane.busy).any(uses_entry) {
            Some(EntryWait::Loading)
        } else {
            (oven.entry_free_at > self.now()).then(|| EntryWait::Spacing(oven.entry_free_at - self.now()))
        }
    }

    /// Returns true if there may be an object at an unknown position on the belt, for example after the belt has stopped.
    pub(super) fn may_have_untracked_object(&self, oven: &Device) -> bool {
        let is_stray = |lane: &LaneState| lane.content.is_some() && !self.stays_on_belt(lane, 0);
        oven.facts.conveyor.is_some() && oven.lanes.values().any(|lane| lane.blocked.is_some() || is_stray(lane))
    }

    /// Returns true if a robot that arrives in `reach_ms` can pick up the baked pizza in this slot. The pizza must be at the conveyor's
    /// exit by then, and no other robot may be using the exit.
    pub(crate) fn is_reachable(&self, slot: &Place, reach_ms: Millis) -> bool {
        let Some(oven) = self.devices.get(&slot.device).filter(|d| d.facts.conveyor.is_some()) else { return true };
        let Some(own) = self.devices.lane(slot).filter(|lane| self.stays_on_belt(lane, reach_ms)) else { return false };
        let falls_at = |lane: &LaneState| lane.ride.map_or(0, |ride| ride.falls_at);
        let is_ahead = |lane: &LaneState| lane.content.is_some() && falls_at(lane) < falls_at(own);
        let uses_exit = |id: &AttemptId| matches!(id.task.job, Job::Unload | Job::Discard);
        !oven.lanes.values().any(|lane| is_ahead(lane) || lane.busy.iter().any(uses_exit))
    }

    /// Returns true if the lane's pizza is on schedule and can't fall off the belt within `span_ms`.
    fn stays_on_belt(&self, lane: &LaneState, span_ms: Millis) -> bool {
        lane.ride.is_some_and(|ride| !ride.is_interrupted && self.now() + span_ms <= ride.falls_at)
    }

    /// Arranges for the scheduler to run again as soon as any belt has room for another pizza.
    pub(super) fn replan_after_spacing(&mut self) {
        let free_at = self.devices.values().map(|oven| oven.entry_free_at).filter(|at| *at > self.now()).min();
        if let Some(at) = free_at {
            self.replan_in(at - self.now());
        }
    }
}
