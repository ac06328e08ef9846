//! Tests the environment variables, messages and configuration errors described in docs/devices/adapter.md.

use brigade_protocol::{Action, Condition, Mode};

use crate::robot::process::{brigade, run};
use crate::robot::rig::{ROBOT, Rig};
use crate::robot::session_controller::task;

#[tokio::test]
async fn camera_script_receives_parameters_and_returns_verdict() {
    let script = "echo $1 $DEVICE_ID $DEVICE_PIZZA $DEVICE_STAGE $DEVICE_LANE $DEVICE_STATION_LANE $DEVICE_SECONDS >calls; echo FAIL";
    let rig = Rig::start("device = [{ id = 'eye', kind = 'camera', exec = 'sh machine.sh' }]", script);
    let (mut controller, mut inspect) = (rig.connect_controller().await, task("first", Action::Inspect, 1_050));
    inspect.params.lane = Some(2);
    assert_eq!(controller.run_task("eye", inspect).await.code, "FAIL");
    assert_eq!(rig.read_file("calls"), "inspect eye 1.0.0 prep 0 2 1.050\n");
    rig.write_file("machine.sh", "echo no verdict");
    assert_eq!(controller.run_action("eye", Action::Inspect).await.code, "UNSURE");
}

#[tokio::test]
async fn status_command_reports_state_and_device_stops_if_output_is_empty() {
    let script = r#"echo '{"occupied": [0], "mode": "MANUAL", "estop": true}'"#;
    let rig = Rig::start(&format!("{ROBOT}exec = 'true'\nstatus = 'sh machine.sh'"), script);
    let mut controller = rig.connect_controller().await;
    let state = controller.wait_for_state("arm", |state| state.mode != Mode::Startup).await;
    assert_eq!((state.mode, state.estop, state.holds.len()), (Mode::Manual, true, 1));
    rig.write_file("machine.sh", "");
    controller.wait_for_state("arm", |state| state.cond == Condition::Stopped).await;
}

#[test]
fn invalid_file_is_rejected_with_helpful_error() {
    let cases = [
        ("", "exactly one of"),
        ("exce = 'x'", "Other valid device keys: exec"),
        ("exec = ' '", "empty"),
        ("http = '10.0.0.20'", "http://HOST:PORT"),
        ("exec = 'x'\nlanes = [0, 1]", "one lane"),
        ("exec = 'x'\nmax_ms = { bake = 1 }", "no action bake"),
        ("exec = 'x'\nmax_ms = { prep = 0 }", "max_ms for prep"),
        ("exec = 'x'\nkey = hunter2", "double quotes"),
        ("exec = 'x'\n[[device]]\nid = 'o'\nkind = 'oven'\nfilled_by = ['arm']\nemptied_by = ['x']", "emptied_by must"),
    ];
    let file = tempfile::NamedTempFile::new().unwrap();
    for (keys, advice) in cases {
        std::fs::write(&file, format!("kitchen = 'k1'\nbrokers = ['mqtt://127.0.0.1:1']\n{ROBOT}{keys}")).unwrap();
        let ended = run(brigade(&["robot", "--file", &file.path().to_string_lossy()]));
        assert!(
            ended.code() == 2 && ended.stderr.contains(advice) && !ended.stderr.contains("hunter2"),
            "{keys}: {}",
            ended.stderr
        );
    }
}
