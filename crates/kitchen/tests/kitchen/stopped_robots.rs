//! Tests that a place stays taken until there is evidence that its robot has left.

use brigade_kitchen::{
    Action, Clearance, Command, DeviceKind, Directive, DiscardReason, Event, Job, Life, Mode, Op, OrderStatus,
    PizzaState, Question, TaskState,
};

use crate::line::Line;

/// Returns a line with one oven slot, one loader and two unloaders.
fn build_line(has_home: bool) -> Line {
    let mut line = Line::new(0, 1, 0, 1);
    for (id, kind) in [("b1", DeviceKind::BeforeOven), ("a1", DeviceKind::AfterOven), ("a2", DeviceKind::AfterOven)] {
        line.install_with(id, kind, |facts| facts.home = facts.home.filter(|_| has_home));
    }
    line.pass(1_000);
    line
}

/// Waits until a robot has started this job, and returns its name.
pub fn await_job(line: &mut Line, job: Job) -> String {
    let find = |line: &Line| {
        let mut running = line.kitchen().attempts().filter(|attempt| attempt.started_at.is_some());
        running.find(|attempt| attempt.id.task.job == job).map(|attempt| attempt.device.to_string())
    };
    line.until("the job has started", |line| find(line).is_some());
    find(line).unwrap()
}

/// Orders a pizza, and returns the robot that has started this job on it.
fn start_job(line: &mut Line, job: Job) -> String {
    line.order("o1", &["plain"]);
    await_job(line, job)
}

pub fn end_running_task(line: &mut Line, robot: &str, state: TaskState) {
    let task = line.device(robot).tasks.values_mut().find(|task| task.state == TaskState::Running).unwrap();
    task.state = state;
    task.code = "JAMMED".to_owned();
    line.tick();
}

pub fn report_clear(line: &mut Line, robot: &str) {
    let report = line.device(robot).last.clone().unwrap();
    line.tenure(Command::RecordClearReport { device: robot.parse().unwrap(), report });
}

/// Waits for the question about a stopped robot, and answers it.
pub fn move_robot_out(mut line: Line) -> Line {
    let is_asked =
        |line: &Line| line.questions().iter().any(|it| matches!(it.question, Question::RobotInTheWay { .. }));
    line.until("staff are told of the robot", is_asked);
    line.answer_all();
    line
}

fn is_in_the_way(line: &Line, robot: &str) -> bool {
    line.kitchen().find_taken_place(&robot.parse().unwrap()).is_some()
}

fn count_homings(line: &Line) -> usize {
    line.world.started.keys().filter(|attempt| attempt.task.is_home()).count()
}

fn list_prompts(line: &Line) -> Vec<String> {
    line.questions().iter().map(|incident| incident.question.text()).collect()
}

fn list_discards(line: &Line) -> Vec<DiscardReason> {
    let read = |event: &Event| if let Event::PizzaDiscarded { reason, .. } = event { Some(*reason) } else { None };
    line.events.iter().filter_map(read).collect()
}

fn hold(line: &mut Line, held: bool) {
    line.request(Command::HoldZone { zone: String::new(), held, actor: "ada".to_owned() });
}

