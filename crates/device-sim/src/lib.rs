//! Devices without hardware: `sim` simulates devices in a shared physical world, and `line` runs a whole kitchen of simulated devices.

#![warn(unreachable_pub)]

pub mod line;
pub mod sim;
