//! Plans which pizzas a kitchen makes next, and simulates random scenarios to estimate risks and ready times. Called by `schedule::outlook`
//! in the `kitchen` crate.
//!
//! This crate is part of the replicated state machine. It uses only integers and a seeded random number generator, and limits its work by
//! counting steps rather than reading a clock. Any change that affects its results, including a change to a constant, requires a new rules
//! version.
//!
//! Suggested reading order: `line` and `layout` (input), `decision` (output), `timeline` (timing of a plan), `cost` and `search` (optimisation),
//! `futures` (risk of loading a pizza), `forecast` (quotes).

#![warn(unreachable_pub)]

mod capacity;
mod cost;
mod decision;
mod doors;
mod exits;
mod forecast;
mod futures;
mod layout;
mod line;
mod rejected;
mod search;
mod time;
mod timeline;
mod timetable;

pub use decision::{Decision, Load, Wait, decide};
pub use doors::Door;
pub use exits::count_burnt;
pub use forecast::{Forecast, forecast};
pub use layout::{Deck, Hand, Layout, Passed, RobotSet, ShelfSlot, Station};
pub use line::{Bake, Belt, Exit, Gripper, Job, Line, Order, Prep, Recipe, Risk, Slot, Stay};
pub use time::{Ms, Time, mix};
pub use timeline::Step;
