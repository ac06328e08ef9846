//! Unit tests for the leader's decision logic. They build `Kitchen` and `Memory` directly, without a node, broker or
//! clock.

use brigade_kitchen::devices::device::actions_of;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Ages, AttemptState, Command, DeviceId, Entry, Epoch, Kitchen, Life, Millis, NewOrder, Report};
use brigade_protocol as protocol;
use brigade_protocol::{
    Action, ActionFacts, CancelClass, Conn, ConnState, DeviceKind, Facts, Fence, Heartbeat, Id, Leaf, Mode, Op,
    Payload, Receipt, State, Topic, ZoneOp, encode,
};

use super::control::neglect::{Waits, measure_lost_instructions};
use super::instructions::dispatch::{self, Outgoing};
use super::instructions::lease;
use super::liveness::monitor::{self, MonitorInput};
use super::memory::{self, DEVICES_MAX, Memory, Pulse};
use super::reports::intake::{self, MessageAction};

/// A kitchen with two robots and an oven, plus the leader's in-memory state.
struct Scene {
    kitchen: Kitchen,
    memory: Memory,
    index: u64,
    now: Millis,
}

const BOOT: u64 = 7;

fn robot() -> DeviceId {
    "robot1".parse().expect("a valid ID")
}

fn facts(kind: DeviceKind) -> Facts {
    let able = |action: &Action| {
        let (name, cancel) = ((*action).into(), CancelClass::Always);
        let max_ms = if *action == Action::Bake { 600_000 } else { 4_000 };
        ActionFacts { name, idem: false, cancel, typ_ms: 1_000, max_ms }
    };
    let actions = actions_of(kind).iter().map(able).collect();
    let (fw, lanes, stages) = ("1".to_owned(), vec![0], Vec::new());
    Facts {
        kind,
        model: None,
        fw,
        proto: 1,
        zone: None,
        lanes,
        actions,
        hb_ms: 1_000,
        orphan_ms: 10_000,
        stages,
        conveyor: None,
        layout: Default::default(),
        controller_keys: Vec::new(),
    }
}

impl Scene {
    /// Creates a kitchen whose devices have all reported their state in this tenure. One order is open, and robot1 has been instructed to
    /// start it.
    fn new() -> Self {
        let mut scene = Self { kitchen: Kitchen::default(), memory: Memory::default(), index: 0, now: 1_000 };
        scene.apply(None, Command::TakeCharge { node: 1, incarnation: 1, gap_measured: true, kitchen: String::new() });
        scene.apply_in_tenure(Command::PutRecipe { recipe: built_in_menu().remove(0) });
        for (name, kind) in
            [("robot1", DeviceKind::BeforeOven), ("oven1", DeviceKind::Oven), ("robot2", DeviceKind::AfterOven)]
        {
            let device: DeviceId = name.parse().expect("a valid ID");
            let facts = intake::to_facts(&facts(kind));
            scene.memory.described.insert(device.clone());
            scene.apply_in_tenure(Command::RecordFacts { device: device.clone(), boot: BOOT, facts });
            let report = scene.report(1);
            scene.memory.reports.insert(device.clone(), report.clone());
            scene.apply_in_tenure(Command::RecordReport { device: device.clone(), report });
            scene.hear(&device, 1_000);
        }
        let items = vec!["margherita".parse().expect("a valid ID")];
        let id = "o1".parse().expect("a valid ID");
        scene.apply_in_tenure(Command::PlaceOrder(NewOrder::new(id, items)));
        assert_eq!(scene.kitchen.outbox().count(), 1, "robot1 is instructed to begin");
        scene
    }

    fn epoch(&self) -> Epoch {
        self.kitchen.epoch()
    }

    fn apply(&mut self, epoch: Option<Epoch>, command: Command) {
        self.index += 1;
        let entry = Entry { at: self.now, wall: 0, epoch, asked: None, command };
        self.kitchen.apply(self.index, &entry, &InMemory::new());
    }

