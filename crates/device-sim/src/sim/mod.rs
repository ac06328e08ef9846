//! Simulated robots, ovens and cameras in a shared physical world, for the demo, for tests and for trials without hardware.
//!
//! The world tracks the true location of each pizza and each arm. Its state survives reboots, and controllers can't access it. Devices rely only on
//! their own sensors and memory. `Record` logs physical events, independently of the controllers.

mod arms;
mod belt;
mod faults;
mod foreign;
mod machine;
mod mishaps;
mod record;
mod world;

pub use brigade_line_file::{Faults, ForeignAction, ForeignFact, declare_home, facts_of};
pub use faults::FaultHandle;
pub use foreign::follow;
pub use machine::{Machine, MachineOptions};
pub use mishaps::Grip;
pub use record::Record;
pub use world::{ImpossibleMove, Place, World};
