//! Tests that a machine is made safe however its adapter, its trial or its permission to move ends.

use std::path::Path;
use std::process::Command;

use brigade_mqtt::broker::{Broker, Options};
use brigade_protocol::{Action, TaskStart, TaskState};
use brigade_testkit::process::{Process, run};
use brigade_testkit::repository;
use brigade_testkit::session_controller::{Controller, task};

const PROGRAM: &str = env!("CARGO_BIN_EXE_brigade-robot");

/// Ignores holds. Its emergency stop is pressed and released during each action, which then never ends by itself.
const RESUMING_ARM: &str = r#"while read -r line; do
    job=${line#*\"job\":\"}; job=${job%%\"*}
    case $line in
        *'"do":"stop"'*) echo stop >>calls; echo "{\"job\": \"$job\", \"done\": true}";;
        *'"do":'*) echo move >>calls; printf '{"estop": true}\n{"estop": false}\n';;
    esac
done"#;

const MISNAMED_HOME: &str = "from brigade import Robot, run
class Arm(Robot):
    def stop(self): pass
    def home(self, j): pass
run(Arm())";

fn create_robot(dir: &Path, options: &str, program: &str, source: &str) -> Command {
    std::fs::write(dir.join("arm"), source).unwrap();
    let mut command = Command::new(PROGRAM);
    command.args(["--kind", "before-oven", "--name", "ending", "--state-dir", ".", "--lines", program]);
    command.args(options.split(' ')).current_dir(dir).env("XDG_STATE_HOME", dir);
    command.env("PYTHONPATH", repository().join("clients/python/src"));
    command
}

/// The table is in Python, whose standard library has terminals and an HTTP server.
#[test]
fn machine_halts_after_every_ending() {
    let table = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/endings/table.py");
    assert!(Command::new("python3").arg("-B").arg(table).arg(PROGRAM).status().unwrap().success());
}

#[tokio::test]
async fn brief_emergency_stop_in_kitchen_stops_robot_that_ignores_holds() {
    let dir = tempfile::tempdir().unwrap();
    let broker = Broker::start(Options::loopback()).unwrap();
    let command = create_robot(dir.path(), &format!("--kitchen k1 --broker {}", broker.url()), "sh arm", RESUMING_ARM);
    let _adapter = Process::start(command, &dir.path().join("log"));
    let mut controller = Controller::connect(&broker.url(), &"k1".parse().unwrap()).await;
    let line = controller.run_task("ending", TaskStart { max_ms: None, ..task("prep", Action::Prep, 1) }).await;
    assert_eq!(line.st, TaskState::Cancelled);
    assert_eq!(std::fs::read_to_string(dir.path().join("calls")).unwrap(), "stop\nmove\nstop\n");
}

#[test]
fn brief_emergency_stop_ends_selftest_of_trial() {
    let dir = tempfile::tempdir().unwrap();
    let ended = run(create_robot(dir.path(), "--selftest --try selftest --yes", "sh arm", RESUMING_ARM));
    assert!(ended.code() == 1 && ended.stderr.contains("brigade: the emergency stop"), "{}", ended.stderr);
    assert!(!ended.stderr.contains("WATCHDOG"), "{}", ended.stderr);
}

#[test]
fn python_robot_without_its_declared_action_does_not_start() {
    let dir = tempfile::tempdir().unwrap();
    let try_stop = |options| run(create_robot(dir.path(), options, "python3 -B arm", MISNAMED_HOME));
    assert_eq!(try_stop("--try stop --yes").code(), 0);
    for (options, cure) in [
        ("--home --try stop --yes", "implement Arm.home(self, job)"),
        ("--selftest --try stop --yes", "implement Arm.selftest(self, job)"),
    ] {
        let ended = try_stop(options);
        assert!(ended.code() == 1 && ended.stderr.lines().last().unwrap().contains(cure), "{}", ended.stderr);
    }
}