    fn apply_in_tenure(&mut self, command: Command) {
        self.apply(Some(self.epoch()), command);
    }

    fn state(&self, rev: u64) -> State {
        State {
            boot: BOOT,
            rev,
            mode: Mode::Automatic,
            cond: protocol::Condition::Idle,
            estop: false,
            fence: Fence { epoch: self.epoch(), cluster: None },
            holds: Vec::new(),
            tasks: Vec::new(),
            cmds: Vec::new(),
            errors: Vec::new(),
            hoppers: Default::default(),
            telem: None,
        }
    }

    fn report(&self, rev: u64) -> Report {
        self.state(rev).to_report().report
    }

    fn hear(&mut self, device: &DeviceId, mono: Millis) {
        let pulse = Pulse { heard_ms: mono, boot: BOOT, rev: 1, ..Pulse::default() };
        self.memory.pulses.insert(device.clone(), pulse);
    }

    fn due(&mut self, mono: Millis) -> Vec<Outgoing> {
        let epoch = self.epoch();
        dispatch::due(&self.kitchen, &mut self.memory, epoch, self.now, mono)
    }

    fn answer(&mut self, boot: u64) -> Option<protocol::Lease> {
        let heartbeat = Heartbeat { boot, seq: 3, rev: 1, up_ms: 5 };
        let epoch = self.epoch();
        lease::answer(&self.kitchen, &mut self.memory, epoch, &robot(), &heartbeat, self.now)
    }

    fn read<P: Payload>(&mut self, device: &str, leaf: Leaf, payload: &P, retained: bool) -> MessageAction {
        let topic = Topic::Device(device.parse().expect("a valid ID"), leaf);
        intake::read(&self.kitchen, &mut self.memory, 0, &topic, &encode(payload), retained, 2_000)
            .expect("the payload is valid")
    }

    fn judge(&self, hearing: &MonitorInput) -> Vec<(String, Life)> {
        monitor::judge(&self.kitchen, &self.memory, hearing)
            .into_iter()
            .map(|(d, life)| (d.to_string(), life))
            .collect()
    }
}

fn starts(outgoing: &[Outgoing]) -> usize {
    outgoing.iter().filter(|o| matches!(o.cmd.op, Op::TaskStart(_))).count()
}

fn questions(outgoing: &[Outgoing]) -> Vec<String> {
    let asks = |o: &&Outgoing| matches!(o.cmd.op, Op::StateGet | Op::FactsGet);
    outgoing.iter().filter(asks).map(|o| format!("{} {}", o.device, o.cmd.op.name())).collect()
}

// dispatch

#[test]
fn zone_hold_and_resume_are_published_once() {
    let mut scene = Scene::new();
    let say = |scene: &mut Scene| {
        let epoch = scene.epoch();
        let said = dispatch::zones_due(&scene.kitchen, &mut scene.memory, epoch);
        said.into_iter().map(|c| (c.op, c.zone.map(|z| z.to_string()))).collect::<Vec<_>>()
    };
    let hold = |zone: &str, held| Command::HoldZone { zone: zone.to_owned(), held, actor: "op".to_owned() };
    assert_eq!(say(&mut scene), []);
    scene.apply(None, hold("line-a", true));
    scene.apply(None, hold("", true));
    assert_eq!(say(&mut scene), [(ZoneOp::Hold, None), (ZoneOp::Hold, Some("line-a".to_owned()))]);
    assert_eq!(say(&mut scene), [], "each change is published once");
    scene.apply(None, hold("", false));
    assert_eq!(say(&mut scene), [(ZoneOp::Resume, None)]);
}

