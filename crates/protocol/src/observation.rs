//! `obs`: a camera's preliminary verdict. The final verdict is the result of an `inspect` task.

use serde::{Deserialize, Serialize};

use super::id::Id;
use brigade_types::{DeviceId, Millis, Verdict};

/// `obs`: an observation by a camera. If `pizza` is missing, the verdict is treated as UNSURE.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observation {
    /// ID chosen by the camera. A repeated observation keeps its ID.
    pub id: Id,
    pub cam: DeviceId,
    /// Age of the observation when it was sent, in milliseconds. Unlike a timestamp, an age does not require synchronized clocks.
    pub ago_ms: Millis,
    /// ID of the device at which the pizza was inspected.
    pub station: Id,
    /// ID of the pizza, if the camera can identify it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pizza: Option<Id>,
    /// Inspected stage: `prep`, `bake` or `finish`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<Id>,
    pub verdict: Verdict,
    /// Defect found, for display and statistics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub defect: Option<Id>,
    /// Confidence in percent, 0 to 100.
    pub conf: u8,
}

impl Observation {
    /// Returns the effective verdict: UNSURE if the observation does not identify the pizza.
    pub fn verdict(&self) -> Verdict {
        if self.pizza.is_some() { self.verdict } else { Verdict::Unsure }
    }
}
