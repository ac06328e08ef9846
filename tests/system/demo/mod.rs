//! Tests the whole product with `brigade demo`: with embedded brokers, while leaders are being killed, and with a real mosquitto.
//!
//! According to the devices' own record, no pizza may be lost, made twice or burnt. Whether one burns depends on real time, so the
//! two that CI runs beside all others leave that to the `demo` suite's tests with a jam and with secured failovers.

mod control;
mod endless;
mod losses;
mod replay;
mod running;

use std::process::{Command, Output};

use brigade_device_sim::line::Line;
use brigade_mqtt::{Client, Error, Event, Options};
use brigade_testkit::process;
use brigade_testkit::python;
use process::wait_for;
use python::Robot;
use serde_json::Value;

/// The speed for tests in which no pizza may burn. It leaves 6 s to unload one. At speed 30, a busy machine often misses the 2 s.
const SPEED: &str = "10";

/// Runs the demo. Returns the report from the last line of its standard output, and the complete output.
fn run_demo(args: &[&str]) -> (Value, Output) {
    let output = Command::new(env!("CARGO_BIN_EXE_brigade"))
        .args(["demo", "--random-ports", "--exit", "--json", "--timeout", "360"])
        .args(args)
        .output()
        .expect("the program was built with the tests");
    let text = String::from_utf8_lossy(&output.stdout);
    let report = text.lines().last().and_then(|line| serde_json::from_str(line).ok());
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    (report.unwrap_or_else(|| panic!("the demo printed no report. Its standard error:\n{errors}")), output)
}

fn assert_all_delivered_once(report: &Value, orders: u64, pizzas: u64) {
    assert_all_delivered_safely(report, orders, pizzas);
    assert_eq!(report["burnt"], 0, "burnt in {report}");
}

/// Checks the guarantees that hold however slow the machine is.
fn assert_all_delivered_safely(report: &Value, orders: u64, pizzas: u64) {
    for (key, expected) in [("accepted", orders), ("completed", orders), ("pizzas_delivered", pizzas)] {
        assert_eq!(report[key], expected, "{key} in {report}");
    }
    for key in ["lost", "made_twice", "unfit_handed_out", "invariants_broken", "failed", "cancelled"] {
        assert_eq!(report[key], 0, "{key} in {report}");
    }
}

#[test]
fn orders_of_all_sizes_are_delivered_once() {
    let (report, output) = run_demo(&["--orders", "4", "--speed", SPEED]);
    assert_all_delivered_once(&report, 4, 10);
    assert!(output.status.success());
    assert!(
        report["makespan_s"].as_f64() >= report["lower_bound_s"].as_f64(),
        "the demo was faster than its lower bound: {report}"
    );
}

#[test]
fn orders_are_delivered_through_conveyor_oven() {
    let line = concat!(env!("CARGO_MANIFEST_DIR"), "/crates/line-file/lines/conveyor.toml");
    let (report, output) = run_demo(&["--orders", "2", "--speed", SPEED, "--line", line]);
    assert_all_delivered_once(&report, 2, 3);
    assert!(output.status.success());
}

#[test]
fn orders_are_delivered_on_each_ready_made_line() {
    for (name, _) in brigade_device_sim::line::READY_MADE {
        let (report, output) = run_demo(&["--orders", "2", "--pizzas", "1", "--speed", SPEED, "--line", name]);
        assert_all_delivered_once(&report, 2, 2);
        assert!(output.status.success(), "{name}");
    }
}

#[test]
fn nothing_is_loaded_while_robots_are_jammed_and_cook_is_away() {
    let (report, output) = run_demo(&["--orders", "12", "--pizzas", "1", "--speed", "30", "--jam-robots-times", "1"]);
    let expected = [("loaded_during_jams", 0), ("completed", 12), ("lost", 0), ("unfit_handed_out", 0)];
    for (key, count) in expected {
        assert_eq!(report[key], count, "{key} in {report}");
    }
    assert!(report["jams"].as_u64() > Some(0) && report["made_twice"] == 0, "{report}");
    assert_eq!(report["invariants_broken"], 0, "{report}");
    // At this speed, a baked pizza burns after 2 s, which a busy machine can miss even before the jam. The demo then fails by design.
    assert_eq!(output.status.success(), report["burnt"] == report["burnt_in_jams"], "{report}");
    assert!(String::from_utf8_lossy(&output.stderr).contains("The cook is back"));
}