#[test]
fn instruction_is_resent_until_device_confirms_it() {
    let mut scene = Scene::new();
    let first = scene.due(1_000);
    assert_eq!(starts(&first), 1);
    assert_eq!(starts(&scene.due(1_999)), 0);
    let again = scene.due(2_000);
    assert_eq!(again[0].cmd.id, first[0].cmd.id, "the ID is reused, so the device does not act twice");
    let Op::TaskStart(task) = &first[0].cmd.op else { panic!("expected a start instruction") };
    let line = protocol::TaskLine {
        attempt: task.attempt.clone(),
        pizza: None,
        act: None,
        lane: Some(0),
        st: protocol::TaskState::Waiting,
        pct: None,
        code: String::new(),
        detail: String::new(),
        temp_dc: None,
        began_up: None,
        ended_up: None,
        photo: None,
    };
    let report = State { tasks: vec![line], ..scene.state(2) }.to_report().report;
    scene.apply_in_tenure(Command::RecordReport { device: robot(), report });
    assert_eq!(scene.kitchen.attempts().next().map(|a| a.state), Some(AttemptState::Accepted));
    assert_eq!(starts(&scene.due(9_000)), 0);
}

#[test]
fn former_leader_sends_no_messages() {
    let mut scene = Scene::new();
    let former = scene.epoch();
    scene.apply(None, Command::TakeCharge { node: 2, incarnation: 1, gap_measured: true, kitchen: String::new() });
    assert!(dispatch::due(&scene.kitchen, &mut scene.memory, former, scene.now, 9_000).is_empty());
}

#[test]
fn new_leader_requests_device_state_before_sending_instructions() {
    let mut scene = Scene::new();
    scene.apply(None, Command::TakeCharge { node: 2, incarnation: 1, gap_measured: true, kitchen: String::new() });
    scene.memory = Memory::default();
    let asked = scene.due(1_000);
    assert_eq!(starts(&asked), 0);
    assert_eq!(questions(&asked).len(), 3, "every device is queried: {asked:?}");
    assert!(scene.due(1_399).is_empty(), "no device is queried again within 400 ms");
    assert_eq!(questions(&scene.due(1_400)).len(), 3);
}

#[test]
fn expired_start_instruction_is_not_sent() {
    let mut scene = Scene::new();
    scene.now += scene.kitchen.settings().start_within_ms + 1;
    assert_eq!(starts(&scene.due(1_000)), 0);
}

#[test]
fn newer_revision_in_heartbeat_triggers_state_request() {
    let mut scene = Scene::new();
    assert!(questions(&scene.due(1_000)).is_empty());
    scene.memory.pulses.get_mut(&robot()).expect("robot1 has sent a heartbeat").rev = 5;
    assert_eq!(questions(&scene.due(1_100)), ["robot1 state.get"]);
}

#[test]
fn device_facts_are_not_requested_again_after_kitchen_rejects_them() {
    let mut scene = Scene::new();
    let stranger: DeviceId = "robot9".parse().expect("a valid ID");
    scene.hear(&stranger, 1_000);
    assert_eq!(questions(&scene.due(1_000)), ["robot9 facts.get"]);
    let facts = facts(DeviceKind::Oven);
    let MessageAction::Record(command) = scene.read("robot9", Leaf::Facts, &facts, false) else {
        panic!("expected new facts to be recorded")
    };
    scene.memory.refuse(command);
    assert!(questions(&scene.due(2_000)).is_empty());
    assert_eq!(
        scene.read("robot9", Leaf::Facts, &facts, false),
        MessageAction::Nothing,
        "refused facts are not proposed again"
    );
}

// lease

#[test]
fn lease_lists_open_instructions_and_records_grant_time() {
    let mut scene = Scene::new();
    let lease = scene.answer(BOOT).expect("a lease");
    let open: Vec<_> = scene.kitchen.outbox().map(|i| i.id).collect();
    assert_eq!((lease.seq, lease.epoch, &lease.open), (3, scene.epoch(), &open));
    assert_eq!(scene.memory.named.get(&open[0]), Some(&scene.now));
}

