//! Instructions, which are published on the `cmd` and `all/cmd` topics. In Rust, the task is stored inside the `Op`. In JSON, `op` and
//! `task` are separate fields.

use serde::{Deserialize, Serialize};

use super::cargo::Cargo;
use super::id::{Act, Id, boot};
use super::params::Params;
use brigade_types::ids::ProgramId;
use brigade_types::{Epoch, InstructionId, Lane, Millis};

/// `cmd`: one instruction to one device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Wire", into = "Wire")]
pub struct Cmd {
    /// Instruction ID, `<idx>-<n>`. It stays the same when the instruction is resent.
    pub id: InstructionId,
    /// Boot ID of the target device. After a reboot, the device has a new boot ID and refuses the instruction.
    pub boot: u64,
    /// Epoch of the tenure in which the instruction was sent.
    pub epoch: Epoch,
    /// Index of the log entry that caused the instruction.
    pub idx: u64,
    /// How long brokers may keep the message, in milliseconds.
    pub ttl_ms: Millis,
    pub op: Op,
}

/// The operation that an instruction requests.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "instructions are few and short-lived, and most of them contain a task")]
pub enum Op {
    /// Start a task as soon as this instruction is listed in a start lease.
    TaskStart(TaskStart),
    /// Cancel a task, if the action's cancellation class allows it.
    TaskCancel(Attempt),
    /// Start no new tasks, and pause running tasks that can be paused.
    Hold,
    /// End a hold.
    Resume,
    /// Send the complete state.
    StateGet,
    /// Send the device's `facts` message.
    FactsGet,
    /// Change settings.
    ConfigSet(Setting),
    /// Run a self-test.
    Selftest,
    /// Forget this attempt: the controller has recorded how it ended.
    Ack(Attempt),
    /// For ovens: switch off the heat in this slot, and stop any bake that is running there.
    HeatOff(Lane),
    /// Record that a person has emptied this lane.
    LaneClear(Lane),
    /// For ovens with a changeover: change to this program.
    ProgramSet(ProgramId),
    /// An operation that this protocol version does not define. The device refuses it.
    Unknown(String),
}

impl Op {
    /// Returns the name used on the wire.
    pub fn name(&self) -> &str {
        match self {
            Self::TaskStart(_) => "task.start",
            Self::TaskCancel(_) => "task.cancel",
            Self::Hold => "hold",
            Self::Resume => "resume",
            Self::StateGet => "state.get",
            Self::FactsGet => "facts.get",
            Self::ConfigSet(_) => "config.set",
            Self::Selftest => "selftest",
            Self::Ack(_) => "ack",
            Self::HeatOff(_) => "heat.off",
            Self::LaneClear(_) => "lane.clear",
            Self::ProgramSet(_) => "program.set",
            Self::Unknown(name) => name,
        }
    }
}

/// Identifies one attempt at a task.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Attempt {
    /// Task ID.
    pub id: Id,
    /// Attempt number, starting at 1. Each new physical attempt gets a new number.
    pub att: u32,
}

/// Payload of a `task.start` instruction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskStart {
    pub attempt: Attempt,
    pub pizza: Id,
    /// Action to perform.
    pub act: Act,
    /// Lane on the device.
    pub lane: Lane,
    /// Parameters of the action.
    pub params: Params,
    /// Time limit for starting the task, in milliseconds after acceptance. If the task has not started by then, it becomes EXPIRED.
    /// Default: `ttl_ms`.
    pub start_within_ms: Option<Millis>,
    /// Maximum run time of the task, in milliseconds. If the task runs longer, the device stops it without waiting for an instruction.
    /// Default: `max_ms` in the device's facts.
    pub max_ms: Option<Millis>,
    /// Condition that must be met before the task starts.
    pub after: Option<After>,
}

/// Condition that must be met before a task starts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum After {
    /// For ovens: the slot has been loaded. Example: `{"ev": "LOADED", "lane": 0}`
    Event {
        ev: Event,
        /// Oven slot.
        lane: Lane,
    },
    /// For robots: a delay has passed since the task was accepted. Example: `{"ms": 1000}`
    Delay {
        /// Delay in milliseconds.
        ms: Millis,
    },
}

impl After {
    /// Creates a condition that waits for slot `lane` to be loaded.
    pub fn loaded(lane: Lane) -> Self {
        Self::Event { ev: Event::Loaded, lane }
    }
}

/// Device events that a task can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Event {
    /// A pizza has been put into the slot.
    Loaded,
}

/// Settings that `config.set` can change. Omitted settings keep their values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    /// Heartbeat interval in milliseconds, from 50 to 10,000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hb_ms: Option<Millis>,
    /// Grace period that begins when the last lease expires. During this period, a task with an `after` condition may still start. At most
    /// 600,000 ms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub orphan_ms: Option<Millis>,
}

/// `all/cmd`: HOLD or RESUME for the kitchen or one zone. Devices also learn of a hold from the `held` flag in their next lease, but this
/// message reaches them sooner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AllCmd {
    /// Instruction ID.
    pub id: InstructionId,
    /// Epoch of the tenure in which the instruction was sent.
    pub epoch: Epoch,
    /// Index of the log entry that caused the instruction.
    pub idx: u64,
    pub op: ZoneOp,
    /// Zone to hold or resume. None means the whole kitchen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<Id>,
}