#[test]
fn leader_crashes_cause_no_loss_or_duplication() {
    // On a busy machine, a failover can outlast a baked pizza's window. That pizza must be remade, and the demo then fails by design.
    // `chaos::simulated` judges burns, in virtual time.
    let (report, output) = run_demo(&["--orders", "2", "--pizzas", "2", "--speed", "8", "--kill-leader-every", "4"]);
    assert_all_delivered_safely(&report, 2, 4);
    assert_eq!(output.status.success(), report["burnt"] == 0, "{report}");
    let failovers = report["failover_ms"].as_array().map_or(0, Vec::len);
    assert!(failovers > 0, "no leader was killed while orders were open: {report}");
}

#[test]
fn jam_burns_only_pizzas_that_no_robot_can_reach() {
    let (report, output) = run_demo(&["--orders", "12", "--pizzas", "1", "--speed", SPEED, "--jam-robots-times", "1"]);
    assert_all_delivered_safely(&report, 12, 12);
    assert_eq!(report["burnt"], report["burnt_in_jams"], "{report}");
    assert!(output.status.success() && report["jams"].as_u64() > Some(0), "{report}");
}

#[test]
fn secured_demo_rejects_unknown_clients_and_completes_orders_across_failovers() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let keep = dir.path().to_string_lossy().into_owned();
    let demo = std::thread::spawn(move || {
        run_demo(&[
            "--closed",
            "--orders",
            "2",
            "--pizzas",
            "2",
            "--speed",
            SPEED,
            "--kill-leader-every",
            "4",
            "--keep",
            &keep,
        ])
    });
    let line = wait_for("the line file", || Line::load(&dir.path().join("line-with-keys.toml")).ok());
    assert_eq!(line.controller_keys.len(), 1);
    let runtime = tokio::runtime::Runtime::new().expect("the runtime can be created");
    for broker in &line.brokers {
        let connect = async || Client::connect(Options::new(broker, "stranger")).ok()?.events.next().await;
        let is_refusal = |event: &Event| matches!(event, Event::Ended(Error::Refused { .. }));
        wait_for("the broker to refuse an unknown client", || runtime.block_on(connect()).filter(is_refusal));
    }
    let (report, _) = demo.join().expect("the demo prints a report");
    assert_all_delivered_once(&report, 2, 4);
    assert!(report["failover_ms"][0].is_number(), "{report}");
}

#[test]
fn demo_works_with_real_mosquitto() {
    let broker = brigade_mqtt::broker::testing::Mosquitto::start().expect("mosquitto is installed by `make test`");
    let (report, output) = run_demo(&["--orders", "2", "--pizzas", "2", "--speed", SPEED, "--broker", &broker.url()]);
    assert_all_delivered_once(&report, 2, 4);
    assert!(output.status.success());
}

/// A line file that omits the before-oven robots, because the test runs those as separate programs.
const LINE_WITHOUT_PREP: &str = r#"
    kitchen = "demo"
    brokers = ["mqtt://127.0.0.1:1883"]
    device = [
        { id = "oven1", kind = "oven", lanes = [0, 1] },
        { id = "robot3", kind = "robot.after_oven" },
        { id = "camera1", kind = "camera" },
    ]
"#;

#[test]
fn third_party_robots_work_in_demo() {
    let broker = brigade_mqtt::broker::testing::Mosquitto::start().expect("mosquitto is installed by `make test`");
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let line = dir.path().join("line.toml");
    std::fs::write(&line, LINE_WITHOUT_PREP).expect("the directory is writable");
    let _robots = ["python1", "python2"].map(|id| Robot::start(&broker.url(), "demo", id));
    let line = line.to_string_lossy().into_owned();
    let (report, output) =
        run_demo(&["--orders", "2", "--pizzas", "2", "--speed", SPEED, "--broker", &broker.url(), "--line", &line]);
    assert_all_delivered_once(&report, 2, 4);
    assert!(output.status.success());
}