#[test]
fn lease_is_denied_if_device_rebooted_or_is_lost_or_leader_changed() {
    let mut scene = Scene::new();
    assert_eq!(scene.answer(BOOT + 1), None, "a different boot ID");
    scene.memory.withheld.insert(robot());
    assert_eq!(scene.answer(BOOT), None, "the device was marked lost");
    scene.memory.withheld.clear();
    let former = scene.epoch();
    scene.apply(None, Command::TakeCharge { node: 2, incarnation: 1, gap_measured: true, kitchen: String::new() });
    let heartbeat = Heartbeat { boot: BOOT, seq: 1, rev: 1, up_ms: 5 };
    assert_eq!(lease::answer(&scene.kitchen, &mut scene.memory, former, &robot(), &heartbeat, 1_000), None);
    assert!(scene.memory.named.is_empty(), "no lease was granted, so no times were recorded");
}

#[test]
fn cancelled_instruction_is_dropped_from_lease_but_still_tracked() {
    let mut scene = Scene::new();
    let named = scene.answer(BOOT).expect("a lease").open[0];
    let cancel = Command::CancelOrder { order: "o1".parse().expect("a valid ID"), reason: String::new() };
    scene.apply(None, cancel);
    assert!(scene.answer(BOOT).expect("a lease").open.is_empty());
    let kitchen = &scene.kitchen;
    scene.memory.forget_except(|id| kitchen.is_open(id));
    assert!(
        scene.memory.named.contains_key(&named),
        "while the attempt is open, its latest possible end is computed from this time"
    );
}

#[test]
fn lease_omits_instruction_if_attempt_is_overdue() {
    let mut scene = Scene::new();
    let due_at = scene.kitchen.attempts().next().and_then(|a| a.due_at).expect("a planned attempt has a due time");
    scene.now = due_at - 1;
    assert_eq!(scene.answer(BOOT).expect("a lease").open.len(), 1);
    // Simulate a delay: the entry that declares the attempt overdue is proposed at `due_at`, but is applied much later. The kitchen uses
    // the entry's timestamp to work out when the attempt must have ended.
    scene.now = due_at + 700;
    assert!(scene.answer(BOOT).expect("the device still gets a lease").open.is_empty());
    assert!(scene.memory.named.values().all(|at| *at < due_at));
    let proposed =
        Entry { at: due_at, wall: 0, epoch: Some(scene.epoch()), asked: None, command: Command::DeadlinesDue };
    scene.index += 1;
    scene.kitchen.apply(scene.index, &proposed, &InMemory::new());
    assert_eq!(scene.kitchen.attempts().next().map(|a| a.state), Some(AttemptState::Planned), "it is being cancelled");
    assert!(scene.answer(BOOT).expect("a lease").open.is_empty(), "later leases omit the attempt");
}

// monitor

/// Returns the input for a liveness check at time `mono`, for a node that started listening at 500 ms.
fn at(mono: Millis) -> MonitorInput {
    MonitorInput { mono, in_charge_since: 500, subscribed_at: Some(500), ..MonitorInput::default() }
}

#[test]
fn silent_device_becomes_suspect_then_lost() {
    let mut scene = Scene::new();
    assert!(scene.judge(&at(3_999)).is_empty());
    assert!(scene.judge(&at(4_000)).iter().filter(|(_, life)| *life == Life::Suspect).count() == 3);
    scene.hear(&robot(), 6_500);
    assert!(
        scene.judge(&at(6_999)).iter().all(|(_, life)| *life == Life::Suspect),
        "the device has time for four heartbeats and a switch to another broker"
    );
    let judged = scene.judge(&at(7_000));
    assert!(judged.len() == 2 && judged.iter().all(|(d, life)| d != "robot1" && *life == Life::Lost), "{judged:?}");
}

#[test]
fn liveness_timeout_scales_with_heartbeat_interval() {
    let mut scene = Scene::new();
    let facts = intake::to_facts(&Facts { hb_ms: 5_000, ..facts(DeviceKind::BeforeOven) });
    scene.apply_in_tenure(Command::RecordFacts { device: robot(), boot: BOOT, facts });
    scene.hear(&"oven1".parse().expect("a valid ID"), 22_000);
    let of_robot = |scene: &Scene, mono| scene.judge(&at(mono)).into_iter().find(|(d, _)| d == "robot1");
    assert_eq!(of_robot(&scene, 22_999), Some(("robot1".to_owned(), Life::Suspect)));
    assert_eq!(of_robot(&scene, 23_000), Some(("robot1".to_owned(), Life::Lost)));
}

