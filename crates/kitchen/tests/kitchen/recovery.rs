//! Tests that the kitchen returns to cooking without a person, and asks for one only when robots can't go on.

use brigade_kitchen::state::invariants;
use brigade_kitchen::{Command, Decision, Directive, Job, Kitchen, Mode, OrderStatus, PizzaState, Question, TaskState};

use crate::line::Line;
use crate::stopped_robots::{await_job, end_running_task, report_clear};
use crate::world::place;

fn await_ready(line: &mut Line, order: &str) {
    line.until("the order is ready", |line| line.end_of(order) == Some(OrderStatus::Ready));
    line.assert_sound();
}

fn count_started(line: &Line, job: Job) -> usize {
    line.world.started.keys().filter(|attempt| attempt.task.job == job && !attempt.task.is_home()).count()
}

fn list_questions(line: &Line) -> Vec<Question> {
    line.questions().into_iter().map(|incident| incident.question).collect()
}

fn is_in_the_way(kitchen: &Kitchen, robot: &str) -> bool {
    kitchen.find_taken_place(&robot.parse().unwrap()).is_some()
}

pub fn report_unclear(line: &mut Line, robot: &str) {
    let report = line.device(robot).last.clone().unwrap();
    line.tenure(Command::RecordUnclearReport { device: robot.parse().unwrap(), report });
}

#[test]
fn robots_discard_pizza_of_any_device_that_restarts() {
    for (device, state) in [("b1", PizzaState::Prepping), ("oven1", PizzaState::Baking), ("a1", PizzaState::Finishing)]
    {
        let mut line = Line::new(1, 1, 1, 0);
        line.order("o1", &["plain"]);
        line.until_state(state);
        line.pass(1_000);
        let first = line.pizza().id;
        line.reboot(device, 3_000);
        await_ready(&mut line, "o1");
        assert_eq!(count_started(&line, Job::Discard), 1, "{device}");
        assert!(!line.world.packed.contains(&first), "{device}");
        // A robot that restarts while it packs may have finished the box.
        assert_eq!(line.count_questions(), usize::from(device == "a1"), "{device}");
    }
}

#[test]
fn object_that_record_does_not_explain_goes_to_person() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("oven1").power_off();
    line.world.put(place(&"oven1".parse().unwrap(), 0), "9.0.0".parse().unwrap());
    line.power_on("oven1");
    line.pass(10_000);
    assert!(matches!(list_questions(&line)[..], [Question::ClearLane { .. }]));
    assert_eq!(count_started(&line, Job::Discard), 0);
}

#[test]
fn discard_that_succeeds_twice_without_effect_goes_to_person() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until_state(PizzaState::Baking);
    let (slot, pizza) = (line.pizza().oven.clone().unwrap(), line.pizza().id);
    line.device("oven1").faults.lags = true;
    line.cancel("o1");
    for _ in 0..600 {
        line.pass(100);
        line.world.lanes.insert(slot.clone(), pizza);
    }
    assert_eq!(count_started(&line, Job::Discard), 2);
    assert_eq!(list_questions(&line), [Question::RemoveFromOven { pizza, place: slot }]);
    line.device("oven1").faults.lags = false;
    line.answer_all();
    line.order("o2", &["plain"]);
    await_ready(&mut line, "o2");
}

#[test]
fn robot_that_keeps_failing_to_discard_goes_to_person() {
    let mut line = Line::new(1, 1, 1, 0);
    line.device("b1").faults.fail = 1_000;
    line.order("o1", &["plain"]);
    line.until("a person is asked", |line| matches!(list_questions(line)[..], [Question::ClearLane { .. }]));
    assert_eq!(count_started(&line, Job::Discard), 6);
}

#[test]
fn pizza_behind_dead_arm_does_not_bench_last_robot() {
    let mut line = Line::new(1, 2, 2, 0);
    line.order("o1", &["plain"]);
    let dead = await_job(&mut line, Job::Unload);
    line.device(&dead).power_off();
    await_ready(&mut line, "o1");
    line.order("o2", &["plain"]);
    let survivor = await_job(&mut line, Job::Finish);
    end_running_task(&mut line, &survivor, TaskState::Failed);
    await_ready(&mut line, "o2");
    assert!(list_questions(&line).iter().any(|it| matches!(it, Question::RemoveFromOven { .. })));
}

#[test]
fn arm_that_stays_in_startup_is_in_the_way_until_person_confirms() {
    let mut line = Line::new(1, 1, 2, 0);
    line.order("o1", &["plain"]);
    let robot = await_job(&mut line, Job::Unload);
    line.device(&robot).mode = Mode::Startup;
    line.reboot(&robot, 100);
    line.pass(9_000);
    assert_eq!(list_questions(&line), []);
    line.pass(2_000);
    assert!(matches!(list_questions(&line)[..], [Question::RobotInTheWay { .. }]));
    assert_eq!((line.kitchen().status().bake.up, line.kitchen().list_unattended_ovens(line.now).len()), (0, 1));
    line.answer_all();
    await_ready(&mut line, "o1");
}

/// Returns a line whose only loader has been away, with its arm in the oven, until staff were alarmed about the pizza.
pub fn lose_loader_in_guarded_cell(line: &mut Line) -> (String, u64) {
    line.configure(|settings| settings.guarded_cell = true);
    line.order("guarded", &["plain"]);
    let robot = await_job(line, Job::Load);
    line.pass(1_200);
    line.device(&robot).power_off();
    let find =
        |line: &Line| line.questions().into_iter().find(|it| matches!(it.question, Question::RemoveFromOven { .. }));
    line.until("staff are alarmed about the pizza", |line| find(line).is_some());
    let removal = find(line).unwrap();
    assert!(removal.needs_claim());
    (robot, removal.id)
}

