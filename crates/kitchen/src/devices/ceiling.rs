//! Enforces two limits on bake time: each oven's declared maximum, and a kitchen-wide ceiling. The ceiling can be changed only in the
//! nodes' configuration files.
//!
//! The node that takes charge writes the ceiling into the replicated state, so that all replicas make the same decisions. Both limits were
//! introduced in rules version 3.

use crate::device::Device;
use crate::ids::Millis;
use crate::recipe::Recipe;
use crate::refusal::Refusal;
use crate::{Action, Kitchen, Standing};

/// Default ceiling: half an hour, in milliseconds.
pub const BAKE_MS_MAX: Millis = 1_800_000;

impl Device {
    /// Returns the oven's declared maximum bake time, or None if it declares none or the device is not an oven.
    fn longest_bake_ms(&self) -> Option<Millis> {
        let bake = self.facts.actions.iter().find(|fact| fact.action == Action::Bake)?;
        Some(bake.max_ms).filter(|ms| *ms > 0)
    }
}

/// Returns true if the oven may bake this recipe.
pub(crate) fn may_bake(kitchen: &Kitchen, oven: &Device, recipe: &Recipe) -> bool {
    let belt = oven.facts.conveyor;
    let bake_ms = belt.map_or(recipe.bake_ms, |belt| belt.travel_ms);
    let fits_oven = oven.longest_bake_ms().is_none_or(|limit| bake_ms <= limit)
        && belt.is_none_or(|belt| belt.suits(recipe.bake_ms, recipe.transfer_ms));
    !kitchen.has_safe_food_rules() || (fits_oven && above_ceiling(kitchen, recipe).is_none())
}

/// Returns the name and value of the first recipe field that exceeds the bake time ceiling. The ceiling also applies to `window_ms`,
/// because the oven stays hot while a baked pizza waits to be unloaded.
fn above_ceiling(kitchen: &Kitchen, recipe: &Recipe) -> Option<(&'static str, Millis)> {
    let ceiling = kitchen.settings.bake_ms_max()?;
    [("bake_ms", recipe.bake_ms), ("window_ms", recipe.window_ms)].into_iter().find(|(_, ms)| *ms > ceiling)
}

/// Rejects a recipe if it exceeds the kitchen-wide ceiling on bake time, or if no oven supports such a long bake. Until the first oven
/// has announced itself, only the ceiling applies.
pub(crate) fn check_bake(kitchen: &Kitchen, recipe: &Recipe) -> Result<(), Refusal> {
    if !kitchen.has_safe_food_rules() {
        return Ok(());
    }
    let (id, bake_ms) = (&recipe.id, recipe.bake_ms);
    if let Some(((field, ms), ceiling)) = above_ceiling(kitchen, recipe).zip(kitchen.settings.bake_ms_max()) {
        let what = format!(
            "{field} of recipe {id} is {ms}: the ceiling of this kitchen is {ceiling} ms (bake_ms_max in each node's configuration file)"
        );
        return Err(Refusal::Invalid { what });
    }
    let belongs = |d: &&Device| d.standing != Standing::Retired && d.facts.can(Action::Bake);
    let mut ovens = kitchen.devices.values().filter(belongs).peekable();
    if ovens.peek().is_none() || ovens.any(|oven| may_bake(kitchen, oven, recipe)) {
        return Ok(());
    }
    let mut belts = kitchen.devices.values().filter(belongs).filter_map(|d| Some((&d.id, d.facts.conveyor?)));
    if let Some((oven, belt)) = belts.find(|(_, belt)| !belt.suits(bake_ms, recipe.transfer_ms)) {
        let (travel_ms, transfer_ms_max) = (belt.travel_ms, belt.exit_ms / 3);
        let what = format!(
            "no oven can bake recipe {id}: conveyor {oven} needs bake_ms within 5% of {travel_ms}, and transfer_ms of at most {transfer_ms_max}"
        );
        return Err(Refusal::Invalid { what });
    }
    let longest = kitchen.devices.values().filter(belongs).filter_map(Device::longest_bake_ms).max().unwrap_or(0);
    let what = format!("bake_ms of recipe {id} is {bake_ms}: the ovens declare at most {longest} ms (max_ms of bake)");
    Err(Refusal::Invalid { what })
}
