//! The device side of the device protocol, for robots, ovens and cameras.
//!
//! `Session` makes the decisions, without a clock, randomness or I/O. `runtime` connects a session to MQTT. Firmware authors implement
//! `Device`. This crate does not depend on orders, recipes or the kitchen's state machine.
//!
//! See `examples/camera.rs` and `examples/oven.rs` for complete firmware examples.

mod brokers;
mod directory;
mod firmware;
pub mod runtime;
pub mod session;
mod succession;
mod verifier;

pub use brigade_protocol as protocol;
pub use directory::Directory;
pub use firmware::{Device, DeviceEvent, End, Status};
pub use session::{Notice, Output, Session};
pub use verifier::Verifier;
