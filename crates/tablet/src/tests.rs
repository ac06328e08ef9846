//! Tests the `human` device against a real session, with a simulated clock and no broker.

use std::sync::Arc;

use super::desk::{AWAY_MS, PersonAnswer, Presence, Refused, Shared};
use super::person::Person;
use super::station::Station;
use brigade_device::Device;
use brigade_device::session::{Output, Session};
use brigade_protocol::{
    Action, Attempt, Cmd, Epoch, Hold, Id, InstructionId, Lease, Message, Millis, Mode, Op, Params, TaskStart,
    TaskState, Verdict,
};

const BOOT: u64 = 7;

/// Test fixture with a person's session and a fake controller. The controller grants a lease for every instruction that it sends.
struct Bench {
    person: Person,
    session: Session,
    now: Millis,
    sent: Vec<InstructionId>,
    next: u64,
    beat: u64,
}

fn id(text: &str) -> Id {
    text.parse().unwrap()
}

fn attempt(name: &str) -> Attempt {
    Attempt { id: id(name), att: 1 }
}

impl Bench {
    fn at(station: Station) -> Self {
        let mut person = Person { station, zone: None, reach: None, desk: Arc::new(Shared::default()), hands: None };
        let mut session = Session::new(0, BOOT, person.facts(), person.status(0));
        session.set_pausing(person.pauses_on_hold());
        session.next_will();
        let outputs = session.connected(0);
        let mut bench = Self { person, session, now: 0, sent: Vec::new(), next: 10, beat: 0 };
        bench.apply(outputs);
        bench
    }

    /// Creates a test bench in which the person has opened the page and is accepting work.
    fn at_work(station: Station) -> Self {
        let mut bench = Self::at(station);
        bench.person.desk.change(|desk| desk.set_accepts_work(0, true));
        bench.advance(100);
        bench
    }

    fn apply(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Start(task) => self.person.start(self.now, &task),
                Output::Stop(attempt) => self.person.stop(self.now, &attempt),
                Output::Hold(held) => self.person.hold(self.now, held),
                Output::Notice(notice) => self.person.on_notice(self.now, &notice),
                Output::Publish(Message::Heartbeat(beat)) => self.beat = beat.seq,
                _ => {}
            }
        }
    }

    fn receive(&mut self, message: impl Into<Message>) {
        let outputs = self.session.receive(self.now, message.into());
        self.apply(outputs);
    }

    /// Advances time as the runtime does, and responds to every heartbeat.
    fn advance(&mut self, ms: Millis) {
        for _ in 0..ms / 20 {
            self.now += 20;
            let events = self.person.poll(self.now);
            let status = self.person.status(self.now);
            let outputs = self.session.observe(self.now, status, events);
            self.apply(outputs);
            let outputs = self.session.tick(self.now);
            self.apply(outputs);
            let lease = Lease {
                boot: BOOT,
                seq: self.beat,
                epoch: Epoch(1),
                l_ms: 3_000,
                held: false,
                open: self.sent.clone(),
                headline: None,
            };
            self.receive(lease);
            self.person.on_step(self.now, &self.session);
        }
    }

    /// Advances time while the page is polling.
    fn advance_with_page(&mut self, ms: Millis) {
        for _ in 0..ms / 100 {
            self.person.desk.change(|desk| desk.record_poll(self.now));
            self.advance(100);
        }
    }

    fn cmd(&mut self, op: Op) {
        self.next += 1;
        let index = self.next;
        let id = InstructionId { index, n: 0 };
        self.sent.push(id);
        self.receive(Cmd { id, boot: BOOT, epoch: Epoch(1), idx: index, ttl_ms: 5_000, op });
        self.advance_with_page(100);
    }

    fn instruct(&mut self, name: &str, act: Action) {
        let params = Params {
            oven: Some("oven1".parse().unwrap()),
            slot: Some(0),
            station: Some("a1".parse().unwrap()),
            stage: Some(id("prep")),
            ..Params::default()
        };
        self.cmd(Op::TaskStart(TaskStart {
            attempt: attempt(name),
            pizza: id("p1"),
            act: act.into(),
            lane: 0,
            params,
            start_within_ms: Some(5_000),
            max_ms: Some(20_000),
            after: None,
        }));
    }

    fn answer(&mut self, name: &str, word: PersonAnswer) -> Result<(), Refused> {
        let heard = self.person.desk.change(|desk| desk.apply_answer(&attempt(name), word));
        self.advance_with_page(100);
        heard
    }

    fn state_of(&self, name: &str) -> Option<TaskState> {
        self.session.state().tasks.iter().find(|line| line.attempt.id == id(name)).map(|line| line.st)
    }

    fn holds(&self) -> Vec<Hold> {
        self.session.state().holds
    }

    fn mode(&self) -> Mode {
        self.session.state().mode
    }
}

