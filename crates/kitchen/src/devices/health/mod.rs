//! Decides whether a device can be trusted with work. Start with `liveness`.

pub(super) mod availability;
pub(super) mod blame;
pub(super) mod complaints;
pub mod control;
pub(super) mod discipline;
pub mod escalations;
pub(super) mod liveness;
pub(super) mod suspicion;
pub(super) mod twins;
