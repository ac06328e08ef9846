//! Enforces two limits on bake time: each oven's declared maximum, and a kitchen-wide ceiling. The ceiling can be changed only in the
//! nodes' configuration files.
//!
//! The node that takes charge writes the ceiling into the replicated state, so that all replicas make the same decisions.

use serde::{Deserialize, Serialize};

use crate::devices::device::Device;
use crate::devices::paths::Gap;
use crate::ids::{DeviceId, Millis, RecipeId};
use crate::message::{Denial, Violation};
use crate::recipe::Recipe;
use crate::{Action, Conveyor, Kitchen, Standing};

/// Default ceiling: half an hour, in milliseconds.
pub const BAKE_MS_MAX: Millis = 1_800_000;

impl Device {
    /// Returns true if the oven has the recipe's program, and can bake for the recipe's time.
    pub fn suits(&self, recipe: &Recipe) -> bool {
        let belt = self.facts.conveyor;
        let bake_ms = belt.map_or(recipe.bake_ms, |belt| belt.travel_ms);
        self.longest_bake_ms().is_none_or(|limit| bake_ms <= limit)
            && belt.is_none_or(|belt| belt.suits(recipe.bake_ms, recipe.transfer_ms))
            && self.facts.layout.has_program(&recipe.oven_program)
    }

    /// Returns the oven's declared maximum bake time, or None if it declares none or the device is not an oven.
    fn longest_bake_ms(&self) -> Option<Millis> {
        let bake = self.facts.actions.iter().find(|fact| fact.action == Action::Bake)?;
        Some(bake.max_ms).filter(|ms| *ms > 0)
    }
}

/// The reason why no oven can bake a recipe.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Misfit {
    /// A field of the recipe exceeds the kitchen-wide ceiling.
    Ceiling { field: String, ms: Millis, ceiling_ms: Millis },
    /// The belt's times don't match the recipe.
    Conveyor { oven: DeviceId, belt: Conveyor },
    /// The bake is longer than any oven allows.
    TooLong { bake_ms: Millis, longest_ms: Millis },
    /// Ovens are hot, but none is within the recipe's range. This delays orders, but never refuses them.
    Temperature { min_c: i32, max_c: i32 },
    /// No oven lists the recipe's program.
    Program { program: String },
    /// No suitable oven is on a complete path.
    NoPath(Gap),
}

impl Misfit {
    /// Returns the reason as a sentence.
    pub fn describe(&self, id: &RecipeId) -> String {
        match self {
            Self::Ceiling { field, ms, ceiling_ms } => format!(
                "{field} of recipe {id} is {ms}: the ceiling of this kitchen is {ceiling_ms} ms (bake_ms_max in `brigade ctl config`)"
            ),
            Self::Conveyor { oven, belt } => {
                let (travel_ms, transfer_ms_max) = (belt.travel_ms, belt.exit_ms / 3);
                format!(
                    "no oven can bake recipe {id}: conveyor {oven} needs bake_ms within 5% of {travel_ms}, and transfer_ms of at most {transfer_ms_max}"
                )
            }
            Self::TooLong { bake_ms, longest_ms } => {
                format!(
                    "bake_ms of recipe {id} is {bake_ms}: the ovens declare at most {longest_ms} ms (max_ms of bake)"
                )
            }
            Self::Program { program } => format!("recipe {id} needs the oven program {program:?}, which no oven lists"),
            Self::NoPath(gap) => format!("recipe {id} can't be made, because {gap}"),
            Self::Temperature { min_c, max_c } => format!("recipe {id} needs an oven at {min_c} to {max_c} °C"),
        }
    }
}

/// Returns true if the oven may bake this recipe now.
pub(crate) fn may_bake(kitchen: &Kitchen, oven: &Device, recipe: &Recipe) -> bool {
    fits(kitchen, oven, recipe)
        && oven
            .chamber_c
            .is_none_or(|celsius| recipe.bakes_at(celsius) || super::programs::needs_changeover(kitchen, oven, recipe))
}

/// Returns true if the oven could bake this recipe at the right temperature.
fn fits(kitchen: &Kitchen, oven: &Device, recipe: &Recipe) -> bool {
    oven.suits(recipe) && above_ceiling(kitchen, recipe).is_none()
}

/// Returns the first recipe field that exceeds the bake time ceiling. The ceiling also applies to `window_ms`, because the oven stays hot
/// while a baked pizza waits to be unloaded.
fn above_ceiling(kitchen: &Kitchen, recipe: &Recipe) -> Option<Misfit> {
    let ceiling_ms = kitchen.settings.bake_ms_max()?;
    let fields = [("bake_ms", recipe.bake_ms), ("window_ms", recipe.window_ms)];
    let (field, ms) = fields.into_iter().find(|(_, ms)| *ms > ceiling_ms)?;
    Some(Misfit::Ceiling { field: field.to_owned(), ms, ceiling_ms })
}

/// Rejects a recipe that no oven can bake.
pub(crate) fn check_bake(kitchen: &Kitchen, recipe: &Recipe) -> Result<(), Denial> {
    find_misfit(kitchen, recipe)
        .map_or(Ok(()), |misfit| Err(Violation::NoOven { recipe: recipe.id.clone(), misfit }.into()))
}

/// Returns the reason why no oven of this kitchen can bake a recipe, at any temperature. Until the first oven has announced itself, only
/// the ceiling applies.
pub(crate) fn find_misfit(kitchen: &Kitchen, recipe: &Recipe) -> Option<Misfit> {
    if !recipe.kind.is_pizza() {
        return None;
    }
    if let Some(misfit) = above_ceiling(kitchen, recipe) {
        return Some(misfit);
    }
    let ovens = || kitchen.devices.values().filter(|d| d.standing != Standing::Retired && d.facts.can(Action::Bake));
    if ovens().any(|oven| oven.suits(recipe)) || ovens().next().is_none() {
        return None;
    }
    let ovens = || ovens().filter(|oven| oven.facts.layout.has_program(&recipe.oven_program));
    if ovens().next().is_none() {
        return Some(Misfit::Program { program: recipe.oven_program.clone() });
    }
    let mut belts = ovens().filter_map(|d| Some((&d.id, d.facts.conveyor?)));
    Some(match belts.find(|(_, belt)| !belt.suits(recipe.bake_ms, recipe.transfer_ms)) {
        Some((oven, belt)) => Misfit::Conveyor { oven: oven.clone(), belt },
        None => {
            let longest_ms = ovens().filter_map(Device::longest_bake_ms).max().unwrap_or(0);
            Misfit::TooLong { bake_ms: recipe.bake_ms, longest_ms }
        }
    })
}

/// Returns the reason why a recipe has no complete path. If the pizza is needed soon, only working devices count. A kitchen that can make
/// nothing at the moment, or still lacks a stage, has its status to say so.
pub(crate) fn find_missing_path(kitchen: &Kitchen, recipe: &Recipe, is_needed_soon: bool) -> Option<Misfit> {
    let status = kitchen.status();
    if !recipe.kind.is_pizza() || [status.prep, status.bake, status.finish].iter().any(|stage| stage.of == 0) {
        return None;
    }
    let must_work = is_needed_soon && status.state != crate::status::KitchenState::OutOfOrder;
    let counts =
        |device: &Device| if must_work { crate::devices::is_available(kitchen, device) } else { device.is_installed() };
    let paths = crate::devices::find_paths(kitchen, counts)?;
    paths.find_gap(|oven| oven.suits(recipe)).map(Misfit::NoPath)
}
