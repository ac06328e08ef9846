//! Benchmarks `apply` with a constant number of open pizzas. The simulated devices are faster than real ones.
#![allow(dead_code, reason = "each benchmark uses only a part")]

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use brigade_kitchen::devices::device::actions_of;
use brigade_kitchen::recipe::{Gates, Settings, built_in_menu};
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{
    Action, ActionFact, AttemptId, Command, Condition, Content, Device, DeviceId, DeviceKind, Entry, Facts,
    InstructionId, Kitchen, Mode, NewOrder, Op, Recipe, Report, Rules, Task, TaskReport, TaskState,
};

/// A simulated device, which advances each task by at most one state per round.
struct QuickDevice {
    rev: u64,
    forgot: bool,
    known: BTreeSet<InstructionId>,
    tasks: BTreeMap<AttemptId, (Task, TaskState, u64, bool)>,
}

/// A kitchen with its simulated devices.
pub struct Bench {
    pub kitchen: Kitchen,
    /// Number of pizzas that are open at any time.
    open: u32,
    now: u64,
    index: u64,
    orders: u64,
    /// Total time spent in `apply`.
    pub spent: Duration,
    pub applied: u64,
    pub bytes: u64,
    /// Duration of each full scheduling pass. An entry triggers a full pass if a before-oven robot is idle.
    pub passes: Vec<Duration>,
    devices: BTreeMap<DeviceId, QuickDevice>,
    holds: BTreeMap<(DeviceId, u8), Content>,
}

impl Bench {
    /// Creates a kitchen with the given numbers of before-oven robots, ovens, after-oven robots and cameras. `open` is the number of open
    /// pizzas that `run` maintains.
    pub fn new([before, ovens, after, cameras]: [u8; 4], open: u32) -> Self {
        let mut bench = Self {
            kitchen: Kitchen::default(),
            open,
            now: 0,
            index: 0,
            orders: 0,
            spent: Duration::ZERO,
            applied: 0,
            bytes: 0,
            passes: Vec::new(),
            devices: BTreeMap::new(),
            holds: BTreeMap::new(),
        };
        bench.apply(Command::TakeCharge { node: 1, incarnation: 1, gap_measured: true, kitchen: String::new() });
        bench.apply(Command::RaiseRules { to: Rules::NEWEST });
        // Accept and make orders even with a long backlog.
        let settings =
            Settings { admit_late_ms: 30 * 24 * 3_600_000, overdue_ms: 0, guarded_cell: true, ..Settings::default() };
        bench.apply(Command::Configure { settings });
        for recipe in built_in_menu() {
            bench.apply(Command::PutRecipe { recipe: Recipe { gates: Gates::default(), ..recipe.clone() } });
            bench.apply(Command::PutRecipe { recipe });
        }
        let kinds = [
            ("b", DeviceKind::BeforeOven, before),
            ("oven", DeviceKind::Oven, ovens),
            ("a", DeviceKind::AfterOven, after),
            ("cam", DeviceKind::Camera, cameras),
        ];
        for (name, kind, count) in kinds {
            for n in 0..count {
                bench.install(&format!("{name}{n}"), kind);
            }
        }
        bench
    }

    fn install(&mut self, id: &str, kind: DeviceKind) {
        let action = |a: &Action| ActionFact { action: *a, typ_ms: 200, max_ms: 3_600_000 };
        let facts = Facts {
            kind,
            model: "bench".to_owned(),
            firmware: "1".to_owned(),
            protocol: 1,
            zone: String::new(),
            lanes: vec![0],
            actions: actions_of(kind).iter().map(action).collect(),
            stages: Vec::new(),
            conveyor: None,
            layout: Default::default(),
            heartbeat_ms: 1_000,
            home: None,
            aborts_transfers: false,
            orphan_ms: 10_000,
        };
        let device: DeviceId = id.parse().expect("the device names are valid IDs");
        self.devices.insert(
            device.clone(),
            QuickDevice { rev: 0, forgot: false, known: BTreeSet::new(), tasks: BTreeMap::new() },
        );
        self.apply(Command::RecordFacts { device: device.clone(), boot: 1, facts });
        self.report(&device);
    }

    fn apply(&mut self, command: Command) {
        self.index += 1;
        let of_tenure = matches!(
            command,
            Command::RaiseRules { .. }
                | Command::RecordFacts { .. }
                | Command::RecordReport { .. }
                | Command::DeadlinesDue
        );
        let epoch = of_tenure.then(|| self.kitchen.epoch());
        let entry = Entry { at: self.now, wall: self.now, epoch, asked: None, command };
        let is_pass = of_tenure && self.has_idle_robot();
        let begun = Instant::now();
        let applied = self.kitchen.apply(self.index, &entry, &InMemory::new());
        let next = self.kitchen.next_deadline();
        let took = begun.elapsed();
        self.spent += took;
        if is_pass {
            self.passes.push(took);
        }
        std::hint::black_box(next);
        self.applied += 1;
        self.bytes += applied.rows.iter().map(|r| r.value.as_ref().map_or(0, Vec::len) as u64).sum::<u64>();
    }

    fn has_idle_robot(&self) -> bool {
        let is_idle = |d: &Device| d.facts.kind == DeviceKind::BeforeOven && d.is_up() && d.free_lane().is_some();
        self.kitchen.devices().any(is_idle)
    }

