//! Reads a line file, which lists a kitchen's devices. The adapter for real machines, the simulator and the planner share this format.
//!
//! This crate is internal: its items may change in any release. `brigade-device-sim` re-exports the released ones.

#![warn(unreachable_pub)]

mod config;
mod facts;
mod faults;
mod foreign;
mod layout;

pub use config::{DeviceLine, Error, Line};
pub use facts::{declare_home, facts_of};
pub use faults::Faults;
pub use foreign::{ForeignAction, ForeignFact, Mirror};
pub use layout::READY_MADE;
