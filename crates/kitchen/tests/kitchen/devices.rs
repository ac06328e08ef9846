//! Tests device adoption, quarantine and retirement, including repeated failures and duplicate IDs. The number above a test is its row in
//! the failure catalogue (docs/develop/reliability.md).

use brigade_kitchen::{
    Command, DeviceKind, Directive, Event, Facts, Life, OrderStatus, PizzaState, Question, Refusal, Reply,
};

use crate::line::Line;

fn escalations(line: &Line) -> usize {
    line.events.iter().filter(|e| matches!(e, Event::Escalated { .. })).count()
}

// 20
#[test]
fn repeated_failures_lengthen_quarantine_and_escalate_once() {
    let mut line = Line::new(2, 1, 1, 0);
    line.configure(|s| s.remakes_max = 1_000);
    line.device("b1").faults.fail = 3;
    for n in 0..8 {
        line.order(&format!("o{n}"), &["plain"]);
    }
    line.until("b1 is in quarantine", |l| l.known("b1").quarantine.is_some());
    assert_eq!(escalations(&line), 1);
    assert!(line.kitchen().feed().any(|o| format!("{:?}", o.news).contains("Escalation")));
    let first = line.known("b1").quarantine.and_then(|q| q.until).expect("the quarantine is temporary") - line.now;
    line.until("b1 has passed its self-test", |l| {
        l.known("b1").recovery == brigade_kitchen::devices::device::Recovery::Trial
    });
    line.device("b1").faults.fail = 1;
    line.until("b1 is in quarantine again", |l| l.known("b1").quarantine.is_some());
    let second = line.known("b1").quarantine.and_then(|q| q.until).expect("the quarantine is temporary") - line.now;
    assert!(second > first, "{second} > {first}");
    assert_eq!(escalations(&line), 1);
    line.assert_sound();
}

// 20
#[test]
fn robot_released_from_quarantine_works_again() {
    let mut line = Line::new(1, 1, 1, 0);
    line.configure(|s| s.quarantine_ms = 3_600_000);
    line.judge(&"b1".parse().expect("a valid ID"), Life::Stuck);
    line.order("o1", &["plain"]);
    line.pass(60_000);
    assert_eq!(line.state(), Some(PizzaState::Queued));
    assert_eq!(line.direct("b1", Directive::Release), Reply::Done);
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    assert!(matches!(line.direct("b1", Directive::Release), Reply::Refused(Refusal::DeviceState { .. })));
    line.assert_sound();
}

// 34
#[test]
fn duplicate_device_id_is_quarantined_until_resolved() {
    let mut line = Line::new(2, 1, 1, 0);
    line.reboot("b1", 100);
    line.pass(1_000);
    line.report_from_earlier_boot("b1");
    assert!(line.known("b1").quarantine.is_none(), "a single report may be a late message");
    line.report_from_earlier_boot("b1");
    assert_eq!(line.known("b1").quarantine.expect("it is in quarantine").until, None);
    assert!(line.questions().iter().any(|i| matches!(i.question, Question::TwinDevices { .. })));
    line.pass(100_000);
    assert!(line.known("b1").quarantine.is_some(), "a usual quarantine would have ended");
    line.answer_all();
    assert!(line.known("b1").quarantine.is_none());
    line.assert_sound();
}

