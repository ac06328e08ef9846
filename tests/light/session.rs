//! Tests simulated devices with a scripted controller. Most tests run with both the embedded broker and a real mosquitto.

#[path = "../../crates/device/examples/oven.rs"]
#[expect(dead_code, reason = "the test replaces `main`")]
mod example;

use brigade_device_sim::line;
use brigade_device_sim::line::{Line, LineHandle};
use brigade_history::DeviceFact;
use brigade_mqtt::broker::testing::AnyBroker;
use brigade_protocol::*;
use brigade_testkit::python;
use brigade_testkit::session_controller;
use python::Robot;
use session_controller::{Controller, task};
use tokio_util::sync::CancellationToken;

fn kitchen() -> Id {
    "k1".parse().unwrap()
}

fn start(brokers: Vec<String>, keep: &[&str]) -> (LineHandle, CancellationToken) {
    let mut line = Line::built_in(kitchen(), brokers);
    line.devices.retain(|device| keep.contains(&device.id.as_str()));
    line.hb_ms = 200;
    let stop = CancellationToken::new();
    (line::start(line, stop.clone()).unwrap(), stop)
}

fn events(line: &LineHandle) -> Vec<DeviceFact> {
    line.world().record().kept()
}

fn has(line: &LineHandle, device: &str, event: &str) -> bool {
    events(line).iter().any(|entry| entry.device == device && entry.event == event)
}

fn id(text: &str) -> DeviceId {
    text.parse().unwrap()
}

/// Loads and bakes a pizza. The oven must accept the bake task before the load task is sent to the robot.
async fn load_and_bake(controller: &mut Controller, robot: &str, bake_ms: u64) {
    let mut bake = task("bake", Action::Bake, bake_ms);
    bake.after = Some(After::loaded(0));
    // Longer than the test can last, so that a slow machine burns no pizza.
    bake.params.window_ms = Some(3_600_000);
    controller.start("oven1", bake);
    controller.until_task("oven1", "1.0.0-bake", TaskState::Waiting).await;
    controller.start(robot, task("load", Action::Load, 100));
    controller.until_task(robot, "1.0.0-load", TaskState::Finished).await;
}

#[tokio::test]
async fn pizza_passes_through_whole_line() {
    for broker in AnyBroker::all() {
        let (line, stop) = start(vec![broker.url()], &["robot1", "oven1", "robot3", "camera1"]);
        let mut controller = Controller::connect(&broker.url(), &kitchen()).await;
        for device in ["robot1", "oven1", "robot3", "camera1"] {
            controller.until_known(device).await;
        }
        controller.start("robot1", task("prep", Action::Prep, 100));
        controller.until_task("robot1", "1.0.0-prep", TaskState::Finished).await;
        controller.start("camera1", task("inspect-prep", Action::Inspect, 50));
        controller.until_task("camera1", "1.0.0-inspect-prep", TaskState::Finished).await;
        assert_eq!(controller.states["camera1"].tasks[0].code, "PASS");
        load_and_bake(&mut controller, "robot1", 200).await;
        controller.until_task("oven1", "1.0.0-bake", TaskState::Finished).await;
        controller.start("robot3", task("unload", Action::Unload, 100));
        controller.until_task("robot3", "1.0.0-unload", TaskState::Finished).await;
        controller.start("robot3", task("finish", Action::Finish, 100));
        controller.until_task("robot3", "1.0.0-finish", TaskState::Finished).await;
        for (device, event) in [("robot1", "placed"), ("robot3", "picked"), ("robot3", "packed")] {
            assert!(has(&line, device, event), "{device} {event}: {:#?}", events(&line));
        }
        assert!(!has(&line, "oven1", "burnt"));
        let attempt = Attempt { id: "1.0.0-finish".parse().unwrap(), att: 1 };
        controller.instruct("robot3", Op::Ack(attempt));
        let finish =
            |c: &Controller| c.states["robot3"].tasks.iter().any(|line| line.attempt.id.as_str() == "1.0.0-finish");
        controller.until("the finished task to be removed from the state", |c| (!finish(c)).then_some(())).await;
        stop.cancel();
        line.join().await;
        controller.until("the status OFFLINE", |c| (c.conns["robot1"].st == ConnState::Offline).then_some(())).await;
    }
}

#[tokio::test]
async fn killed_robot_reconnects_with_new_boot_id() {
    for broker in AnyBroker::all() {
        let (line, _stop) = start(vec![broker.url()], &["robot1"]);
        let mut controller = Controller::connect(&broker.url(), &kitchen()).await;
        controller.until_known("robot1").await;
        controller.start("robot1", task("prep", Action::Prep, 60_000));
        controller.until_task("robot1", "1.0.0-prep", TaskState::Running).await;
        let boot = controller.states["robot1"].boot;
        assert!(line.kill(&id("robot1")));
        controller
            .until("the will message with the status LOST", |c| (c.conns["robot1"].st == ConnState::Lost).then_some(()))
            .await;
        assert!(line.revive(&id("robot1")));
        controller.until("a new boot ID", |c| (c.states["robot1"].boot != boot).then_some(())).await;
        let state = &controller.states["robot1"];
        assert_eq!((state.holds.clone(), state.tasks.len()), (vec![Hold { lane: 0, pizza: None }], 0));
        line.clear(&id("robot1"), 0);
        controller.until("the gripper to be empty", |c| c.states["robot1"].holds.is_empty().then_some(())).await;
    }
}