    /// Applies at least `entries` more entries.
    pub fn run(&mut self, entries: u64) {
        let end = self.applied + entries;
        let packed = self.kitchen.meta().packed;
        while self.applied < end {
            while self.kitchen.meta().open_pizzas < self.open {
                self.place_order();
            }
            self.now += 100;
            self.deliver_instructions();
            self.advance_tasks();
            if self.kitchen.next_deadline().is_some_and(|at| at <= self.now) {
                self.apply(Command::DeadlinesDue);
            }
        }
        assert!(self.kitchen.meta().packed > packed, "the line stands still, so its times would mean nothing");
    }

    fn place_order(&mut self) {
        self.orders += 1;
        let menu = ["margherita", "funghi", "diavola", "marinara"];
        let item = |n: u64| menu[((self.orders + n) % 4) as usize].parse().expect("the recipe names are valid IDs");
        let items = (0..1 + self.orders % 3).map(item).collect();
        let id = format!("order-{}", self.orders).parse().expect("`order-` plus a number is a valid ID");
        self.apply(Command::PlaceOrder(NewOrder::new(id, items)));
    }

    /// Delivers new instructions from the outbox to the devices.
    fn deliver_instructions(&mut self) {
        for instruction in self.kitchen.outbox() {
            let Some(device) = self.devices.get_mut(&instruction.device) else { continue };
            if !device.known.insert(instruction.id) {
                continue;
            }
            match &instruction.op {
                Op::Start(task) => {
                    device.tasks.insert(task.attempt, (task.clone(), TaskState::Waiting, 0, false));
                }
                Op::Cancel(attempt) => {
                    if let Some(task) = device.tasks.get_mut(attempt) {
                        task.1 = TaskState::Cancelled;
                    }
                }
                Op::Acknowledge(attempt) => {
                    device.tasks.remove(attempt);
                    device.forgot = true;
                }
                Op::SelfTest | Op::Hold | Op::Resume | Op::HeatOff(_) | Op::ClearLane(_) | Op::SetProgram(_) => {}
            }
        }
    }

    /// Advances each task by at most one state, and sends a report from each device whose state changed.
    fn advance_tasks(&mut self) {
        let ids: Vec<DeviceId> = self.devices.keys().cloned().collect();
        for id in ids {
            let attempts: Vec<AttemptId> = self.devices[&id].tasks.keys().copied().collect();
            let device = self.devices.get_mut(&id).expect("just listed");
            let mut changed = std::mem::take(&mut device.forgot);
            for attempt in attempts {
                changed |= self.advance_task(&id, attempt);
            }
            if changed {
                self.report(&id);
            }
        }
    }

    /// Advances a task by at most one state. Returns true if the device has something new to report.
    fn advance_task(&mut self, id: &DeviceId, attempt: AttemptId) -> bool {
        let now = self.now;
        let device = self.devices.get_mut(id).expect("the device belongs to this line");
        let Some((task, state, end, accepted)) = device.tasks.get_mut(&attempt) else { return false };
        let lane = (id.clone(), task.lane);
        let pizza = Content::Pizza(attempt.task.pizza);
        match state {
            TaskState::Waiting => {
                if task.action == Action::Bake && !self.holds.contains_key(&lane) {
                    // Report that the oven has accepted the bake and is waiting for the pizza. Send this report only once.
                    return !std::mem::replace(accepted, true);
                }
                *state = TaskState::Running;
                *end = now + task.params.ms;
                if task.action == Action::Prep {
                    self.holds.insert(lane, pizza);
                }
            }
            TaskState::Running if now >= *end => {
                *state = TaskState::Finished;
                let other = task.params.oven.clone().map(|p| (p.device, p.lane));
                match (task.action, other) {
                    (Action::Load, Some(slot)) => {
                        self.holds.remove(&lane);
                        self.holds.insert(slot, pizza);
                    }
                    (Action::Unload, Some(slot)) => {
                        self.holds.remove(&slot);
                        // A slot is not loaded again until its sensor has reported it empty.
                        self.devices.get_mut(&slot.0).expect("the oven belongs to this line").forgot = true;
                        self.holds.insert(lane, pizza);
                    }
                    (Action::Finish, _) => drop(self.holds.remove(&lane)),
                    _ => {}
                }
            }
            _ => return false,
        }
        true
    }

    fn report(&mut self, id: &DeviceId) {
        let device = self.devices.get_mut(id).expect("the device belongs to this line");
        device.rev += 1;
        let code = |a: &AttemptId| if a.task.job.action() == Action::Inspect { "PASS" } else { "" };
        let task = |(attempt, (_, state, ..)): (&AttemptId, &(Task, TaskState, u64, bool))| TaskReport {
            attempt: *attempt,
            state: *state,
            code: code(attempt).to_owned(),
            detail: String::new(),
            temp_dc: None,
            ages: None,
            photo: None,
        };
        let report = Report {
            boot: 1,
            rev: device.rev,
            mode: Mode::Automatic,
            condition: Condition::Idle,
            estop: false,
            fence: self.kitchen.epoch(),
            holds: self.holds.iter().filter(|((d, _), _)| d == id).map(|((_, l), c)| (*l, *c)).collect(),
            tasks: device.tasks.iter().map(task).collect(),
            results: Vec::new(),
            errors: Vec::new(),
            overdue: Vec::new(),
            hoppers: Default::default(),
            chamber_c: None,
        };
        self.apply(Command::RecordReport { device: id.clone(), report });
    }
}
