//! Tracks the contents of each lane, and mends a difference between a sensor and the kitchen's record.

pub(super) mod clearing;
pub(super) mod discards;
pub(super) mod lanes;
pub(super) mod recall;
pub(super) mod sensors;
