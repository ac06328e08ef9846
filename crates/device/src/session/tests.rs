//! Tests each rule of the device protocol, using a session without a device, a clock or a broker.

use proptest::prelude::*;

use super::*;
use brigade_device_sim::sim::facts_of;
use brigade_protocol::{
    Action, After, Attempt, Cmd, CommandResult, Fence, Hold, Id, InstructionId, Lane, Mode, Op, Params, Setting,
    TaskStart, TaskState, ZoneOp,
};

const BOOT: u64 = 7;

/// Test fixture: a session driven by a fake controller.
struct Bench {
    session: Session,
    now: Millis,
    status: Status,
    epoch: Epoch,
    next: u64,
    started: Vec<String>,
    stopped: Vec<String>,
    overdue: Vec<Lane>,
    last_beat: u64,
    states: usize,
    next_brokers: usize,
}

fn id(text: &str) -> Id {
    text.parse().unwrap()
}

fn task(name: &str, act: Action) -> TaskStart {
    let oven = Some("oven1".parse().unwrap());
    let params = Params {
        ms: Some(100),
        window_ms: Some(50),
        oven,
        slot: Some(0),
        station: Some("robot1".parse().unwrap()),
        stage: Some(id("prep")),
        ..Params::default()
    };
    TaskStart {
        attempt: Attempt { id: id(name), att: 1 },
        pizza: id("p1"),
        act: act.into(),
        lane: 0,
        params,
        start_within_ms: Some(5_000),
        max_ms: Some(1_000),
        after: None,
    }
}

impl Bench {
    fn new(kind: DeviceKind) -> Self {
        Self::holding(kind, vec![])
    }

    fn holding(kind: DeviceKind, holds: Vec<Hold>) -> Self {
        let status = Status { holds, ..Status::default() };
        let mut session = Session::new(0, BOOT, facts_of(kind, vec![0], 100, 1_000), status.clone());
        session.next_will();
        let (started, stopped, overdue) = (vec![], vec![], vec![]);
        let mut bench = Self {
            session,
            now: 0,
            status,
            epoch: Epoch(100),
            next: 1,
            started,
            stopped,
            overdue,
            last_beat: 0,
            states: 0,
            next_brokers: 0,
        };
        let out = bench.session.connected(0);
        bench.take(out);
        bench
    }

    fn take(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Start(task) => self.started.push(task.attempt.id.to_string()),
                Output::Stop(attempt) | Output::StopForHold(attempt) => self.stopped.push(attempt.id.to_string()),
                Output::Overdue(lane) => self.overdue.push(lane),
                Output::Publish(Message::Heartbeat(beat)) => self.last_beat = beat.seq,
                Output::Publish(Message::State(_)) => self.states += 1,
                Output::NextBroker => self.next_brokers += 1,
                _ => {}
            }
        }
    }

    fn hear(&mut self, message: impl Into<Message>) {
        let out = self.session.receive(self.now, message.into());
        self.take(out);
    }

    fn cmd(&mut self, op: Op) -> InstructionId {
        self.next += 1;
        let (id, epoch) = (InstructionId { index: self.next, n: 0 }, self.epoch);
        self.hear(Cmd { id, boot: BOOT, epoch, idx: self.next, ttl_ms: 5_000, op });
        id
    }

    fn start(&mut self, task: TaskStart) -> InstructionId {
        self.cmd(Op::TaskStart(task))
    }

    /// Sends a lease for the latest heartbeat.
    fn lease(&mut self, open: &[InstructionId]) {
        self.lease_for(self.last_beat, open, false);
    }

    fn lease_for(&mut self, seq: u64, open: &[InstructionId], held: bool) {
        let (epoch, open) = (self.epoch, open.to_vec());
        self.hear(Lease { boot: BOOT, seq, epoch, l_ms: 3_000, held, open, headline: None });
    }

    /// Advances time in steps of 10 ms.
    fn pass(&mut self, ms: Millis) {
        for _ in 0..ms / 10 {
            self.now += 10;
            let out = self.session.tick(self.now);
            self.take(out);
        }
    }

    fn end(&mut self, name: &str, end: End) {
        let attempt = Attempt { id: id(name), att: 1 };
        let status = self.status.clone();
        let out = self.session.observe(self.now, status, vec![DeviceEvent::Ended { attempt, end }]);
        self.take(out);
    }

    fn finish(&mut self, name: &str) {
        self.end(name, End::Finished { code: String::new(), temp_dc: None });
    }

    fn hold_pizza(&mut self, pizza: Option<&str>) {
        self.set_holds(vec![Hold { lane: 0, pizza: pizza.map(id) }]);
    }

    fn set_holds(&mut self, holds: Vec<Hold>) {
        self.status.holds = holds;
        self.see();
    }

    fn see(&mut self) {
        let out = self.session.observe(self.now, self.status.clone(), vec![]);
        self.take(out);
    }

    fn task_state(&self, name: &str) -> Option<TaskState> {
        self.session.state().tasks.iter().find(|line| line.attempt.id == id(name)).map(|line| line.st)
    }

    fn result(&self, of: InstructionId) -> Option<CommandResult> {
        self.session.state().cmds.iter().find(|cmd| cmd.id == of).map(|cmd| cmd.res)
    }

    /// Creates a device with a single running task.
    fn running(kind: DeviceKind, task: TaskStart) -> Self {
        let mut bench = Self::new(kind);
        let id = bench.start(task);
        bench.lease(&[id]);
        assert_eq!(bench.started.len(), 1);
        bench
    }
}

