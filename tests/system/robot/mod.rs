//! Tests `brigade robot` as a process, with real programs and HTTP servers as machines.

mod arm;
mod belts;
mod cells;
mod clearing;
mod conformance;
mod demo;
mod failures;
mod firmware;
mod heat;
mod holds;
mod interface;
mod kills;
mod menu;
mod output;
mod retreats;
mod rig;
mod selftests;
mod trials;

use brigade_testkit::process;
use brigade_testkit::session_controller;
