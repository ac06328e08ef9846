//! Tests how a sensorless lane is marked as empty after a person has cleared it.

use brigade_protocol::{Action, Cmd, CommandResult, InstructionId, Leaf, Op, Topic};

use crate::robot::process::{Kitchen, Process, brigade, run, wait_for};
use crate::robot::rig::{ROBOT, Rig};

#[test]
fn resolving_incident_marks_sensorless_gripper_empty() {
    let kitchen = Kitchen::open();
    let file = kitchen.dir.path().join(&kitchen.node.kitchen).join("before-oven/occupied-0");
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(&file, "").unwrap();
    let mut robot = brigade(&["robot", "--kind", "before-oven", "--exec", "true", "--broker", &kitchen.node.broker]);
    robot.args(["--kitchen", &kitchen.node.kitchen, "--state-dir"]).arg(kitchen.dir.path());
    let _robot = Process::start(robot, &kitchen.dir.path().join("robot.log"));
    let find_incident = || kitchen.get("/v1/incidents").body["items"][0]["id"].as_u64().map(|id| id.to_string());
    // Resolve the incident each time it appears. A newly started kitchen keeps raising the incident until the rules version has been
    // upgraded.
    wait_for("the gripper to be empty", || {
        if let Some(id) = find_incident() {
            run(brigade(&[
                "ctl",
                "--api",
                &kitchen.api(),
                "incidents",
                "decide",
                &id,
                "lane-clear",
                "--reason",
                "emptied",
            ]));
        }
        (!file.exists()).then_some(())
    });
}

#[tokio::test]
async fn lane_clear_instruction_is_obeyed_only_if_newer_than_last_task() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'true'"), "");
    let mut controller = rig.connect_controller().await;
    controller.run_action("arm", Action::Prep).await;
    for (idx, result, holds) in [(1, CommandResult::RejectedBusy, 1), (99, CommandResult::Done, 0)] {
        let (id, boot) = (InstructionId { index: idx, n: 0 }, controller.states["arm"].boot);
        let cmd = Cmd { id, boot, epoch: controller.epoch, idx, ttl_ms: 5_000, op: Op::LaneClear(0) };
        controller.say(&Topic::Device("arm".parse().unwrap(), Leaf::Cmd), &cmd.into());
        let state =
            controller.wait_for_state("arm", |state| state.cmds.iter().any(|c| c.id == id && c.res == result)).await;
        assert_eq!(state.holds.len(), holds);
    }
}

#[tokio::test]
async fn lane_clear_instruction_does_not_override_sensor() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'true'\nstatus = 'sh machine.sh'"), r#"echo '{"occupied": [0]}'"#);
    let mut controller = rig.connect_controller().await;
    controller.wait_until_ready("arm").await;
    controller.instruct("arm", Op::LaneClear(0));
    assert_eq!(controller.wait_for_state("arm", |state| !state.cmds.is_empty()).await.holds.len(), 1);
}