#[test]
fn suspected_broker_outage_extends_liveness_timeout() {
    let mut scene = Scene::new();
    let lost = |scene: &Scene, mono| scene.judge(&at(mono)).iter().filter(|(_, life)| *life == Life::Lost).count();
    let window_ms = scene.kitchen.recipes().map(|recipe| recipe.window_ms).max().expect("a menu");
    assert!(window_ms > 10_000, "the window must exceed the normal limit");
    assert_eq!(lost(&scene, 1_000 + window_ms - 1), 0);
    assert_eq!(lost(&scene, 1_000 + window_ms), 3);
    // A will message shows that the broker is still working, which rules out an outage.
    scene.memory.pulses.get_mut(&robot()).expect("robot1 has sent a heartbeat").will_arrived = true;
    assert_eq!(lost(&scene, 7_000), 3);
}

#[test]
fn liveness_timeout_starts_after_takeover_and_subscription() {
    let scene = Scene::new();
    let deaf = MonitorInput { mono: 90_000, in_charge_since: 500, ..MonitorInput::default() };
    assert_eq!(scene.judge(&deaf).into_iter().map(|(_, life)| life).collect::<Vec<_>>(), [Life::Suspect; 3]);
    assert!(scene.judge(&MonitorInput { subscribed_at: Some(88_000), ..deaf.clone() }).is_empty());
    assert!(scene.judge(&MonitorInput { subscribed_at: Some(600), in_charge_since: 88_000, ..deaf }).is_empty());
}

#[test]
fn device_heard_by_another_replica_is_not_lost() {
    let scene = Scene::new();
    let others = [(robot(), 8_500)].into();
    let hearing = MonitorInput { mono: 9_000, in_charge_since: 500, subscribed_at: Some(500), others };
    let judged = scene.judge(&hearing);
    assert!(judged.iter().all(|(d, _)| d != "robot1") && judged.len() == 2, "{judged:?}");
}

#[test]
fn will_message_makes_device_suspect_until_next_heartbeat() {
    let mut scene = Scene::new();
    scene.memory.pulses.get_mut(&robot()).expect("robot1 has sent a heartbeat").will_arrived = true;
    let hearing =
        MonitorInput { mono: 1_500, in_charge_since: 500, subscribed_at: Some(500), ..MonitorInput::default() };
    assert_eq!(scene.judge(&hearing), [("robot1".to_owned(), Life::Suspect)]);
    scene.hear(&robot(), 1_400);
    assert!(scene.judge(&hearing).is_empty());
}

// intake

#[test]
fn retained_state_is_ignored() {
    let mut scene = Scene::new();
    let state = State { estop: true, ..scene.state(9) };
    assert_eq!(scene.read("robot1", Leaf::State, &state, true), MessageAction::Nothing);
    assert!(matches!(scene.read("robot1", Leaf::State, &state, false), MessageAction::Record(_)));
}

#[test]
fn state_with_lower_revision_is_ignored() {
    let mut scene = Scene::new();
    let newer = State { estop: true, ..scene.state(5) };
    assert!(matches!(scene.read("robot1", Leaf::State, &newer, false), MessageAction::Record(_)));
    let older = scene.state(4);
    assert_eq!(scene.read("robot1", Leaf::State, &older, false), MessageAction::Nothing);
    assert_eq!(scene.memory.reports[&robot()].rev, 5);
}

