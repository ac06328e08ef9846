//! The test harness: a kitchen with two replicas, model devices in a simulated world, and a simulated leader.
//!
//! After every entry, the harness checks the invariants, compares the replicas, and compares the written rows with the state in memory.

use std::collections::BTreeMap;

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::recipe::{Gates, Recipe, Settings};
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::state::{invariants, rows};
use brigade_kitchen::{
    Applied, ArchivedOrder, AssignedOrder, AuditContext, BackendAnswer, Command, DeviceId, DeviceKind, Directive,
    Entry, Epoch, Event, Facts, Gate, Incident, InstructionId, Kitchen, Millis, NewOrder, OrderId, OrderStatus,
    PizzaState, Reply, Rules,
};

use crate::model::ModelDevice;
use crate::world::World;

/// A replica and its persisted rows.
#[derive(Clone, Default)]
pub struct Replica {
    pub kitchen: Kitchen,
    pub archive: InMemory,
    pub written: InMemory,
}

impl Replica {
    /// Applies an entry and writes its rows.
    pub fn apply(&mut self, index: u64, entry: &Entry) -> Applied {
        let applied = self.kitchen.apply(index, entry, &self.archive);
        rows::write(&mut self.written, &[self.kitchen.first_row()]);
        rows::write(&mut self.written, &applied.rows);
        rows::write(&mut self.archive, &applied.archive);
        applied
    }
}

/// Returns a recipe for a pizza that is ready in about half a minute.
pub fn quick(id: &str, gate: Gate) -> Recipe {
    Recipe {
        id: id.parse().expect("a valid ID"),
        version: 0,
        title: id.to_owned(),
        prep_ms: 4_000,
        transfer_ms: 2_000,
        bake_ms: 20_000,
        window_ms: 40_000,
        stale_ms: 60_000,
        finish_ms: 3_000,
        oven_program: "hot".to_owned(),
        gates: Gates { prep: gate, bake: gate, finish: gate },
        allergens: Default::default(),
        uses: Default::default(),
        sizes: Default::default(),
        options: Default::default(),
        params: Default::default(),
        price: None,
        bake_temp_c: None,
        kind: Default::default(),
        category: String::new(),
        holding_ms: None,
        is_removed: false,
        allergens_unconfirmed: false,
        allergen_details: Default::default(),
        option_allergen_details: Default::default(),
        free_of: None,
        option_free_of: Default::default(),
        allergen_law: None,
        remove_precautions: Default::default(),
    }
}

/// The kitchen under test, with its devices and its leader.
pub struct Line {
    pub main: Replica,
    pub twin: Replica,
    pub third: Option<Replica>,
    pub devices: BTreeMap<DeviceId, ModelDevice>,
    pub world: World,
    pub now: Millis,
    pub index: u64,
    pub events: Vec<Event>,
    pub trace: Vec<String>,
    pub faults: Vec<String>,
    pub orders: Vec<OrderId>,
    pub heard: BTreeMap<DeviceId, Millis>,
    pub named: BTreeMap<DeviceId, BTreeMap<InstructionId, Millis>>,
    pub boots: u64,
    pub worked_at: Millis,
    /// If set, simulated time stops as soon as the first open pizza reaches this state, even if the pizza would otherwise leave the state
    /// immediately.
    pub stop_at: Option<PizzaState>,
    /// If true, the main backend responds immediately whenever the kitchen is waiting for it.
    pub backend_answers: bool,
    /// If true, a person gives each all-clear at once.
    pub gives_all_clear: bool,
    /// The API caller of the requests that follow.
    pub caller: Option<AuditContext>,
    /// Wall-clock time at kitchen time 0.
    pub wall_offset: u64,
    /// All entries so far.
    pub log: Vec<Entry>,
}

impl Line {
    /// Returns a kitchen with settings and recipes, but without devices. The recipes are `plain` (no camera), `seen` (inspected if
    /// possible) and `strict` (inspection required).
    pub fn bare() -> Self {
        Self::under(Rules::NEWEST)
    }

    /// Like `bare`, but with the given rules version.
    pub fn under(rules: Rules) -> Self {
        let mut line = Self {
            main: Replica::default(),
            twin: Replica::default(),
            third: None,
            devices: BTreeMap::new(),
            world: World::default(),
            now: 1_000,
            index: 0,
            events: Vec::new(),
            trace: Vec::new(),
            faults: Vec::new(),
            orders: Vec::new(),
            heard: BTreeMap::new(),
            named: BTreeMap::new(),
            boots: 0,
            worked_at: 0,
            stop_at: None,
            backend_answers: true,
            gives_all_clear: true,
            caller: None,
            wall_offset: 1_700_000_000_000,
            log: Vec::new(),
        };
        line.take_charge(true);
        line.tenure(Command::RaiseRules { to: rules });
        line.apply_backend_answer(0);
        for (id, gate) in [("plain", Gate::None), ("seen", Gate::Wanted), ("strict", Gate::Required)] {
            line.request(Command::PutRecipe { recipe: quick(id, gate) });
        }
        line.configure(|s| *s = Settings { quarantine_ms: 5_000, ..Settings::default().under(rules) });
        line
    }

