//! Plans the next pizzas of a kitchen, and samples possible futures. Called by `schedule::outlook` in the `kitchen` crate.
//!
//! This crate is part of the replicated state machine. It uses only integers and a seeded generator, and counts its steps instead
//! of reading a clock. Any change to its results, even to a constant, needs a new rules version.
//!
//! Reading order: `line` (the input), `decision` (the output), `timeline` (the times of a plan), `cost` and `search` (a better
//! plan), `futures` (the risk of a load), `forecast` (quotes).

mod capacity;
mod cost;
mod decision;
mod exits;
mod forecast;
mod futures;
mod line;
mod search;
mod time;
mod timeline;

pub use decision::{Decision, Load, Wait, decide};
pub use exits::count_burnt;
pub use forecast::{Forecast, forecast};
pub use line::{Bake, Belt, Exit, Gripper, Job, Line, Order, Prep, Recipe, Risk, Slot, Stay};
pub use time::{Ms, Time, mix};
pub use timeline::Step;
