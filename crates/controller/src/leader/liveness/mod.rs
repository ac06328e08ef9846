//! Decides whether each device is alive. Start with `monitor`.

pub(super) mod attention;
pub(super) mod deaf_devices;
pub mod heartbeats;
pub mod monitor;