    /// Returns a kitchen with the given numbers of before-oven robots, single-slot ovens, after-oven robots and cameras.
    pub fn new(before: u8, ovens: u8, after: u8, cameras: u8) -> Self {
        let mut line = Self::bare();
        let kinds = [
            ("b", DeviceKind::BeforeOven, before),
            ("oven", DeviceKind::Oven, ovens),
            ("a", DeviceKind::AfterOven, after),
            ("cam", DeviceKind::Camera, cameras),
        ];
        for (name, kind, count) in kinds {
            for n in 1..=count {
                line.install(&format!("{name}{n}"), kind, 1);
            }
        }
        line.pass(1_000);
        line
    }

    /// Returns the kitchen used for random runs, with two devices of each kind. The second oven, the second before-oven robot and the
    /// second after-oven robot each have two lanes.
    pub fn mixed() -> Self {
        let mut line = Self::new(1, 1, 1, 2);
        line.install("b2", DeviceKind::BeforeOven, 2);
        line.install("oven2", DeviceKind::Oven, 2);
        line.install("a2", DeviceKind::AfterOven, 2);
        line.pass(1_000);
        line
    }

    /// Adds a device, and records its facts (identity and capabilities).
    pub fn install(&mut self, id: &str, kind: DeviceKind, lanes: u8) {
        self.install_device(id, kind, lanes, |_| {});
    }

    /// Adds a device with one lane. `change` can adjust the device's facts before they are recorded.
    pub fn install_with(&mut self, id: &str, kind: DeviceKind, change: impl FnOnce(&mut Facts)) {
        self.install_device(id, kind, 1, change);
    }

    fn install_device(&mut self, id: &str, kind: DeviceKind, lanes: u8, change: impl FnOnce(&mut Facts)) {
        self.boots += 100;
        let mut device = ModelDevice::new(id, kind, lanes, self.boots);
        let has_home = kind.is_robot();
        device.facts.home = has_home.then(|| brigade_kitchen::HomeFact::new(500, 3_000));
        change(&mut device.facts);
        let (id, facts, boot) = (device.id.clone(), device.facts.clone(), device.boot);
        self.devices.insert(id.clone(), device);
        self.tenure(Command::RecordFacts { device: id, boot, facts });
    }

    pub fn kitchen(&self) -> &Kitchen {
        &self.main.kitchen
    }

    pub fn device(&mut self, id: &str) -> &mut ModelDevice {
        self.devices.get_mut(&id.parse::<DeviceId>().expect("a valid ID")).expect("the device exists")
    }

    /// Returns the kitchen's record of a device.
    pub fn known(&self, id: &str) -> &brigade_kitchen::Device {
        self.kitchen().device(&id.parse().expect("a valid ID")).expect("the kitchen knows it")
    }

    /// Applies a command from a client or an operator.
    pub fn request(&mut self, command: Command) -> Reply {
        self.apply(None, command)
    }

    /// Applies a command from the node in charge.
    pub fn tenure(&mut self, command: Command) -> Reply {
        self.apply(Some(self.kitchen().epoch()), command)
    }

    pub fn apply(&mut self, epoch: Option<Epoch>, command: Command) -> Reply {
        self.index += 1;
        let asked = self.caller.clone().filter(|_| epoch.is_none() && !matches!(command, Command::TakeCharge { .. }));
        let entry = Entry { at: self.now, wall: self.wall_offset + self.now, epoch, asked, command };
        self.log.push(entry.clone());
        self.trace.push(format!("{:>7} #{} {}", self.now, self.index, brief(&entry.command)));
        let applied = self.main.apply(self.index, &entry);
        for event in &applied.events {
            self.trace.push(format!("          {:?}", event.render()));
        }
        if let Reply::Refused(refusal) = &applied.reply {
            self.trace.push(format!("          refused: {refusal}"));
        }
        self.compare(&entry, &applied);
        self.events.extend(applied.events);
        if self.backend_answers {
            self.answer_for_backend();
        }
        if self.gives_all_clear {
            self.give_all_clear();
        }
        applied.reply
    }

    /// Counts all questions so far, except the all-clears, which every start of an arm needs.
    pub fn count_questions(&self) -> usize {
        let questions = self.kitchen().incidents().map(|incident| &incident.question);
        questions.filter(|question| !matches!(question, brigade_kitchen::Question::AllClear { .. })).count()
    }

