//! A model device. It follows the device protocol at the level of `kitchen::Report`, and can simulate every fault that the tests need. It
//! has no access to the kitchen: `line` passes it instructions and leases, and collects its reports.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::devices::device::actions_of;
use brigade_kitchen::{
    Action, ActionFact, After, Ages, AttemptId, CommandResult, Condition, Content, DeviceId, DeviceKind, Epoch, Facts,
    Instruction, InstructionId, Lane, Millis, Mode, Op, PizzaId, Place, Report, Task, TaskReport, TaskState,
};

use crate::world::{World, place};

/// Duration of a lease, in milliseconds.
pub const LEASE_MS: Millis = 3_000;
/// Grace period after a lease expires, in milliseconds. A task with an `after` condition may still start during this period.
const ORPHAN_MS: Millis = 10_000;

/// A task on the device.
#[derive(Clone, Debug)]
pub struct ModelTask {
    pub task: Task,
    pub instruction: InstructionId,
    pub state: TaskState,
    pub code: String,
    expires_at: Millis,
    half_at: Millis,
    end_at: Millis,
    stops_at: Millis,
    moved: bool,
}

/// Fault injection settings for a device.
#[derive(Clone, Debug, Default)]
pub struct Faults {
    /// The device is disconnected, but continues with the tasks that its leases allow.
    pub cut: bool,
    /// The device has no power.
    pub off: bool,
    /// The device sends heartbeats, but does nothing else.
    pub hung: bool,
    /// Both the mechanism and the watchdog are frozen. The device still receives instructions, but its tasks never make progress.
    pub frozen: bool,
    /// Number of upcoming rounds in which the device's report is dropped. Heartbeats still arrive.
    pub mute: u32,
    /// Number of upcoming tasks that will fail.
    pub fail: u32,
    /// True if failing tasks drop the pizza.
    pub drops: bool,
    /// Number of upcoming tasks to refuse, and the result to report.
    pub refuse: Option<(u32, Option<CommandResult>)>,
    /// Number of upcoming inspections to override, and the verdict to return instead of PASS.
    pub verdicts: (u32, &'static str),
    /// Duration of tasks, as a percentage of the planned time.
    pub slow_percent: u64,
    /// Every report is delivered twice, and then an older report is delivered again.
    pub repeats: bool,
    /// The oven's sensors detect nothing, even in a full slot.
    pub blind: bool,
    /// The sensors keep showing their last reading.
    pub lags: bool,
    /// The device receives no leases, so it starts no tasks.
    pub unleased: bool,
    /// The oven's timer runs, but it has no heat.
    pub heatless: bool,
}

pub struct ModelDevice {
    pub id: DeviceId,
    pub facts: Facts,
    pub faults: Faults,
    pub boot: u64,
    pub rev: u64,
    pub fence: Epoch,
    pub mode: Mode,
    pub estop: bool,
    pub held: bool,
    pub hoppers: brigade_kitchen::dish::Amounts,
    /// Temperature that an oven reports at the end of a bake, in tenths of a degree Celsius.
    pub temp_dc: Option<i32>,
    pub photo: Option<brigade_kitchen::Photo>,
    /// Temperature that an oven reports for its chamber, in degrees Celsius.
    pub chamber_c: Option<i32>,
    /// Start and end times that an oven reports for finished bakes.
    pub ages: Option<Ages>,
    /// If true, the device reports the actual start and end times of its tasks instead of `ages`.
    pub measures_times: bool,
    now: Millis,
    pub tasks: BTreeMap<AttemptId, ModelTask>,
    pub last: Option<Report>,
    pub sent: Vec<Report>,
    results: Vec<(InstructionId, CommandResult)>,
    known: BTreeSet<InstructionId>,
    ever: BTreeSet<AttemptId>,
    names: BTreeMap<Lane, PizzaId>,
    lease: (Epoch, Millis, BTreeSet<InstructionId>),
}

impl ModelDevice {
    pub fn new(id: &str, kind: DeviceKind, lanes: u8, boot: u64) -> Self {
        let longest_ms = |a: &Action| if *a == Action::Bake { 600_000 } else { 3_000 };
        let action = |a: &Action| ActionFact { action: *a, typ_ms: 500, max_ms: longest_ms(a) };
        let facts = Facts {
            kind,
            model: "model".to_owned(),
            firmware: "1".to_owned(),
            protocol: 1,
            zone: String::new(),
            lanes: (0..lanes).collect(),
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
            id: id.parse().expect("a valid ID"),
            facts,
            faults: Faults { slow_percent: 100, ..Faults::default() },
            boot,
            rev: 0,
            fence: Epoch(0),
            mode: Mode::Automatic,
            estop: false,
            held: false,
            hoppers: BTreeMap::new(),
            temp_dc: None,
            photo: None,
            chamber_c: None,
            ages: None,
            measures_times: false,
            now: 0,
            tasks: BTreeMap::new(),
            last: None,
            sent: Vec::new(),
            results: Vec::new(),
            known: BTreeSet::new(),
            ever: BTreeSet::new(),
            names: BTreeMap::new(),
            lease: (Epoch(0), 0, BTreeSet::new()),
        }
    }

