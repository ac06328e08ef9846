//! Simulates the devices in a run and moves pizzas between them.

use std::collections::BTreeMap;

use brigade_kitchen::{Action, AttemptId, Content, DeviceId, Instruction, Millis, Op, PizzaId, Place, TaskState};

use super::chance::Chance;
use super::machine::Machine;
use super::plan::Plan;
use super::result::Span;

/// All devices and shelves in a run.
pub(crate) struct World {
    pub machines: Vec<Machine>,
    by_id: BTreeMap<DeviceId, usize>,
    /// Contents of the shelves.
    shelves: BTreeMap<Place, Content>,
    pub chance: Chance,
    noise_permille: u64,
    has_timed_bakes: bool,
    omits_idle_entries: bool,
    bad_permille: u64,
    /// Finished and interrupted tasks of all devices.
    pub spans: Vec<Span>,
}

/// A task that has just started, and the time it is due to finish.
pub(crate) struct Started {
    pub machine: usize,
    pub attempt: AttemptId,
    pub ends_at: Millis,
}

impl World {
    /// Creates the devices listed in `plan`.
    pub(crate) fn new(plan: &Plan) -> Self {
        Self::with_machines(plan, create_machines(plan))
    }

    pub(crate) fn with_machines(plan: &Plan, machines: Vec<Machine>) -> Self {
        let by_id = machines.iter().enumerate().map(|(n, m)| (m.id.clone(), n)).collect();
        let chance = Chance::new(plan.seed);
        let (noise_permille, bad_permille) = (plan.noise_permille, plan.failures.bad_permille);
        Self {
            machines,
            by_id,
            shelves: BTreeMap::new(),
            chance,
            noise_permille,
            has_timed_bakes: plan.has_timed_bakes,
            omits_idle_entries: plan.omits_idle_entries,
            bad_permille,
            spans: Vec::new(),
        }
    }

    /// Returns the index of a device in `machines`.
    pub(crate) fn number(&self, id: &DeviceId) -> usize {
        self.by_id[id]
    }

    /// Delivers an instruction to its device. The instruction is dropped if it is addressed to an earlier boot ID.
    pub(crate) fn deliver(&mut self, instruction: Instruction) {
        let number = self.number(&instruction.device);
        let machine = &mut self.machines[number];
        if !machine.is_up || machine.boot != instruction.boot {
            return;
        }
        match instruction.op {
            Op::Start(task) => machine.accept(instruction.id, task),
            Op::Cancel(attempt) => machine.cancel(instruction.id, attempt),
            Op::Acknowledge(attempt) => {
                machine.tasks.remove(&attempt);
                machine.is_changed |= !self.omits_idle_entries;
            }
            Op::SelfTest | Op::Hold | Op::Resume | Op::HeatOff(_) | Op::ClearLane(_) | Op::SetProgram(_) => {
                machine.record_result(instruction.id, brigade_kitchen::CommandResult::Done);
            }
        }
    }

    /// Starts all tasks that can start.
    pub(crate) fn start_tasks(&mut self, now: Millis) -> Vec<Started> {
        let mut started = Vec::new();
        for number in 0..self.machines.len() {
            if !self.machines[number].is_up || self.machines[number].tasks.is_empty() {
                continue;
            }
            for attempt in self.machines[number].startable() {
                started.push(self.start(number, attempt, now));
            }
        }
        started
    }

    fn start(&mut self, number: usize, attempt: AttemptId, now: Millis) -> Started {
        let takes_ms = {
            let task = &self.machines[number].tasks[&attempt].task;
            let timer_ms = (self.has_timed_bakes && task.action == Action::Bake).then_some(task.params.ms);
            let timing = self.machines[number].timings.get(&task.action);
            let usual_ms = timing.map_or(task.params.ms, |timing| timing.apply(task.params.ms));
            task.params.travel_ms.or(timer_ms).unwrap_or_else(|| self.chance.about(usual_ms, self.noise_permille))
        };
        let machine = &mut self.machines[number];
        let work = machine.tasks.get_mut(&attempt).expect("the task was looked up above");
        work.state = TaskState::Running;
        (work.started_at, work.takes_ms) = (now, takes_ms);
        let (action, lane) = (work.task.action, work.task.lane);
        if action == Action::Prep {
            machine.holds.insert(lane, Content::Pizza(attempt.task.pizza));
        }
        machine.is_changed = true;
        Started { machine: number, attempt, ends_at: now + takes_ms }
    }

