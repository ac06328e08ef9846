//! Defines the instructions that wait in the outbox until a device confirms them. All published instructions come from the
//! outbox.

use serde::{Deserialize, Serialize};

use crate::ids::{DeviceId, InstructionId, Lane, Millis};
use crate::orders::pizza::Place;
use crate::report::AttemptId;
use crate::vocabulary::Action;

/// An instruction to a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instruction {
    /// Index of the log entry that created the instruction, paired with a sequence number.
    pub id: InstructionId,
    pub device: DeviceId,
    /// Boot ID that the instruction is addressed to. If the device has rebooted since, it refuses the instruction.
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
    /// Forget this task, because the kitchen has recorded its outcome.
    Acknowledge(AttemptId),
    /// Run a self-test.
    SelfTest,
    /// Pause in the current position.
    Hold,
    /// Continue after a hold.
    Resume,
    /// For ovens: switch off the heat in this slot, and stop any bake in progress.
    HeatOff(Lane),
    /// Tell the device that a person has emptied this lane.
    ClearLane(Lane),
    /// For ovens with a changeover: change to this program.
    SetProgram(crate::ids::ProgramId),
}

/// A task to start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    pub attempt: AttemptId,
    /// Has no meaning if the task is `TaskId::HOME`.
    pub action: Action,
    pub lane: Lane,
    pub params: Params,
    /// Time limit for starting the task, measured from when the device receives it. After that, the task expires.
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
    /// For a robot: a delay in milliseconds, measured from when the instruction was created.
    Ms(Millis),
}

/// Parameters of a task. Each action uses only some of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Params {
    /// Planned duration.
    pub ms: Millis,
    /// For a prep, finish, inspect or transfer task, the recipe.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
    /// For a bake, the oven program.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
    /// For a bake, how long the pizza may stay in the oven after it is done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window_ms: Option<Millis>,
    /// Travel time of the belt, for a bake on a conveyor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub travel_ms: Option<Millis>,
    /// For a load, unload or discard task, the oven and its slot. For an unload task, this can also be a shelf slot or a station's lane.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oven: Option<Place>,
    /// For a shelve task, the shelf and its slot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shelf: Option<Place>,
    /// For an inspection, the place to inspect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub station: Option<Place>,
    /// For an inspection, the stage whose result is checked (prep, bake or finish).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    /// Options, notes and recipe parameters for prep, bake, finish and inspect tasks.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub details: Option<Box<crate::menu::Details>>,
}
