//! `state`: the complete state of a device, and its conversion to the kitchen's `Report`.

use serde::{Deserialize, Serialize};

use super::cmd::Attempt;
use super::id::{Act, Id, boot};
use brigade_types::dish::{AMOUNT_MAX, Amounts, HOPPERS_MAX};
use brigade_types::{
    AttemptId, ClusterId, CommandResult, Condition, Content, Epoch, InstructionId, Lane, Millis, Mode, Photo, PizzaId,
    Report, TaskId, TaskReport, TaskState,
};

/// Maximum length of `code` in a Report, in characters.
const CODE_LENGTH_MAX: usize = 48;
/// Maximum length of `detail` in a Report, in characters.
const DETAIL_LENGTH_MAX: usize = 200;
/// Plausible temperatures in a kitchen, in tenths of a degree Celsius. The range covers everything from a deep freezer to the hottest oven.
const TEMPERATURES_DC: std::ops::RangeInclusive<i32> = -500..=10_000;

/// `state`: a device's condition, tasks and contents. A task stays listed until the controller acknowledges its result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct State {
    /// Boot ID, chosen at random at power-up.
    #[serde(with = "boot")]
    pub boot: u64,
    /// Revision number. It increases by one with every change, and is reset when the device reboots.
    pub rev: u64,
    /// Operating mode. It determines whether the device is operated by the controller or by a person.
    pub mode: Mode,
    pub cond: Condition,
    /// True while the emergency stop is engaged; cleared on reset.
    pub estop: bool,
    /// Highest epoch that the device has seen.
    pub fence: Fence,
    /// Pizzas that are physically on the device. Lanes that are not listed are empty.
    pub holds: Vec<Hold>,
    /// Active tasks, and completed tasks that the controller has not acknowledged yet.
    pub tasks: Vec<TaskLine>,
    /// Results of the latest instructions.
    pub cmds: Vec<InstructionResult>,
    pub errors: Vec<Fault>,
    /// Amount of each ingredient in the device, in the units that the recipes use.
    #[serde(default, deserialize_with = "deserialize_hoppers", skip_serializing_if = "Amounts::is_empty")]
    pub hoppers: Amounts,
    /// Measurements. Ovens use the names from OPC 30200, and get no pizza while `ActualTemperature` (°C) is wrong for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub telem: Option<serde_json::Map<String, serde_json::Value>>,
}

/// Fencing state, which the device uses to reject instructions from former leaders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fence {
    /// Highest epoch that the device has seen; 0 if none.
    pub epoch: Epoch,
    /// Cluster that the device obeys. None if the device has not chosen a cluster or does not check cluster IDs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ClusterId>,
}

/// Content of one lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    pub lane: Lane,
    /// Pizza in the lane; `null` if the lane is occupied by an unknown pizza.
    pub pizza: Option<Id>,
}

/// One task in `state`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskLine {
    /// Task ID and attempt number (`id`, `att`).
    #[serde(flatten)]
    pub attempt: Attempt,
    /// Pizza ID. Omitted if a cancellation arrived before the task itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pizza: Option<Id>,
    /// Action. Omitted if a cancellation arrived before the task itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub act: Option<Act>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lane: Option<Lane>,
    pub st: TaskState,
    /// Progress in percent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pct: Option<u8>,
    /// Why the task failed (WATCHDOG, …), or a camera's verdict (PASS, FAIL, UNSURE).
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub code: String,
    /// Human-readable description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub detail: String,
    /// Temperature measured during the task, in tenths of a degree Celsius. It is reported once the task has ended. Ovens report the mean
    /// ActualTemperature (OPC 30200) over the bake; robots report their probe reading. A bake at the wrong temperature has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub temp_dc: Option<i32>,
    /// Time when the task began, in milliseconds since power-up (the same clock as `hb.up`). If the report of a bake is delayed, the
    /// kitchen uses this time to work out how much longer the pizza may stay in the oven.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_up: Option<Millis>,
    /// Time when the task ended, in milliseconds since power-up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_up: Option<Millis>,
    /// The photo on which a camera's verdict is based.
    #[serde(default, deserialize_with = "deserialize_photo", skip_serializing_if = "Option::is_none")]
    pub photo: Option<Photo>,
}

/// Result of one instruction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstructionResult {
    pub id: InstructionId,
    pub res: CommandResult,
}

/// An active device error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// Error code: OVERDUE, OVER_TEMPERATURE, …
    pub code: String,
    pub lvl: Level,
    /// ID of the affected task, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub task: Option<Id>,
    /// Human-readable description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub detail: String,
}

