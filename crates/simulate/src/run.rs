//! The event loop: applies events to the kitchen in time order and schedules the resulting follow-up events.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::ops::{ControlFlow, Range};

use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{
    Applied, AttemptId, Command, Content, Decision, DeviceKind, Directive, Entry, Instruction, InstructionId, Kitchen,
    Life, Millis, NewOrder, Op, PizzaId, Question, Reply, Report,
};

use super::plan::Plan;
use super::result::{OrderResult, Outcome, Tally};
use super::world::World;

/// A device that is silent for this long is considered lost.
const LOST_MS: Millis = 5_000;
/// A run is cut off this long after the last order arrives.
const RUN_LIMIT_MS: Millis = 48 * 3_600_000;

/// Scheduled event.
enum Event {
    /// An order arrives.
    Order(usize),
    /// An instruction reaches its device.
    Instruction(Box<Instruction>),
    /// A device finishes a task.
    TaskEnds(usize, AttemptId),
    /// A pizza reaches the end of a conveyor.
    Falls(usize, PizzaId),
    /// A device's report reaches the kitchen.
    Report(usize, Box<Report>),
    /// A device fails. The second field is the device's boot ID.
    Fails(usize, u64),
    /// A device has been silent for `LOST_MS`.
    Silent(usize, u64),
    /// A device is repaired.
    Repaired(usize),
    /// A person takes a device out of service, or puts it back.
    Directive(usize, Directive),
    /// A person resolves an incident.
    Answer(u64),
    /// One of the kitchen's deadlines may be due.
    Deadline,
}

pub(super) struct Simulation<'a> {
    plan: &'a Plan,
    /// Wall-clock time at the start of the run.
    start_wall: u64,
    pub kitchen: Kitchen,
    pub archive: InMemory,
    pub world: World,
    agenda: BinaryHeap<Reverse<(Millis, u64)>>,
    events: BTreeMap<u64, Event>,
    sequence: u64,
    now: Millis,
    index: u64,
    deadline_at: Option<Millis>,
    asked: u64,
    orders_to_come: usize,
    tally: Tally,
    /// The applied entries, if they are kept.
    log: Option<Vec<Entry>>,
}

/// Simulates a plan.
pub fn run(plan: &Plan) -> Outcome {
    run_while(plan, &mut |_| ControlFlow::Continue(())).expect("this callback never cancels the run")
}

/// Simulates a plan, and periodically passes the number of packed pizzas to `watch`. Returns None if `watch` cancels the run.
pub(crate) fn run_while(plan: &Plan, watch: &mut dyn FnMut(u64) -> ControlFlow<()>) -> Option<Outcome> {
    let mut sim = Simulation::new(plan, 0);
    sim.open();
    let last = plan.arrivals.iter().map(|a| a.at).max().unwrap_or(0);
    let mut steps = 0u64;
    while sim.is_busy() && sim.now < last + RUN_LIMIT_MS && sim.step() {
        steps += 1;
        if steps.is_multiple_of(128) {
            watch(sim.kitchen.meta().packed).continue_value()?;
        }
    }
    let Simulation { kitchen, world, tally, now, .. } = sim;
    Some(tally.into_outcome(plan, &kitchen, world.spans, now))
}

/// Simulates a plan, and returns the kitchen's log. A benchmark can then time the state machine without the devices.
pub fn record_log(plan: &Plan) -> Vec<Entry> {
    let mut sim = Simulation { log: Some(Vec::new()), ..Simulation::new(plan, 0) };
    sim.open();
    while sim.is_busy() && sim.now < RUN_LIMIT_MS && sim.step() {}
    sim.log.unwrap_or_default()
}

impl<'a> Simulation<'a> {
    pub(crate) fn new(plan: &'a Plan, start_wall: u64) -> Self {
        Self {
            plan,
            start_wall,
            kitchen: Kitchen::default(),
            archive: InMemory::default(),
            world: World::new(plan),
            agenda: BinaryHeap::new(),
            events: BTreeMap::new(),
            sequence: 0,
            now: 0,
            index: 0,
            deadline_at: None,
            asked: 0,
            orders_to_come: plan.arrivals.len(),
            tally: Tally::default(),
            log: None,
        }
    }