/// Row 76 of the failure catalogue.
#[test]
fn state_of_new_boot_counts_only_after_its_heartbeat() {
    let mut scene = Scene::new();
    let state = State { boot: BOOT + 1, ..scene.state(1) };
    assert_eq!(scene.read("robot1", Leaf::State, &state, false), MessageAction::Nothing);
    scene.read("robot1", Leaf::Hb, &Heartbeat { boot: BOOT + 1, seq: 1, rev: 1, up_ms: 5 }, false);
    assert_eq!(questions(&scene.due(2_000)), ["robot1 state.get"]);
    assert!(matches!(scene.read("robot1", Leaf::State, &state, false), MessageAction::Record(_)));
}

#[test]
fn task_that_spans_an_outage_counts_only_after_a_heartbeat() {
    let mut scene = Scene::new();
    scene.apply(None, Command::TakeCharge { node: 2, incarnation: 1, gap_measured: false, kitchen: String::new() });
    scene.memory = Memory::default();
    let state = State { tasks: vec![finish_task(&scene, Some((80_000, 87_000)))], ..scene.state(2) };
    assert_eq!(scene.read("robot1", Leaf::State, &state, false), MessageAction::Nothing);
    scene.read("robot1", Leaf::Hb, &Heartbeat { boot: BOOT, seq: 1, rev: 2, up_ms: 90_000 }, false);
    assert!(questions(&scene.due(2_000)).contains(&"robot1 state.get".to_owned()));
    assert!(matches!(scene.read("robot1", Leaf::State, &state, false), MessageAction::Record(_)));
}

#[test]
fn emergency_stop_after_an_outage_waits_for_no_heartbeat() {
    let mut scene = Scene::new();
    scene.apply(None, Command::TakeCharge { node: 2, incarnation: 1, gap_measured: false, kitchen: String::new() });
    scene.memory = Memory::default();
    let state = State { estop: true, tasks: vec![finish_task(&scene, Some((80_000, 87_000)))], ..scene.state(2) };
    assert!(matches!(scene.read("robot1", Leaf::State, &state, false), MessageAction::Record(_)));
}

#[test]
fn unchanged_state_only_updates_revision() {
    let mut scene = Scene::new();
    let same = scene.state(8);
    assert_eq!(scene.read("robot1", Leaf::State, &same, false), MessageAction::Nothing);
    assert_eq!(scene.memory.reports[&robot()].rev, 8);
}

#[test]
fn state_of_unknown_device_is_not_recorded() {
    let mut scene = Scene::new();
    let state = scene.state(1);
    assert_eq!(scene.read("robot9", Leaf::State, &state, false), MessageAction::Nothing);
    assert!(!scene.memory.reports.contains_key(&"robot9".parse::<DeviceId>().expect("a valid ID")));
}

#[test]
fn will_message_counts_only_from_broker_of_latest_heartbeat() {
    let mut scene = Scene::new();
    let will = Conn { boot: BOOT, n: 2, st: ConnState::Lost };
    // The second heartbeat is a late one, from a broker that the device has left.
    for (seq, link, is_gone) in [(7, 1, false), (6, 0, false), (8, 0, true)] {
        scene.memory.note_pulse(&robot(), &Heartbeat { boot: BOOT, seq, rev: 1, up_ms: 5 }, link, 1_000);
        scene.read("robot1", Leaf::Conn, &will, false);
        assert_eq!(scene.memory.pulses[&robot()].will_arrived, is_gone, "after heartbeat {seq}");
    }
}

#[test]
fn will_message_from_older_connection_is_ignored() {
    let mut scene = Scene::new();
    let conn = |n, st| Conn { boot: BOOT, n, st };
    for (n, st, is_gone) in [(2, ConnState::Online, false), (1, ConnState::Lost, false), (2, ConnState::Lost, true)] {
        assert_eq!(scene.read("robot1", Leaf::Conn, &conn(n, st), false), MessageAction::Nothing);
        assert_eq!(scene.memory.pulses[&robot()].will_arrived, is_gone, "{st:?} of connection {n}");
    }
}

