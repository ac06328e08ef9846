//! Utilities shared by all processes: clocks, secrets, signal handling, durable files, supervised tasks and TLS.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

#[cfg(feature = "server")]
pub mod address;
#[cfg(feature = "server")]
pub mod backup_copies;
#[cfg(feature = "server")]
pub mod backups;
pub mod clock;
#[cfg(feature = "server")]
pub mod config_keys;
#[cfg(feature = "server")]
pub mod discovery;
#[cfg(feature = "server")]
pub mod doctor;
pub mod exit;
pub mod files;
pub mod input;
#[cfg(feature = "server")]
pub mod listener;
#[cfg(feature = "server")]
pub mod loopback;
#[cfg(feature = "server")]
pub mod output;
pub mod presence;
#[cfg(feature = "server")]
pub mod probe;
#[cfg(feature = "server")]
pub mod program;
#[cfg(feature = "server")]
pub mod secret;
pub mod shutdown;
#[cfg(feature = "server")]
mod silence;
#[cfg(feature = "server")]
pub mod task;
pub mod tls;