    /// Returns true if the controller can reach the device.
    pub fn is_connected(&self) -> bool {
        !self.faults.cut && !self.faults.off
    }

    /// Switches the device off. It stops all tasks and loses its state.
    pub fn power_off(&mut self) {
        self.faults.off = true;
        self.tasks.clear();
        self.results.clear();
        self.known.clear();
        self.ever.clear();
        self.names.clear();
        self.lease = (Epoch(0), 0, BTreeSet::new());
        self.fence = Epoch(0);
        self.held = false;
        self.last = None;
    }

    /// Switches the device on, with a new boot ID.
    pub fn power_on(&mut self, boot: u64) {
        self.faults.off = false;
        self.boot = boot;
        self.rev = 0;
    }

    /// Receives a lease that was granted in response to a heartbeat sent at `now`.
    pub fn lease(&mut self, epoch: Epoch, now: Millis, open: BTreeSet<InstructionId>) {
        if epoch >= self.fence && !self.faults.hung {
            self.fence = epoch;
            self.lease = (epoch, now + LEASE_MS, open);
        }
    }

    /// Receives an instruction.
    pub fn receive(&mut self, instruction: &Instruction, epoch: Epoch, now: Millis, world: &World) {
        if self.faults.hung || instruction.boot != self.boot || epoch < self.fence {
            return;
        }
        self.fence = epoch;
        if let Op::Acknowledge(attempt) = &instruction.op
            && self.tasks.get(attempt).is_some_and(|t| t.state.is_over())
        {
            self.tasks.remove(attempt);
        }
        if !self.known.insert(instruction.id) {
            return;
        }
        match &instruction.op {
            Op::Start(task) => self.accept(instruction.id, task, now, world),
            Op::Cancel(attempt) => {
                let result = self.cancel(*attempt);
                self.answer(instruction.id, result);
            }
            Op::Acknowledge(_) => {}
            Op::SelfTest | Op::SetProgram(_) => {
                let idle = self.tasks.values().all(|t| t.state.is_over());
                let result = if idle { CommandResult::Done } else { CommandResult::RejectedBusy };
                self.answer(instruction.id, result);
            }
            Op::HeatOff(lane) => {
                self.end_bakes(*lane);
                self.answer(instruction.id, CommandResult::Done);
            }
            Op::ClearLane(_) => self.answer(instruction.id, CommandResult::RejectedUnsupported),
            Op::Hold => self.held = true,
            Op::Resume => self.held = false,
        }
        if matches!(instruction.op, Op::Hold | Op::Resume) {
            self.answer(instruction.id, CommandResult::Done);
        }
    }

    fn end_bakes(&mut self, lane: Lane) {
        let bakes = |t: &&mut ModelTask| t.task.action == Action::Bake && t.task.lane == lane && !t.state.is_over();
        self.tasks.values_mut().filter(bakes).for_each(|t| t.state = TaskState::Cancelled);
    }

    fn answer(&mut self, id: InstructionId, result: CommandResult) {
        self.results.push((id, result));
        let surplus = self.results.len().saturating_sub(16);
        self.results.drain(..surplus);
    }

