//! An attempt is one execution of a job by one device. The lanes that an attempt may touch stay blocked until there is proof that the
//! attempt has ended.

use serde::{Deserialize, Serialize};

use crate::ids::{DeviceId, Epoch, InstructionId, Millis};
use crate::orders::pizza::Place;
use crate::report::AttemptId;

/// Last known state of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum AttemptState {
    /// In the outbox. The device may already have received the instruction. Only the node in charge knows whether it was sent.
    Planned,
    /// Accepted by the device, which is waiting for a lease or for the task's `after` condition.
    Accepted,
    /// Running on the device.
    Running,
    /// In doubt: the device was lost, is stuck or is starting up.
    Unknown,
}

/// An open attempt. It stays open until it is proven to have ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    pub id: AttemptId,
    pub device: DeviceId,
    /// Lanes that the attempt may touch. The first lane belongs to the device that executes the job. For a transfer, the list also contains
    /// the other lane involved.
    pub touches: Vec<Place>,
    pub state: AttemptState,
    /// ID of the start instruction.
    pub instruction: InstructionId,
    /// Epoch in which the attempt was opened. If the epoch has changed since then, the kitchen must assume that an earlier leader granted a
    /// start lease for the attempt.
    pub epoch: Epoch,
    /// Kitchen time when the attempt was opened.
    pub opened_at: Millis,
    /// Start time reported by the device, in kitchen time.
    pub started_at: Option<Millis>,
    /// Planned duration.
    pub typ_ms: Millis,
    /// Watchdog timeout: the device stops the task once it has run for this long. None for a bake, which has no watchdog.
    pub max_ms: Option<Millis>,
    /// True if the device starts the task automatically once its `after` condition is met.
    pub has_after: bool,
    /// Deadline for the device's next report on this attempt, in kitchen time.
    pub due_at: Option<Millis>,
    /// Kitchen time by which the attempt is guaranteed to have ended, even if its device reports nothing (see `doubt`).
    pub proof_at: Option<Millis>,
    /// ID of the cancel instruction, if any.
    pub cancel: Option<InstructionId>,
    /// Temperature reported at the end of the task, in tenths of a degree Celsius.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub temp_dc: Option<i32>,
    /// For a bake: how long the pizza may stay in the oven after the bake ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window_ms: Option<Millis>,
    /// The start and end times that the device reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub times: Option<Times>,
    /// True if a hold has interrupted the attempt.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub was_held: bool,
    /// How long holds have interrupted the attempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held: Option<HeldTime>,
    /// The photo that a camera reported with its verdict.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub photo: Option<crate::Photo>,
    /// For a bake: true if its pizza's order has become READY without the oven's report. Since rules version 12.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_on_counter: bool,
}

/// The time that a running attempt has spent on hold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldTime {
    /// Total duration of the holds that have ended.
    pub ended_ms: Millis,
    /// Kitchen time at which the current hold began, if there is one.
    pub since: Option<Millis>,
}

/// The start and end times of an attempt, in kitchen time. If the device did not measure one of them, the earliest possible value is used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Times {
    pub began_at: Option<Millis>,
    pub ended_at: Option<Millis>,
    /// True if the start or end time is only an estimate, because the report was late and the device did not measure the time.
    pub is_estimated: bool,
}

impl Attempt {
    /// Returns the lane that the attempt runs on.
    pub fn lane(&self) -> &Place {
        &self.touches[0]
    }

    /// Returns the reported end time, falling back to `now`.
    pub fn ended_at(&self, now: Millis) -> Millis {
        self.times.and_then(|times| times.ended_at).unwrap_or(now)
    }
}

/// How an attempt ended. An outcome exists only once there is proof that the attempt has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Completed. For an inspection, the text is the camera's verdict.
    Succeeded(String),
    /// The attempt started but failed. Contains the error code.
    Failed(String),
    /// The attempt never started. Contains the reason: refused, expired, cancelled while waiting, or never listed in a lease.
    NotStarted(String),
    /// The attempt ended, but its result is unknown. The proof that it has ended is a reboot, the time that has elapsed, or a confirmation
    /// from an operator.
    Vanished(String),
}

impl std::fmt::Display for Outcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Succeeded(code) if code.is_empty() => f.write_str("SUCCEEDED"),
            Self::Succeeded(code) => write!(f, "SUCCEEDED {code}"),
            Self::Failed(code) => write!(f, "FAILED {code}"),
            Self::NotStarted(code) => write!(f, "NOT_STARTED {code}"),
            Self::Vanished(code) => write!(f, "VANISHED {code}"),
        }
    }
}