// 34
#[test]
fn device_with_duplicate_id_recovers_after_restart() {
    let mut line = Line::new(1, 1, 1, 0);
    line.reboot("b1", 100);
    line.pass(1_000);
    line.report_from_earlier_boot("b1");
    line.report_from_earlier_boot("b1");
    let asked = line.questions().iter().map(|i| i.question.text()).collect::<String>();
    assert!(asked.contains("restart the other one"), "{asked}");
    // Two devices share this ID. Simulate the case in which only the device with the older boot ID is left running. Its reports look like
    // late messages from an earlier boot, so it stays quarantined until it is restarted.
    let former = line.device("b1").boot - 1;
    line.device("b1").power_off();
    line.device("b1").power_on(former);
    line.answer_all();
    line.pass(10_000);
    assert!(line.known("b1").quarantine.is_some(), "its reports are treated as late messages from an earlier boot");
    line.device("b1").power_off();
    line.device("b1").power_on(former + 2);
    line.answer_all();
    line.order("o1", &["plain"]);
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

// 33
#[test]
fn invalid_facts_are_refused() {
    let mut line = Line::new(1, 1, 1, 0);
    let facts = line.device("b1").facts.clone();
    let mut tell = |id: &str, facts: Facts| {
        line.tenure(Command::RecordFacts { device: id.parse().expect("a valid ID"), boot: 1, facts })
    };
    let claims = Facts { kind: DeviceKind::Oven, ..facts.clone() };
    assert!(matches!(tell("x", claims), Reply::Refused(Refusal::Invalid { .. })));
    assert!(matches!(tell("x", Facts { lanes: vec![], ..facts.clone() }), Reply::Refused(Refusal::Invalid { .. })));
    let other = Facts { kind: DeviceKind::Oven, actions: vec![], ..facts.clone() };
    assert!(matches!(tell("b1", other), Reply::Refused(Refusal::KindChanged { .. })));
    assert_eq!(tell("b1", facts), Reply::Unchanged);
    line.assert_sound();
}

// 40
#[test]
fn new_robot_receives_work_without_being_configured() {
    let mut line = Line::new(1, 2, 1, 0);
    line.order("o1", &["plain"; 4]);
    line.pass(1_000);
    line.install("b7", DeviceKind::BeforeOven, 1);
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    assert!(line.world.started.values().any(|d| d.as_str() == "b7"));
    line.assert_sound();
}

#[test]
fn pending_device_receives_no_work_until_adopted() {
    let mut line = Line::bare();
    line.configure(|s| s.adopt_at_once = false);
    for (id, kind) in [("b1", DeviceKind::BeforeOven), ("oven1", DeviceKind::Oven), ("a1", DeviceKind::AfterOven)] {
        line.install(id, kind, 1);
    }
    line.order("o1", &["plain"]);
    line.pass(30_000);
    assert_eq!(line.known("b1").state_word(), "PENDING");
    assert_eq!(line.state(), Some(PizzaState::Queued));
    for id in ["b1", "oven1", "a1"] {
        line.direct(id, Directive::Adopt);
    }
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn order_completes_after_lost_oven_is_retired() {
    let mut line = Line::new(1, 2, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Baking);
    assert!(matches!(line.direct("oven1", Directive::Retire), Reply::Refused(_)), "it is working");
    line.device("oven1").faults.cut = true;
    line.until("it is lost", |l| l.known("oven1").life == Life::Lost);
    assert_eq!(line.direct("oven1", Directive::Retire), Reply::Done);
    line.until("the other oven bakes it", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn incident_is_raised_if_device_reports_higher_epoch() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("b1").fence = brigade_kitchen::Epoch::new(9, 1);
    line.pass(2_000);
    assert!(line.questions().iter().any(|i| i.question.text().contains("can't instruct b1")));
    line.assert_sound();
}

#[test]
fn retired_device_rejoins_only_after_adoption() {
    for firmware in [None, Some("new")] {
        let mut line = Line::new(1, 1, 1, 0);
        line.direct("b1", Directive::Hold);
        line.direct("b1", Directive::Retire);
        let (device, facts) = (line.known("b1").id.clone(), line.known("b1").facts.clone());
        let facts = Facts { firmware: firmware.unwrap_or(&facts.firmware).to_owned(), ..facts };
        line.tenure(Command::RecordFacts { device, boot: 1, facts });
        line.order("o1", &["plain"]);
        line.pass(5_000);
        assert_eq!((line.known("b1").state_word(), line.state()), ("RETIRED", Some(PizzaState::Queued)));
        assert_eq!(line.direct("b1", Directive::Adopt), Reply::Done);
        line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
        line.assert_sound();
    }
}

#[test]
fn robot_on_hold_is_not_considered_stuck() {
    let mut line = Line::new(1, 1, 1, 0);
    line.direct("b1", Directive::Hold);
    line.order("o1", &["plain"]);
    line.pass(60_000);
    assert!(line.world.started.is_empty());
    line.direct("b1", Directive::Resume);
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    assert_eq!(line.known("b1").failures_total, 0);
    line.assert_sound();
}

#[test]
fn task_timeout_during_hold_is_not_counted_as_robot_failure() {
    let hold_device = |line: &mut Line, held| line.direct("b1", if held { Directive::Hold } else { Directive::Resume });
    let hold_kitchen =
        |line: &mut Line, held| line.request(Command::HoldZone { zone: String::new(), held, actor: "op".to_owned() });
    for hold in [hold_device, hold_kitchen] {
        let mut line = Line::new(1, 1, 1, 0);
        // Model robots keep working during a hold. To trigger the watchdog anyway, make this robot very slow.
        line.device("b1").faults.slow_percent = 10_000;
        line.order("o1", &["plain"]);
        line.until("the robot has started", |l| l.kitchen().attempts().any(|a| a.started_at.is_some()));
        hold(&mut line, true);
        line.until("the pizza is remade", |l| l.pizza().id.generation == 1);
        assert!(line.kitchen().orders().all(|order| order.discarded[0].was_held_too_long()));
        assert_eq!(line.known("b1").failures_total, 0);
        line.assert_sound();
    }
}