    /// Finishes a task once its duration has elapsed, and moves the pizza.
    pub(crate) fn finish(&mut self, number: usize, attempt: AttemptId, now: Millis) {
        let Some(work) = self.machines[number].tasks.get(&attempt) else { return };
        if work.state != TaskState::Running || work.started_at + work.takes_ms > now {
            return;
        }
        let params = &work.task.params;
        let (action, lane, slot) = (work.task.action, work.task.lane, params.oven.clone().or(params.shelf.clone()));
        self.record(number, attempt, now, "");
        let is_missed = action == Action::Unload && slot.as_ref().is_some_and(|slot| self.has_fallen(slot));
        let code = match action {
            Action::Inspect if self.chance.happens(self.bad_permille) => "FAIL",
            Action::Inspect => "PASS",
            _ if is_missed => "NOTHING_THERE",
            _ => "",
        };
        if !is_missed {
            self.move_pizza(number, attempt.task.pizza, action, lane, slot.as_ref());
        }
        let machine = &mut self.machines[number];
        let work = machine.tasks.get_mut(&attempt).expect("this task was found above");
        work.state = if is_missed { TaskState::Failed } else { TaskState::Finished };
        work.code = code.to_owned();
        machine.is_changed = true;
    }

    /// Drops a pizza off the end of a running belt. Does nothing if a robot has already taken the pizza.
    pub(crate) fn drop_from_belt(&mut self, number: usize, pizza: PizzaId) {
        let oven = &mut self.machines[number];
        let before = oven.holds.len();
        oven.holds.retain(|_, content| !oven.is_up || *content != Content::Pizza(pizza));
        oven.is_changed |= oven.holds.len() < before;
    }

    fn has_fallen(&self, slot: &Place) -> bool {
        let oven = self.by_id.get(&slot.device).map(|number| &self.machines[*number]);
        oven.is_some_and(|oven| oven.facts.conveyor.is_some() && !oven.holds.contains_key(&slot.lane))
    }

    fn move_pizza(&mut self, number: usize, pizza: PizzaId, action: Action, lane: u8, slot: Option<&Place>) {
        match (action, slot) {
            (Action::Load | Action::Shelve, Some(slot)) => {
                self.machines[number].holds.remove(&lane);
                self.put(slot, Some(Content::Pizza(pizza)));
            }
            (Action::Unload, Some(slot)) => {
                self.machines[number].holds.insert(lane, Content::Pizza(pizza));
                self.put(slot, None);
            }
            (Action::Discard, Some(slot)) => self.put(slot, None),
            (Action::Finish | Action::Discard, _) => {
                self.machines[number].holds.remove(&lane);
            }
            _ => {}
        }
    }

    /// Sets or clears the content of a place.
    pub(crate) fn put(&mut self, place: &Place, content: Option<Content>) {
        let Some(number) = self.by_id.get(&place.device).copied() else {
            match content {
                Some(content) => self.shelves.insert(place.clone(), content),
                None => self.shelves.remove(place),
            };
            return;
        };
        let machine = &mut self.machines[number];
        match content {
            Some(content) => machine.holds.insert(place.lane, content),
            None => machine.holds.remove(&place.lane),
        };
        machine.is_changed = true;
    }

    /// Injects a device failure. If the failure interrupts an unload task that was at least half done, the pizza is treated as already out
    /// of the oven.
    pub(crate) fn fail(&mut self, number: usize, now: Millis) {
        let running: Vec<AttemptId> = self.machines[number]
            .tasks
            .values()
            .filter(|d| d.state == TaskState::Running)
            .map(|d| d.task.attempt)
            .collect();
        for attempt in running {
            self.record(number, attempt, now, "failed");
            let work = &self.machines[number].tasks[&attempt];
            let half_done = now >= work.started_at + work.takes_ms / 2;
            let slot = work.task.params.oven.clone().filter(|_| half_done);
            if let (Action::Unload, Some(slot)) = (work.task.action, slot) {
                self.put(&slot, None);
            }
        }
        self.machines[number].is_up = false;
    }

    fn record(&mut self, number: usize, attempt: AttemptId, now: Millis, how: &'static str) {
        let machine = &self.machines[number];
        let work = &machine.tasks[&attempt];
        self.spans.push(Span {
            device: machine.id.to_string(),
            lane: work.task.lane,
            job: attempt.task.job,
            pizza: attempt.task.pizza,
            from: work.started_at,
            until: now,
            how,
        });
    }
}

impl crate::LinePlan {
    /// Returns the IDs of the ovens that are not conveyors.
    pub fn list_deck_ovens(self) -> Vec<DeviceId> {
        let machines = create_machines(&Plan::new(self, Vec::new())).into_iter();
        machines.filter(|it| it.facts.can(Action::Bake) && it.facts.conveyor.is_none()).map(|oven| oven.id).collect()
    }
}

pub(crate) fn create_machines(plan: &Plan) -> Vec<Machine> {
    if let Some(floor) = plan.line.floor {
        return floor.devices.iter().map(Machine::like).collect();
    }
    let mut machines = Vec::new();
    for (name, kind, count, lanes) in plan.line.devices() {
        machines.extend((1..=count).map(|n| Machine::new(format!("{name}{n}"), kind, lanes)));
    }
    for oven in machines.iter_mut().filter(|machine| machine.facts.can(Action::Bake)) {
        oven.facts.conveyor = plan.line.conveyor;
    }
    machines
}
