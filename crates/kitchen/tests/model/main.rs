//! A small model of dispatch, epochs, leases, proofs and reassignment. The tests check every reachable state.
//!
//! The model consists of two controllers that take turns being in charge, their shared log, two robots, and one step of one pizza. The bus
//! can lose, duplicate, delay and reorder any number of messages, and a controller can pause at any point. Names in the model match those
//! in the code that it mirrors: crates/controller/src/leader/{instructions/lease,instructions/dispatch,serve,liveness/monitor}.rs,
//! crates/kitchen/src/{devices/health/liveness,work/doubt,work/merge,work/opening}.rs and crates/device/src/session/.
//!
//! See docs/develop/testing.md for the timing assumptions and limitations. The model does not run the real code.

mod actions;
mod bus;
mod checks;
mod controller;
mod device;
mod forget;
mod guards;
mod kitchen;
mod properties;
mod state;
mod steps;