/// The operation that an `all/cmd` requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ZoneOp {
    /// Start no new tasks, and pause running tasks that can be paused.
    Hold,
    /// End a hold.
    Resume,
}

/// A `cmd` in its wire format.
#[derive(Serialize, Deserialize)]
struct Wire {
    id: InstructionId,
    #[serde(with = "boot")]
    boot: u64,
    epoch: Epoch,
    idx: u64,
    op: String,
    ttl_ms: Millis,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    task: Option<WireTask>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    config: Option<Setting>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    program: Option<ProgramId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lane: Option<Lane>,
}

#[derive(Serialize, Deserialize)]
struct WireTask {
    #[serde(flatten)]
    attempt: Attempt,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pizza: Option<Id>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    act: Option<Act>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lane: Option<Lane>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    params: Option<Params>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cargo: Option<Cargo>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    start_within_ms: Option<Millis>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    max_ms: Option<Millis>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    after: Option<After>,
}

impl WireTask {
    fn named(attempt: Attempt) -> Self {
        let (pizza, act, lane, params, after) = (None, None, None, None, None);
        Self { attempt, pizza, act, lane, params, cargo: None, start_within_ms: None, max_ms: None, after }
    }

    fn start(self) -> Result<TaskStart, String> {
        Ok(TaskStart {
            attempt: self.attempt,
            pizza: self.pizza.ok_or("task.start needs task.pizza")?,
            act: self.act.ok_or("task.start needs task.act")?,
            lane: self.lane.unwrap_or(0),
            params: Cargo::insert(self.cargo, self.params.unwrap_or_default()),
            start_within_ms: self.start_within_ms,
            max_ms: self.max_ms,
            after: self.after,
        })
    }
}

impl From<TaskStart> for WireTask {
    fn from(mut task: TaskStart) -> Self {
        let cargo = Cargo::extract(&task.act, &mut task.params);
        let params = (task.params != Params::default()).then_some(task.params);
        Self {
            attempt: task.attempt,
            pizza: Some(task.pizza),
            act: Some(task.act),
            lane: Some(task.lane),
            params,
            cargo,
            start_within_ms: task.start_within_ms,
            max_ms: task.max_ms,
            after: task.after,
        }
    }
}

impl TryFrom<Wire> for Cmd {
    type Error = String;
    fn try_from(wire: Wire) -> Result<Self, String> {
        let Wire { id, boot, epoch, idx, op, ttl_ms, task, config, program, lane } = wire;
        let task = task.ok_or_else(|| format!("{op} needs a task"));
        let op = match op.as_str() {
            "task.start" => Op::TaskStart(task?.start()?),
            "task.cancel" => Op::TaskCancel(task?.attempt),
            "hold" => Op::Hold,
            "resume" => Op::Resume,
            "state.get" => Op::StateGet,
            "facts.get" => Op::FactsGet,
            "config.set" => Op::ConfigSet(config.ok_or("config.set needs config")?),
            "selftest" => Op::Selftest,
            "ack" => Op::Ack(task?.attempt),
            "heat.off" => Op::HeatOff(lane.ok_or("heat.off needs lane")?),
            "lane.clear" => Op::LaneClear(lane.ok_or("lane.clear needs lane")?),
            "program.set" => Op::ProgramSet(program.ok_or("program.set needs program")?),
            _ => Op::Unknown(op),
        };
        Ok(Self { id, boot, epoch, idx, ttl_ms, op })
    }
}

impl From<Cmd> for Wire {
    fn from(cmd: Cmd) -> Self {
        let op = cmd.op.name().to_owned();
        let lane = if let Op::HeatOff(lane) | Op::LaneClear(lane) = cmd.op { Some(lane) } else { None };
        let program = if let Op::ProgramSet(program) = &cmd.op { Some(program.clone()) } else { None };
        let (task, config) = match cmd.op {
            Op::TaskStart(task) => (Some(task.into()), None),
            Op::TaskCancel(attempt) | Op::Ack(attempt) => (Some(WireTask::named(attempt)), None),
            Op::ConfigSet(setting) => (None, Some(setting)),
            Op::Hold
            | Op::Resume
            | Op::StateGet
            | Op::FactsGet
            | Op::Selftest
            | Op::HeatOff(_)
            | Op::LaneClear(_)
            | Op::ProgramSet(_)
            | Op::Unknown(_) => (None, None),
        };
        Self {
            id: cmd.id,
            boot: cmd.boot,
            epoch: cmd.epoch,
            idx: cmd.idx,
            op,
            ttl_ms: cmd.ttl_ms,
            task,
            config,
            program,
            lane,
        }
    }
}

impl Cmd {
    /// Returns the attempt that the instruction refers to, if any.
    pub fn attempt(&self) -> Option<Attempt> {
        match &self.op {
            Op::TaskStart(task) => Some(task.attempt.clone()),
            Op::TaskCancel(attempt) | Op::Ack(attempt) => Some(attempt.clone()),
            Op::Hold
            | Op::Resume
            | Op::StateGet
            | Op::FactsGet
            | Op::ConfigSet(_)
            | Op::Selftest
            | Op::HeatOff(_)
            | Op::LaneClear(_)
            | Op::ProgramSet(_)
            | Op::Unknown(_) => None,
        }
    }
}
