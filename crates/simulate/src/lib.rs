//! Simulation for planning a kitchen. It runs the real state machine and scheduler against simulated devices, in virtual time.
//!
//! `Plan` describes the line, the menu, the orders and the failures; `run` simulates it and returns the outcome. There is a single replica,
//! which never fails, and devices act on instructions immediately. To simulate consensus, brokers and clocks as well, use
//! `tools/simulation`. The same plan and seed always give the same result.

#![warn(unreachable_pub)]

pub mod arrivals;
pub mod batch;
pub mod chance;
pub mod compare;
pub mod days;
mod floor;
mod machine;
pub mod measured;
mod merge;
pub mod order_file;
pub mod picture;
pub mod plan;
pub mod result;
mod run;
mod stepping;
#[cfg(test)]
mod tests;
pub mod time_of_day;
pub mod words;
mod world;
pub mod worst;

pub use floor::Floor;
pub use plan::{BadPlan, LinePlan, Plan};
pub use result::Outcome;
pub(crate) use run::run_while;
pub use run::{record_log, run};
pub use stepping::{Backup, SteppedKitchen};
