//! An attempt is one execution of a job by one device. It blocks the lanes that it may touch until there is proof that it has
//! ended.

use serde::{Deserialize, Serialize};

use crate::ids::{DeviceId, Epoch, InstructionId, Millis};
use crate::pizza::Place;
use crate::report::AttemptId;

/// Progress of an attempt, as far as it is known to the kitchen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum AttemptState {
    /// In the outbox. The device may already have received the instruction. Only the node in charge knows whether it was sent.
    Planned,
    /// Accepted by the device, which is waiting for a lease or for `after`.
    Accepted,
    /// Running on the device.
    Running,
    /// In doubt: the device was lost, is stuck or is starting up.
    Unknown,
}

/// An attempt for which there is no proof yet that it has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    pub id: AttemptId,
    pub device: DeviceId,
    /// Lanes that it may touch: first the lane of its own device, then the other lane of a transfer.
    pub touches: Vec<Place>,
    pub state: AttemptState,
    /// Instruction that starts it.
    pub instruction: InstructionId,
    /// Epoch of the tenure in which it was opened. In later tenures, the kitchen must assume that a lease has listed the attempt.
    pub epoch: Epoch,
    /// Kitchen time at which it was opened.
    pub opened_at: Millis,
    /// Kitchen time at which it started, according to the device.
    pub started_at: Option<Millis>,
    /// Planned duration.
    pub typ_ms: Millis,
    /// Watchdog: the device stops the task after this time. None for a bake, which has no watchdog.
    pub max_ms: Option<Millis>,
    /// True if the device starts it by itself once a condition is met (`after`).
    pub has_after: bool,
    /// Kitchen time by which the device must report on it next.
    pub due_at: Option<Millis>,
    /// Kitchen time at which it must have ended, even if its device reports nothing (see `doubt`).
    pub proof_at: Option<Millis>,
    /// Instruction that cancels it.
    pub cancel: Option<InstructionId>,
    /// Temperature that the device reported at its end, in tenths of a degree Celsius.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub temp_dc: Option<i32>,
    /// For a bake: how long the pizza may stay in the oven afterwards. Since rules version 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window_ms: Option<Millis>,
    /// Start and end, as reported by the device. Since rules version 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub times: Option<Times>,
}

/// Start and end of an attempt, in kitchen time. If the device did not measure a time, the earliest possible time is used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Times {
    pub began_at: Option<Millis>,
    pub ended_at: Option<Millis>,
    /// True if one of these times was reported late and not measured by the device.
    pub is_estimated: bool,
}

impl Attempt {
    /// Returns the lane that it runs on.
    pub fn lane(&self) -> &Place {
        &self.touches[0]
    }

    /// Returns the time at which it ended, or `now` if that was not reported.
    pub fn ended_at(&self, now: Millis) -> Millis {
        self.times.and_then(|times| times.ended_at).unwrap_or(now)
    }
}

/// How an attempt ended. An outcome exists only once there is proof that the attempt has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Completed. For an inspection, the text is the camera's verdict.
    Succeeded(String),
    /// Started and failed, with the error code.
    Failed(String),
    /// Never started, with the reason: refused, expired, cancelled while waiting, or never listed in a lease.
    NotStarted(String),
    /// Ended, but it is unknown how far it got. The proof is a reboot, the elapsed time or an operator's statement.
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