#[test]
fn returning_robot_does_job_that_nobody_has_claimed() {
    let mut line = Line::new(1, 1, 1, 0);
    let (robot, _) = lose_loader_in_guarded_cell(&mut line);
    line.pass(600_000);
    line.power_on(&robot);
    await_ready(&mut line, "guarded");
    assert_eq!(list_questions(&line), []);
}

#[test]
fn no_robot_moves_after_claim_or_once_cell_is_no_longer_guarded() {
    let acts: [fn(&mut Line, u64); 2] = [
        |line, incident| drop(line.request(Command::ClaimIncident { incident })),
        |line, _| {
            line.configure(|settings| settings.guarded_cell = false);
            line.configure(|settings| settings.guarded_cell = true);
        },
    ];
    for act in acts {
        let mut line = Line::new(1, 1, 1, 0);
        let (robot, removal) = lose_loader_in_guarded_cell(&mut line);
        act(&mut line, removal);
        let started = line.world.started.len();
        line.power_on(&robot);
        line.pass(300_000);
        assert_eq!(line.world.started.len(), started);
        assert!(line.kitchen().awaits_hands(&robot.parse().unwrap()));
        line.world.take(&place(&"oven1".parse().unwrap(), 0));
        line.decide(removal, Decision::LaneClear);
        await_ready(&mut line, "guarded");
    }
}

#[test]
fn idle_arm_that_is_not_clear_keeps_others_out_until_it_is_clear() {
    let mut line = Line::new(1, 2, 2, 0);
    report_unclear(&mut line, "a2");
    line.order("o1", &["plain"]);
    line.pass(60_000);
    assert!(line.world.started.keys().all(|attempt| attempt.task.job == Job::Prep));
    assert!(matches!(list_questions(&line)[..], [Question::RobotInTheWay { may_go_home: false, .. }]));
    report_clear(&mut line, "a2");
    line.pass(4_900);
    assert_eq!((list_questions(&line), count_started(&line, Job::Load)), (vec![], 0), "the person must step back");
    await_ready(&mut line, "o1");
}

#[test]
fn late_position_sensor_causes_no_question() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    await_job(&mut line, Job::Load);
    line.until("the load has ended", |line| line.kitchen().attempts().all(|it| it.id.task.job != Job::Load));
    report_unclear(&mut line, "b1");
    line.pass(2_000);
    report_clear(&mut line, "b1");
    await_ready(&mut line, "o1");
    assert_eq!(line.count_questions(), 0);
}

#[test]
fn person_must_contradict_position_sensor_twice() {
    let mut line = Line::new(1, 1, 1, 0);
    report_unclear(&mut line, "a1");
    line.answer_all();
    assert!(is_in_the_way(line.kitchen(), "a1") && line.kitchen().is_position_disputed(&"a1".parse().unwrap()));
    line.answer_all();
    report_unclear(&mut line, "a1");
    line.order("o1", &["plain"]);
    await_ready(&mut line, "o1");
    // A sensor that works again counts again.
    report_clear(&mut line, "a1");
    line.pass(10_000);
    report_unclear(&mut line, "a1");
    assert!(is_in_the_way(line.kitchen(), "a1"));
}

#[test]
fn restored_kitchen_moves_no_arm_until_each_is_known_to_be_clear() {
    let mut line = Line::new(1, 1, 2, 0);
    line.direct("a2", Directive::Retire);
    line.index += 1_000;
    let restored = line.kitchen().clone().restored(1, line.index).unwrap();
    assert_eq!(invariants::check(&restored), Ok(()));
    line.main.written = restored.rows().into_iter().collect();
    line.main.kitchen = restored;
    line.twin = line.main.clone();
    line.take_charge(false);
    line.install("b2", brigade_kitchen::DeviceKind::BeforeOven, 1);
    line.order("o1", &["plain"]);
    line.pass(1_000);
    report_clear(&mut line, "b1");
    line.pass(60_000);
    assert_eq!(line.world.started.len(), 0);
    assert_eq!(["b1", "b2", "a1", "a2"].map(|robot| is_in_the_way(line.kitchen(), robot)), [false, true, true, false]);
    line.answer_all();
    await_ready(&mut line, "o1");
}

#[test]
fn robot_that_returns_within_minute_of_lost_pizza_needs_no_person() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    let robot = await_job(&mut line, Job::Unload);
    line.device(&robot).power_off();
    line.pass(80_000);
    assert_eq!(line.kitchen().list_unattended_ovens(line.now).len(), 1, "the alarm must not wait");
    line.power_on(&robot);
    await_ready(&mut line, "o1");
    assert_eq!(list_questions(&line), []);
}

#[test]
fn question_about_twins_stays_only_while_both_report() {
    let mut line = Line::new(1, 1, 1, 0);
    line.reboot("b1", 500);
    line.order("o1", &["plain"]);
    for _ in 0..20 {
        line.pass(1_000);
        line.report_from_earlier_boot("b1");
        line.report_from_earlier_boot("b1");
        line.pass(20_000);
    }
    assert!(matches!(list_questions(&line)[..], [Question::TwinDevices { .. }]));
    line.order("o2", &["plain"]);
    await_ready(&mut line, "o2");
    assert_eq!(list_questions(&line), []);
}
