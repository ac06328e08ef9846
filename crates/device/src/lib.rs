//! The device side of Brigade's device protocol, for robots, ovens and cameras.
//!
//! Implement [`Device`] for your machine. This complete camera pairs with a kitchen that `brigade init` has made. It uses TLS, obeys only
//! signed instructions, and follows the kitchen's new keys and addresses:
//!
#![doc = concat!("```no_run\n", include_str!("../examples/paired.rs"), "```")]
//!
//! Pairing needs an HTTP client, so it is in the crate `brigade-adapter`. The manual's page "Write a device in Rust" has the lines for
//! `Cargo.toml`.
//!
//! | Item | Use it to |
//! |---|---|
//! | [`Device`] | describe and move your machine |
//! | [`runtime::Runtime`] | run a device over MQTT, with settings of your own |
//! | [`Session`] and [`Verifier`] | use another MQTT library; they have no clock, randomness or I/O |
//! | [`protocol`] | read and build messages |
//!
//! This crate does not depend on orders, recipes or the kitchen's state machine.

#![warn(unreachable_pub)]

mod brokers;
mod connection;
mod directory;
mod firmware;
pub mod runtime;
pub mod session;
mod standby;
mod verifier;

pub use brigade_host::shutdown;
pub use brigade_net::tls::Dialer;
pub use brigade_protocol as protocol;
pub use directory::Directory;
pub use firmware::{Device, DeviceEvent, End, Status};
pub use session::{Notice, Output, Session};
pub use verifier::Verifier;
