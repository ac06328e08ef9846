//! Tests an oven that has no sensor. The oven's contents are inferred from the robots' actions.

use brigade_protocol::{Action, After, Mode, TaskStart, TaskState};

use crate::robot::rig::Rig;
use crate::robot::session_controller::{Controller, task};

const CELL: &str = "device = [
    { id = 'arm', kind = 'robot.before_oven', exec = 'sh machine.sh' },
    { id = 'arm2', kind = 'robot.after_oven', exec = 'sh machine.sh' },
    { id = 'oven1', kind = 'oven', exec = 'sh machine.sh', filled_by = ['arm'], emptied_by = ['arm2'] },
]";

/// Starts an adapter with robots and an oven, prepares a pizza, and sends a bake task that waits for the pizza to be loaded. `cases`
/// contains the branches of the `case` statement in the machine's shell script.
async fn prepare_pizza(cases: &str, window_ms: u64) -> (Rig, Controller) {
    prepare_bake(cases, 300, window_ms).await
}

/// Like `prepare_pizza`, but with the given bake time. The script must answer within about `bake_ms` + 2 s, or the bake fails with
/// `UNCONFIRMED`.
async fn prepare_bake(cases: &str, bake_ms: u64, window_ms: u64) -> (Rig, Controller) {
    let rig = Rig::start(CELL, &format!("echo $1 >>calls; case $1 in {cases} esac"));
    let mut controller = rig.connect_controller().await;
    controller.run_action("arm", Action::Prep).await;
    controller.wait_until_ready("oven1").await;
    let mut bake = TaskStart { after: Some(After::loaded(0)), ..task("bake", Action::Bake, bake_ms) };
    bake.params.window_ms = Some(window_ms);
    controller.start("oven1", bake);
    controller.until_task("oven1", "1.0.0-bake", TaskState::Waiting).await;
    (rig, controller)
}

#[tokio::test]
async fn sensorless_oven_infers_contents_from_robot_actions() {
    let (_rig, mut controller) = prepare_bake(r#"load) echo '{"moved": true}'; sleep 120;;"#, 5_000, 60_000).await;
    controller.start("arm", task("load", Action::Load, 1));
    controller.until_task("oven1", "1.0.0-bake", TaskState::Finished).await;
    let bake = &controller.states["oven1"].tasks[0];
    assert!(bake.ended_up.unwrap() - bake.began_up.unwrap() >= 5_000, "{bake:?}");
    controller.run_action("arm2", Action::Unload).await;
    assert_eq!(controller.states["arm2"].holds[0].pizza, "1.0.0".parse().ok());
    controller.wait_for_state("oven1", |state| state.holds.is_empty()).await;
}

#[tokio::test]
async fn failed_load_blocks_slot_without_baking() {
    let (rig, mut controller) = prepare_pizza("load) exit 1;;", 60_000).await;
    controller.run_action("arm", Action::Load).await;
    let state = controller.wait_for_state("oven1", |state| !state.holds.is_empty()).await;
    assert_eq!(state.tasks[0].st, TaskState::Waiting);
    std::fs::remove_file(rig.path("k1/oven1/occupied-0")).unwrap();
    controller.wait_for_state("oven1", |state| state.holds.is_empty()).await;
}

#[tokio::test]
async fn failed_load_with_pizza_in_gripper_leaves_slot_empty() {
    let (rig, mut controller) = prepare_pizza(r#"load) echo '{"failed": "BLOCKED", "holds": true}';;"#, 60_000).await;
    assert_eq!(controller.run_action("arm", Action::Load).await.code, "BLOCKED");
    assert_eq!(controller.states["arm"].holds[0].pizza, "1.0.0".parse().ok());
    assert!(!rig.path("k1/oven1/occupied-0").exists());
}

#[tokio::test]
async fn killing_adapter_during_load_makes_slot_overdue() {
    let (mut rig, mut controller) = prepare_pizza("load) sleep 120;;", 60_000).await;
    controller.start("arm", task("load", Action::Load, 1));
    controller.until("the load", |_| rig.read_file("calls").contains("load").then_some(())).await;
    rig.restart_adapter();
    controller.wait_for_state("oven1", |state| state.errors.iter().any(|error| error.code == "OVERDUE")).await;
    controller.until("heat_off", |_| rig.read_file("calls").contains("heat_off").then_some(())).await;
}

#[tokio::test]
async fn heat_is_switched_off_after_window_if_bake_hangs() {
    let (rig, mut controller) = prepare_pizza("bake) sleep 120;;", 100).await;
    controller.run_action("arm", Action::Load).await;
    controller.until_task("oven1", "1.0.0-bake", TaskState::Failed).await;
    controller.until("heat_off", |_| rig.read_file("calls").contains("heat_off").then_some(())).await;
    assert_eq!(controller.states["oven1"].errors[0].code, "OVERDUE");
    controller.run_action("arm2", Action::Discard).await;
    controller.wait_until_ready("oven1").await;
}

#[tokio::test]
async fn line_based_oven_stays_in_startup_mode_until_its_script_sends_a_message() {
    let script = r#"until [ -e go ]; do sleep 0.02; done; echo '{"estop": false}'; read -r _"#;
    let cell = CELL.replacen("sh machine.sh", "true", 2).replace("'oven', exec", "'oven', lines");
    let rig = Rig::start(&cell, script);
    let mut controller = rig.connect_controller().await;
    assert_eq!(controller.wait_for_state("oven1", |state| state.fence.epoch.0 > 0).await.mode, Mode::Startup);
    rig.write_file("go", "");
    controller.wait_until_ready("oven1").await;
}

#[tokio::test]
async fn unconfirmed_bake_fails_within_window_even_if_heat_cannot_be_switched_off() {
    for (bake, bake_ms, code) in [("sleep 120", 300, "UNCONFIRMED"), ("exit 1", 600_000, "EXIT_1")] {
        let (_rig, mut controller) =
            prepare_bake(&format!("bake) {bake};; heat_off) exit 1;;"), bake_ms, 600_000).await;
        controller.run_action("arm", Action::Load).await;
        controller.until_task("oven1", "1.0.0-bake", TaskState::Failed).await;
        assert_eq!(controller.states["oven1"].tasks[0].code, code);
    }
}

#[tokio::test]
async fn bake_fails_if_preceding_heat_off_command_fails() {
    let cases = "bake) exit 1;; heat_off) until [ -e go ]; do sleep 0.02; done; exit 1;;";
    let (rig, mut controller) = prepare_pizza(cases, 600_000).await;
    controller.run_action("arm", Action::Load).await;
    controller.until_task("oven1", "1.0.0-bake", TaskState::Failed).await;
    controller.start("oven1", task("next", Action::Bake, 600_000));
    controller.until_task("oven1", "1.0.0-next", TaskState::Running).await;
    rig.write_file("go", "");
    controller.until_task("oven1", "1.0.0-next", TaskState::Failed).await;
}
