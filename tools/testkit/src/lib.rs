//! Support for the tests of all packages: processes, waiting, and stand-ins for the other side of a protocol. Only tests depend on it.

pub mod cluster;
pub mod described;
pub mod fake_kitchen;
pub mod fuzz;
pub mod link;
pub mod mutation;
pub mod pages;
pub mod patience;
pub mod postgres;
pub mod postgres_server;
pub mod process;
pub mod python;
pub mod receiver;
pub mod session_controller;
pub mod shim;

use std::path::Path;

/// Returns the top directory of the repository.
pub fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this package is in tools/testkit")
}
