//! Tests `brigade robot` as a process, with real programs and HTTP servers as machines.

mod arm;
mod belts;
mod cells;
mod clearing;
mod conformance;
mod demo;
mod failures;
mod firmware;
mod interface;
mod kills;
mod menu;
mod output;
#[path = "../support/process.rs"]
mod process;
mod rig;
#[allow(dead_code, reason = "this test program uses only some of the items")]
#[path = "../support/session_controller.rs"]
mod session_controller;