#[test]
fn tracking_of_unknown_devices_is_bounded() {
    let mut scene = Scene::new();
    let heartbeat = Heartbeat { boot: 1, seq: 1, rev: 1, up_ms: 1 };
    for n in 0..2 * DEVICES_MAX {
        let name: Id = format!("stranger{n}").parse().expect("a valid ID");
        scene.read(name.as_str(), Leaf::Hb, &heartbeat, false);
        scene.read(name.as_str(), Leaf::Conn, &Conn { boot: 1, n: 1, st: ConnState::Online }, false);
    }
    let memory::Memory { pulses, connections, .. } = &scene.memory;
    assert!(pulses.len() <= DEVICES_MAX && connections.len() <= DEVICES_MAX);
    let own = Heartbeat { boot: BOOT, ..heartbeat };
    assert!(
        matches!(scene.read("robot1", Leaf::Hb, &own, false), MessageAction::Beat(..)),
        "heartbeats from known devices are still processed"
    );
}

/// Returns the line in which robot1 reports that its task has finished.
fn finish_task(scene: &Scene, up_ms: Option<(Millis, Millis)>) -> protocol::TaskLine {
    let attempt = scene.kitchen.attempts().next().map(|a| a.id.task).expect("robot1 has an open attempt");
    protocol::TaskLine {
        attempt: protocol::Attempt { id: attempt.to_string().parse().expect("a valid ID"), att: 1 },
        pizza: None,
        act: None,
        lane: Some(0),
        st: protocol::TaskState::Finished,
        pct: None,
        code: String::new(),
        detail: String::new(),
        temp_dc: None,
        began_up: up_ms.map(|(began, _)| began),
        ended_up: up_ms.map(|(_, ended)| ended),
        photo: None,
    }
}

/// Returns the `Ages` computed for a finished task. `up_ms` is the device's uptime when the task started
/// and when it ended, or None if the device did not report these times.
fn ages_of(up_ms: Option<(Millis, Millis)>) -> Option<Ages> {
    let mut scene = Scene::new();
    let beat = |rev, up_ms| Heartbeat { boot: BOOT, seq: 1, rev, up_ms };
    scene.memory.note_pulse(&robot(), &beat(1, 90_000), 0, 1_000);
    // The state is read at 2,000 ms, when the device has been up for 91,000 ms.
    let state = State { tasks: vec![finish_task(&scene, up_ms)], ..scene.state(2) };
    match scene.read("robot1", Leaf::State, &state, false) {
        MessageAction::Record(Command::RecordReport { report, .. }) => report.tasks[0].ages,
        other => panic!("{other:?}"),
    }
}

#[test]
fn task_ages_fall_back_to_upper_bound_if_not_reported() {
    let measured = Ages { began_ms: Some(11_000), ended_ms: Some(4_000), is_measured: true };
    assert_eq!(ages_of(Some((80_000, 87_000))), Some(measured), "measured by the device's own clock");
    let at_most = Ages { began_ms: Some(1_000), ended_ms: Some(1_000), is_measured: false };
    assert_eq!(ages_of(None), Some(at_most), "ages are measured from the last heartbeat before the report");
}

#[test]
fn devices_get_full_timeout_after_broker_outage() {
    let mut scene = Scene::new();
    for (device, life) in super::liveness::monitor::judge(&scene.kitchen, &scene.memory, &at(9_000)) {
        scene.apply_in_tenure(Command::JudgeDevice { device, life, named: Default::default() });
    }
    assert!(scene.kitchen.are_devices_silent());
    super::liveness::monitor::devices_to_judge(&scene.kitchen, &mut scene.memory, &at(9_000));
    scene.hear(&robot(), 9_100);
    let lost = |mono| scene.judge(&at(mono)).iter().filter(|(_, life)| *life == Life::Lost).count();
    assert_eq!((lost(14_999), lost(15_000)), (0, 2));
}

