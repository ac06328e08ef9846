//! The device protocol, version 1: types for topics and payloads, with `encode` and `decode`.
//!
//! Controllers (`leader`), devices (`device`) and tools share this crate. It does no I/O, reads no clock and never panics on malformed
//! input. Unknown fields are ignored. Unknown `op`s and actions are preserved, so that a device can refuse them. See
//! docs/devices/protocol.md for the specification, and tests/golden/protocol/ for an example of every message.

#![warn(unreachable_pub)]

mod cargo;
pub mod cluster;
mod cmd;
mod conn;
mod error;
pub mod exchange;
mod facts;
pub mod guests;
pub mod health;
mod homing;
mod id;
mod lease;
mod observation;
pub mod offer;
pub mod overview;
mod params;
mod payload;
pub mod recall;
mod receipt;
pub mod relay;
pub mod report_update;
pub mod signature;
mod state;
pub mod statistics;
mod topic;

pub use cmd::{After, AllCmd, Attempt, Cmd, Event, Op, Setting, TaskStart, ZoneOp};
pub use conn::{Conn, ConnState, Leader, LeaderState};
pub use error::Error;
pub use facts::{ActionFacts, CancelClass, Facts};
pub use homing::ARM_CLEAR;
pub use id::{Act, Id};
pub use lease::{Headline, Heartbeat, Lease};
pub use observation::Observation;
pub use params::Params;
pub use payload::{Message, Payload, decode, encode, instruction_id_of};
pub use receipt::Receipt;
pub use state::{Fault, Fence, Hold, InstructionResult, Level, Reported, State, TaskLine, read_hoppers};
pub use topic::{Leaf, Topic, controller_filters, device_filters};

pub use brigade_types::ids::ProgramId;
pub use brigade_types::{
    Action, ClusterId, CommandResult, Condition, Content, Conveyor, DeviceId, DeviceKind, Epoch, InstructionId, Item,
    Lane, Layout, Millis, Mode, NodeId, Photo, Report, TaskState, Verdict, allergens, dish, ids, item,
};

/// Protocol version, sent in every `v` field.
pub const VERSION: u8 = 1;

/// Highest valid epoch. Devices ignore higher values. If a device accepted one, no controller could ever issue a newer epoch.
pub const EPOCH_MAX: Epoch = Epoch((1 << 53) - 1);

/// Duration of a start lease, in milliseconds. The device and the controller both rely on it.
pub const LEASE_MS: Millis = 3_000;

/// Default for `orphan_ms`, the grace period that begins when the last lease expires. A task that is waiting for its `after` condition may
/// still start during this period.
pub const ORPHAN_MS: Millis = 10_000;

/// Default heartbeat interval, in milliseconds, for devices whose facts don't specify one.
pub const HEARTBEAT_MS: Millis = 1_000;

#[cfg(test)]
pub mod examples;
#[cfg(test)]
mod tests;