use CommandResult as Res;
use DeviceKind::{AfterOven, BeforeOven, Camera, Oven};

// Rule 1

#[test]
fn connecting_publishes_conn_facts_heartbeat_and_state() {
    let mut session = Session::new(0, BOOT, facts_of(BeforeOven, vec![0], 100, 1_000), Status::default());
    let will = session.next_will();
    let leaves: Vec<Leaf> = session
        .connected(0)
        .iter()
        .map(|output| match output {
            Output::Publish(message) => message.leaf(),
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!(leaves, [Leaf::Conn, Leaf::Facts, Leaf::Hb, Leaf::State]);
    assert_eq!((will.n, session.goodbye_message().n, session.next_will().n), (1, 1, 2));
}

#[test]
fn change_while_connecting_is_published_after_the_birth_message() {
    let mut bench = Bench::new(BeforeOven);
    let (states, rev) = (bench.states, bench.session.state().rev);
    bench.session.disconnected();
    bench.hold_pizza(Some("p1"));
    assert_eq!(bench.states, states);

    let out = bench.session.connected(0);
    let [Output::Publish(Message::Conn(_)), _, Output::Publish(Message::Heartbeat(beat)), Output::Publish(last)] =
        out.as_slice()
    else {
        panic!("{out:?}")
    };
    assert!(beat.rev > rev, "the heartbeat must show that the controller's copy of the state is old");
    assert!(matches!(last, Message::State(state) if state.holds[0].pizza == Some(id("p1"))), "{last:?}");
}

#[test]
fn retained_instruction_is_ignored() {
    let mut bench = Bench::new(BeforeOven);
    let task = Op::TaskStart(task("t", Action::Prep));
    let cmd = Cmd { id: InstructionId { index: 5, n: 0 }, boot: BOOT, epoch: bench.epoch, idx: 5, ttl_ms: 1, op: task };
    assert!(bench.session.receive_bytes(0, Leaf::Cmd, true, &protocol::encode(&cmd)).is_empty());
    assert_eq!(bench.task_state("t"), None);
}

// Rule 2

#[test]
fn instruction_refused_as_stale_can_be_retried() {
    let mut bench = Bench::new(BeforeOven);
    let op = || Op::TaskStart(task("t", Action::Prep));
    let id = InstructionId { index: 5, n: 0 };
    let cmd = |boot, epoch| Cmd { id, boot, epoch: Epoch(epoch), idx: 5, ttl_ms: 5_000, op: op() };
    bench.hear(cmd(BOOT + 1, 100));
    assert_eq!(bench.result(id), Some(Res::StaleBoot));
    bench.hear(cmd(BOOT, 99));
    assert_eq!(bench.result(id), Some(Res::StaleEpoch));
    bench.hear(cmd(BOOT, 100));
    assert_eq!(bench.result(id), Some(Res::Done));
    assert_eq!(bench.task_state("t"), Some(TaskState::Waiting));
}

#[test]
fn fence_tracks_highest_epoch_from_any_message() {
    let mut bench = Bench::new(BeforeOven);
    let leader = |epoch, st| Leader { epoch: Epoch(epoch), node: 1, st, brokers: vec![] };
    bench.hear(leader(200, LeaderState::Up));
    bench.hear(leader(150, LeaderState::Up));
    assert_eq!(bench.session.fence(), Epoch(200));
    let id = InstructionId { index: 1, n: 0 };
    bench.hear(AllCmd { id, epoch: Epoch(300), idx: 1, op: ZoneOp::Resume, zone: None });
    bench.hear(Lease { boot: BOOT, seq: 1, epoch: Epoch(400), l_ms: 1, held: false, open: vec![], headline: None });
    assert_eq!(bench.session.state().fence, Fence { epoch: Epoch(400), cluster: None });
}

#[test]
fn duplicate_instruction_only_republishes_state() {
    let mut bench = Bench::running(BeforeOven, task("t", Action::Prep));
    let (rev, states) = (bench.session.state().rev, bench.states);
    bench.next -= 1;
    bench.start(task("t", Action::Prep));
    assert_eq!((bench.started.len(), bench.session.state().rev, bench.states), (1, rev, states + 1));
}

#[test]
fn query_with_higher_epoch_publishes_state_exactly_once() {
    let mut bench = Bench::new(BeforeOven);
    for op in [Op::StateGet, Op::FactsGet] {
        bench.epoch = Epoch(bench.epoch.0 + 1);
        let (rev, id) = (bench.session.state().rev, InstructionId { index: 7, n: 0 });
        let cmd = Cmd { id, boot: BOOT, epoch: bench.epoch, idx: 7, ttl_ms: 1, op };
        let out = bench.session.receive(bench.now, cmd.into());
        let revs: Vec<u64> = out.iter().filter_map(state_in).map(|state| state.rev).collect();
        assert_eq!(revs, [rev + 1], "the higher epoch must be published in a new state");
    }
}

fn state_in(output: &Output) -> Option<&State> {
    match output {
        Output::Publish(Message::State(state)) => Some(state),
        _ => None,
    }
}

#[test]
fn attempt_cancelled_before_it_arrives_never_starts() {
    let mut bench = Bench::new(BeforeOven);
    bench.cmd(Op::TaskCancel(Attempt { id: id("t"), att: 1 }));
    assert_eq!(bench.task_state("t"), Some(TaskState::Cancelled));
    let late = bench.start(task("t", Action::Prep));
    bench.lease(&[late]);
    assert_eq!((bench.result(late), bench.started.len()), (Some(Res::Duplicate), 0));
}

#[test]
fn stale_hold_or_resume_is_ignored() {
    let mut bench = Bench::new(BeforeOven);
    let say = |bench: &mut Bench, n, idx, op| {
        let id = InstructionId { index: 90, n };
        let epoch = bench.epoch;
        bench.hear(Cmd { id, boot: BOOT, epoch, idx, ttl_ms: 1, op });
        bench.result(id)
    };
    assert_eq!(say(&mut bench, 0, 20, Op::Hold), Some(Res::Done));
    assert_eq!(say(&mut bench, 1, 19, Op::Resume), Some(Res::Duplicate));
    assert_eq!(bench.session.state().cond, Condition::Held);
    assert_eq!(say(&mut bench, 2, 21, Op::Resume), Some(Res::Done));
    assert_eq!(bench.session.state().cond, Condition::Idle);
}

// Rule 3

#[test]
fn attempt_runs_only_once() {
    let mut bench = Bench::running(BeforeOven, task("t", Action::Prep));
    bench.finish("t");
    bench.cmd(Op::Ack(Attempt { id: id("t"), att: 1 }));
    assert_eq!(bench.task_state("t"), None);
    let again = bench.start(task("t", Action::Prep));
    bench.lease(&[again]);
    assert_eq!((bench.result(again), bench.started.len()), (Some(Res::Duplicate), 1));
    let mut next_try = task("t", Action::Prep);
    next_try.attempt.att = 2;
    let next_try = bench.start(next_try);
    bench.lease(&[next_try]);
    assert_eq!(bench.started.len(), 2);
}

// Rule 4

#[test]
fn task_starts_only_if_lease_lists_it() {
    let mut bench = Bench::new(BeforeOven);
    bench.lease(&[]);
    let before = bench.last_beat;
    let id = bench.start(task("t", Action::Prep));
    assert_eq!(bench.last_beat, before + 1, "task.start requests a lease immediately");
    bench.lease(&[]);
    assert_eq!(bench.task_state("t"), Some(TaskState::Waiting));
    bench.lease(&[id]);
    assert_eq!(bench.task_state("t"), Some(TaskState::Running));
}

#[test]
fn lease_is_measured_from_heartbeat_send_time() {
    let mut bench = Bench::new(BeforeOven);
    let id = bench.start(task("t", Action::Prep));
    let asked = bench.last_beat;
    bench.pass(3_000);
    bench.lease_for(asked, &[id], false);
    assert!(bench.started.is_empty(), "the lease ends 3,000 ms after the heartbeat was sent");
}

#[test]
fn lease_with_wrong_epoch_boot_or_heartbeat_is_ignored() {
    let mut bench = Bench::new(BeforeOven);
    let id = bench.start(task("t", Action::Prep));
    let seq = bench.last_beat;
    let lease = |boot, seq, epoch| Lease {
        boot,
        seq,
        epoch: Epoch(epoch),
        l_ms: 3_000,
        held: false,
        open: vec![id],
        headline: None,
    };
    for wrong in [lease(BOOT, seq, 99), lease(BOOT + 1, seq, 100), lease(BOOT, seq + 1, 100)] {
        bench.hear(wrong);
    }
    assert!(bench.started.is_empty());
    bench.hear(lease(BOOT, seq, 100));
    assert_eq!(bench.started.len(), 1);
}

#[test]
fn higher_epoch_invalidates_lease_and_triggers_heartbeat() {
    let mut bench = Bench::new(AfterOven);
    let mut later = task("t", Action::Unload);
    later.after = Some(After::Delay { ms: 500 });
    let id = bench.start(later);
    bench.lease(&[id]);
    let beat = bench.last_beat;
    bench.hear(Leader { epoch: Epoch(101), node: 2, st: LeaderState::Up, brokers: vec![] });
    assert_eq!(bench.last_beat, beat + 1);
    bench.pass(1_000);
    assert!(bench.started.is_empty(), "a lease from the previous controller is no longer valid");
    bench.epoch = Epoch(101);
    bench.lease(&[id]);
    assert_eq!(bench.started.len(), 1, "the next controller's lease lists the same instruction");
}

#[test]
fn task_expires_if_no_lease_lists_it_in_time() {
    let mut bench = Bench::new(BeforeOven);
    let id = bench.start(task("t", Action::Prep));
    bench.pass(5_000);
    assert_eq!(bench.task_state("t"), Some(TaskState::Expired));
    bench.lease(&[id]);
    assert!(bench.started.is_empty());
}

#[test]
fn delayed_task_never_starts_if_omitted_from_next_lease() {
    let mut bench = Bench::new(AfterOven);
    let mut later = task("t", Action::Unload);
    later.after = Some(After::Delay { ms: 2_000 });
    let id = bench.start(later);
    bench.lease(&[id]);
    bench.pass(1_000);
    bench.lease(&[]);
    bench.pass(3_000);
    assert!(bench.started.is_empty(), "the controller withdrew its permission before the task was due");
}

// Rule 5

#[test]
fn refused_task_is_reported_with_reason() {
    let refused = |kind, change: &dyn Fn(&mut Bench, &mut TaskStart)| {
        let act = if kind == Oven { Action::Bake } else { Action::Prep };
        let (mut bench, mut task) = (Bench::new(kind), task("t", act));
        change(&mut bench, &mut task);
        let id = bench.start(task);
        assert_eq!(bench.task_state("t"), None);
        bench.result(id)
    };
    assert_eq!(refused(BeforeOven, &|_, t| t.act = Action::Finish.into()), Some(Res::RejectedUnsupported));
    assert_eq!(refused(BeforeOven, &|_, t| t.act = protocol::Act::Other(id("juggle"))), Some(Res::RejectedUnsupported));
    assert_eq!(refused(BeforeOven, &|_, t| t.lane = 7), Some(Res::RejectedInvalid));
    assert_eq!(refused(BeforeOven, &|_, t| t.after = Some(After::loaded(0))), Some(Res::RejectedInvalid));
    assert_eq!(refused(Oven, &|_, t| t.params.window_ms = None), Some(Res::RejectedInvalid));
    assert_eq!(
        refused(Oven, &|_, _| ()),
        Some(Res::RejectedInvalid),
        "the slot is empty, and the task does not wait for it to be loaded"
    );
    assert_eq!(refused(BeforeOven, &|b, _| b.hold_pizza(None)), Some(Res::RejectedOccupied));
    let occupied = |b: &mut Bench, t: &mut TaskStart| {
        b.hold_pizza(None);
        t.after = Some(After::loaded(0));
    };
    assert_eq!(refused(Oven, &occupied), Some(Res::RejectedOccupied));
    let manual = |b: &mut Bench, _: &mut TaskStart| {
        b.status.mode = Mode::Manual;
        b.see();
    };
    assert_eq!(refused(BeforeOven, &manual), Some(Res::RejectedMode));
    assert_eq!(refused(BeforeOven, &|b, _| _ = b.cmd(Op::Hold)), Some(Res::RejectedMode));
    assert_eq!(refused(BeforeOven, &|b, _| _ = b.start(task("u", Action::Prep))), Some(Res::RejectedBusy));
    let cleaning = |b: &mut Bench, _: &mut TaskStart| {
        b.status.accepts = false;
        b.see();
    };
    assert_eq!(refused(BeforeOven, &cleaning), Some(Res::RejectedBusy));
}

#[test]
fn unknown_and_malformed_operations_are_refused() {
    let mut bench = Bench::new(BeforeOven);
    let unknown = bench.cmd(Op::Unknown("dance".to_owned()));
    assert_eq!(bench.result(unknown), Some(Res::RejectedUnsupported));
    let out = bench.session.receive_bytes(0, Leaf::Cmd, false, br#"{"v":1,"id":"77-0","op":5}"#);
    bench.take(out);
    assert_eq!(bench.result(InstructionId { index: 77, n: 0 }), Some(Res::RejectedInvalid));
    assert_eq!(bench.session.malformed(), 1);
}

#[test]
fn configuration_and_selftest_are_refused_while_task_is_active() {
    let mut bench = Bench::running(BeforeOven, task("t", Action::Prep));
    let setting = Setting { hb_ms: Some(200), orphan_ms: None };
    let (config, test) = (bench.cmd(Op::ConfigSet(setting.clone())), bench.cmd(Op::Selftest));
    assert_eq!((bench.result(config), bench.result(test)), (Some(Res::RejectedBusy), Some(Res::RejectedBusy)));
    bench.finish("t");
    let config = bench.cmd(Op::ConfigSet(setting));
    assert_eq!(bench.result(config), Some(Res::Done));
    let wild = bench.cmd(Op::ConfigSet(Setting { hb_ms: Some(1), orphan_ms: None }));
    assert_eq!(bench.result(wild), Some(Res::RejectedInvalid));
}

// Rule 6

#[test]
fn finished_task_never_changes_state() {
    let mut bench = Bench::running(BeforeOven, task("t", Action::Prep));
    bench.finish("t");
    bench.end("t", End::Failed { code: "LATE".to_owned(), detail: String::new() });
    assert_eq!(bench.task_state("t"), Some(TaskState::Finished));
}

#[test]
fn hold_pauses_tasks_but_not_bakes() {
    let mut bench = Bench::running(BeforeOven, task("t", Action::Prep));
    bench.session.set_pausing(true);
    bench.cmd(Op::Hold);
    assert_eq!(bench.task_state("t"), Some(TaskState::Paused));
    bench.cmd(Op::Resume);
    assert_eq!(bench.task_state("t"), Some(TaskState::Running));

    let mut oven = Bench::new(Oven);
    let mut bake = task("b", Action::Bake);
    bake.after = Some(After::loaded(0));
    let bake = oven.start(bake);
    oven.lease(&[bake]);
    oven.hold_pizza(None);
    oven.cmd(Op::Hold);
    assert_eq!(oven.task_state("b"), Some(TaskState::Running));
}

#[test]
fn robot_that_has_not_paused_after_a_second_is_stopped() {
    for (kind, action, pauses, is_resumed, stops) in [
        (BeforeOven, Action::Prep, false, false, 1),
        (BeforeOven, Action::Prep, true, false, 0),
        (BeforeOven, Action::Prep, false, true, 0),
        (DeviceKind::Camera, Action::Inspect, false, false, 0),
    ] {
        let mut bench = Bench::running(kind, task("t", action));
        bench.session.set_watchdog(false);
        bench.cmd(Op::Hold);
        let outputs = bench.session.tick(bench.now + 999);
        bench.take(outputs);
        assert!(bench.stopped.is_empty());
        bench.session.set_pausing(pauses);
        if is_resumed {
            bench.cmd(Op::Resume);
        }
        let outputs = bench.session.tick(bench.now + 1_000);
        bench.take(outputs);
        assert_eq!(bench.stopped.len(), stops, "{kind:?} {pauses} {is_resumed}");
    }
}

#[test]
fn next_lease_clears_zone_hold_if_resume_was_lost() {
    let mut bench = Bench::new(BeforeOven);
    bench.pass(1_000);
    let before = bench.last_beat;
    let (id, epoch) = (InstructionId { index: 1, n: 0 }, bench.epoch);
    bench.hear(AllCmd { id, epoch, idx: 50, op: ZoneOp::Hold, zone: None });
    bench.lease_for(before, &[], false);
    assert_eq!(bench.session.state().cond, Condition::Held, "the lease answers a heartbeat from before the hold");
    bench.pass(1_000);
    bench.lease(&[]);
    assert_eq!(bench.session.state().cond, Condition::Idle);
    bench.lease_for(bench.last_beat, &[], true);
    assert_eq!(bench.session.state().cond, Condition::Held);
}

#[test]
fn hold_for_another_zone_is_ignored() {
    let mut bench = Bench::new(BeforeOven);
    let (id_, epoch) = (InstructionId { index: 1, n: 0 }, bench.epoch);
    bench.hear(AllCmd { id: id_, epoch, idx: 50, op: ZoneOp::Hold, zone: Some(id("elsewhere")) });
    assert_eq!(bench.session.state().cond, Condition::Idle);
}

// Rule 7

#[test]
fn lane_allows_at_most_eight_unacknowledged_tasks() {
    let mut bench = Bench::new(Camera);
    let name = |n: usize| format!("t{n}");
    for n in 0..8 {
        let id = bench.start(task(&name(n), Action::Inspect));
        bench.lease(&[id]);
        bench.finish(&name(n));
    }
    let ninth = bench.start(task("t8", Action::Inspect));
    assert_eq!(bench.result(ninth), Some(Res::RejectedBusy));
    bench.cmd(Op::Ack(Attempt { id: id("t0"), att: 1 }));
    let tenth = bench.start(task("t9", Action::Inspect));
    assert_eq!(bench.result(tenth), Some(Res::Done));
}

#[test]
fn acknowledgement_of_running_task_is_refused() {
    let mut bench = Bench::running(BeforeOven, task("t", Action::Prep));
    let early = bench.cmd(Op::Ack(Attempt { id: id("t"), att: 1 }));
    assert_eq!((bench.result(early), bench.task_state("t")), (Some(Res::RejectedBusy), Some(TaskState::Running)));
}

// Rule 8

#[test]
fn delayed_task_starts_only_within_orphan_grace_period() {
    for (delay_ms, starts) in [(12_990, true), (13_010, false)] {
        let mut bench = Bench::new(AfterOven);
        let mut later = task("t", Action::Unload);
        later.after = Some(After::Delay { ms: delay_ms });
        later.start_within_ms = Some(60_000);
        let id = bench.start(later);
        bench.lease(&[id]);
        bench.session.disconnected();
        bench.pass(20_000);
        assert_eq!(
            bench.started.len() == 1,
            starts,
            "after {delay_ms} ms: the lease lasts 3,000 ms, and `orphan_ms` is 10,000 ms"
        );
    }
}

#[test]
fn late_lease_does_not_extend_start_deadline() {
    for (delay_ms, starts) in [(12_990, true), (13_010, false)] {
        let mut bench = Bench::new(AfterOven);
        let mut later = task("t", Action::Unload);
        later.after = Some(After::Delay { ms: delay_ms });
        later.start_within_ms = Some(60_000);
        let id = bench.start(later);
        let asked = bench.last_beat;
        bench.pass(2_000);
        bench.lease_for(asked, &[id], false);
        bench.session.disconnected();
        bench.pass(20_000);
        assert_eq!(bench.started.len() == 1, starts, "after {delay_ms} ms");
    }
}

#[test]
fn unconditional_task_never_starts_after_lease_expires() {
    for (silence_ms, starts) in [(2_990, true), (3_010, false)] {
        let mut bench = Bench::new(BeforeOven);
        let id = bench.start(task("t", Action::Prep));
        bench.cmd(Op::Hold);
        bench.lease(&[id]);
        bench.pass(silence_ms);
        assert!(bench.started.is_empty(), "a device on hold must not start tasks");
        bench.cmd(Op::Resume);
        assert_eq!(bench.started.len() == 1, starts, "resumed after {silence_ms} ms; the lease lasts 3,000 ms");
    }
}

#[test]
fn device_switches_broker_after_three_unanswered_heartbeats() {
    let mut bench = Bench::new(BeforeOven);
    bench.pass(3_300);
    assert_eq!(bench.next_brokers, 0);
    bench.pass(100);
    assert_eq!(bench.next_brokers, 1);
    let mut answered = Bench::new(BeforeOven);
    for _ in 0..10 {
        answered.pass(1_000);
        answered.lease(&[]);
    }
    assert_eq!(answered.next_brokers, 0);
}

#[test]
fn on_demand_heartbeats_do_not_count_as_unanswered() {
    let mut bench = Bench::new(Camera);
    for n in 0..6 {
        bench.start(task(&format!("t{n}"), Action::Inspect));
    }
    bench.pass(2_000);
    assert_eq!(bench.next_brokers, 0);
}

// Rule 9

#[test]
fn watchdog_ends_tasks_but_not_bakes() {
    let mut bench = Bench::running(BeforeOven, task("t", Action::Prep));
    bench.pass(1_000);
    let state = bench.session.state();
    assert_eq!((state.tasks[0].st, state.tasks[0].code.as_str()), (TaskState::Failed, "WATCHDOG"));
    assert_eq!(bench.stopped, ["t"]);

    let mut oven = baking();
    oven.pass(60_000);
    assert_eq!(oven.task_state("b"), Some(TaskState::Running));
}

/// Creates an oven in which the bake `b` is running.
fn baking() -> Bench {
    let mut oven = Bench::new(Oven);
    let mut bake = task("b", Action::Bake);
    bake.after = Some(After::loaded(0));
    let bake = oven.start(bake);
    oven.lease(&[bake]);
    assert!(oven.started.is_empty(), "the bake must wait until its slot is loaded");
    oven.hold_pizza(None);
    assert_eq!(oven.started, ["b"]);
    oven
}

#[test]
fn disconnected_oven_starts_bake_when_slot_is_loaded() {
    let mut oven = Bench::new(Oven);
    let mut bake = task("b", Action::Bake);
    bake.after = Some(After::loaded(0));
    bake.start_within_ms = Some(60_000);
    let bake = oven.start(bake);
    oven.lease(&[bake]);
    oven.session.disconnected();
    oven.pass(8_000);
    oven.hold_pizza(None);
    assert_eq!(oven.started, ["b"]);
    assert_eq!(oven.session.state().holds, [Hold { lane: 0, pizza: Some(id("p1")) }]);
}

#[test]
fn pizza_not_unloaded_within_window_is_overdue() {
    let mut oven = baking();
    oven.finish("b");
    oven.pass(40);
    assert!(oven.overdue.is_empty());
    oven.pass(10);
    assert_eq!(oven.overdue, [0]);
    assert_eq!(oven.session.state().errors[0].code, "OVERDUE");
    oven.set_holds(vec![]);
    assert!(oven.session.state().errors.is_empty());
}

#[test]
fn pizza_unloaded_in_time_is_not_overdue() {
    let mut oven = baking();
    oven.finish("b");
    oven.set_holds(vec![]);
    oven.pass(1_000);
    assert!(oven.overdue.is_empty());
}

#[test]
fn slot_occupied_at_power_up_is_overdue_immediately() {
    let oven = Bench::holding(Oven, vec![Hold { lane: 0, pizza: None }]);
    assert_eq!(oven.overdue, [0]);
    assert_eq!(oven.session.state().holds, [Hold { lane: 0, pizza: None }]);
    let robot = Bench::holding(BeforeOven, vec![Hold { lane: 0, pizza: None }]);
    assert!(robot.overdue.is_empty());
}

// Rule 10

#[test]
fn cancellation_respects_cancel_class() {
    let attempt = Attempt { id: id("t"), att: 1 };
    let mut prep = Bench::running(BeforeOven, task("t", Action::Prep));
    prep.cmd(Op::TaskCancel(attempt.clone()));
    assert_eq!((&prep.stopped[..], prep.task_state("t")), (&["t".to_owned()][..], Some(TaskState::Running)));
    prep.end("t", End::Cancelled);
    assert_eq!(prep.task_state("t"), Some(TaskState::Cancelled));

    let mut unload = Bench::running(AfterOven, task("t", Action::Unload));
    let cancel = unload.cmd(Op::TaskCancel(attempt.clone()));
    assert_eq!((unload.result(cancel), unload.stopped.len()), (Some(Res::RejectedUnsupported), 0));

    let mut waiting = Bench::new(AfterOven);
    waiting.start(task("t", Action::Unload));
    waiting.cmd(Op::TaskCancel(attempt));
    assert_eq!(waiting.task_state("t"), Some(TaskState::Cancelled));
}

// Rule 11

#[test]
fn emergency_stop_is_reported_and_blocks_task_starts() {
    let mut bench = Bench::new(BeforeOven);
    let id = bench.start(task("t", Action::Prep));
    bench.status.estop = true;
    bench.see();
    bench.lease(&[id]);
    assert!(bench.started.is_empty());
    assert!(bench.session.state().estop);
}

/// Generates arbitrary message parameters, such as a malicious or faulty controller might send.
fn anything() -> impl Strategy<Value = (u8, u64, u64, u8, u64)> {
    (0..9u8, 0..4u64, 98..103u64, 0..4u8, 0..2_000u64)
}

proptest! {
    /// Checks that invariant 5 and protocol rule 3 hold for any sequence of messages.
    #[test]
    fn task_starts_at_most_once_and_requires_lease(words in proptest::collection::vec(anything(), 0..80)) {
        let mut bench = Bench::new(Camera);
        let mut starts = std::collections::BTreeSet::new();
        // The latest lease in the current epoch: the sequence number of the heartbeat that it answers, and the time at which the lease
        // expires.
        let (mut named, mut beats): (Option<(u64, Millis)>, Vec<Millis>) = (None, vec![0; 400]);
        for (word, n, epoch, att, ms) in words {
            let fence = bench.session.fence();
            let message: Message = match word {
                0..=3 => {
                    let mut task = task(&format!("t{n}"), Action::Inspect);
                    task.attempt.att = u32::from(att);
                    let id = InstructionId { index: n, n: u32::from(att) };
                    let op = if word == 3 { Op::TaskCancel(task.attempt) } else { Op::TaskStart(task) };
                    Cmd { id, boot: BOOT, epoch: Epoch(epoch), idx: n, ttl_ms: 2_000, op }.into()
                }
                4..=6 => {
                    let open = (0..4).map(|att| InstructionId { index: n, n: att }).collect();
                    let seq = bench.last_beat.saturating_sub(u64::from(att));
                    Lease { boot: BOOT, seq, epoch: Epoch(epoch), l_ms: 1_000, held: false, open, headline: None }.into()
                }
                7 => Leader { epoch: Epoch(epoch), node: 1, st: LeaderState::Up, brokers: vec![] }.into(),
                _ => {
                    bench.now += ms;
                    let running: Vec<_> = bench.session.state().tasks.into_iter().filter(|line| line.st == TaskState::Running).collect();
                    for line in running {
                        let end = DeviceEvent::Ended { attempt: line.attempt, end: End::Finished { code: String::new(), temp_dc: None } };
                        let out = bench.session.observe(bench.now, Status::default(), vec![end]);
                        bench.take(out);
                    }
                    continue;
                }
            };
            if let Message::Lease(lease) = &message && lease.epoch >= fence && let Some(sent) = beats.get(usize::try_from(lease.seq).unwrap()) {
                named = Some((lease.seq, sent + lease.l_ms));
            }
            let out = bench.session.receive(bench.now, message);
            for output in &out {
                match output {
                    Output::Publish(Message::Heartbeat(beat)) => beats[usize::try_from(beat.seq).unwrap()] = bench.now,
                    Output::Start(task) => {
                        prop_assert!(starts.insert(task.attempt.clone()), "{:?} started twice", task.attempt);
                        prop_assert!(named.is_some_and(|(_, until)| bench.now < until), "{:?} started without a lease", task.attempt);
                    }
                    _ => {}
                }
            }
            prop_assert!(bench.session.fence() >= fence);
            bench.take(out);
        }
    }
}

/// Runs a device for `ms`, beginning on the first broker. `delay_ms` takes a broker's index and the time. Leases last 3 s. Returns the time
/// of each switch, and the number of leases that have arrived.
fn run_on_brokers(
    bench: &mut Bench,
    count: usize,
    ms: Millis,
    delay_ms: fn(usize, Millis) -> Millis,
) -> (Vec<Millis>, usize) {
    let brokers = (0..count).map(|n| format!("mqtt://broker{n}")).collect();
    bench.session.pulse.set_interval(1_000);
    bench.hear(Leader { epoch: bench.epoch, node: 1, st: LeaderState::Up, brokers });
    let mut switches = Vec::new();
    let mut on_the_way = std::collections::VecDeque::new();
    let mut sent = 0;
    let mut arrived = 0;
    while bench.now < ms {
        if std::mem::replace(&mut sent, bench.last_beat) != bench.last_beat {
            on_the_way.push_back((bench.now + delay_ms(switches.len() % count, bench.now), sent));
        }
        while let Some((_, seq)) = on_the_way.pop_front_if(|(at, _)| *at <= bench.now) {
            bench.lease_for(seq, &[], false);
            arrived += 1;
        }
        bench.pass(10);
        if bench.next_brokers > switches.len() {
            switches.push(bench.now);
            on_the_way.clear();
            let out = bench.session.connected(bench.now);
            bench.take(out);
        }
    }
    (switches, arrived)
}

/// A delay that grows to 4 s within 8 s. Leases expire on their way from 6 s on.
fn grow_delay(now: Millis) -> Millis {
    (now / 2).min(4_000)
}

#[test]
fn device_leaves_brokers_whose_leases_expire_on_their_way() {
    let mut bench = Bench::new(DeviceKind::Oven);
    let (switches, _) =
        run_on_brokers(&mut bench, 3, 120_000, |broker, now| if broker < 2 { grow_delay(now) } else { 0 });
    assert!(matches!(switches[..], [..13_000, ..18_000]), "{switches:?}");
    assert!(bench.session.answered_at() > Some(118_000));
}

#[test]
fn expired_lease_is_not_confirmed_and_only_broker_is_kept() {
    let mut bench = Bench::new(DeviceKind::Oven);
    let (switches, _) = run_on_brokers(&mut bench, 1, 120_000, |_, now| grow_delay(now));
    assert_eq!(switches, [0; 0]);
    assert!(matches!(bench.session.find_leased_up_ms(), Some(..9_000)));
}

#[test]
fn device_mostly_stays_if_all_brokers_are_slow() {
    let (switches, arrived) = run_on_brokers(&mut Bench::new(DeviceKind::Oven), 3, 900_000, |_, now| grow_delay(now));
    assert!(switches.len() <= 10 && arrived >= 850, "{arrived} leases, and switches at {switches:?}");
}

#[test]
fn device_finds_broker_that_has_recovered() {
    let mut bench = Bench::new(DeviceKind::Oven);
    run_on_brokers(&mut bench, 3, 70_000, |broker, now| if broker == 1 && now > 30_000 { 0 } else { grow_delay(now) });
    assert!(bench.session.answered_at() > Some(68_000));
}

#[test]
fn slow_broker_is_kept_while_its_leases_are_usable() {
    let (switches, _) =
        run_on_brokers(&mut Bench::new(DeviceKind::Oven), 3, 60_000, |_, now| grow_delay(now).min(2_900));
    assert_eq!(switches, [0; 0]);
}
