//! Tests `brigade-conform` with devices that follow every rule, and with devices that break one rule each.

#[path = "../../../../tests/support/python.rs"]
mod python;
#[expect(dead_code, reason = "these tests use only part of it")]
#[path = "../../../../tests/support/session_controller.rs"]
mod session_controller;

mod breaking;
mod broken;
mod flaws;
mod good;
mod said;
mod support;