    fn accept(&mut self, id: InstructionId, task: &Task, now: Millis, world: &World) {
        if self.ever.contains(&task.attempt) {
            return self.answer(id, CommandResult::Duplicate);
        }
        let objection = self.objection(task, world);
        // A refused task must never start later, because the kitchen relies on the refusal.
        self.ever.insert(task.attempt);
        if let Some(refusal) = objection {
            return self.answer(id, refusal);
        }
        let task = ModelTask {
            task: task.clone(),
            instruction: id,
            state: TaskState::Waiting,
            code: String::new(),
            expires_at: now + task.start_within_ms,
            half_at: 0,
            end_at: 0,
            stops_at: Millis::MAX,
            moved: false,
        };
        self.tasks.insert(task.task.attempt, task);
    }

    fn objection(&mut self, task: &Task, world: &World) -> Option<CommandResult> {
        if let Some((left, result)) = self.faults.refuse {
            self.faults.refuse = (left > 1).then_some((left - 1, result));
            return Some(result.unwrap_or(CommandResult::RejectedBusy));
        }
        if self.mode != Mode::Automatic || self.held || self.estop {
            return Some(CommandResult::RejectedMode);
        }
        if task.action == Action::Inspect && task.params.station.is_none() {
            return Some(CommandResult::RejectedInvalid);
        }
        let on_lane = |t: &&ModelTask| t.task.lane == task.lane;
        if self.tasks.values().filter(on_lane).any(|t| !t.state.is_over())
            || self.tasks.values().filter(on_lane).count() >= 8
        {
            return Some(CommandResult::RejectedBusy);
        }
        let taken = world.lanes.contains_key(&place(&self.id, task.lane));
        let wants_empty = match task.action {
            _ if task.attempt.task.is_home() => false,
            Action::Prep | Action::Bake | Action::Unload => true,
            Action::Discard => task.params.oven.is_some(),
            Action::Load | Action::Finish | Action::Shelve | Action::Inspect => false,
        };
        (wants_empty && taken).then_some(CommandResult::RejectedOccupied)
    }

    fn cancel(&mut self, attempt: AttemptId) -> CommandResult {
        match self.tasks.get_mut(&attempt) {
            // Preparation is the only task that can be cancelled after it has started. All others run to completion.
            Some(task) if !task.state.is_over() => {
                if task.state != TaskState::Waiting && task.task.action != Action::Prep {
                    return CommandResult::RejectedUnsupported;
                }
                task.state = TaskState::Cancelled;
            }
            Some(_) => {}
            None if self.ever.insert(attempt) => {
                let task = cancelled(attempt);
                self.tasks.insert(attempt, task);
            }
            None => {}
        }
        CommandResult::Done
    }

    /// Returns the oven slots that the device is reaching into. Tasks that are past their deadline are ignored, because the watchdog stops
    /// the motion even if the device hangs.
    pub fn reaches_into(&self, now: Millis) -> Vec<Place> {
        let moves = |t: &&ModelTask| t.state == TaskState::Running && now <= t.stops_at;
        self.tasks.values().filter(moves).filter_map(|t| t.task.params.oven.clone()).collect()
    }

    /// Returns the time of the device's next state change, assuming that no message arrives first.
    pub fn next_moment(&self) -> Option<Millis> {
        let moment = |t: &ModelTask| match t.state {
            TaskState::Waiting => Some(t.expires_at),
            TaskState::Running if t.moved => Some(t.end_at.min(t.stops_at)),
            TaskState::Running => Some(t.half_at.min(t.stops_at)),
            _ => None,
        };
        if self.faults.off || self.faults.hung || self.faults.frozen {
            return None;
        }
        self.tasks.values().filter_map(moment).min()
    }

    /// Advances the device's tasks. `paused_ms` is the time since the last call. If the device is stopped, its tasks are delayed by that
    /// amount.
    pub fn work(&mut self, now: Millis, paused_ms: Millis, world: &mut World) {
        self.now = now;
        if self.faults.off || self.faults.hung || self.faults.frozen {
            return self.delay(paused_ms);
        }
        if self.estop {
            self.delay(paused_ms);
        }
        let ids: Vec<AttemptId> = self.tasks.keys().copied().collect();
        for id in ids {
            self.work_on(id, now, world);
        }
    }

    fn delay(&mut self, ms: Millis) {
        for task in self.tasks.values_mut().filter(|t| t.state == TaskState::Running && t.task.action != Action::Bake) {
            task.half_at += ms;
            task.end_at += ms;
        }
    }

