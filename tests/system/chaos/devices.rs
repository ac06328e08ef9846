//! Tests devices that join, leave or misbehave.

use crate::chaos::harness::{Plan, TestKitchen, line_with};

/// Rows 1, 15, 17 and 30 of the failure catalogue: robots and ovens get stuck, refuse work or are slow, but at least one device of each
/// kind is healthy. The cameras report UNSURE for 30% of their inspections. Some reports are duplicated or lost.
#[test]
fn kitchen_with_faulty_devices_delivers_every_order_once() {
    let line = line_with(&[
        ("robot1", "stuck = true"),
        ("robot2", "slow_pct = 150, double_report = true"),
        ("robot3", "refuse = true"),
        ("robot4", "lost_reports = 20"),
        ("oven1", "refuse = true"),
        ("oven2", "lost_reports = 20"),
        ("camera1", "unsure_pct = 30"),
        ("camera2", "unsure_pct = 30, double_report = true"),
    ]);
    let kitchen = TestKitchen::with_orders(&Plan { line, ..Plan::default() }, 3);
    kitchen.wait_until("the stuck robot is in quarantine", |d| {
        d.decide_incidents();
        d.device_states().get("robot1").is_some_and(|state| state == "QUARANTINED")
    });
    let robot2 = kitchen.device_states()["robot2"].clone();
    assert!(["IDLE", "BUSY"].contains(&robot2.as_str()), "a slow robot must not be taken out of service: {robot2}");
    kitchen.finish_and_verify(&[]);
}

/// Row 19 of the failure catalogue.
#[test]
fn reconnected_robot_does_not_repeat_its_work() {
    let mut kitchen = TestKitchen::with_orders(&Plan { devices_here: true, ..Plan::default() }, 1);
    kitchen.start_guests(2);
    kitchen.wait_until("robot1 is preparing a pizza", |d| {
        d.has_fact(|f| f.device == "robot1" && f.event == "started" && f.op.as_deref() == Some("prep"))
    });
    kitchen.set_silent("robot1", true);
    kitchen.wait_until("robot1 is LOST", |d| d.device_states().get("robot1").is_some_and(|state| state == "LOST"));
    kitchen.set_silent("robot1", false);
    kitchen.wait_until("robot1 is back in service", |d| {
        d.decide_incidents();
        d.device_states().get("robot1").is_some_and(|state| state != "LOST" && state != "SUSPECT")
    });
    let boots = kitchen.history().devices().filter(|(_, f)| f.device == "robot1" && f.event == "booted").count();
    assert_eq!(boots, 1, "robot1 must not have restarted");
    kitchen.finish_and_verify(&[]);
}

/// Row 40 of the failure catalogue.
#[test]
fn robot_added_under_load_receives_tasks() {
    let line = line_with(&[]) + "[[device]]\nid = \"robot9\"\nkind = \"robot.before_oven\"\n";
    let mut kitchen =
        TestKitchen::open_without_devices(&Plan { line, devices_here: true, ..Plan::default() }, &["robot9"]);
    kitchen.start_guests(4);
    kitchen.wait_until_baking();
    assert!(!kitchen.device_states().contains_key("robot9"), "the kitchen must not know robot9 yet");
    kitchen.start_device("robot9");
    kitchen.wait_until("robot9 has started a task", |d| d.has_fact(|f| f.device == "robot9" && f.event == "started"));
    kitchen.finish_and_verify(&[]);
}
