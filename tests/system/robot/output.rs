//! Tests how a machine's output is read, in all three forms: a "no" is never success, and log output fails no task.

use std::io::Write;

use brigade_protocol::{Action, TaskState};

use crate::robot::arm::serve_http;
use crate::robot::rig::{ROBOT, Rig};

const CAMERA: &str = "[[device]]\nid = 'arm'\nkind = 'camera'\n";

/// Prints the file `output` for each action. In the `lines` form, `JOB` stands for the request's job.
const EXEC: &str = "[ $1 = stop ] || cat output";
const LINES: &str = r#"while read -r line; do
    job=${line#*\"job\":\"}; job=${job%%\"*}
    case $job in stop*) echo "{\"job\": \"$job\", \"done\": true}";; *) LC_ALL=C sed "s/JOB/$job/" output;; esac
done"#;

/// Runs one task for each output, and checks the code with which it ends. An empty code means success.
async fn check_outputs(rig: &Rig, action: Action, cases: &[(&[u8], &str)], set_output: impl Fn(&[u8])) {
    let mut controller = rig.connect_controller().await;
    for (n, (output, code)) in cases.iter().enumerate() {
        set_output(output);
        let mut task = crate::robot::session_controller::task(&action.to_string(), action, 1);
        task.attempt.att += n as u32;
        let line = controller.run_task("arm", task).await;
        let is_success = ["", "PASS", "UNSURE"].contains(code) || (action == Action::Inspect && *code == "FAIL");
        let state = if is_success { TaskState::Finished } else { TaskState::Failed };
        assert_eq!((line.st, line.code.as_str()), (state, *code), "{}: {}", output.escape_ascii(), line.detail);
    }
}

async fn check_program(device: &str, form: &str, action: Action, cases: &[(&[u8], &str)]) -> Rig {
    let rig = Rig::start(&format!("{device}{form} = 'sh machine.sh'"), if form == "exec" { EXEC } else { LINES });
    let write = |output: &[u8]| std::fs::write(rig.path("output"), [output, b"\n"].concat()).unwrap();
    check_outputs(&rig, action, cases, write).await;
    rig
}

#[tokio::test]
async fn camera_failure_is_recognized_in_any_spelling() {
    let cases: [(&[u8], &str); 8] = [
        (b"fail", "FAIL"),
        (b"\xef\xbb\xbfFAIL 0.93\r", "FAIL"),
        (br#"{"Verdict": "Fail"}"#, "FAIL"),
        (b"FAIL\nPASS", "FAIL"),
        (b"inspection failed: burnt", "BAD_OUTPUT"),
        (br#"{"result": "FAIL"}"#, "BAD_OUTPUT"),
        (b"Failed to load the calibration, using defaults\npass", "PASS"),
        (b"looking", "UNSURE"),
    ];
    let rig = check_program(CAMERA, "exec", Action::Inspect, &cases).await;
    assert!(rig.read_file("log").contains("ended an inspection without a verdict"));
}

#[tokio::test]
async fn exec_program_fails_only_if_it_says_so() {
    let cases: [(&[u8], &str); 7] = [
        (b"plate at 21\xb0C", ""),
        (b"{'plate': 21}", ""),
        (b"{\n  \"plate\": 21\n}", ""),
        (b"\xef\xbb\xbf{\"failed\":\"JAMMED\",\"holds\":false}\r", "JAMMED"),
        (b"{\n  \"Failed\": \"JAMMED\"\n}", "JAMMED"),
        (b"{'failed': 'JAMMED'}", "BAD_OUTPUT"),
        (b"FAIL", "NOT_DONE"),
    ];
    check_program(ROBOT, "exec", Action::Discard, &cases).await;
}

#[tokio::test]
async fn line_based_program_fails_only_if_it_says_so() {
    let cases: [(&[u8], &str); 4] = [
        (b"plate at 21\xb0C\n{\"job\": \"JOB\", \"done\": true, \"telem\": {\"plate\": NaN}}", ""),
        (b"\xef\xbb\xbf{\"job\": \"JOB\", \"done\": true, \"Failed\": \"JAMMED\"}", "JAMMED"),
        (br#"{"job": "JOB", "verdict": "fail"}"#, "NOT_DONE"),
        (br#"{"job": "JOB", "ok": false}"#, "BAD_OUTPUT"),
    ];
    check_program(ROBOT, "lines", Action::Discard, &cases).await;
}

#[tokio::test]
async fn server_fails_only_if_it_says_so() {
    let cases: [(&[u8], &str); 6] = [
        (b"OK", ""),
        (br#"{"done": true, "telem": {"plate": NaN}}"#, ""),
        (b"\xef\xbb\xbf{\"Failed\": \"JAMMED\"}", "JAMMED"),
        (br#"{"success": false}"#, "BAD_OUTPUT"),
        (b"jammed", "BAD_OUTPUT"),
        (b"FAIL", "NOT_DONE"),
    ];
    let (sender, bodies) = std::sync::mpsc::channel::<Vec<u8>>();
    let address = serve_http(move |request, mut stream| {
        let body = if request["do"] == "stop" { b"OK".to_vec() } else { bodies.recv().unwrap() };
        let _ = stream.write_all(&[b"HTTP/1.1 200 OK\r\n\r\n", &body[..]].concat());
    });
    let rig = Rig::start(&format!("{ROBOT}http = 'http://{address}'"), "");
    check_outputs(&rig, Action::Discard, &cases, |body| sender.send(body.to_vec()).unwrap()).await;
}

#[tokio::test]
async fn misspelt_emergency_stop_is_obeyed_and_warned_about_once() {
    let script = r#"echo '{"eStop": true, "colour": "red"}'; echo >>calls"#;
    let rig = Rig::start(&format!("{ROBOT}exec = 'true'\nstatus = 'sh machine.sh'"), script);
    rig.connect_controller().await.wait_for_state("arm", |state| state.estop).await;
    crate::robot::process::wait_for("more polls", || (rig.read_file("calls").len() > 2).then_some(()));
    let log = rig.read_file("log");
    assert_eq!([r#""eStop""#, r#""colour""#].map(|field| log.matches(field).count()), [1, 1], "{log}");
}
