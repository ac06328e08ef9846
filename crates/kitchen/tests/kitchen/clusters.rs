//! Tests how the kitchen handles rival clusters and the devices that obey them.

use brigade_kitchen::{ClusterId, Command, Decision, Directive, Epoch, OrderStatus, PizzaState, Report, Rival, Rules};
use brigade_kitchen::{DeviceKind, Question, TaskState};

use crate::line::Line;

const RIVAL: Rival = Rival { id: Some(ClusterId(2)), node: 1, claim: Some(1) };

/// Records a report in which a device says that it obeys the rival cluster and has finished all of its tasks.
fn defect(line: &mut Line, id: &str, estop: bool) {
    let mut report = line.device(id).sent.last().expect("it has reported").clone();
    report.tasks.iter_mut().for_each(|task| task.state = TaskState::Finished);
    let report = Report { rev: report.rev + 1, estop, ..report };
    line.tenure(Command::RecordForeignReport { device: id.parse().unwrap(), report, cluster: ClusterId(2) });
}

#[test]
fn kitchen_yields_only_after_most_devices_obey_rival() {
    let mut line = Line::new(1, 1, 1, 0);
    for (device, yields) in [("b1", false), ("a1", true)] {
        defect(&mut line, device, false);
        line.tenure(Command::NoteRival(RIVAL));
        assert_eq!(line.kitchen().cluster().has_yielded, yields);
    }
    assert_eq!((line.questions().len(), line.kitchen().status().bake.up), (1, 0));
    line.assert_sound();
}

#[test]
fn kitchen_with_devices_switched_off_does_not_yield() {
    let mut line = Line::new(1, 1, 1, 0);
    line.devices.values_mut().for_each(|device| device.power_off());
    line.pass(10_000);
    line.tenure(Command::NoteRival(Rival { claim: Some(9), ..RIVAL }));
    assert!(line.kitchen().is_established());
}

#[test]
fn device_obeying_rival_can_report_emergency_stop_but_not_task_results() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.pass(1_000);
    assert_eq!(line.state(), Some(PizzaState::Prepping));
    defect(&mut line, "b1", true);
    assert_eq!((line.known("b1").successes_total, line.known("b1").failures_total), (0, 0));
    assert!(line.questions().iter().any(|i| matches!(i.question, Question::EmergencyStop { .. })));
    line.assert_sound();
}

#[test]
fn incident_closes_once_every_device_obeying_rival_is_rebooted_or_retired() {
    let mut line = Line::new(2, 1, 1, 0);
    ["b1", "b2"].into_iter().for_each(|id| defect(&mut line, id, false));
    assert_eq!(line.kitchen().status().text(), "OUT_OF_ORDER(prep)");
    line.reboot("b1", 100);
    line.order("o1", &["plain"]);
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    assert_eq!(line.questions().len(), 1);
    line.direct("b2", Directive::Retire);
    assert_eq!((line.questions().len(), line.count_questions()), (0, 1));
    line.assert_sound();
}

#[test]
fn takeover_limits_incarnation_increase_when_device_reports_bogus_epoch() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("b1").fence = Epoch(u64::MAX);
    line.pass(1_000);
    line.decide(line.questions()[0].id, Decision::TakeOver);
    line.take_charge(true);
    assert_eq!(line.kitchen().epoch().incarnation(), 65);
}

#[test]
fn upgrade_merges_incidents_raised_under_older_rules() {
    let mut line = Line::bare();
    for id in ["oven1", "oven2"] {
        line.install(id, DeviceKind::Oven, 1);
        line.device(id).fence = Epoch::new(9, 1);
    }
    line.pass(1_000);
    let old = Question::ObeysAnotherController { device: "oven1".parse().unwrap(), seen: Epoch::new(9, 1) };
    let reword = |incident: &mut brigade_kitchen::Incident| incident.question = old.clone();
    let believe = |device: &mut brigade_kitchen::Device| {
        (device.uncontrolled, device.fence, device.life) = (None, Epoch::new(9, 1), brigade_kitchen::Life::Live);
    };
    line.age_rows(Rules(4), |state| {
        crate::line::edit_table(state, b'i', reword);
        crate::line::edit_table(state, b'd', believe);
    });
    line.tenure(Command::IdentifyCluster { id: ClusterId(1) });
    assert_eq!((line.questions().len(), line.kitchen().status().bake.up), (1, 0));
    assert!(line.kitchen().incidents().all(|incident| incident.question != old || incident.answer.is_some()));
    line.assert_sound();
}
