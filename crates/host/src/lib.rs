//! A process and its machine: clocks, files, secrets, signals, output, supervised tasks and the schedule of backups.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

#[cfg(feature = "server")]
pub mod backup_copies;
#[cfg(feature = "server")]
pub mod backups;
pub mod clock;
#[cfg(feature = "server")]
pub mod config_keys;
pub mod exit;
pub mod files;
pub mod input;
#[cfg(feature = "server")]
pub mod output;
#[cfg(feature = "server")]
pub mod program;
#[cfg(feature = "server")]
pub mod secret;
pub mod shutdown;
#[cfg(feature = "server")]
pub mod task;