#[test]
fn person_starts_and_completes_task() {
    let mut bench = Bench::at_work(Station::AfterOven);
    bench.instruct("t1", Action::Unload);
    bench.advance_with_page(2_000);
    assert_eq!(bench.state_of("t1"), Some(TaskState::Waiting), "a lease alone does not start a person's task");
    assert_eq!(bench.answer("t1", PersonAnswer::Done(None)), Err(Refused::NotNow));
    assert_eq!(bench.answer("t0", PersonAnswer::Start), Err(Refused::NotNow), "an answer for another task is refused");
    assert_eq!(bench.answer("t1", PersonAnswer::Start), Ok(()));
    assert_eq!((bench.state_of("t1"), bench.holds()), (Some(TaskState::Running), vec![]));
    bench.advance_with_page(3_000);
    assert_eq!(bench.answer("t1", PersonAnswer::Done(None)), Ok(()));
    assert_eq!(bench.state_of("t1"), Some(TaskState::Finished));
    assert_eq!(bench.holds(), [Hold { lane: 0, pizza: Some(id("p1")) }]);
    assert_eq!(bench.answer("t1", PersonAnswer::Done(None)), Err(Refused::NotNow));
    bench.instruct("t2", Action::Finish);
    assert_eq!(
        (bench.answer("t2", PersonAnswer::Start), bench.answer("t2", PersonAnswer::Done(None))),
        (Ok(()), Ok(()))
    );
    assert_eq!((bench.state_of("t2"), bench.holds()), (Some(TaskState::Finished), vec![]));
}

#[test]
fn start_request_for_cancelled_task_does_not_carry_over_to_next_task() {
    let mut bench = Bench::at_work(Station::AfterOven);
    bench.instruct("t1", Action::Unload);
    bench.sent.clear();
    bench.advance_with_page(100);
    assert_eq!(
        bench.answer("t1", PersonAnswer::Start),
        Ok(()),
        "the start is recorded although no lease lists the task"
    );
    assert_eq!(bench.state_of("t1"), Some(TaskState::Waiting));
    bench.cmd(Op::TaskCancel(attempt("t1")));
    assert_eq!(bench.state_of("t1"), Some(TaskState::Cancelled));
    bench.instruct("t2", Action::Unload);
    bench.advance_with_page(1_000);
    assert_eq!(bench.state_of("t2"), Some(TaskState::Waiting));
}

#[test]
fn closing_page_marks_person_away_and_expires_tasks() {
    assert_eq!(Bench::at(Station::AfterOven).mode(), Mode::Manual, "the person is away until they accept work");
    let mut bench = Bench::at_work(Station::AfterOven);
    assert_eq!(bench.mode(), Mode::Automatic);
    bench.instruct("t1", Action::Unload);
    bench.advance(AWAY_MS + 100);
    assert_eq!((bench.mode(), bench.state_of("t1")), (Mode::Manual, Some(TaskState::Expired)));
    bench.advance_with_page(100);
    assert_eq!(bench.mode(), Mode::Automatic, "the person is back when the page polls again");
    bench.person.desk.change(|desk| desk.set_accepts_work(bench.now, false));
    bench.advance_with_page(100);
    assert_eq!(bench.mode(), Mode::Manual);
}

#[test]
fn running_task_continues_after_page_is_closed() {
    let mut bench = Bench::at_work(Station::BeforeOven);
    bench.instruct("t1", Action::Prep);
    assert_eq!(bench.answer("t1", PersonAnswer::Start), Ok(()));
    assert_eq!(bench.holds(), [Hold { lane: 0, pizza: Some(id("p1")) }], "the person holds the dough from the start");
    bench.advance(AWAY_MS + 100);
    assert_eq!((bench.mode(), bench.state_of("t1")), (Mode::Manual, Some(TaskState::Running)));
    assert_eq!(bench.session.state().errors[0].code, "PERSON_AWAY");
    bench.advance_with_page(100);
    assert_eq!(bench.answer("t1", PersonAnswer::Done(None)), Ok(()));
    assert_eq!(bench.state_of("t1"), Some(TaskState::Finished));
    assert!(bench.session.state().errors.is_empty());
}

