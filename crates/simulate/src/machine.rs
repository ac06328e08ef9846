//! Model of a device that accepts instructions, holds items on its lanes, and reports its state. The protocol session is not modelled:
//! every instruction arrives exactly once.

use std::collections::BTreeMap;

use brigade_kitchen::devices::device::actions_of;
use brigade_kitchen::{
    Action, ActionFact, AttemptId, CommandResult, Condition, Content, DeviceId, DeviceKind, Epoch, Facts,
    InstructionId, Lane, Millis, Mode, Report, Task, TaskReport, TaskState,
};

use crate::measured::Timing;

/// Typical duration of an action, as advertised by the device.
const TYPICAL_MS: Millis = 200;

/// A task on the device, with its progress.
#[derive(Clone, Debug)]
pub(crate) struct Work {
    pub task: Task,
    pub state: TaskState,
    pub started_at: Millis,
    pub takes_ms: Millis,
    pub code: String,
}

/// A robot, an oven or a camera.
#[derive(Clone, Debug)]
pub(crate) struct Machine {
    pub id: DeviceId,
    pub facts: Facts,
    pub boot: u64,
    pub is_up: bool,
    pub holds: BTreeMap<Lane, Content>,
    pub tasks: BTreeMap<AttemptId, Work>,
    pub results: Vec<(InstructionId, CommandResult)>,
    pub is_changed: bool,
    /// The actions that don't take the time in their recipe.
    pub timings: BTreeMap<Action, Timing>,
    rev: u64,
}

impl Machine {
    /// Creates a device that has just been switched on.
    pub(crate) fn new(id: String, kind: DeviceKind, lanes: u32) -> Self {
        let action = |a: &Action| ActionFact { action: *a, typ_ms: TYPICAL_MS, max_ms: 3_600_000 };
        let facts = Facts {
            kind,
            model: "model".to_owned(),
            firmware: "1".to_owned(),
            protocol: 1,
            zone: String::new(),
            lanes: (0..lanes as Lane).collect(),
            actions: actions_of(kind).iter().map(action).collect(),
            stages: Vec::new(),
            conveyor: None,
            layout: Default::default(),
            heartbeat_ms: 1_000,
            home: None,
            aborts_transfers: false,
            orphan_ms: 10_000,
        };
        Self {
            id: id.parse().expect("the device names in a plan are valid IDs"),
            facts,
            boot: 1,
            is_up: true,
            holds: BTreeMap::new(),
            tasks: BTreeMap::new(),
            results: Vec::new(),
            is_changed: true,
            timings: BTreeMap::new(),
            rev: 0,
        }
    }

    /// Creates a device like one of a line file. Its times come from the recipes.
    pub(crate) fn like(device: &brigade_kitchen::Device) -> Self {
        let mut machine = Self::new(device.id.to_string(), device.facts.kind, 1);
        machine.facts.actions.retain(|fact| device.facts.can(fact.action));
        // A failed machine is off, so the simulated person moves it out of the way.
        Self { facts: Facts { actions: machine.facts.actions, home: None, ..device.facts.clone() }, ..machine }
    }

    pub(crate) fn is_robot(&self) -> bool {
        self.facts.kind.is_robot()
    }

    /// Accepts a task. The task starts immediately, unless it is a bake and the slot is still empty.
    pub(crate) fn accept(&mut self, instruction: InstructionId, task: Task) {
        let work = Work { task, state: TaskState::Waiting, started_at: 0, takes_ms: 0, code: String::new() };
        self.tasks.insert(work.task.attempt, work);
        self.record_result(instruction, CommandResult::Done);
    }

    /// Cancels a task if possible. Loads, unloads, discards and conveyor bakes can't be cancelled once they have started.
    pub(crate) fn cancel(&mut self, instruction: InstructionId, attempt: AttemptId) {
        if let Some(work) = self.tasks.get_mut(&attempt) {
            let moves = matches!(work.task.action, Action::Load | Action::Unload | Action::Discard)
                || self.facts.conveyor.is_some();
            let ends = match work.state {
                TaskState::Waiting => true,
                TaskState::Running | TaskState::Paused => !moves,
                _ => false,
            };
            if ends {
                work.state = TaskState::Cancelled;
            }
        }
        self.record_result(instruction, CommandResult::Done);
    }

    /// Records the result of an instruction. Only the last 16 results are kept.
    pub(crate) fn record_result(&mut self, instruction: InstructionId, result: CommandResult) {
        if self.results.len() >= 16 {
            self.results.remove(0);
        }
        self.results.push((instruction, result));
        self.is_changed = true;
    }

    /// Returns the tasks that can start now.
    pub(crate) fn startable(&self) -> Vec<AttemptId> {
        let may = |d: &&Work| {
            let ready = d.task.after.is_none() || self.holds.contains_key(&d.task.lane);
            d.state == TaskState::Waiting && ready
        };
        self.tasks.values().filter(may).map(|d| d.task.attempt).collect()
    }

    /// Restarts the device after a failure. It comes back with a new boot ID and empty lanes, as if a person had cleared it.
    pub(crate) fn restart(&mut self) {
        self.boot += 1;
        self.rev = 0;
        self.is_up = true;
        self.holds.clear();
        self.tasks.clear();
        self.results.clear();
        self.is_changed = true;
    }

    /// Returns a report of the device's whole state.
    pub(crate) fn report(&mut self, fence: Epoch) -> Report {
        self.rev += 1;
        self.is_changed = false;
        let task = |d: &Work| TaskReport {
            attempt: d.task.attempt,
            state: d.state,
            code: d.code.clone(),
            detail: String::new(),
            temp_dc: None,
            ages: None,
            photo: None,
        };
        Report {
            boot: self.boot,
            rev: self.rev,
            mode: Mode::Automatic,
            condition: Condition::Idle,
            estop: false,
            fence,
            holds: self.holds.iter().map(|(lane, content)| (*lane, *content)).collect(),
            tasks: self.tasks.values().map(task).collect(),
            results: self.results.clone(),
            errors: Vec::new(),
            overdue: Vec::new(),
            hoppers: Default::default(),
            chamber_c: None,
        }
    }
}