    /// Takes charge of the kitchen, applies the settings and the menu, registers the devices, and schedules the orders.
    pub(crate) fn open(&mut self) {
        self.apply(Command::TakeCharge { node: 1, incarnation: 1, gap_measured: true, kitchen: String::new() });
        self.apply(Command::RaiseRules { to: self.plan.rules });
        // Simulated guests never leave, so nobody needs to be asked about an overdue order.
        let mut settings = brigade_kitchen::Settings { overdue_ms: 0, ..self.plan.settings.clone() };
        self.plan.line.floor.into_iter().for_each(|floor| floor.furnish(&mut settings));
        self.apply(Command::Configure { settings: settings.under(self.plan.rules) });
        for recipe in self.plan.menu.clone() {
            self.apply(Command::PutRecipe { recipe });
        }
        for number in 0..self.world.machines.len() {
            let machine = &self.world.machines[number];
            let (device, boot, facts) = (machine.id.clone(), machine.boot, machine.facts.clone());
            self.apply(Command::RecordFacts { device, boot, facts });
            self.schedule_failure(number);
        }
        self.send_reports();
        for (n, arrival) in self.plan.arrivals.iter().enumerate() {
            self.schedule(arrival.at, Event::Order(n));
        }
    }

    pub(crate) fn plan_downtime(&mut self, machine: usize, time: &Range<Millis>) {
        self.schedule(time.start, Event::Directive(machine, Directive::Drain));
        self.schedule(time.end, Event::Directive(machine, Directive::Resume));
    }

    /// Runs until all orders are closed, or the run is cut off.
    pub(crate) fn finish_orders(mut self) -> Vec<OrderResult> {
        let last = self.plan.arrivals.last().map_or(0, |arrival| arrival.at);
        while self.is_busy() && self.now < last + RUN_LIMIT_MS && self.step() {}
        self.tally.into_orders()
    }

    fn is_busy(&self) -> bool {
        self.orders_to_come > 0 || self.kitchen.orders().next().is_some()
    }

    fn schedule(&mut self, at: Millis, event: Event) {
        self.sequence += 1;
        self.agenda.push(Reverse((at, self.sequence)));
        self.events.insert(self.sequence, event);
    }

    pub(crate) fn run_until(&mut self, until: Millis) {
        while self.agenda.peek().is_some_and(|Reverse((at, _))| *at <= until) {
            self.step();
        }
        self.now = self.now.max(until);
    }

    pub(crate) fn set_power(&mut self, kind: DeviceKind, is_on: bool) {
        for number in 0..self.world.machines.len() {
            let machine = &self.world.machines[number];
            match (machine.facts.kind == kind && machine.is_up != is_on, is_on) {
                (false, _) => {}
                (true, true) => self.schedule(self.now, Event::Repaired(number)),
                (true, false) => self.switch_off(number, machine.boot),
            }
        }
    }

    /// Lets every device report to a node that has just taken charge.
    pub(crate) fn repeat_reports(&mut self) {
        self.world.machines.iter_mut().for_each(|machine| machine.is_changed = true);
        self.send_reports();
    }

    pub(crate) fn restore(&mut self, backup: Kitchen, archive: InMemory) {
        (self.agenda, self.events, self.deadline_at) = Default::default();
        for number in 0..self.world.machines.len() {
            self.switch_off(number, self.world.machines[number].boot);
        }
        self.index += backup.orders().count() as u64 + 1;
        let incarnation = backup.epoch().incarnation() + 1;
        self.kitchen = backup.restored(incarnation, self.index).expect("a kitchen can read its own rows");
        self.archive = archive;
        self.apply(Command::TakeCharge { node: 1, incarnation, gap_measured: false, kitchen: String::new() });
    }