#[test]
fn person_is_marked_unresponsive_after_three_unanswered_tasks() {
    let mut bench = Bench::at_work(Station::AfterOven);
    for name in ["t1", "t2", "t3"] {
        assert_eq!(bench.mode(), Mode::Automatic);
        bench.instruct(name, Action::Unload);
        bench.advance_with_page(6_000);
        assert_eq!(bench.state_of(name), Some(TaskState::Expired));
    }
    assert_eq!(bench.mode(), Mode::Manual);
    assert_eq!(bench.person.desk.snapshot().1.presence, Presence::Unresponsive);
    bench.person.desk.change(|desk| desk.set_accepts_work(bench.now, true));
    bench.advance_with_page(100);
    assert_eq!(bench.mode(), Mode::Automatic);
}

#[test]
fn failure_reason_determines_whether_person_still_holds_pizza() {
    for (code, holds) in [("DROPPED", 0), ("SPOILT", 1)] {
        let mut bench = Bench::at_work(Station::BeforeOven);
        bench.instruct("t1", Action::Prep);
        bench.answer("t1", PersonAnswer::Start).unwrap();
        let failed = |code: &str| PersonAnswer::Failed(code.to_owned(), String::new());
        assert_eq!(bench.answer("t1", failed("TIRED")), Err(Refused::NoReason));
        assert_eq!(bench.answer("t1", failed(code)), Ok(()));
        assert_eq!((bench.state_of("t1"), bench.holds().len()), (Some(TaskState::Failed), holds), "{code}");
        assert_eq!(bench.session.state().tasks[0].code, code);
        assert!(!bench.session.state().tasks[0].detail.is_empty());
    }
}

#[test]
fn inspection_requires_verdict() {
    let mut bench = Bench::at_work(Station::Inspection);
    bench.instruct("t1", Action::Inspect);
    bench.answer("t1", PersonAnswer::Start).unwrap();
    assert_eq!(bench.answer("t1", PersonAnswer::Done(None)), Err(Refused::NoVerdict));
    assert_eq!(bench.answer("t1", PersonAnswer::Done(Some(Verdict::Unsure))), Ok(()));
    assert_eq!(bench.session.state().tasks[0].code, "UNSURE");
}

#[test]
fn cancelled_task_ends_when_person_confirms_stop() {
    let mut bench = Bench::at_work(Station::BeforeOven);
    bench.instruct("t1", Action::Prep);
    bench.answer("t1", PersonAnswer::Start).unwrap();
    assert_eq!(bench.answer("t1", PersonAnswer::Stopped), Err(Refused::NotNow));
    bench.cmd(Op::TaskCancel(attempt("t1")));
    assert!(bench.person.desk.snapshot().1.activity.is_stopping());
    assert_eq!(
        bench.state_of("t1"),
        Some(TaskState::Running),
        "the task keeps running until the person confirms the stop"
    );
    assert_eq!(bench.answer("t1", PersonAnswer::Stopped), Ok(()));
    assert_eq!(bench.state_of("t1"), Some(TaskState::Cancelled));
    assert_eq!(bench.holds().len(), 1, "the person still holds the pizza");
}

#[test]
fn watchdog_ends_unfinished_task() {
    let mut bench = Bench::at_work(Station::AfterOven);
    bench.instruct("t1", Action::Unload);
    bench.answer("t1", PersonAnswer::Start).unwrap();
    bench.advance_with_page(21_000);
    assert_eq!(bench.state_of("t1"), Some(TaskState::Failed));
    let desk = bench.person.desk.snapshot().1;
    assert_eq!((desk.activity.task(), desk.last.unwrap().to_english().as_str()), (None, "Too late: unload"));
    assert_eq!(bench.answer("t1", PersonAnswer::Done(None)), Err(Refused::NotNow));
}

#[test]
fn person_can_report_empty_hands_only_between_tasks() {
    let mut bench = Bench::at_work(Station::BeforeOven);
    bench.instruct("t1", Action::Prep);
    bench.answer("t1", PersonAnswer::Start).unwrap();
    assert_eq!(bench.person.desk.change(|desk| desk.empty_hands()), Err(Refused::NotNow));
    bench.answer("t1", PersonAnswer::Done(None)).unwrap();
    assert_eq!(bench.person.desk.change(|desk| desk.empty_hands()), Ok(()));
    bench.advance_with_page(100);
    assert!(bench.holds().is_empty());
}

#[test]
fn page_polls_and_start_requests_do_not_change_published_state() {
    let mut bench = Bench::at_work(Station::AfterOven);
    bench.instruct("t1", Action::Unload);
    let (rev, change) = (bench.session.state().rev, bench.person.desk.snapshot().0);
    bench.advance_with_page(1_000);
    assert_eq!((bench.session.state().rev, bench.person.desk.snapshot().0), (rev, change));
    bench.sent.clear();
    bench.advance_with_page(100);
    bench.answer("t1", PersonAnswer::Start).unwrap();
    assert_eq!(bench.session.state().rev, rev, "the published state does not include the start");
}
