//! Devices without hardware: `sim` simulates devices in a shared physical world, `line` runs a whole kitchen of simulated devices, and `human`
//! lets a person with a tablet do the work of a device.

pub mod human;
pub mod line;
pub mod sim;