    pub fn find_all_clear(&self) -> Option<u64> {
        let mut open = self.kitchen().incidents().filter(|incident| incident.answer.is_none());
        open.find(|incident| matches!(incident.question, brigade_kitchen::Question::AllClear { .. })).map(|it| it.id)
    }

    pub fn give_all_clear(&mut self) {
        let Some(incident) = self.find_all_clear() else { return };
        let decision = brigade_kitchen::Decision::Resolved;
        let caller = self.caller.take();
        self.request(Command::DecideIncident { incident, decision, actor: "cook".to_owned(), reason: String::new() });
        self.caller = caller;
    }

    pub fn answer_for_backend(&mut self) {
        let starting = self.kitchen().feed().rfind(|o| matches!(o.news, News::Starting { .. }));
        let lease_ends = self.now + 100_000 >= self.kitchen().meta().backend.lease_until;
        let waits = lease_ends && self.kitchen().orders().any(|o| o.is_returnable());
        if starting.is_some() || waits {
            let acknowledged = starting.map_or(0, |o| o.number);
            self.apply_backend_answer(acknowledged);
        }
    }

    /// Applies a backend response that acknowledges outcomes up to `acknowledged` and grants a five-minute assignment lease.
    pub fn apply_backend_answer(&mut self, acknowledged: u64) {
        let lease_until = self.now + 300_000;
        self.tenure(Command::FollowBackend(BackendAnswer { lease_until, acknowledged, ..BackendAnswer::default() }));
    }

    /// Assigns a backend order to the kitchen.
    pub fn assign(&mut self, id: &str, items: &[&str], assignment: u64) -> Reply {
        let items = items.iter().map(|r| r.parse().expect("a valid ID")).collect();
        let id: OrderId = id.parse().expect("a valid ID");
        let assigned = AssignedOrder {
            id: id.clone(),
            assignment,
            items,
            note: String::new(),
            priority: 0,
            promise_ms: 1_800_000,
            ticket: Default::default(),
            ready_wall: None,
            late_ms: 0,
            is_restored: false,
            sale: Default::default(),
            ready_age_ms: None,
            receipt: String::new(),
            allergy: Default::default(),
            handover: Default::default(),
        };
        let lease_until = self.now + 300_000;
        self.tenure(Command::FollowBackend(BackendAnswer { lease_until, ..BackendAnswer::default() }));
        let reply = self.tenure(Command::TakeAssignment(assigned));
        if matches!(reply, Reply::Placed { created: true, .. }) && !self.orders.contains(&id) {
            self.orders.push(id);
        }
        reply
    }

    fn compare(&mut self, entry: &Entry, applied: &Applied) {
        if let Err(why) = invariants::check(&self.main.kitchen) {
            self.fault(why);
        }
        let twin = self.twin.apply(self.index, entry);
        if twin != *applied || self.twin.kitchen != self.main.kitchen {
            self.fault("the second replica differs".to_owned());
        }
        let written = self.main.written.iter().map(|(k, v)| (k.clone(), v.clone()));
        if !written.eq(self.main.kitchen.rows()) {
            self.fault("the rows written so far do not match the kitchen".to_owned());
        }
        if let Some(third) = &mut self.third
            && (third.apply(self.index, entry) != *applied || third.kitchen.meta() != self.main.kitchen.meta())
        {
            self.fault("the replica restored from rows differs".to_owned());
        }
    }

    pub fn fault(&mut self, why: String) {
        self.trace.push(format!("  FAULT   {why}"));
        self.faults.push(why);
    }

    /// Returns the first fault or violation, if any, followed by the tail of the trace.
    pub fn wrong(&self) -> Option<String> {
        let all: Vec<&String> = self.faults.iter().chain(&self.world.violations).collect();
        let unfit_for_backup = || invariants::check_archive(self.kitchen(), &self.main.archive).err();
        all.first().copied().cloned().or_else(unfit_for_backup).map(|first| format!("{first}\n{}", self.tail(400)))
    }

    /// Returns the last lines of the trace.
    pub fn tail(&self, lines: usize) -> String {
        self.trace[self.trace.len().saturating_sub(lines)..].join("\n")
    }

    /// Panics if there has been any fault or violation. Every scenario ends with this check.
    pub fn assert_sound(&self) {
        if let Some(wrong) = self.wrong() {
            panic!("{wrong}");
        }
    }

    /// Puts another node in charge.
    pub fn take_charge(&mut self, gap_measured: bool) {
        self.request(Command::TakeCharge {
            node: 1 + self.index % 3,
            incarnation: 1,
            gap_measured,
            kitchen: "naples".to_owned(),
        });
        self.heard = self.devices.keys().map(|id| (id.clone(), self.now)).collect();
        self.named.clear();
    }

