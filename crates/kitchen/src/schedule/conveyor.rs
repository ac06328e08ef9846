//! Decides when a robot may use the entry or the exit of a conveyor oven. For other ovens, these checks always succeed.
//!
//! Apart from its entry and exit, a conveyor is scheduled like any other oven, using the times from `adapt_recipe`.

use std::borrow::Cow;

use crate::devices::device::LaneState;
use crate::work::Purpose;
use crate::{AttemptId, Conveyor, Device, Job, Kitchen, Lane, Millis, Pizza, Place, Recipe};

/// Reason why a pizza can't be put on a belt yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryWait {
    /// The belt carries an object whose position is unknown.
    Stray,
    /// Another pizza is being loaded.
    Loading,
    /// The previous pizza is still too close to the entry. The value is the remaining wait in milliseconds.
    Spacing(Millis),
}

/// Returns the recipe with its baking time and window adjusted for `belt`, if given.
pub(crate) fn adapt_recipe(recipe: &Recipe, belt: Option<Conveyor>) -> Cow<'_, Recipe> {
    let Some(belt) = belt else { return Cow::Borrowed(recipe) };
    // The oven might report the start of the bake only after the robot has finished loading. By then, the pizza is already moving along the
    // belt, so shorten the unloading window by the transfer time.
    let window_ms = recipe.window_ms.min(belt.exit_ms.saturating_sub(recipe.transfer_ms));
    Cow::Owned(Recipe { bake_ms: belt.travel_ms, window_ms, ..recipe.clone() })
}

/// Returns the pizza's recipe, adapted to its oven.
pub(crate) fn recipe_in_oven<'a>(kitchen: &'a Kitchen, pizza: &Pizza) -> Option<Cow<'a, Recipe>> {
    let belt = pizza.oven.as_ref().and_then(|slot| kitchen.devices.conveyor(&slot.device));
    Some(adapt_recipe(kitchen.recipes.for_pizza(pizza)?, belt))
}

/// Returns None if any row can take a pizza. Otherwise, returns the reason for the row that will be free first.
pub(crate) fn find_entry_wait(kitchen: &Kitchen, oven: &Device) -> Option<EntryWait> {
    let waits = (0..oven.facts.layout.count_rows()).map(|row| find_row_wait(kitchen, oven, row));
    waits.min_by_key(|wait| wait.map(|wait| if let EntryWait::Spacing(ms) = wait { ms } else { Millis::MAX }))?
}

fn list_row(oven: &Device, row: u8) -> impl Iterator<Item = (&Lane, &LaneState)> {
    oven.lanes.iter().filter(move |(lane, _)| oven.facts.layout.find_row(**lane) == row)
}

pub(crate) fn find_row_wait(kitchen: &Kitchen, oven: &Device, row: u8) -> Option<EntryWait> {
    oven.facts.conveyor?;
    let free_at = if row == 0 { oven.entry_free_at } else { oven.rows_free_at.get(&row).copied().unwrap_or(0) };
    let is_unstarted = |id: &AttemptId| kitchen.attempts.get(id).is_some_and(|bake| bake.started_at.is_none());
    let uses_entry = |id: &AttemptId| id.task.job == Job::Load || (id.task.job == Job::Bake && is_unstarted(id));
    if may_have_untracked_object(kitchen, oven) {
        Some(EntryWait::Stray)
    } else if list_row(oven, row).flat_map(|(_, lane)| &lane.busy).any(uses_entry) {
        Some(EntryWait::Loading)
    } else {
        (free_at > kitchen.now()).then(|| EntryWait::Spacing(free_at - kitchen.now()))
    }
}

/// Returns true if there may be an object at an unknown position on the belt, for example after the belt has stopped.
pub(crate) fn may_have_untracked_object(kitchen: &Kitchen, oven: &Device) -> bool {
    let is_stray = |n: Lane, lane: &LaneState| is_occupied(kitchen, oven, n) && !stays_on_belt(kitchen, lane, 0);
    oven.facts.conveyor.is_some() && oven.lanes.iter().any(|(n, lane)| lane.blocked.is_some() || is_stray(*n, lane))
}

/// Returns false for a lane that a robot has just emptied, even if the sensor does not show that yet.
fn is_occupied(kitchen: &Kitchen, oven: &Device, lane: Lane) -> bool {
    let (state, slot) = (&oven.lanes[&lane], || Place { device: oven.id.clone(), lane });
    state.content.is_some() && (state.ride.is_some() || !crate::devices::is_unsettled(kitchen, &slot()))
}

/// Returns true if a robot that arrives in `reach_ms` can pick up the baked pizza in this slot. The pizza must be at the conveyor's
/// exit by then, and no other robot may be using the exit.
pub(crate) fn is_reachable(kitchen: &Kitchen, slot: &Place, reach_ms: Millis) -> bool {
    let Some(oven) = kitchen.devices.get(&slot.device).filter(|d| d.facts.conveyor.is_some()) else { return true };
    let Some(own) = kitchen.devices.lane(slot).filter(|lane| stays_on_belt(kitchen, lane, reach_ms)) else {
        return false;
    };
    let falls_at = |lane: &LaneState| lane.ride.map_or(0, |ride| ride.falls_at);
    let is_ahead = |n: Lane, lane: &LaneState| is_occupied(kitchen, oven, n) && falls_at(lane) < falls_at(own);
    let uses_exit = |id: &AttemptId| Purpose::of(id.task).empties_slot();
    !list_row(oven, oven.facts.layout.find_row(slot.lane))
        .any(|(n, lane)| is_ahead(*n, lane) || lane.busy.iter().any(uses_exit))
}

/// Returns true if the lane's pizza is on schedule and can't fall off the belt within `span_ms`.
fn stays_on_belt(kitchen: &Kitchen, lane: &LaneState, span_ms: Millis) -> bool {
    lane.ride.is_some_and(|ride| !ride.is_interrupted && kitchen.now() + span_ms <= ride.falls_at)
}

/// Arranges for the scheduler to run again as soon as any belt has room for another pizza, or a changeover ends.
pub(crate) fn replan_after_spacing(kitchen: &mut Kitchen) {
    let timers = kitchen.devices.values().flat_map(|device| {
        let changeover = device.program.as_ref().map(|program| program.ready_at);
        device.rows_free_at.values().copied().chain([device.entry_free_at]).chain(changeover)
    });
    let free_at = timers.filter(|at| *at > kitchen.now()).min();
    if let Some(at) = free_at {
        super::replan_in(kitchen, at - kitchen.now());
    }
}
