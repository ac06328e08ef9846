//! The description of a conveyor oven, shared by the kitchen, the device protocol and line files.

use serde::{Deserialize, Serialize};

use crate::Millis;

/// A belt that carries one row of pizzas through an oven at a constant speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conveyor {
    /// Time from the entry to the exit, which is the baking time.
    pub travel_ms: Millis,
    /// Minimum time between two pizzas.
    pub spacing_ms: Millis,
    /// How long a pizza stays within reach at the exit before it falls.
    pub exit_ms: Millis,
}

/// Four hours, like the longest time in a recipe.
const TRAVEL_MS_MAX: Millis = 4 * 3_600_000;

impl Conveyor {
    /// Validates the times. A robot can't tell pizzas apart, so at most one may be within its reach.
    pub fn check(&self) -> Result<(), String> {
        if [1, self.exit_ms, self.spacing_ms, self.travel_ms, TRAVEL_MS_MAX].is_sorted() {
            return Ok(());
        }
        Err(format!("has an invalid conveyor: use 1 <= exit_ms <= spacing_ms <= travel_ms <= {TRAVEL_MS_MAX}"))
    }

    /// Returns true if the travel time is within 5% of `bake_ms`, and a pizza stays at the exit for at least three transfer times. One
    /// allows for the pizza entering at any point during loading, one for unloading, and one for delays.
    pub fn suits(&self, bake_ms: Millis, transfer_ms: Millis) -> bool {
        bake_ms.abs_diff(self.travel_ms) <= self.travel_ms / 20 && transfer_ms <= self.exit_ms / 3
    }

    /// Returns the number of pizzas that can bake at the same time.
    pub fn count_places(&self) -> u32 {
        u32::try_from(self.travel_ms.div_ceil(self.spacing_ms.max(1))).unwrap_or(u32::MAX)
    }
}