    /// Processes the next event. Returns false if there is none.
    fn step(&mut self) -> bool {
        let Some(Reverse((at, number))) = self.agenda.pop() else { return false };
        let event = self.events.remove(&number).expect("every queued sequence number has an event");
        self.now = self.now.max(at);
        self.handle(event);
        for started in self.world.start_tasks(self.now) {
            self.schedule(started.ends_at, Event::TaskEnds(started.machine, started.attempt));
            if let Some(belt) = self.world.machines[started.machine].facts.conveyor {
                self.schedule(
                    started.ends_at + belt.exit_ms,
                    Event::Falls(started.machine, started.attempt.task.pizza),
                );
            }
        }
        self.send_reports();
        true
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Order(n) => self.place_order(n),
            Event::Instruction(instruction) => self.world.deliver(*instruction),
            Event::TaskEnds(machine, attempt) => self.world.finish(machine, attempt, self.now),
            Event::Falls(machine, pizza) => self.world.drop_from_belt(machine, pizza),
            Event::Report(machine, report) => {
                let device = self.world.machines[machine].id.clone();
                self.apply(Command::RecordReport { device, report: *report });
            }
            Event::Fails(machine, boot) => self.fail_device(machine, boot),
            Event::Silent(machine, boot) => self.judge_silent_device(machine, boot),
            Event::Repaired(machine) => {
                self.world.machines[machine].restart();
                self.schedule_failure(machine);
            }
            Event::Directive(machine, directive) => {
                let device = self.world.machines[machine].id.clone();
                self.apply(Command::DirectDevice { device, directive, actor: "person".to_owned() });
            }
            Event::Answer(incident) => self.answer_incident(incident),
            // Ignore this event if it has been superseded by an earlier deadline.
            Event::Deadline if self.deadline_at.is_none_or(|at| at > self.now) => {}
            Event::Deadline => {
                self.deadline_at = None;
                if self.plan.omits_idle_entries && self.kitchen.next_deadline().is_none_or(|at| at > self.now) {
                    return self.schedule_deadline();
                }
                self.apply(Command::DeadlinesDue);
            }
        }
    }

    pub(crate) fn apply(&mut self, command: Command) -> Reply {
        self.index += 1;
        let of_tenure = matches!(
            command,
            Command::RaiseRules { .. }
                | Command::SetBusinessDay(_)
                | Command::RecordFacts { .. }
                | Command::RecordReport { .. }
                | Command::JudgeDevice { .. }
                | Command::DeadlinesDue
                | Command::FollowBackend(_)
                | Command::TakeAssignment(_)
        );
        let epoch = of_tenure.then(|| self.kitchen.epoch());
        let entry = Entry { at: self.now, wall: self.start_wall + self.now, epoch, asked: None, command };
        let applied = self.kitchen.apply_in_memory(self.index, &entry, &self.archive);
        #[cfg(test)]
        if self.index.is_multiple_of(100) {
            brigade_kitchen::state::invariants::check(&self.kitchen).expect("all invariants hold after every entry");
        }
        if let Some(log) = &mut self.log {
            log.push(entry);
        }
        self.schedule_effects(applied)
    }

    /// Schedules the effects of a log entry: instructions for devices, incident resolutions, and the next deadline.
    fn schedule_effects(&mut self, applied: Applied) -> Reply {
        rows::write(&mut self.archive, &applied.archive);
        self.tally.count(&applied.events, self.now);
        let first = InstructionId { index: self.index, n: 0 };
        let new: Vec<Instruction> = self.kitchen.outbox().rev().take_while(|i| i.id >= first).cloned().collect();
        for instruction in new.into_iter().rev() {
            let at = self.now + self.plan.link_ms;
            self.schedule(at, Event::Instruction(Box::new(instruction)));
        }
        self.schedule_incident_answers();
        self.schedule_deadline();
        applied.reply
    }

    fn schedule_deadline(&mut self) {
        let next = self.kitchen.next_deadline();
        if let Some(at) = next.filter(|at| self.deadline_at.is_none_or(|before| *at < before)) {
            self.deadline_at = Some(at);
            self.schedule(at.max(self.now), Event::Deadline);
        }
    }

    fn schedule_incident_answers(&mut self) {
        let asked = self.asked;
        let new: Vec<u64> = self.kitchen.incidents().rev().map(|i| i.id).take_while(|id| *id > asked).collect();
        for id in new {
            self.asked = self.asked.max(id);
            // The person who starts an arm is there to give its all-clear.
            if self.kitchen.incidents().any(|it| it.id == id && matches!(it.question, Question::AllClear { .. })) {
                self.answer_incident(id);
            } else {
                self.schedule(self.now + self.plan.person_ms, Event::Answer(id));
            }
        }
    }

    fn send_reports(&mut self) {
        let fence = self.kitchen.epoch();
        for number in 0..self.world.machines.len() {
            let machine = &mut self.world.machines[number];
            if machine.is_changed && machine.is_up {
                let report = Box::new(machine.report(fence));
                self.schedule(self.now + self.plan.link_ms, Event::Report(number, report));
            }
        }
    }

    fn place_order(&mut self, n: usize) {
        self.orders_to_come -= 1;
        let arrival = &self.plan.arrivals[n];
        let id = format!("order-{n}").parse().expect("`order-` plus a number is a valid ID");
        let ready_wall = arrival.promise_ms.filter(|_| arrival.is_for_later).map(|ms| self.start_wall + self.now + ms);
        let promise_ms = arrival.promise_ms.filter(|_| !arrival.is_for_later);
        let items = arrival.items.iter().cloned().map(Into::into).collect();
        let new = NewOrder { priority: arrival.priority, promise_ms, ready_wall, ..NewOrder::new(id, items) };
        let order = new.id.clone();
        let reply = self.apply(Command::PlaceOrder(new));
        self.tally.placed(order, arrival, self.now, &reply, &self.kitchen);
    }

    fn schedule_failure(&mut self, number: usize) {
        let failures = self.plan.failures;
        let machine = &self.world.machines[number];
        let mtbf = match machine.is_robot() {
            true => failures.robots_mtbf_ms,
            false if machine.facts.can(brigade_kitchen::Action::Bake) => failures.ovens_mtbf_ms,
            false => 0,
        };
        if mtbf > 0 {
            let boot = machine.boot;
            let at = self.now + self.world.chance.span(mtbf);
            self.schedule(at, Event::Fails(number, boot));
        }
    }

    fn fail_device(&mut self, number: usize, boot: u64) {
        self.tally.device_failures += 1;
        self.switch_off(number, boot);
        let repaired_at = self.now + self.world.chance.span(self.plan.failures.mttr_ms.max(1));
        self.schedule(repaired_at, Event::Repaired(number));
    }

    fn switch_off(&mut self, number: usize, boot: u64) {
        self.world.fail(number, self.now);
        self.schedule(self.now + LOST_MS, Event::Silent(number, boot));
    }

    fn judge_silent_device(&mut self, number: usize, boot: u64) {
        let machine = &self.world.machines[number];
        if machine.is_up || machine.boot != boot {
            return;
        }
        let device = machine.id.clone();
        let named = |i: &Instruction| matches!(i.op, Op::Start(_)) && i.device == device;
        let named = self.kitchen.outbox().filter(|i| named(i)).map(|i| (i.id, self.now)).collect();
        self.apply(Command::JudgeDevice { device, life: Life::Lost, named });
    }

    fn answer_incident(&mut self, id: u64) {
        let Some(incident) = self.kitchen.incidents().find(|i| i.id == id && i.answer.is_none()) else { return };
        let decision = match &incident.question {
            Question::WhereIsPizza { .. } => Decision::PizzaGone,
            Question::ClearLane { .. } | Question::SlotDisputed { .. } | Question::RemoveFromOven { .. } => {
                Decision::LaneClear
            }
            Question::JudgePizza { .. } => Decision::Good,
            Question::PizzaTakenOut { .. } => Decision::Bad,
            Question::ItemFails { .. } | Question::OrderOverdue { .. } => Decision::Retry,
            _ => Decision::Resolved,
        };
        if let Question::ClearLane { place }
        | Question::SlotDisputed { place, .. }
        | Question::RemoveFromOven { place, .. } = incident.question.clone()
        {
            self.world.put(&place, None::<Content>);
        }
        let actor = "person".to_owned();
        self.apply(Command::DecideIncident { incident: id, decision, actor, reason: String::new() });
    }
}