    fn work_on(&mut self, id: AttemptId, now: Millis, world: &mut World) {
        let Some(task) = self.tasks.get(&id).cloned() else { return };
        if task.state == TaskState::Waiting {
            if self.may_start(&task, now, world) {
                self.start(id, now, world);
            } else if now >= task.expires_at {
                self.finish(id, TaskState::Expired, "");
            }
        }
        if task.state == TaskState::Running && now > task.stops_at {
            return self.finish(id, TaskState::Failed, "WATCHDOG");
        }
        let is_stopped = self.estop && task.task.action != Action::Bake;
        let Some(task) = self.tasks.get(&id).filter(|t| t.state == TaskState::Running && !is_stopped).cloned() else {
            return;
        };
        if task.task.action == Action::Bake && self.faults.heatless {
            world.chilled.push(id.task.pizza);
        }
        if !task.moved && now >= task.half_at {
            self.complete_first_half(id, &task, world);
        }
        let running = self.tasks.get(&id).is_some_and(|t| t.state == TaskState::Running);
        if running && now >= task.end_at {
            self.complete_second_half(id, &task, world);
        }
    }

    fn may_start(&self, task: &ModelTask, now: Millis, world: &World) -> bool {
        let (epoch, until, open) = &self.lease;
        let orphan = if task.task.after.is_some() { ORPHAN_MS } else { 0 };
        let leased = *epoch == self.fence && now < until + orphan && open.contains(&task.instruction);
        let ready = match task.task.after {
            Some(After::Loaded(lane)) => !self.faults.blind && world.lanes.contains_key(&place(&self.id, lane)),
            Some(After::Ms(ms)) => now >= task.expires_at - task.task.start_within_ms + ms,
            None => true,
        };
        leased && !self.faults.unleased && ready && !self.held && !self.estop && self.mode == Mode::Automatic
    }

    fn start(&mut self, id: AttemptId, now: Millis, world: &mut World) {
        world.start(id, &self.id);
        let task = self.tasks.get_mut(&id).expect("the caller has checked that the task exists");
        let ms = task.task.params.ms * self.faults.slow_percent / 100;
        task.state = TaskState::Running;
        task.half_at = now + ms / 2;
        task.end_at = now + ms;
        if task.task.max_ms > 0 {
            task.stops_at = now + task.task.max_ms;
        }
        let (action, lane) = (task.task.action, task.task.lane);
        if action == Action::Prep {
            world.put(place(&self.id, lane), id.task.pizza);
            self.names.insert(lane, id.task.pizza);
        } else if action == Action::Bake && world.lanes.get(&place(&self.id, lane)) == Some(&id.task.pizza) {
            self.names.insert(lane, id.task.pizza);
        }
    }

    /// Handles the midpoint of a task: moves the pizza, or fails the task.
    fn complete_first_half(&mut self, id: AttemptId, task: &ModelTask, world: &mut World) {
        if self.faults.fail > 0 && !id.task.is_home() {
            self.faults.fail -= 1;
            if self.faults.drops && task.task.action != Action::Bake {
                world.take(&place(&self.id, task.task.lane));
            }
            return self.finish(id, TaskState::Failed, "MECHANICAL");
        }
        let own = place(&self.id, task.task.lane);
        let pizza = id.task.pizza;
        let other = task.task.params.oven.clone();
        let good = match (task.task.action, other) {
            _ if id.task.is_home() => true,
            (Action::Load, Some(slot)) if !world.lanes.contains_key(&slot) => world.carry(pizza, &own, slot),
            (Action::Load, _) => false,
            (Action::Shelve, _) => {
                self.tasks[&id].task.params.shelf.clone().is_some_and(|slot| world.carry(pizza, &own, slot))
            }
            (Action::Unload, Some(slot)) => {
                self.names.insert(own.lane, pizza);
                world.carry(pizza, &slot, own)
            }
            (Action::Discard, Some(slot)) => world.take(&slot).is_some(),
            (Action::Discard, None) => world.take(&own).is_some(),
            _ => true,
        };
        match self.tasks.get_mut(&id) {
            Some(task) if good => task.moved = true,
            _ => self.finish(id, TaskState::Failed, "NOT_THERE"),
        }
    }

