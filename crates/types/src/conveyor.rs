//! The description of a conveyor oven, shared by the kitchen, the device protocol and line files.

use serde::{Deserialize, Serialize};

use crate::Flaw;
use crate::Millis;

/// A belt that carries one row of pizzas through an oven at a constant speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conveyor {
    /// Time a pizza takes to travel from the entrance to the exit. This is also the baking time.
    pub travel_ms: Millis,
    /// Minimum time between two pizzas.
    pub spacing_ms: Millis,
    /// How long a pizza stays within reach at the exit before it falls off the belt.
    pub exit_ms: Millis,
}

/// Maximum travel time: four hours, which is also the longest duration allowed in a recipe.
const TRAVEL_MS_MAX: Millis = 4 * 3_600_000;

impl Conveyor {
    /// Validates the timings. A robot can't tell pizzas apart, so at most one pizza may be within its reach at a time.
    pub fn check(&self) -> Result<(), String> {
        self.validate().map_err(|flaw| flaw.to_string())
    }

    /// Like `check`, but with a typed error.
    pub fn validate(&self) -> Result<(), Flaw> {
        if [1, self.exit_ms, self.spacing_ms, self.travel_ms, TRAVEL_MS_MAX].is_sorted() {
            return Ok(());
        }
        Err(Flaw::ConveyorTimes { max: TRAVEL_MS_MAX })
    }

    /// Returns true if the belt is suitable for a recipe. The travel time must be within 5% of `bake_ms`, and a pizza must stay at the exit
    /// for at least three times `transfer_ms`. The factor of three covers:
    ///
    /// - the uncertainty about exactly when the pizza entered the oven during loading
    /// - the time needed for unloading
    /// - a margin for delays
    pub fn suits(&self, bake_ms: Millis, transfer_ms: Millis) -> bool {
        bake_ms.abs_diff(self.travel_ms) <= self.travel_ms / 20 && transfer_ms <= self.exit_ms / 3
    }

    /// Returns the number of pizzas that can bake at the same time.
    pub fn count_places(&self) -> u32 {
        u32::try_from(self.travel_ms.div_ceil(self.spacing_ms.max(1))).unwrap_or(u32::MAX)
    }
}
