//! Device reports as stored by the kitchen. The wire format is `protocol::State`, which uses the same terms.

use serde::{Deserialize, Serialize};

use super::dish::Amounts;
use super::ids::{Epoch, InstructionId, Lane, Millis, PizzaId};

/// Operating mode, which determines who is allowed to control the device. The modes are defined by VDA 5050.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Mode {
    /// The controller has full control.
    Automatic,
    /// The controller has control, with manual assistance.
    Intervened,
    /// An operator has full control.
    Manual,
    /// A technician has control.
    Service,
    /// The device is starting up and can't be controlled yet.
    Startup,
}

/// State of the machine, as defined by PackML.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Condition {
    /// Ready and waiting for work.
    Idle,
    /// Working.
    Execute,
    /// Put on hold by an operator or the controller.
    Held,
    /// Stopped for an external reason: the device is waiting for something.
    Suspended,
    /// Stopped until it is reset.
    Stopped,
    /// Stopped by a fault.
    Aborted,
}

/// State of a task on its device. Once a task has ended, its state never changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum TaskState {
    /// Accepted but not started: waiting for a lease or for its `after` condition to be met.
    Waiting,
    /// In progress.
    Running,
    /// Interrupted temporarily.
    Paused,
    /// Ended successfully.
    Finished,
    /// Ended unsuccessfully. `code` contains the reason.
    Failed,
    /// Ended on request.
    Cancelled,
    /// Not started within `start_within_ms`.
    Expired,
}

impl TaskState {
    /// Returns true if the task has ended.
    pub fn is_over(self) -> bool {
        match self {
            Self::Waiting | Self::Running | Self::Paused => false,
            Self::Finished | Self::Failed | Self::Cancelled | Self::Expired => true,
        }
    }
}

/// Result of an instruction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum CommandResult {
    /// The instruction was executed. For a start instruction, this means that the task was accepted.
    Done,
    /// The instruction had already been received, and was not executed again.
    Duplicate,
    /// Rejected: the instruction was meant for an earlier boot of the device.
    StaleBoot,
    /// Rejected: the instruction came from a controller that is no longer in charge.
    StaleEpoch,
    /// Rejected: the device is not in AUTOMATIC mode, is stopped, or is on hold.
    RejectedMode,
    /// Rejected: the lane already has a task, the device has too many unacknowledged tasks, or it accepts no tasks at the moment.
    RejectedBusy,
    /// Rejected: the operation or action is unknown.
    RejectedUnsupported,
    /// Rejected: the instruction could not be decoded, or its parameters are invalid.
    RejectedInvalid,
    /// Rejected: an object is in the way.
    RejectedOccupied,
}

/// The contents of a lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Content {
    /// An object that the device does not recognize.
    Unknown,
    Pizza(PizzaId),
}

/// ID of a task, such as `17.2.0-load`. A task is one job on one pizza.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct TaskId {
    pub pizza: PizzaId,
    pub job: Job,
}

/// A job to be done on a pizza. The kitchen counts the attempts at each job separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Job {
    /// Prepare the pizza.
    Prep,
    /// Inspect the prepared pizza with a camera.
    InspectPrep,
    /// Put the pizza into the oven.
    Load,
    /// Bake the pizza.
    Bake,
    /// Take the pizza out of the oven.
    Unload,
    /// Inspect the baked pizza with a camera. The pizza is already out of the oven and in the gripper, so the inspection does not count
    /// towards the recipe's `window_ms`.
    InspectBake,
    /// Put the pizza on a shelf.
    Shelve,
    /// Take the pizza from the shelf.
    Fetch,
    /// Slice and pack the pizza.
    Finish,
    /// Inspect the finished pizza with a camera.
    InspectFinish,
    /// Throw the pizza away.
    Discard,
    /// Take the prepared pizza from a station or a topping line.
    Pick,
}

impl Job {
    pub const ALL: [Self; 12] = [
        Self::Prep,
        Self::InspectPrep,
        Self::Load,
        Self::Bake,
        Self::Unload,
        Self::InspectBake,
        Self::Shelve,
        Self::Fetch,
        Self::Finish,
        Self::InspectFinish,
        Self::Discard,
        Self::Pick,
    ];

