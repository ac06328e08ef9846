//! Tests that a hold ends the motion of a robot, whether or not the robot can pause.

use brigade_protocol::{Action, Op, TaskStart, TaskState};

use crate::robot::arm::{Arm, FORMS};
use crate::robot::rig::{ROBOT, Rig};
use crate::robot::session_controller::{Controller, task};

/// Longer than any test may take.
const ENDLESS_MS: u64 = 600_000;

async fn start_prep(rig: &Rig) -> Controller {
    let mut controller = rig.connect_controller().await;
    controller.wait_until_ready("arm").await;
    controller.start("arm", TaskStart { max_ms: None, ..task("prep", Action::Prep, ENDLESS_MS) });
    controller.until_task("arm", "1.0.0-prep", TaskState::Running).await;
    controller
}

async fn hold_moving_arm(form: &str) {
    let arm = Arm::start();
    let rig = Rig::start(&format!("{ROBOT}{}", arm.describe_form(form)), "");
    let mut controller = start_prep(&rig).await;
    controller.until("the motion", |_| (arm.read_record().motions > 0).then_some(())).await;
    controller.instruct("arm", Op::Hold);
    controller.until_task("arm", "1.0.0-prep", TaskState::Cancelled).await;
    assert!(!arm.is_moving(), "{form}");
}

#[tokio::test]
async fn robot_that_does_not_pause_is_stopped() {
    futures::future::join_all(FORMS.map(hold_moving_arm)).await;
}

#[tokio::test]
async fn paused_robot_is_stopped_if_it_moves_again() {
    let keys = "exec = 'sleep 600; echo'\nstop = 'true'\nstatus = 'sh machine.sh'";
    let rig = Rig::start(&format!("{ROBOT}{keys}"), r#"echo '{"paused": true}'"#);
    let mut controller = start_prep(&rig).await;
    controller.instruct("arm", Op::Hold);
    controller.until_task("arm", "1.0.0-prep", TaskState::Paused).await;
    rig.write_file("machine.sh", r#"echo '{"paused": false}'"#);
    controller.until_task("arm", "1.0.0-prep", TaskState::Cancelled).await;
}