fn await_order(line: &mut Line) {
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

type Interruption = fn(&mut Line, &str);

const INTERRUPTIONS: [Interruption; 5] = [
    |line, robot| end_running_task(line, robot, TaskState::Failed),
    |line, robot| end_running_task(line, robot, TaskState::Cancelled),
    |line, robot| line.device(robot).tasks.clear(),
    |line, robot| line.reboot(robot, 1_000),
    |line, robot| line.reboot(robot, 20_000),
];

#[test]
fn nothing_moves_after_any_interruption_until_person_confirms() {
    for interrupt in INTERRUPTIONS {
        let mut line = build_line(false);
        let robot = start_job(&mut line, Job::Unload);
        let started = line.world.started.len();
        interrupt(&mut line, &robot);
        line.pass(1_000);
        let prompt = format!("{robot} has stopped, and may still be in oven1/0. Move it out, then choose `resolved`");
        assert_eq!(list_prompts(&line), [prompt]);
        assert_eq!((line.kitchen().status().bake.up, line.kitchen().status().finish.up), (0, 1));
        assert_eq!(line.kitchen().list_unattended_ovens(line.now).len(), 1);
        line.pass(600_000);
        assert_eq!(line.world.started.len(), started, "{}", line.tail(60));
        line.answer_all();
        await_order(&mut line);
    }
}

#[test]
fn robot_with_home_recovers_from_any_interruption_without_person() {
    for interrupt in INTERRUPTIONS {
        let mut line = build_line(true);
        let robot = start_job(&mut line, Job::Unload);
        interrupt(&mut line, &robot);
        await_order(&mut line);
        assert_eq!((count_homings(&line), list_discards(&line), list_prompts(&line)), (1, vec![], vec![]));
    }
}

#[test]
fn only_unloader_recovers_from_restart_of_its_adapter_without_person() {
    let mut line = build_line(true);
    line.direct("a2", Directive::Retire);
    let robot = start_job(&mut line, Job::Unload);
    line.device(&robot).mode = Mode::Startup;
    line.reboot(&robot, 100);
    line.pass(3_000);
    line.device(&robot).mode = Mode::Automatic;
    await_order(&mut line);
    assert_eq!((count_homings(&line), line.count_questions()), (1, 0));
}

#[test]
fn other_slots_and_robots_keep_working() {
    let mut line = build_line(false);
    line.direct("oven1", Directive::Retire);
    line.install("oven2", DeviceKind::Oven, 2);
    line.configure(|settings| settings.multi_door_ovens = ["oven2".parse().unwrap()].into());
    let robot = start_job(&mut line, Job::Unload);
    end_running_task(&mut line, &robot, TaskState::Failed);
    assert_eq!(line.kitchen().name_device_state(line.known(&robot)), "SUSPENDED");
    await_order(&mut line);
    assert!(is_in_the_way(&line, &robot));
    assert_eq!(line.kitchen().status().bake.up, 1);
}

#[test]
fn robot_goes_home_only_after_hold_and_needs_no_question() {
    let mut line = build_line(true);
    let robot = start_job(&mut line, Job::Unload);
    hold(&mut line, true);
    end_running_task(&mut line, &robot, TaskState::Failed);
    line.pass(60_000);
    assert_eq!(count_homings(&line), 0);
    hold(&mut line, false);
    await_order(&mut line);
    assert_eq!((count_homings(&line), line.count_questions()), (1, 0));
}

#[test]
fn hold_that_ends_in_time_needs_no_question() {
    let mut line = build_line(false);
    start_job(&mut line, Job::Load);
    hold(&mut line, true);
    line.pass(500);
    hold(&mut line, false);
    await_order(&mut line);
    assert_eq!(line.count_questions(), 0);
}

#[test]
fn failed_home_is_not_repeated() {
    let mut line = build_line(true);
    let robot = start_job(&mut line, Job::Unload);
    end_running_task(&mut line, &robot, TaskState::Failed);
    end_running_task(&mut line, &robot, TaskState::Failed);
    assert!(matches!(line.questions()[0].question, Question::RobotInTheWay { may_go_home: false, .. }));
    line.reboot(&robot, 1_000);
    line.pass(300_000);
    assert!(is_in_the_way(&line, &robot) && count_homings(&line) == 1);
}

#[test]
fn person_must_wait_for_robot_that_is_going_home() {
    let mut line = build_line(true);
    let robot = start_job(&mut line, Job::Unload);
    end_running_task(&mut line, &robot, TaskState::Failed);
    line.direct("oven1", Directive::Hold);
    let clearance = line.kitchen().find_clearance(&"oven1".parse().unwrap());
    assert_eq!(clearance, Clearance::AwaitsRobots(vec![robot.parse().unwrap()]));
}

#[test]
fn person_must_stop_robot_that_was_lost_or_retired_during_its_transfer() {
    let mut line = build_line(true);
    let robot = start_job(&mut line, Job::Load);
    line.device(&robot).faults.cut = true;
    line.until("the robot is lost", |line| line.known(&robot).life == Life::Lost);
    assert_eq!(line.kitchen().find_clearance(&"oven1".parse().unwrap()), Clearance::NeedsStop);
    hold(&mut line, true);
    line.direct(&robot, Directive::Retire);
    line.pass(1_000);
    assert_eq!(line.kitchen().find_clearance(&"oven1".parse().unwrap()), Clearance::NeedsStop);
}

#[test]
fn robot_is_not_sent_home_while_person_empties_oven() {
    let mut line = build_line(true);
    let robot = start_job(&mut line, Job::Unload);
    line.reboot(&robot, 150_000);
    line.pass(60_000);
    assert_eq!(count_homings(&line), 0);
    let removal = line.questions().into_iter().find(|it| matches!(it.question, Question::RemoveFromOven { .. }));
    line.world.take(&crate::world::place(&"oven1".parse().unwrap(), 0));
    line.decide(removal.unwrap().id, brigade_kitchen::Decision::LaneClear);
    await_order(&mut line);
    assert_eq!(count_homings(&line), 1);
}

#[test]
fn question_about_shelf_waits_until_robot_has_left_it() {
    let mut line = Line::new(1, 1, 0, 0);
    line.configure(|settings| settings.shelves = [("pass".parse().unwrap(), 1)].into());
    line.install_with("a1", DeviceKind::AfterOven, |facts| facts.actions.retain(|it| it.action != Action::Finish));
    line.install_with("a2", DeviceKind::AfterOven, |facts| facts.layout.reach = Some(vec!["pass".parse().unwrap()]));
    let robot = start_job(&mut line, Job::Shelve);
    end_running_task(&mut line, &robot, TaskState::Failed);
    assert_eq!((count_homings(&line), list_prompts(&line)), (1, vec![]));
    line.until("the robot is home", |line| !is_in_the_way(line, &robot));
    assert_eq!(list_prompts(&line), ["There is an object in pass/0. Remove it, then choose `lane_clear`"]);
}

#[test]
fn report_of_clear_frees_place_only_if_it_is_newer_than_transfer() {
    let mut line = build_line(false);
    let robot = start_job(&mut line, Job::Unload);
    let mut stale = line.device(&robot).last.clone().unwrap();
    stale.tasks.clear();
    line.device(&robot).faults.cut = true;
    end_running_task(&mut line, &robot, TaskState::Failed);
    line.until("time has ended the transfer", |line| is_in_the_way(line, &robot));
    line.tenure(Command::RecordClearReport { device: robot.parse().unwrap(), report: stale });
    assert!(is_in_the_way(&line, &robot));
    line.device(&robot).faults.cut = false;
    line.pass(1_000);
    assert!(is_in_the_way(&line, &robot));
    report_clear(&mut line, &robot);
    assert!(!is_in_the_way(&line, &robot) && line.questions().is_empty());
}

#[test]
fn late_report_of_success_frees_place() {
    let mut line = build_line(false);
    let robot = start_job(&mut line, Job::Load);
    line.device(&robot).faults.cut = true;
    line.until("time has ended the transfer", |line| is_in_the_way(line, &robot));
    line.device(&robot).faults.cut = false;
    await_order(&mut line);
    assert_eq!((list_discards(&line), list_prompts(&line)), (vec![], vec![]));
}

#[test]
fn pizza_in_gripper_inside_oven_is_remade_unless_robot_leaves_in_time() {
    let cases = [(Job::Load, 0, DiscardReason::Stale), (Job::Unload, 1_200, DiscardReason::Burnt)];
    for (job, moving_ms, reason) in cases {
        for (standing_ms, discards) in [(15_000, vec![]), (45_000, vec![reason])] {
            let mut line = build_line(false);
            line.order("o1", &["seen"]);
            let robot = await_job(&mut line, job);
            line.pass(moving_ms);
            end_running_task(&mut line, &robot, TaskState::Failed);
            let started = line.world.started.len();
            line.pass(standing_ms);
            assert_eq!(line.world.started.len(), started, "no camera can see the pizza");
            line.answer_all();
            await_order(&mut line);
            assert_eq!(list_discards(&line), discards);
            assert!(!line.events.iter().any(|event| matches!(event, Event::Unverified { .. })));
        }
    }
}

#[test]
fn retiring_robot_or_restoring_backup_frees_no_place() {
    let mut line = build_line(true);
    let robot = start_job(&mut line, Job::Unload);
    line.device(&robot).power_off();
    line.pass(6_000);
    line.direct(&robot, Directive::Retire);
    assert!(matches!(line.questions()[0].question, Question::RobotInTheWay { may_go_home: false, .. }));
    let restored = line.kitchen().clone().restored(2, line.index + 10).unwrap();
    assert!(restored.find_taken_place(&robot.parse().unwrap()).is_some());
}

#[test]
fn transfers_name_recipe_size_and_parameters_but_no_note() {
    let mut line = build_line(false);
    let mut recipe = crate::line::quick("thin", brigade_kitchen::Gate::None);
    recipe.params = serde_json::from_str(r#"{"grip": "soft"}"#).unwrap();
    recipe.sizes = serde_json::from_str(r#"{"large": {"title": "Large", "uses_pct": 150}}"#).unwrap();
    line.request(Command::PutRecipe { recipe: recipe.clone() });
    let item = serde_json::from_str(r#"{"recipe": "thin", "size": "large", "note": "hello"}"#).unwrap();
    line.request(Command::PlaceOrder(brigade_kitchen::NewOrder::new("o1".parse().unwrap(), vec![item])));
    for job in [Job::Load, Job::Unload] {
        await_job(&mut line, job);
        let mut tasks =
            line.kitchen().outbox().filter_map(|it| if let Op::Start(task) = &it.op { Some(task) } else { None });
        let params = &tasks.find(|task| task.attempt.task.job == job).unwrap().params;
        let details = params.details.as_ref().unwrap();
        assert_eq!((params.recipe.as_deref(), &details.recipe_params), (Some("thin"), &recipe.params));
        assert_eq!((&details.item.size, details.item.note.as_str()), (&"large".parse().ok(), ""));
    }
}

#[test]
fn robot_that_has_stopped_behind_only_door_takes_all_slots() {
    let mut line = build_line(false);
    line.direct("oven1", Directive::Retire);
    line.install("oven2", DeviceKind::Oven, 2);
    line.order("o1", &["plain"; 2]);
    line.until_state(PizzaState::Baking);
    line.pass(2_000);
    let robot = await_job(&mut line, Job::Load);
    end_running_task(&mut line, &robot, TaskState::Failed);
    assert_eq!((line.kitchen().status().bake.up, line.kitchen().list_unattended_ovens(line.now).len()), (0, 1));
    line.pass(100_000);
    assert!(line.world.started.keys().all(|attempt| !matches!(attempt.task.job, Job::Unload | Job::Discard)));
}