    /// Returns the name, as used in task IDs.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns the action that a device performs for this job.
    pub fn action(self) -> super::Action {
        use super::Action;
        match self {
            Self::Prep => Action::Prep,
            Self::Load => Action::Load,
            Self::Bake => Action::Bake,
            Self::Unload | Self::Fetch | Self::Pick => Action::Unload,
            Self::Shelve => Action::Shelve,
            Self::Finish => Action::Finish,
            Self::Discard => Action::Discard,
            Self::InspectPrep | Self::InspectBake | Self::InspectFinish => Action::Inspect,
        }
    }
}

impl std::fmt::Display for TaskId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_home() {
            return f.write_str(crate::homing::HOME);
        }
        write!(f, "{}-{}", self.pizza, self.job.as_str())
    }
}

impl std::fmt::Debug for TaskId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

impl std::str::FromStr for TaskId {
    type Err = super::ids::BadId;
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text == crate::homing::HOME {
            return Ok(Self::HOME);
        }
        let parse = || {
            let (pizza, job) = text.split_once('-')?;
            let job = Job::ALL.into_iter().find(|j| j.as_str() == job)?;
            Some(Self { pizza: pizza.parse().ok()?, job })
        };
        parse().ok_or_else(|| super::ids::BadId { what: "task id", text: text.chars().take(49).collect() })
    }
}

impl TryFrom<String> for TaskId {
    type Error = super::ids::BadId;
    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<TaskId> for String {
    fn from(id: TaskId) -> String {
        id.to_string()
    }
}

/// An attempt at a task on one device. A device executes each attempt at most once.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct AttemptId {
    pub task: TaskId,
    /// Attempt number, starting at 1.
    pub number: u32,
}

impl std::fmt::Display for AttemptId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}#{}", self.task, self.number)
    }
}

impl std::fmt::Debug for AttemptId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

/// State of a task, as reported by its device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskReport {
    pub attempt: AttemptId,
    pub state: TaskState,
    /// Reason for a failure, or the verdict of a camera (PASS, FAIL, UNSURE). Empty otherwise.
    pub code: String,
    /// Human-readable details.
    pub detail: String,
    /// Measured temperature, in tenths of a degree Celsius. Present only if the task has ended and the device measures
    /// temperatures.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub temp_dc: Option<i32>,
    /// How long ago the task started, and how long ago it ended. If None, both events are assumed to have happened at the time of the
    /// report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ages: Option<Ages>,
    /// The photo of an inspection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub photo: Option<crate::Photo>,
}

/// The time since a task started and since it ended, in milliseconds, as of the report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ages {
    /// Time between the start of the task and the report. None if the task has not started.
    pub began_ms: Option<Millis>,
    /// Time between the end of the task and the report. None if the task has not ended.
    pub ended_ms: Option<Millis>,
    /// True if the device measured these times. False if they are upper bounds, derived from the time of the device's previous message.
    pub is_measured: bool,
}

/// Complete state of a device. A task is dropped from the report once it has ended and been acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Boot ID, chosen at random at power-up. On the wire, it has 16 hex digits.
    pub boot: u64,
    /// Revision number of the device's state. It is incremented on every change, and starts over when the device reboots.
    pub rev: u64,
    pub mode: Mode,
    pub condition: Condition,
    /// True from the moment an emergency stop is pressed until it is reset.
    pub estop: bool,
    /// Highest epoch that the device has seen.
    pub fence: Epoch,
    /// Objects in the lanes. A lane that is not listed is empty.
    pub holds: Vec<(Lane, Content)>,
    /// Active tasks, and completed tasks that have not been acknowledged yet.
    pub tasks: Vec<TaskReport>,
    /// Results of the latest instructions.
    pub results: Vec<(InstructionId, CommandResult)>,
    /// Active error codes (OVERDUE, OVER_TEMPERATURE, …).
    pub errors: Vec<String>,
    /// Pizzas listed in an oven's OVERDUE errors.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overdue: Vec<PizzaId>,
    /// Fill levels of the device's hoppers.
    #[serde(default, skip_serializing_if = "Amounts::is_empty")]
    pub hoppers: Amounts,
    /// Temperature of an oven's chamber, in degrees Celsius.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chamber_c: Option<i32>,
}