#[tokio::test]
async fn device_refuses_instruction_with_old_epoch() {
    for broker in AnyBroker::all() {
        let (line, _stop) = start(vec![broker.url()], &["robot1"]);
        let mut old_controller = Controller::connect(&broker.url(), &kitchen()).await;
        let mut new_controller = Controller::connect(&broker.url(), &kitchen()).await;
        old_controller.until_known("robot1").await;
        new_controller.until_known("robot1").await;
        new_controller.epoch = Epoch::new(1, 20);
        let leader = Leader { epoch: new_controller.epoch, node: 2, st: LeaderState::Up, brokers: vec![broker.url()] };
        new_controller.say(&Topic::Leader, &leader.into());
        let epoch = new_controller.epoch;
        old_controller
            .until("the device to adopt the higher epoch", |c| (c.states["robot1"].fence.epoch == epoch).then_some(()))
            .await;
        let refused = old_controller.start("robot1", task("prep", Action::Prep, 100));
        let result = |c: &Controller| Some(c.states["robot1"].cmds.iter().find(|cmd| cmd.id == refused)?.res);
        assert_eq!(old_controller.until("the instruction to be refused", result).await, CommandResult::StaleEpoch);
        assert!(!has(&line, "robot1", "started"));
    }
}

#[tokio::test]
async fn devices_switch_broker_and_finish_running_tasks() {
    let [embedded, other] =
        [0, 1].map(|_| brigade_mqtt::broker::Broker::start(brigade_mqtt::broker::Options::loopback()).unwrap());
    let (line, _stop) = start(vec![embedded.url(), other.url()], &["robot1", "oven1"]);
    let mut controller = Controller::connect(&embedded.url(), &kitchen()).await;
    let mut second = Controller::connect(&other.url(), &kitchen()).await;
    controller.until_known("robot1").await;
    controller.until_known("oven1").await;
    controller.start("robot1", task("prep", Action::Prep, 1_500));
    controller.until_task("robot1", "1.0.0-prep", TaskState::Running).await;
    tokio::task::spawn_blocking(move || embedded.stop()).await.unwrap();
    second.until_known("robot1").await;
    second.until_task("robot1", "1.0.0-prep", TaskState::Finished).await;
    assert_eq!(events(&line).iter().filter(|entry| entry.event == "started").count(), 1);
}

#[tokio::test]
async fn devices_disconnect_from_broker_that_has_no_controller() {
    let [without_controller, with_controller] =
        [0, 1].map(|_| brigade_mqtt::broker::Broker::start(brigade_mqtt::broker::Options::loopback()).unwrap());
    let (_line, _stop) = start(vec![without_controller.url(), with_controller.url()], &["robot1"]);
    let mut controller = Controller::connect(&with_controller.url(), &kitchen()).await;
    controller.until_known("robot1").await;
}

#[tokio::test]
async fn device_follows_leader_that_only_its_standby_announces() {
    let [first, other] =
        [0, 1].map(|_| brigade_mqtt::broker::Broker::start(brigade_mqtt::broker::Options::loopback()).unwrap());
    let mut old = Controller::connect(&first.url(), &kitchen()).await;
    let mut new = Controller::connect(&other.url(), &kitchen()).await;
    let (_line, _stop) = start(vec![first.url(), other.url()], &["robot1"]);
    old.until_known("robot1").await;
    new.epoch = Epoch::new(1, 20);
    let leader = Leader { epoch: new.epoch, node: 2, st: LeaderState::Up, brokers: Vec::new() };
    new.say(&Topic::Leader, &leader.into());
    // The old leader keeps answering, so the device has no other reason to move.
    tokio::select! {
        () = old.until("the end of the test", |_| None) => {}
        () = new.until_known("robot1") => {}
    }
    assert_eq!(new.states["robot1"].fence.epoch, new.epoch);
}

#[tokio::test]
async fn standby_displaces_its_own_device_only_once() {
    for broker in AnyBroker::all() {
        let alias = brigade_testkit::link::Link::to(broker.url().trim_start_matches("mqtt://")).await;
        let mut controller = Controller::connect(&broker.url(), &kitchen()).await;
        let (_line, _stop) = start(vec![broker.url(), format!("mqtt://127.0.0.1:{}", alias.port)], &["robot1"]);
        let find_later =
            |c: &Controller| c.conns.get("robot1").filter(|it| it.st == ConnState::Online && it.n > 1).map(|it| it.n);
        let number = controller.until("a later connection", find_later).await;
        controller.run_action("robot1", Action::Prep).await;
        assert_eq!(controller.conns["robot1"].n, number);
    }
}