    fn complete_second_half(&mut self, id: AttemptId, task: &ModelTask, world: &mut World) {
        let own = place(&self.id, task.task.lane);
        match task.task.action {
            Action::Finish if world.lanes.get(&own) == Some(&id.task.pizza) => {
                world.take(&own);
                world.pack(id.task.pizza);
                self.finish(id, TaskState::Finished, "");
            }
            Action::Finish => self.finish(id, TaskState::Failed, "NOT_THERE"),
            Action::Bake => {
                world.baked.extend(Some(id.task.pizza).filter(|pizza| !world.chilled.contains(pizza)));
                self.finish(id, TaskState::Finished, "");
            }
            Action::Inspect => {
                let (left, verdict) = self.faults.verdicts;
                self.faults.verdicts.0 = left.saturating_sub(1);
                self.finish(id, TaskState::Finished, if left > 0 { verdict } else { "PASS" });
            }
            _ => self.finish(id, TaskState::Finished, ""),
        }
    }

    fn finish(&mut self, id: AttemptId, state: TaskState, code: &str) {
        if let Some(task) = self.tasks.get_mut(&id) {
            task.state = state;
            task.code = code.to_owned();
        }
    }

    /// Returns the device's current report, with a new revision if something has changed.
    pub fn report(&mut self, world: &World) -> Report {
        let content = |lane: &Lane| {
            let pizza = world.lanes.get(&place(&self.id, *lane))?;
            let named = self.names.get(lane) == Some(pizza);
            Some((*lane, if named { Content::Pizza(*pizza) } else { Content::Unknown }))
        };
        let task = |t: &ModelTask| TaskReport {
            attempt: t.task.attempt,
            state: t.state,
            code: t.code.clone(),
            detail: String::new(),
            temp_dc: self.temp_dc.filter(|_| t.task.action == Action::Bake && t.state.is_over()),
            ages: self.ages_of(t),
            photo: self.photo.clone().filter(|_| t.state.is_over()),
        };
        let mut report = Report {
            boot: self.boot,
            rev: self.rev,
            mode: self.mode,
            condition: if self.held { Condition::Held } else { Condition::Idle },
            estop: self.estop,
            fence: self.fence,
            holds: self.facts.lanes.iter().filter(|_| !self.faults.blind).filter_map(content).collect(),
            tasks: self.tasks.values().map(task).collect(),
            results: self.results.clone(),
            errors: Vec::new(),
            overdue: Vec::new(),
            hoppers: self.hoppers.clone(),
            chamber_c: self.chamber_c,
        };
        if let Some(last) = self.last.as_ref().filter(|_| self.faults.lags) {
            report.holds = last.holds.clone();
        }
        if self.last.as_ref() != Some(&report) {
            self.rev += 1;
            report.rev = self.rev;
            self.last = Some(report.clone());
        }
        report
    }

    fn ages_of(&self, task: &ModelTask) -> Option<Ages> {
        if !self.measures_times {
            return self.ages.filter(|_| task.task.action == Action::Bake && task.state.is_over());
        }
        let began_ms = Some(self.now.saturating_sub(2 * task.half_at - task.end_at));
        let ended_ms = task.state.is_over().then(|| self.now.saturating_sub(task.end_at));
        matches!(task.state, TaskState::Running | TaskState::Finished).then_some(Ages {
            began_ms,
            ended_ms,
            is_measured: true,
        })
    }

    /// Forgets a pizza after a person has removed it from its lane.
    pub fn forget(&mut self, place: &Place) {
        self.names.remove(&place.lane);
    }
}

/// Builds a placeholder task for an attempt whose cancellation arrived before its start instruction. The task is reported as CANCELLED and
/// never starts.
fn cancelled(attempt: AttemptId) -> ModelTask {
    let task = Task {
        attempt,
        action: attempt.task.job.action(),
        lane: 0,
        params: Default::default(),
        start_within_ms: 0,
        max_ms: 0,
        after: None,
    };
    let instruction = InstructionId { index: 0, n: 0 };
    let (state, code) = (TaskState::Cancelled, String::new());
    ModelTask { task, instruction, state, code, expires_at: 0, half_at: 0, end_at: 0, stops_at: 0, moved: false }
}
