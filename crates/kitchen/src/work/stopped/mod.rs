//! Handles a robot that has stopped where it may be in the way. Start with `obstructions`.

pub(super) mod homing;
pub(super) mod obstructions;
pub(super) mod positions;
pub(super) mod stranded_food;
