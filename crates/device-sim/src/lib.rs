//! Devices without hardware: `sim` simulates devices in a shared physical world, and `line` runs a whole kitchen of simulated devices.

pub mod line;
pub mod sim;

/// The released path of the tablet, with which a person does the work of a device.
pub use brigade_tablet as human;
