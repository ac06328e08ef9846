//! Reasons why a value of this crate is invalid.

use serde::{Deserialize, Serialize};

use crate::Millis;
use crate::ids::OptionId;

/// The reason why a value is invalid. The kitchen stores the names of the variants and their fields, so they must never change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Flaw {
    #[error("{field} contains the control character U+{code_point:04X}: remove it")]
    ControlCharacter { field: String, code_point: u32 },
    #[error("{field} has {characters} characters: use at most {max}")]
    LongLabel { field: String, characters: usize, max: usize },
    #[error("a note has {bytes} bytes in JSON: use at most {max}")]
    LongNote { bytes: usize, max: usize },
    #[error("an item has {options} options: use at most {max}")]
    TooManyOptions { options: usize, max: usize },
    #[error("option {option} is listed twice for the same part: use quantity instead")]
    RepeatedOption { option: OptionId },
    #[error("ready_at is in the past: check its time zone, or omit it to order for now")]
    TimeInPast,
    #[error("ready_at is more than {days_max} days ahead: place the order later")]
    TimeTooFar { days_max: u64 },
    #[error("has an invalid conveyor: use 1 <= exit_ms <= spacing_ms <= travel_ms <= {max}")]
    ConveyorTimes { max: Millis },
}
