//! The `hb` and `lease` messages. A device sends a heartbeat to request permission to start tasks, and the lease grants that permission.
//! Field names are short, because both messages are sent every second.

use serde::{Deserialize, Serialize};

use super::id::boot;
use brigade_types::{Epoch, InstructionId, Millis};

/// `hb`: a heartbeat, with the revision of the latest `state`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heartbeat {
    /// Boot ID.
    #[serde(rename = "b", with = "boot")]
    pub boot: u64,
    /// Sequence number within this boot.
    #[serde(rename = "s")]
    pub seq: u64,
    /// `rev` of the latest `state`. If the controller has a different revision, it requests the state with `state.get`.
    #[serde(rename = "r")]
    pub rev: u64,
    /// Time since power-up, in milliseconds.
    #[serde(rename = "up")]
    pub up_ms: Millis,
}

/// `lease`: the response to one heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// Boot ID from the heartbeat.
    #[serde(rename = "b", with = "boot")]
    pub boot: u64,
    /// Sequence number from the heartbeat.
    #[serde(rename = "s")]
    pub seq: u64,
    /// Epoch of the tenure in which the lease was granted.
    pub epoch: Epoch,
    /// Duration in milliseconds, measured from when the device SENT the heartbeat.
    pub l_ms: Millis,
    /// True while the device's zone is on hold.
    pub held: bool,
    /// Instructions that the device is allowed to start now.
    pub open: Vec<InstructionId>,
    /// Summary of the kitchen's state. It is sent only to devices of kind `human`, for display, and never affects what a device may do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headline: Option<Headline>,
}

/// The kitchen's state in one sentence: `level`, `messages` and `next_order_at` from `GET /v1/headline`.
pub type Headline = serde_json::Value;
