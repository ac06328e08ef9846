//! Tests `--try` and `--commission`, which move a machine without a kitchen, and the conformance kit's transfers.

use std::path::Path;
use std::process::Command;

use brigade_conform::{Hands, Options};
use rustix::process::Signal;

use crate::robot::process::{Process, brigade, run, wait_for};
use crate::robot::rig::{ROBOT, Rig};

const RECORD: &str = "echo $1 $DEVICE_OVEN $DEVICE_SLOT >>calls";

/// Returns the command for a robot whose script is `machine.sh` in this directory.
fn create_trial(dir: &Path, options: &str) -> Command {
    let mut command = brigade(&["robot", "--exec", "sh machine.sh", "--state-dir", "."]);
    command.args(options.split(' ')).current_dir(dir).env("XDG_STATE_HOME", dir);
    command
}

fn create_machine(script: &str) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("machine.sh"), format!("{RECORD}\n{script}")).unwrap();
    dir
}

fn list_calls(dir: &Path) -> String {
    std::fs::read_to_string(dir.join("calls")).unwrap_or_default().lines().collect::<Vec<_>>().join(", ")
}

#[test]
fn one_action_moves_only_after_yes_and_shows_its_messages() {
    let dir = create_machine(r#"[ $1 != load ] || echo '{"pct": 50}'"#);
    for (answer, calls) in [("", ""), ("\n", ""), ("n\n", ""), ("y\n", "stop, load oven 1, stop")] {
        let mut command = create_trial(dir.path(), "--kind before-oven --name tried --try load --slot 1");
        std::fs::write(dir.path().join("answer"), answer).unwrap();
        command.stdin(std::fs::File::open(dir.path().join("answer")).unwrap());
        let ended = run(command);
        assert_eq!((list_calls(dir.path()).as_str(), ended.code()), (calls, i32::from(calls.is_empty())));
        let is_shown = [r#""do":"load""#, r#"← {"pct":50.0}"#, "Done in"].map(|text| ended.stdout.contains(text));
        assert_eq!(is_shown, [!calls.is_empty(); 3], "{}", ended.stdout);
    }
}

#[test]
fn second_trial_is_refused_and_does_not_wait_for_the_first() {
    let dir = create_machine("[ $1 != load ] || sleep 600");
    let command = create_trial(dir.path(), "--kind before-oven --name one --yes --try load");
    let _first = Process::start(command, &dir.path().join("log"));
    wait_for("the first motion", || list_calls(dir.path()).contains("load").then_some(()));
    for name in ["one", "two"] {
        let ended = run(create_trial(dir.path(), &format!("--kind before-oven --name {name} --yes --try prep")));
        assert!(ended.code() == 1 && ended.stderr.contains("another trial is running"), "{}", ended.stderr);
    }
    assert!(!list_calls(dir.path()).contains("prep"));
}

#[test]
fn trial_fails_with_the_cause_and_starts_no_later_step() {
    let cases = [
        ("--try unload", "", "has no action \"unload\"", ""),
        ("--try home", "", "declare home with --home", ""),
        ("--try load", "echo no air >&2; exit 1", "no air", "stop"),
        ("--try load --status=./pressed", "", "emergency stop", "stop, stop"),
        ("--commission", "[ $1 != load ] || exit 3", "EXIT_3", "stop, prep, load oven 0, stop, stop"),
    ];
    for (options, script, cause, calls) in cases {
        let dir = create_machine(script);
        brigade_host::files::replace(&dir.path().join("pressed"), r#"echo '{"estop": true}'"#, 0o700).unwrap();
        let ended = run(create_trial(dir.path(), &format!("--kind before-oven --name tried --yes {options}")));
        assert!(ended.code() == 1 && ended.stderr.lines().last().unwrap().contains(cause), "{}", ended.stderr);
        // After a failed `stop`, a helper process sends another one.
        let seen = list_calls(dir.path());
        assert!(seen == calls || (calls == "stop" && seen == "stop, stop"), "{options}: {seen}");
    }
}

#[test]
fn ctrl_c_stops_the_motion() {
    let dir = create_machine("[ $1 != load ] || sleep 600");
    let command = create_trial(dir.path(), "--kind before-oven --name tried --try load --yes");
    let mut trial = Process::start(command, &dir.path().join("log"));
    wait_for("the motion", || list_calls(dir.path()).contains("load").then_some(()));
    trial.signal(Signal::INT);
    assert_eq!(wait_for("the end", || trial.exit_code()), 1);
    assert!(list_calls(dir.path()).starts_with("stop, load oven 0, stop"));
}

#[tokio::test]
async fn machine_that_works_for_a_kitchen_is_refused_under_any_name() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'sh ./machine.sh'"), RECORD);
    rig.connect_controller().await.wait_until_ready("arm").await;
    for name in ["", " --name arm", " --name other"] {
        let ended = run(create_trial(&rig.path(""), &format!("--kind before-oven --try prep --yes{name}")));
        assert!(ended.stderr.contains("arm is working for kitchen k1"), "{}", ended.stderr);
    }
    assert_eq!(list_calls(&rig.path("")), "stop");
}

#[test]
fn guided_run_visits_each_place_and_prints_a_valid_file() {
    let script = r#"case $1 in
        unload) [ $(grep -c unload calls) -le 2 ] || sleep 600;;
        home) echo '{"clear": true}';;
    esac"#;
    let dir = create_machine(script);
    let options = "--kind after-oven --name tried --commission --oven o --slot 0,1 --home --selftest --yes";
    let ended = run(create_trial(dir.path(), options));
    assert_eq!(ended.code(), 0, "{}", ended.stderr);
    // The interruption can come before the script has noted its call.
    let calls = list_calls(dir.path()).replace("unload o 0, stop", "stop");
    assert_eq!(
        calls,
        "stop, selftest, unload o 0, finish, unload o 1, finish, discard, discard o 0, stop, home o 0, stop"
    );
    let settings = &ended.stdout[ended.stdout.find("[[device]]").unwrap()..];
    std::fs::write(dir.path().join("cell.toml"), settings).unwrap();
    assert!(settings.contains("typ_ms = { unload = ") && settings.contains("home = 30000"), "{settings}");
    let mut again = brigade(&["robot", "--file", "cell.toml", "--state-dir", ".", "--try", "home", "--yes"]);
    again.current_dir(dir.path()).env("XDG_STATE_HOME", dir.path());
    assert_eq!(run(again).code(), 0);
}

#[tokio::test]
async fn conformance_kit_finds_home_that_fails_only_inside_the_oven() {
    for (condition, failed) in [("true", vec![]), ("[ -z \"$DEVICE_OVEN\" ]", vec!["R13.2"])] {
        let script = format!("{RECORD}\n[ $1 != home ] || {{ {condition} && echo '{{\"clear\": true}}'; }}");
        let rig = Rig::start(&format!("hb_ms = 400\n{ROBOT}exec = 'sh machine.sh'\nhome = true"), &script);
        let options = Options {
            broker: rig.broker.url(),
            credentials: None,
            signing_key: None,
            dialer: brigade_net::tls::Dialer::plain(),
            kitchen: "k1".parse().unwrap(),
            device: "arm".parse().unwrap(),
            only: vec!["G1".to_owned(), "R13.2".to_owned()],
            patience_ms: 30_000,
        };
        let report = brigade_conform::run(options, Hands::default(), "o/2".parse().ok(), |_| {}).await.unwrap();
        assert_eq!((report.failed(), report.skipped()), (failed, vec![]));
        assert!(list_calls(&rig.path("")).contains("load o 2, discard o 2"));
    }
}
