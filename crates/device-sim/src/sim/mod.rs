//! Simulated robots, ovens and cameras in a shared physical world, for the demo, for tests and for trials without hardware.
//!
//! The world knows where each pizza really is. Its state survives reboots, and controllers can't access it. Devices know only what their
//! sensors and their memory tell them. `Record` logs physical events, independently of the controllers.

mod belt;
mod facts;
mod faults;
mod foreign;
mod machine;
mod record;
mod world;

pub use facts::facts_of;
pub use faults::{FaultHandle, Faults};
pub use foreign::{Deed, ForeignFact, follow};
pub use machine::{Machine, MachineOptions};
pub use record::Record;
pub use world::{ImpossibleMove, Place, World};