#[test]
fn oven_temperature_is_recorded_only_if_it_matters() {
    let mut scene = Scene::new();
    let mut is_recorded = |rev: u64, celsius: f64| {
        let telem = serde_json::json!({ "ActualTemperature": celsius }).as_object().cloned();
        let state = State { telem, ..scene.state(rev) };
        matches!(scene.read("oven1", Leaf::State, &state, false), MessageAction::Record(_))
    };
    let readings = [110.0, 119.9, 120.0, 125.0, 130.0, 130.4].into_iter().zip(3..);
    let recorded: Vec<bool> = readings.map(|(celsius, rev)| is_recorded(rev, celsius)).collect();
    assert_eq!(recorded, [true, false, true, false, true, false]);
}

#[test]
fn observation_is_recorded_as_unsure_unless_it_names_its_pizza() {
    let mut scene = Scene::new();
    let (device, camera) = ("cam1".parse().expect("a valid ID"), intake::to_facts(&facts(DeviceKind::Camera)));
    scene.apply_in_tenure(Command::RecordFacts { device, boot: BOOT, facts: camera });
    let pizza = scene.kitchen.pizzas().next().expect("an order is open").id;
    let mut read = |sender: &str, named: Option<String>, verdict: &str| {
        let seen = serde_json::json!({ "id": "cam1-1", "cam": sender, "ago_ms": 120, "station": "robot1", "pizza": named,
            "step": "prep", "verdict": verdict, "conf": 93 });
        let seen: protocol::Observation = serde_json::from_value(seen).expect("a valid observation");
        match scene.read(sender, Leaf::Obs, &seen, false) {
            MessageAction::Record(Command::RecordObservation { observation, .. }) => {
                Some((observation.pizza, observation.verdict))
            }
            _ => None,
        }
    };
    assert_eq!(read("cam1", Some(pizza.to_string()), "FAIL"), Some((pizza, protocol::Verdict::Fail)));
    assert_eq!(read("cam1", None, "FAIL"), Some((pizza, protocol::Verdict::Unsure)));
    assert_eq!(read("cam1", Some(pizza.to_string()), "PASS"), None);
    assert_eq!(read("robot1", Some(pizza.to_string()), "FAIL"), None);
}

#[test]
fn stage_is_starved_only_while_its_devices_ask_in_vain() {
    let scene = Scene::new();
    let devices: Vec<_> = scene.kitchen.devices().collect();
    let mut waits = Waits::default();
    let mut beat = |receipt, now| {
        waits.note_heartbeat(&robot(), receipt, now);
        waits.find_starved_stage(&devices, now)
    };
    assert_eq!([2_000, 3_000, 4_000].map(|now| beat(Receipt::Unsupported, now)), [None; 3]);
    assert_eq!([6_000, 7_000, 8_000].map(|now| beat(Receipt::At(5_000), now)), [None, None, Some(5_000)]);
    assert_eq!(waits.find_starved_stage(&devices, 11_000), None, "the robot has been switched off");
    waits.note_heartbeat(&robot(), Receipt::At(8_000), 8_010);
    assert_eq!(waits.find_starved_stage(&devices, 8_010), None);
}

#[test]
fn instructions_count_as_lost_only_if_two_devices_confirm_none() {
    let mut scene = Scene::new();
    let measure = |scene: &Scene, now| measure_lost_instructions(&scene.kitchen, &scene.memory, now, 4_000);
    scene.due(4_000);
    assert_eq!(measure(&scene, 4_000), None);
    let device: DeviceId = "robot2".parse().unwrap();
    let directive = brigade_kitchen::Directive::Hold;
    scene.apply(None, Command::DirectDevice { device: device.clone(), directive, actor: "cook".to_owned() });
    assert!(scene.due(4_000).iter().any(|outgoing| outgoing.device == device));
    assert_eq!([3_999, 4_000].map(|now| measure(&scene, now)), [None, Some(3_000)]);
    let newest = scene.kitchen.outbox().map(|instruction| instruction.id).max().unwrap();
    let results = [(newest, protocol::CommandResult::Done)].into();
    scene.memory.reports.insert(device, Report { results, ..scene.report(2) });
    assert_eq!(measure(&scene, 4_000), None);
}
