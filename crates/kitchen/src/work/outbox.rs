//! Defines the instructions that wait in the outbox until a device confirms them. All published instructions come from the
//! outbox.

use serde::{Deserialize, Serialize};

use crate::ids::{DeviceId, InstructionId, Lane, Millis};
use crate::pizza::Place;
use crate::report::AttemptId;
use crate::vocabulary::Action;

/// An instruction to a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instruction {
    /// Index of the log entry that created the instruction, plus a sequence number.
    pub id: InstructionId,
    pub device: DeviceId,
    /// Boot ID of the device. After a reboot, the device refuses the instruction.
    pub boot: u64,
    /// Kitchen time when the instruction was created.
    pub created_at: Millis,
    /// Time to live, from `created_at`.
    pub ttl_ms: Millis,
    pub op: Op,
}

/// Operation that a device is told to perform.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(clippy::large_enum_variant, reason = "most instructions start a task, and few are open at a time")]
pub enum Op {
    /// Start a task.
    Start(Task),
    /// Cancel a task.
    Cancel(AttemptId),
    /// Forget this task, because its end has been recorded.
    Acknowledge(AttemptId),
    /// Run a self-test.
    SelfTest,
    /// Pause in the current position.
    Hold,
    /// Continue after a hold.
    Resume,
    /// Oven: switch off the heat of this slot, and end any bake that is running there. Since rules version 3.
    HeatOff(Lane),
    /// A person has emptied this lane. Since rules version 6.
    ClearLane(Lane),
}

/// A task to start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    pub attempt: AttemptId,
    pub action: Action,
    pub lane: Lane,
    pub params: Params,
    /// The task expires if the device does not start it within this time of receiving it.
    pub start_within_ms: Millis,
    /// Watchdog: the device stops the task after this time. 0 if there is no watchdog.
    pub max_ms: Millis,
    /// Start condition that applies in addition to the lease.
    pub after: Option<After>,
}

/// Precondition for starting a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum After {
    /// For an oven: an object has been put into this slot.
    Loaded(Lane),
    /// Delay in milliseconds, measured from when the instruction was created. Used for robots.
    Ms(Millis),
}

/// Parameters of a task. Each action uses only some of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Params {
    /// Planned duration.
    pub ms: Millis,
    /// Prep and finish: the recipe.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
    /// Bake: the program.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
    /// Bake: how long the pizza may stay in the oven afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window_ms: Option<Millis>,
    /// Travel time of the belt, for a bake on a conveyor. Since rules version 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub travel_ms: Option<Millis>,
    /// Load, unload, discard: the oven and its slot. An unload can also name a shelf.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oven: Option<Place>,
    /// Shelve: the shelf and its slot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shelf: Option<Place>,
    /// Inspect: the place to inspect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub station: Option<Place>,
    /// Inspect: the step to judge (prep, bake, finish).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    /// Options, notes and recipe parameters for prep, bake, finish and inspect tasks. Since rules version 6.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub details: Option<Box<crate::menu::Details>>,
}
