//! Tests broken programs and servers. Each must cause a clear failure, which is reported only after the machine has been stopped.

use std::io::Write;
use std::sync::mpsc;

use brigade_protocol::{Action, Condition, Mode, Op, TaskStart, TaskState};
use futures::future::join_all;

use crate::robot::arm::serve_http;
use crate::robot::process::free_address;
use crate::robot::rig::{ROBOT, Rig};
use crate::robot::session_controller::task;

const SCRIPTS: [(&str, &str); 11] = [
    ("exit 3", "EXIT_3"),
    ("exec ./missing", "UNREACHABLE"),
    ("kill -KILL $$", "SIGNAL_9"),
    ("kill -TERM 0", "SIGNAL_15"),
    ("echo '{oops'", "BAD_OUTPUT"),
    (r#"echo '{"occupied": [7]}'"#, "BAD_OUTPUT"),
    (r"printf '\377\000\n'", "BAD_OUTPUT"),
    ("head -c 1G /dev/zero", "BAD_OUTPUT"),
    ("yes | head -c 1G", "BAD_OUTPUT"),
    ("yes | head -c 1G >&2", "BAD_OUTPUT"),
    (r#"yes '{"pct": 1}' | head -c 1G"#, "BAD_OUTPUT"),
];

async fn expect_failure(rig: &Rig, code: &str) {
    let mut controller = rig.connect_controller().await;
    // The watchdog must not race the other failures: a flood takes seconds of processor time to read.
    let max_ms = Some(if code == "WATCHDOG" { 500 } else { 120_000 });
    let line = controller.run_task("arm", TaskStart { max_ms, ..task("prep", Action::Prep, 1) }).await;
    assert_eq!((line.st, line.code.as_str()), (TaskState::Failed, code), "{}", line.detail);
    controller.until("the line in the log", |_| rig.read_file("log").contains(code).then_some(())).await;
    assert!(rig.read_file("log").len() < 100_000);
    assert_eq!(controller.wait_until_ready("arm").await.holds.len(), 1, "the gripper may contain dough");
}

#[tokio::test]
async fn broken_exec_program_triggers_machine_stop_before_task_fails() {
    for (action, code) in SCRIPTS.into_iter().chain([("trap '' TERM; sleep 120", "WATCHDOG")]) {
        let script = format!("case $1 in stop) echo stop >>calls;; *) {action};; esac");
        let rig = Rig::start(&format!("{ROBOT}exec = 'sh machine.sh'"), &script);
        expect_failure(&rig, code).await;
        assert_eq!(rig.read_file("calls"), "stop\nstop\n");
    }
}

#[tokio::test]
async fn broken_line_based_program_triggers_machine_stop_before_task_fails() {
    let check = async |(action, code): (&str, &str)| {
        let stop = r#"echo stop >>calls; echo "${line%?}, \"done\": true}""#;
        let script = format!("while read -r line; do case $line in *stop*) {stop};; *) {action};; esac; done");
        let rig = Rig::start(&format!("{ROBOT}lines = 'sh machine.sh'"), &script);
        expect_failure(&rig, code).await;
        assert_eq!(rig.read_file("calls"), "stop\nstop\n");
    };
    let more = [("true", "WATCHDOG"), ("sleep 120", "WATCHDOG"), ("exit 0", "EXIT_0")];
    join_all(SCRIPTS.into_iter().chain(more).map(check)).await;
}

#[tokio::test]
async fn broken_server_triggers_machine_stop_before_task_fails() {
    let cases = [
        ("500 Error\r\n\r\noops", 0, "HTTP_500"),
        ("202 Accepted\r\n\r\n", 0, "HTTP_202"),
        ("307 Moved\r\nlocation: /prep\r\n\r\n", 0, "HTTP_307"),
        ("409 Conflict\r\n\r\n{\"failed\": \"JAMMED\"}", 0, "JAMMED"),
        ("200 OK\r\n\r\n{\"done\": false}", 0, "NOT_DONE"),
        ("200 OK\r\n\r\n<html>", 0, "BAD_OUTPUT"),
        ("200 OK\r\n\r\n", 1 << 20, "BAD_OUTPUT"),
        ("", 0, "UNREACHABLE"),
        ("", 0, "WATCHDOG"),
    ];
    for (response, padding_kib, code) in cases {
        let (sender, calls) = mpsc::channel();
        let address = serve_http(move |request, mut stream| {
            let hanging = (code == "WATCHDOG").then(|| stream.try_clone());
            let _ = sender.send((request["do"].clone(), hanging));
            let (response, kib) = if request["do"] == "stop" { ("204 OK\r\n\r\n", 0) } else { (response, padding_kib) };
            let _ = write!(stream, "HTTP/1.1 {response}");
            let _ = (0..kib).try_for_each(|_| stream.write_all(&[b' '; 1_024]));
        });
        let rig = Rig::start(&format!("{ROBOT}http = 'http://{address}'"), "");
        expect_failure(&rig, code).await;
        let calls: Vec<_> = calls.try_iter().map(|(verb, _)| verb).collect();
        // On a slow disk, the watchdog can fire before the `prep` request is sent.
        assert!(calls == ["stop", "prep", "stop"] || (code == "WATCHDOG" && calls == ["stop", "stop"]), "{calls:?}");
    }
}

#[tokio::test]
async fn device_stays_in_startup_if_machine_is_unreachable() {
    for form in ["exec = './missing'", "lines = './missing'", &format!("http = 'http://{}'", free_address())] {
        let rig = Rig::start(&format!("{ROBOT}{form}"), "");
        let state = rig.connect_controller().await.wait_for_state("arm", |state| !state.errors.is_empty()).await;
        assert_eq!((state.mode, state.cond), (Mode::Startup, Condition::Stopped));
        assert!(state.errors[0].detail.contains("UNREACHABLE"), "{state:?}");
    }
}

#[tokio::test]
async fn cancelled_task_stays_open_until_stop_succeeds() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'sleep 120; echo'\nstop = 'sh machine.sh'"), "exit 0");
    let (mut controller, prep) = (rig.connect_controller().await, task("prep", Action::Prep, 1));
    controller.wait_until_ready("arm").await;
    controller.start("arm", prep.clone());
    controller.until_task("arm", "1.0.0-prep", TaskState::Running).await;
    rig.write_file("machine.sh", "exit 1");
    controller.instruct("arm", Op::TaskCancel(prep.attempt));
    let state = controller.wait_for_state("arm", |state| state.cond == Condition::Stopped).await;
    assert_eq!((state.errors[0].code.as_str(), state.tasks[0].st), ("STOP_FAILED", TaskState::Running));
    rig.write_file("machine.sh", "exit 0");
    controller.until_task("arm", "1.0.0-prep", TaskState::Cancelled).await;
}

#[tokio::test]
async fn watchdog_leaves_time_to_brake_within_declared_limit() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'sleep 120; echo'\nstop = 'true'\nmax_ms = {{ discard = 200 }}"), "");
    let mut controller = rig.connect_controller().await;
    controller.until_known("arm").await;
    assert_eq!(controller.facts["arm"].action(Action::Discard).unwrap().max_ms, 10_200);
    for (name, max_ms, motion_ms) in [("default", None, 200), ("longer", Some(10_300), 300)] {
        let line = controller.run_task("arm", TaskStart { max_ms, ..task(name, Action::Discard, 1) }).await;
        assert_eq!(line.detail, format!("no answer within {motion_ms} ms"));
    }
}
