//! Tests `brigade-conform` with devices that follow every rule, and with devices that break one rule each.

mod breaking;
mod broken;
mod flaws;
mod good;
mod said;
mod support;

use brigade_testkit::python;
use brigade_testkit::session_controller;
