//! Implements `brigade robot`. The adapter handles the device protocol, so the owner's program or HTTP server only has to move the
//! machine.
//!
//! The adapter must never report that a task has ended, or start another one, while the machine may still be moving.
//! docs/devices/adapter.md describes the interface to the machine.
//!
//! A task passes from the session (`device`) to its lane's `worker`, which calls the machine through a `driver`. Results return through the
//! `panel`.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

// Unlike the standard macros, these don't panic if the reader has gone.
#[macro_use(print, println, eprintln)]
extern crate brigade_host;

mod belt;
mod cell;
pub mod command;
mod config;
mod declarations;
mod device;
mod discovery;
pub mod doctor;
mod driver;
mod facts;
mod handover;
mod lanes;
mod lock;
#[doc(hidden)]
pub mod logbook;
mod message;
pub mod pairing;
mod panel;
mod readiness;
mod reading;
mod removal;
mod retreat;
mod search;
pub mod service;
mod trial;
mod upgrade;
mod worker;
mod world;

use std::path::PathBuf;

use brigade_protocol::DeviceId;

pub use config::{Cell, Machine};
pub(crate) use discovery::discover_kitchen;
pub(crate) use driver::send_last_stop;

/// An error that occurred while starting or stopping the adapter.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    File(#[from] brigade_line_file::Error),
    #[error("{0}")]
    Config(String),
    #[error("can't use {}: {source}. Choose another directory with --state-dir", path.display())]
    State { path: PathBuf, source: std::io::Error },
    #[error("can't start a shell: {0}")]
    Shell(std::io::Error),
    #[error("another adapter is running for device {0}: stop it, or choose another --name")]
    Busy(DeviceId),
    #[error("device {0} did not confirm that it has stopped: check the machine")]
    NotStopped(DeviceId),
}