/// Severity of an error, using the levels of VDA 5050.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Level {
    /// The device keeps operating.
    Warning,
    /// The device keeps operating, but needs attention soon.
    Urgent,
    /// The task can't continue.
    Critical,
    /// The device can't continue.
    Fatal,
}

/// A device's state in the form that the kitchen records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reported {
    pub report: Report,
    /// Number of tasks omitted because their IDs were not issued by the kitchen.
    pub foreign_tasks: usize,
}

impl State {
    /// Converts the state to the kitchen's report format. Tasks with foreign IDs (not issued by the kitchen) are omitted and counted.
    /// Pizzas with foreign IDs become `Content::Unknown`.
    pub fn to_report(&self) -> Reported {
        let tasks: Vec<TaskReport> = self.tasks.iter().filter_map(TaskLine::to_report).collect();
        let foreign_tasks = self.tasks.len() - tasks.len();
        let report = Report {
            boot: self.boot,
            rev: self.rev,
            mode: self.mode,
            condition: self.cond,
            estop: self.estop,
            fence: self.fence.epoch,
            holds: self.holds.iter().map(|hold| (hold.lane, hold.content())).collect(),
            tasks,
            results: self.cmds.iter().map(|cmd| (cmd.id, cmd.res)).collect(),
            errors: self.errors.iter().map(|fault| shortened(&fault.code, CODE_LENGTH_MAX)).collect(),
            overdue: self.errors.iter().filter_map(Fault::overdue_pizza).collect(),
            hoppers: self.hoppers.clone(),
            chamber_c: self.read_chamber_c(),
        };
        Reported { report, foreign_tasks }
    }

    /// Returns an oven's temperature in whole degrees, rounded down. An implausible value is ignored, as it is for `temp_dc`.
    fn read_chamber_c(&self) -> Option<i32> {
        let celsius = self.telem.as_ref()?.get("ActualTemperature")?.as_f64()?;
        TEMPERATURES_DC.contains(&((10.0 * celsius) as i32)).then_some(celsius.floor() as i32)
    }
}

impl Hold {
    fn content(&self) -> Content {
        let named = self.pizza.as_ref().and_then(|pizza| pizza.as_str().parse().ok());
        named.map_or(Content::Unknown, Content::Pizza)
    }
}

impl TaskLine {
    fn to_report(&self) -> Option<TaskReport> {
        let task = self.attempt.id.as_str().parse().ok()?;
        Some(TaskReport {
            attempt: AttemptId { task, number: self.attempt.att },
            state: self.st,
            code: shortened(&self.code, CODE_LENGTH_MAX),
            detail: shortened(&self.detail, DETAIL_LENGTH_MAX),
            // Drop implausible temperatures to keep them out of the food-safety record. Accept the rest of the report, because a broken
            // sensor must not halt production.
            temp_dc: self.temp_dc.filter(|dc| self.st.is_over() && TEMPERATURES_DC.contains(dc)),
            ages: None,
            photo: self.photo.clone().filter(|_| self.st.is_over()),
        })
    }
}

impl Fault {
    /// Returns the pizza that an OVERDUE error refers to. The pizza's ID is derived from the ID of the bake task.
    fn overdue_pizza(&self) -> Option<PizzaId> {
        let task: TaskId = self.task.as_ref().filter(|_| self.code == "OVERDUE")?.as_str().parse().ok()?;
        Some(task.pizza)
    }
}

/// Reads hopper levels. Numbers are rounded down and clamped, and non-numeric values are skipped, so that a broken sensor can't invalidate
/// the whole state message.
pub fn read_hoppers(hoppers: &serde_json::Value) -> Amounts {
    let entries = hoppers.as_object().into_iter().flatten();
    let levels = entries.filter_map(|(id, level)| Some((id.parse().ok()?, AMOUNT_MAX.min(level.as_f64()? as u64))));
    levels.take(HOPPERS_MAX).collect()
}

fn deserialize_hoppers<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Amounts, D::Error> {
    serde_json::Value::deserialize(deserializer).map(|hoppers| read_hoppers(&hoppers))
}

/// Drops an invalid photo, because its verdict must still count.
fn deserialize_photo<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Photo>, D::Error> {
    serde_json::Value::deserialize(deserializer).map(|photo| Photo::deserialize(photo).ok().filter(Photo::is_valid))
}

fn shortened(text: &str, length_max: usize) -> String {
    text.chars().take(length_max).collect()
}
