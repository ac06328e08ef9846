//! Turns the devices' messages into commands. Start with `intake`.

pub mod intake;
pub(super) mod observations;
pub(super) mod positions;
pub mod throttle;