    /// Applies `change` to the site's settings.
    pub fn configure(&mut self, change: impl FnOnce(&mut Settings)) {
        let mut settings = self.kitchen().settings().clone();
        change(&mut settings);
        self.request(Command::Configure { settings });
    }

    /// Places a local order for these recipes.
    pub fn order(&mut self, id: &str, items: &[&str]) -> Reply {
        let items = items.iter().map(|r| r.parse().expect("a valid ID")).collect();
        let new = NewOrder::new(id.parse().expect("a valid ID"), items);
        let order = new.id.clone();
        let reply = self.request(Command::PlaceOrder(new));
        if matches!(reply, Reply::Placed { created: true, .. }) {
            self.orders.push(order);
        }
        reply
    }

    pub fn cancel(&mut self, id: &str) -> Reply {
        self.request(Command::CancelOrder {
            order: id.parse().expect("a valid ID"),
            reason: "changed my mind".to_owned(),
        })
    }

    /// Applies an operator's directive to a device.
    pub fn direct(&mut self, id: &str, directive: Directive) -> Reply {
        self.request(Command::DirectDevice {
            device: id.parse().expect("a valid ID"),
            directive,
            actor: "op".to_owned(),
        })
    }

    /// Returns an archived order.
    pub fn archived(&self, id: &OrderId) -> Option<ArchivedOrder> {
        let bytes = self.main.archive.get(&brigade_kitchen::orders::order::archive_key(id))?;
        Some(rows::decode(bytes).expect("the archive can be read"))
    }

    /// Returns the final status of an archived order.
    pub fn end_of(&self, id: &str) -> Option<OrderStatus> {
        self.archived(&id.parse().expect("a valid ID")).map(|a| a.order.status)
    }

    /// Returns the first open pizza.
    pub fn pizza(&self) -> &brigade_kitchen::Pizza {
        self.kitchen().pizzas().next().expect("an open pizza")
    }

    /// Returns the state of the first open pizza.
    pub fn state(&self) -> Option<PizzaState> {
        self.kitchen().pizzas().next().map(|p| p.state)
    }

    /// Returns the open incidents.
    pub fn questions(&self) -> Vec<Incident> {
        self.kitchen().incidents().filter(|i| i.answer.is_none()).cloned().collect()
    }

    /// Turns the rows into those of an earlier release. The next entry migrates them.
    pub fn age_rows(&mut self, rules: Rules, change: impl FnOnce(&mut InMemory)) {
        let mut written = self.main.written.clone();
        written.insert(rows::meta_key(), rows::encode(&brigade_kitchen::Meta { rules, ..self.kitchen().meta() }));
        change(&mut written);
        for replica in [&mut self.main, &mut self.twin] {
            replica.kitchen = Kitchen::from_rows(written.clone()).expect("the rows are valid");
            replica.written = written.clone();
        }
    }

    /// Creates a third replica from the rows of the first one. The new replica applies all further entries.
    pub fn restore_third(&mut self) {
        match Kitchen::from_rows(self.kitchen().rows()) {
            Ok(kitchen) => {
                let (archive, written) = (self.main.archive.clone(), self.main.written.clone());
                self.third = Some(Replica { kitchen, archive, written });
            }
            Err(bad) => self.fault(bad.to_string()),
        }
    }
}

/// Describes a command in one line.
fn brief(command: &Command) -> String {
    match command {
        Command::RecordReport { device, report } => {
            let tasks: Vec<String> =
                report.tasks.iter().map(|t| format!("{} {:?} {}", t.attempt, t.state, t.code)).collect();
            let results: Vec<String> = report.results.iter().rev().take(2).map(|r| format!("{r:?}")).collect();
            format!(
                "{device} boot {} rev {} fence {} holds {:?} tasks {tasks:?} results {results:?}{}",
                report.boot,
                report.rev,
                report.fence,
                report.holds,
                if report.estop { " ESTOP" } else { "" }
            )
        }
        Command::RecordFacts { device, .. } => format!("{device} announces itself"),
        Command::PutRecipe { recipe } => format!("put recipe {}", recipe.id),
        Command::Configure { .. } => "configure".to_owned(),
        other => format!("{other:?}"),
    }
}

/// Changes each row of the table whose keys start with this byte.
pub fn edit_table<T: serde::Serialize + serde::de::DeserializeOwned>(
    state: &mut InMemory,
    table: u8,
    edit: impl Fn(&mut T),
) {
    for (_, value) in state.iter_mut().filter(|(key, _)| key[0] == table) {
        let mut row = rows::decode(value).expect("the row is valid");
        edit(&mut row);
        *value = rows::encode(&row);
    }
}
