//! Simulation for planning a kitchen: the real state machine and scheduler, with simulated devices and in virtual time.
//!
//! `Plan` describes the line, the menu, the orders and the failures; `run` simulates it and returns the outcome. There is one replica,
//! which never fails, and the devices obey immediately. `tools/simulation` also simulates consensus, brokers and clocks. The same plan and
//! seed always give the same result.

pub mod arrivals;
pub mod batch;
pub mod chance;
pub mod compare;
mod machine;
pub mod picture;
pub mod plan;
pub mod result;
mod run;
#[cfg(test)]
mod tests;
pub mod time_of_day;
mod world;

pub use plan::{BadPlan, LinePlan, Plan};
pub use result::Outcome;
pub use run::{run, run_while};
