//! Facts recorded by devices: their physical actions, and the messages that they received.

use serde::{Deserialize, Serialize};

/// A fact about a device.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DeviceFact {
    /// Time in milliseconds (CLOCK_BOOTTIME). All processes on a machine share this clock.
    pub t_ms: u64,
    /// ID of the device.
    pub device: String,
    /// Boot ID, as 16 hex digits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub boot: Option<String>,
    /// Event name: instructed, fenced, answered, leased, started, finished, failed, cancelled, picked, placed, burnt, packed, dropped,
    /// rejected, discarded, shelved, expired, refused, booted, unpowered or cleared.
    pub event: String,
    /// ID of the pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pizza: Option<String>,
    /// ID of the task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<String>,
    /// Attempt number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub att: Option<u32>,
    /// Epoch of the instruction (event `instructed`) or the lease (`leased`), or the highest epoch seen (`fenced`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<u64>,
    /// ID of the instruction (events `instructed` and `refused`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// Operation of the instruction (event `instructed`), or action of the task (`started`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub op: Option<String>,
    /// Reason for the failure or refusal (events `failed` and `refused`), or the inspection verdict (`finished`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// ID of the oven (events `placed`, `picked` and `discarded`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oven: Option<String>,
    /// Oven slot (events `placed`, `picked`, `discarded` and `burnt`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slot: Option<u8>,
    /// IDs of the instructions that the device is allowed to start (event `leased`).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub open: Vec<String>,
    /// Expiry time of the lease, in milliseconds (event `leased`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until_ms: Option<u64>,
    /// Time when the device decided to start the task, in milliseconds (event `started`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_ms: Option<u64>,
    /// Grace period in milliseconds (event `started`). A task with an `after` condition may still start for this long after its lease
    /// expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grace_ms: Option<u64>,
}

impl DeviceFact {
    /// Creates a fact with this device ID and event name. The time is 0 until the caller sets it.
    pub fn new(device: impl ToString, event: &str) -> Self {
        Self { device: device.to_string(), event: event.to_owned(), ..Self::default() }
    }

    /// Returns true if this fact marks the pizza as unfit to eat.
    pub fn is_unfit(&self) -> bool {
        matches!(self.event.as_str(), "burnt" | "dropped" | "rejected" | "raw")
    }

    /// Returns the task ID and attempt number, if the fact is about an attempt.
    pub fn attempt(&self) -> Option<(&str, u32)> {
        Some((self.task.as_deref()?, self.att?))
    }

    /// Returns the order number and the item number from the pizza ID, which has the form `number.item.generation`.
    pub fn item(&self) -> Option<(u64, u32)> {
        let mut parts = self.pizza.as_deref()?.split('.');
        Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
    }
}