#[tokio::test]
async fn forgotten_pizza_burns_and_oven_reports_overdue() {
    let broker = AnyBroker::all().remove(0);
    let (line, _stop) = start(vec![broker.url()], &["robot1", "oven1"]);
    let mut controller = Controller::connect(&broker.url(), &kitchen()).await;
    controller.until_known("robot1").await;
    controller.until_known("oven1").await;
    controller.start("robot1", task("prep", Action::Prep, 50));
    controller.until_task("robot1", "1.0.0-prep", TaskState::Finished).await;
    let mut bake = task("bake", Action::Bake, 50);
    bake.after = Some(After::loaded(0));
    bake.params.window_ms = Some(100);
    controller.start("oven1", bake);
    controller.until_task("oven1", "1.0.0-bake", TaskState::Waiting).await;
    controller.start("robot1", task("load", Action::Load, 50));
    let overdue = |c: &Controller| c.states["oven1"].errors.iter().any(|fault| fault.code == "OVERDUE").then_some(());
    controller.until("the error OVERDUE", overdue).await;
    assert!(has(&line, "oven1", "burnt"));
}

#[tokio::test]
async fn lost_report_is_recovered_by_querying_state() {
    let broker = AnyBroker::all().remove(0);
    let (line, _stop) = start(vec![broker.url()], &["robot1"]);
    let mut controller = Controller::connect(&broker.url(), &kitchen()).await;
    controller.until_known("robot1").await;
    controller.start("robot1", task("prep", Action::Prep, 300));
    controller.until_task("robot1", "1.0.0-prep", TaskState::Running).await;
    line.change_faults(&id("robot1"), |faults| faults.lost_reports = 100);
    let done = |line: &LineHandle| has(line, "robot1", "finished");
    controller.until("the task to finish in the simulated world", |_| done(&line).then_some(())).await;
    line.change_faults(&id("robot1"), |faults| faults.lost_reports = 0);
    controller.instruct("robot1", Op::StateGet);
    controller.until_task("robot1", "1.0.0-prep", TaskState::Finished).await;
}

/// A third-party robot, written in Python and based only on docs/, prepares a pizza and loads it into a simulated oven.
#[tokio::test]
async fn third_party_robot_works_with_simulated_oven() {
    for broker in AnyBroker::all() {
        let (line, _stop) = start(vec![broker.url()], &["oven1"]);
        let mut controller = Controller::connect(&broker.url(), &kitchen()).await;
        let _robot = Robot::start(&broker.url(), "k1", "robot9");
        controller.until_known("robot9").await;
        controller.until_known("oven1").await;
        let occupied = controller.start("robot9", task("load", Action::Load, 100));
        let result = |c: &Controller| Some(c.states["robot9"].cmds.iter().find(|cmd| cmd.id == occupied)?.res);
        assert_eq!(controller.until("the instruction to be refused", result).await, CommandResult::RejectedInvalid);
        controller.start("robot9", task("prep", Action::Prep, 200));
        controller.until_task("robot9", "1.0.0-prep", TaskState::Finished).await;
        let mut second = task("load", Action::Load, 200);
        second.attempt.att = 2;
        let mut bake = task("bake", Action::Bake, 200);
        bake.after = Some(After::loaded(0));
        controller.start("oven1", bake);
        controller.until_task("oven1", "1.0.0-bake", TaskState::Waiting).await;
        controller.start("robot9", second);
        controller.until_task("robot9", "1.0.0-load", TaskState::Finished).await;
        controller.until_task("oven1", "1.0.0-bake", TaskState::Finished).await;
        assert!(has(&line, "robot9", "placed"), "{:#?}", events(&line));
        controller.until("the gripper to be empty", |c| c.states["robot9"].holds.is_empty().then_some(())).await;
    }
}

#[tokio::test]
async fn example_oven_heats_only_while_baking() {
    use brigade_device::runtime::{Options, Runtime};
    let (broker, pins) = (AnyBroker::all().remove(0), tempfile::tempdir().unwrap());
    let read_heater = || std::fs::read_to_string(pins.path().join("heater")).unwrap();
    std::fs::write(pins.path().join("sensor"), "0").unwrap();
    let oven = example::Oven { pins: pins.path().to_owned(), bake: None };
    let mut controller = Controller::connect(&broker.url(), &kitchen()).await;
    let options = Options::new(kitchen(), id("oven1"), vec![broker.url()]);
    tokio::spawn(Runtime::new(oven, options).run(CancellationToken::new()));
    controller.until_known("oven1").await;
    controller.start("oven1", TaskStart { after: Some(After::loaded(0)), ..task("long", Action::Bake, 600_000) });
    controller.until_task("oven1", "1.0.0-long", TaskState::Waiting).await;
    assert_eq!(read_heater(), "0");
    std::fs::write(pins.path().join("sensor"), "1").unwrap();
    controller.until("the heat to be on", |_| (read_heater() == "1").then_some(())).await;
    controller.instruct("oven1", Op::HeatOff(0));
    controller.until("the heat to be off", |_| (read_heater() == "0").then_some(())).await;
    controller.start("oven1", task("short", Action::Bake, 100));
    controller.until_task("oven1", "1.0.0-short", TaskState::Finished).await;
    assert_eq!(read_heater(), "0");
}
