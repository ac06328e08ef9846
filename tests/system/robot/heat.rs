//! Tests when the sentinel of a kitchen's oven must leave the heat on. `crates/adapter/tests/endings` tests that it switches the heat off.

use std::fs::File;
use std::time::{Duration, Instant};

use brigade_protocol::{Action, After, TaskStart, TaskState};

use crate::robot::process::wait_for;
use crate::robot::rig::Rig;
use crate::robot::session_controller::task;

const CELL: &str = "device = [
    { id = 'arm', kind = 'robot.before_oven', exec = 'true' },
    { id = 'arm2', kind = 'robot.after_oven', exec = 'true' },
    { id = 'oven1', kind = 'oven', exec = 'sh machine.sh', filled_by = ['arm'], emptied_by = ['arm2'] },
]";
const OVEN: &str = "echo $1 >>calls";

#[tokio::test]
async fn killed_adapter_leaves_heat_on_until_window_has_passed() {
    // Together, they are longer than the lease of an idle oven.
    let bake_ms = 8_000;
    let window_ms = 7_000;
    let mut rig = Rig::start(CELL, OVEN);
    let mut controller = rig.connect_controller().await;
    controller.run_action("arm", Action::Prep).await;
    controller.wait_until_ready("oven1").await;
    let mut bake = TaskStart { after: Some(After::loaded(0)), ..task("bake", Action::Bake, bake_ms) };
    bake.params.window_ms = Some(window_ms);
    controller.start("oven1", bake);
    controller.until_task("oven1", "1.0.0-bake", TaskState::Waiting).await;
    let before_bake = Instant::now();
    controller.start("arm", task("load", Action::Load, 1));
    controller.until("the bake", |_| rig.read_file("calls").contains("bake").then_some(())).await;
    rig.process = None;
    wait_for("heat_off", || (rig.read_file("calls") == "bake\nheat_off\n").then_some(()));
    assert!(before_bake.elapsed() >= Duration::from_millis(bake_ms + window_ms));
}

#[tokio::test]
async fn next_adapter_dismisses_sentinel_of_last_one() {
    let mut rig = Rig::start(CELL, OVEN);
    let mut controller = rig.connect_controller().await;
    controller.wait_until_ready("oven1").await;
    let lock = File::open(rig.path("k1/oven1/sentinel")).unwrap();
    assert!(lock.try_lock().is_err());
    rig.restart_adapter();
    controller.until("the end of the sentinel", |_| lock.try_lock().ok()).await;
    assert_eq!(rig.read_file("calls"), "");
}
