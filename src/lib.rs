//! Brigade: a fault-tolerant control system for kitchens of pizza-cooking robots.
//!
//! Start here:
//! - the order of work for each log entry: `crates/kitchen/src/phases.rs`, `run_phases`
//! - the states of a pizza: `crates/kitchen/src/orders/pizza.rs`, `advance`
//! - the place where a decision becomes an MQTT message: `crates/controller/src/leader/instructions/dispatch.rs`, `due`
//! - the failover path: `crates/controller/src/leader/tenure.rs`, `take_charge` → `serve` → `hand_over`
//!
//! The program consists of the libraries in `crates/`, re-exported here under short names for tests and benchmarks.
//! docs/develop/architecture.md shows how they depend on each other.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

// Unlike the standard macros, these don't panic if the reader has gone.
#[macro_use(print, println, eprintln)]
extern crate brigade_host;

pub mod cli;
