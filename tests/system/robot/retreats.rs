//! Tests what the adapter accepts as evidence that a robot is out of the way, and that a motion ends without the adapter.

use brigade_conform::{Hands, Options};
use brigade_protocol::{Act, Action, Cmd, CommandResult, Epoch, Mode, Op, TaskStart, TaskState};
use serde_json::json;

use crate::robot::process::{brigade, run, wait_for};
use crate::robot::rig::Rig;
use crate::robot::session_controller::task;

const UNLOADER: &str = "[[device]]\nid = 'arm'\nkind = 'robot.after_oven'\nexec = 'sh machine.sh'\n";
const SAY_CLEAR: &str = r#"echo '{"clear": true}'"#;

fn create_homing() -> TaskStart {
    TaskStart { act: Act::home(), ..task("home", Action::Unload, 100) }
}

#[tokio::test]
async fn script_that_succeeds_at_everything_never_goes_home() {
    let rig = Rig::start(UNLOADER, "");
    let mut controller = rig.connect_controller().await;
    assert!(!controller.wait_until_ready("arm").await.is_clear());
    let id = controller.start("arm", create_homing());
    let result = controller.until("a result", |c| Some(c.states["arm"].cmds.iter().find(|it| it.id == id)?.res)).await;
    assert_eq!(result, CommandResult::RejectedUnsupported);

    let rig = Rig::start(&format!("{UNLOADER}home = true"), "");
    let line = rig.connect_controller().await.run_task("arm", create_homing()).await;
    assert_eq!((line.st, line.code.as_str()), (TaskState::Failed, "NOT_CLEAR"));
}

#[tokio::test]
async fn declared_home_names_its_place_and_keeps_the_pizza() {
    let script = format!("[ $1 = home ] || exit 0\necho $DEVICE_OVEN $DEVICE_SLOT $DEVICE_MAX_MS >left\n{SAY_CLEAR}");
    let rig = Rig::start(&format!("{UNLOADER}home = true\nmax_ms = {{ home = 45000, unload = 9000 }}"), &script);
    let mut controller = rig.connect_controller().await;
    controller.run_action("arm", Action::Unload).await;
    let line = controller.run_task("arm", TaskStart { max_ms: None, ..create_homing() }).await;
    assert_eq!((line.st, rig.read_file("left").as_str()), (TaskState::Finished, "oven1 0 45000\n"));
    assert_eq!(controller.states["arm"].holds[0].pizza, "1.0.0".parse().ok());
}

#[tokio::test]
async fn robot_is_clear_after_failure_only_by_declaration_or_by_reading_after_its_stop() {
    let cases = [
        ("", "true", "true", false),
        ("", SAY_CLEAR, "true", false),
        ("", "true", r#"echo '{"telem": {"ArmClear": true}}'"#, false),
        ("", "true", SAY_CLEAR, true),
        ("stop_retreats = true", "true", "true", true),
        ("stop_retreats = true", "true", r#"echo '{"clear": false}'"#, false),
    ];
    for (keys, unload, stop, is_clear) in cases {
        let script = format!("case $1 in unload) {unload}; exit 1;; stop) {stop};; esac");
        let rig = Rig::start(&format!("{UNLOADER}{keys}"), &script);
        let mut controller = rig.connect_controller().await;
        assert_eq!(controller.run_action("arm", Action::Unload).await.st, TaskState::Failed);
        assert_eq!(controller.states["arm"].is_clear(), is_clear, "{keys} {script}");
    }
}

/// The kitchen would send the robot home at once, and that would fail.
#[tokio::test]
async fn failure_is_not_reported_before_the_protective_stop_that_caused_it() {
    let script = r#"case $1 in
        unload) touch failed; exit 1;;
        stop) [ ! -e failed ] || touch tripped;;
        status) [ -e tripped ] && echo '{"mode": "INTERVENED"}' || echo '{"mode": "AUTOMATIC"}';;
    esac"#;
    let rig = Rig::start(&format!("{UNLOADER}home = true\nstatus = 'sh machine.sh status'"), script);
    let mut controller = rig.connect_controller().await;
    assert_eq!(controller.run_action("arm", Action::Unload).await.st, TaskState::Failed);
    assert_eq!(controller.states["arm"].mode, Mode::Intervened);
}

#[tokio::test]
async fn motion_is_killed_and_stopped_at_its_limit_while_adapter_is_frozen() {
    let script = "case $1 in
        unload) kill -STOP $(cat adapter); touch frozen; exec flock moving sleep 600;;
        stop) [ ! -e frozen ] || flock moving touch stopped;;
    esac";
    let rig = Rig::start(UNLOADER, script);
    rig.write_file("adapter", &rig.process.as_ref().unwrap().id().to_string());
    let mut controller = rig.connect_controller().await;
    controller.wait_until_ready("arm").await;
    controller.start("arm", TaskStart { max_ms: Some(3_000), ..task("unload", Action::Unload, 100) });
    let stopped = rig.path("stopped");
    let waiting = tokio::task::spawn_blocking(move || wait_for("the stop", || stopped.exists().then_some(())));
    tokio::select! {
        result = waiting => result.unwrap(),
        () = controller.until_task("arm", "1.0.0-unload", TaskState::Failed) => panic!("the adapter was not frozen"),
    }
}

#[tokio::test]
async fn conformance_kit_tells_home_from_script_that_ignores_it() {
    for (script, failed) in
        [(format!("[ $1 != home ] || {SAY_CLEAR}"), vec![]), (String::new(), vec!["R13.2", "R13.3"])]
    {
        let rig = Rig::start(&format!("hb_ms = 400\n{}home = true", UNLOADER.replace("after", "before")), &script);
        let options = Options {
            broker: rig.broker.url(),
            credentials: None,
            signing_key: None,
            dialer: brigade_net::tls::Dialer::plain(),
            kitchen: "k1".parse().unwrap(),
            device: "arm".parse().unwrap(),
            only: vec!["R13".to_owned()],
            patience_ms: 30_000,
        };
        let report = brigade_conform::run(options, Hands::default(), None, |_| {}).await.unwrap();
        assert_eq!((report.failed(), report.skipped()), (failed, vec![]));
    }
}

/// Released programs, also behind a released adapter, would take `recipe` as part of the motion's name.
#[tokio::test]
async fn cargo_has_keys_of_its_own() {
    let mut unload = task("unload", Action::Unload, 100);
    unload.params.recipe = "funghi".parse().ok();
    unload.params.size = "large".parse().ok();
    let op = Op::TaskStart(unload.clone());
    let sent = json!(Cmd { id: "1-0".parse().unwrap(), boot: 1, epoch: Epoch(1), idx: 1, ttl_ms: 1, op });
    assert_eq!(sent["task"]["cargo"], json!({ "recipe": "funghi", "size": "large" }));
    assert_eq!(sent["task"]["params"].get("recipe"), None);

    let rig = Rig::start(
        UNLOADER,
        "[ $1 != unload ] || echo $DEVICE_RECIPE$DEVICE_SIZE/$DEVICE_CARGO_RECIPE $DEVICE_CARGO_SIZE >got",
    );
    rig.connect_controller().await.run_task("arm", unload).await;
    assert_eq!(rig.read_file("got"), "/funghi large\n");
}

#[test]
fn only_robot_can_declare_home() {
    let ended = run(brigade(&["robot", "--kind", "oven", "--home"]));
    assert_eq!(ended.code(), 2);
    assert!(ended.stderr.contains("only robots have home"), "{}", ended.stderr);
}
