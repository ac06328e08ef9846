//! Follows the demo's instructions, as a newcomer would.

use std::process::Command;

use crate::robot::process::{Kitchen, Process, brigade, run, wait_for};

/// A running demo. When dropped, it is stopped with SIGTERM, so that it can shut down its own child processes.
struct Demo(Process);

impl Drop for Demo {
    fn drop(&mut self) {
        let pid = rustix::process::Pid::from_raw(self.0.id().cast_signed()).unwrap();
        let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
        wait_for("the demo to exit", || (!self.0.is_running()).then_some(()));
    }
}

#[test]
fn script_makes_pizza_after_connecting_with_commands_printed_by_demo() {
    let dir = tempfile::tempdir().unwrap();
    let find_line = |log: &str, text: &str| {
        let read = || std::fs::read_to_string(dir.path().join(log)).unwrap_or_default();
        wait_for(text, || {
            read()
                .split_inclusive('\n')
                .find(|line| line.contains(text) && line.ends_with('\n'))
                .map(|line| line.trim().to_owned())
        })
    };
    let paste = |line: &str| {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("exec {line}")]).env("XDG_STATE_HOME", dir.path()).env_remove("RUST_LOG");
        command
    };
    let _demo = Demo(Process::start(
        brigade(&["demo", "--random-ports", "--orders", "1", "--speed", "40"]),
        &dir.path().join("demo"),
    ));
    let _robot = Process::start(paste(&find_line("demo", " robot --kind ")), &dir.path().join("robot"));
    find_line("robot", "is connected to kitchen demo");
    let place = find_line("demo", " orders place ");
    let is_ready =
        |text: String| serde_json::from_str::<serde_json::Value>(&text).is_ok_and(|order| order["status"] == "READY");
    // If the script is still starting up, the order goes to a simulated robot, so try several orders.
    let has_cooked = (0..5).any(|n| {
        assert_eq!(run(paste(&format!("{place} --id mine{n}"))).code(), 0);
        let show = place.replace("place margherita", &format!("show mine{n} --json"));
        wait_for("the order to be READY", || is_ready(run(paste(&show)).stdout).then_some(()));
        std::fs::read_to_string(dir.path().join("robot")).unwrap().contains("printed: load")
    });
    assert!(has_cooked);
}

#[test]
fn custom_oven_bakes_pizza_from_simulated_robots() {
    let kitchen = Kitchen::open().with_devices();
    let mut oven = brigade(&["robot", "--kind", "oven", "--broker", &kitchen.node.broker, "--simulated"]);
    oven.env("XDG_STATE_HOME", kitchen.dir.path());
    let _oven = Process::start(oven, &kitchen.dir.path().join("oven.log"));
    wait_for("the oven to find the kitchen", || (kitchen.devices().len() == 12).then_some(()));
    for oven in ["oven1", "oven2", "oven3", "oven4"] {
        assert_eq!(run(brigade(&["ctl", "--api", &kitchen.api(), "devices", "drain", oven])).code(), 0);
    }
    kitchen.order("a");
    kitchen.wait_until_ready("a");
}

#[test]
fn simulated_oven_sees_pizzas_after_its_connections_have_fallen_silent() {
    let kitchen = Kitchen::open().with_devices();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let link = runtime.block_on(brigade_testkit::link::Link::to(kitchen.node.broker.trim_start_matches("mqtt://")));
    let mut oven = brigade(&["robot", "--kind", "oven", "--simulated", "--broker"]);
    oven.arg(format!("mqtt://127.0.0.1:{}", link.port)).env("XDG_STATE_HOME", kitchen.dir.path());
    let _oven = Process::start(oven, &kitchen.dir.path().join("oven.log"));
    wait_for("the oven to find the kitchen", || (kitchen.devices().len() == 12).then_some(()));
    for oven in ["oven1", "oven2", "oven3", "oven4"] {
        assert_eq!(run(brigade(&["ctl", "--api", &kitchen.api(), "devices", "drain", oven])).code(), 0);
    }
    link.silence();
    kitchen.order("a");
    kitchen.wait_until_ready("a");
}

#[test]
fn reserved_name_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let mut oven =
        brigade(&["robot", "--kind", "oven", "--kitchen", "k1", "--name", "all", "--broker", "mqtt://127.0.0.1:1"]);
    oven.env("XDG_STATE_HOME", dir.path());
    let refused = run(oven);
    assert!(refused.code() != 0 && refused.stderr.contains("is reserved"), "{}", refused.stderr);
}
