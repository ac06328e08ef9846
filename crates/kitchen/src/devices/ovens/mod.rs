//! Tracks the belts, limits, programs and temperatures of ovens.

pub mod belt;
pub mod ceiling;
pub mod programs;
pub(super) mod temperature;
pub(super) mod thermometer;
