//! Tests that a self-test reaches a machine that declares one, and that its outcome is the instruction's result.

use brigade_protocol::{Action, CommandResult, InstructionId, Op};

use crate::robot::rig::{ROBOT, Rig};
use crate::robot::session_controller::{Controller, task};

const SCRIPT: &str = "echo $1 >>calls
[ $1 = selftest ] || exit 0
until [ -e outcome ]; do sleep 0.02; done
exit $(cat outcome)";

async fn wait_for_result(controller: &mut Controller, id: InstructionId) -> CommandResult {
    controller.until("a result", |c| Some(c.states["arm"].cmds.iter().find(|it| it.id == id)?.res)).await
}

#[tokio::test]
async fn declared_selftest_decides_the_result_and_excludes_tasks() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'sh machine.sh'\nselftest = true"), SCRIPT);
    let mut controller = rig.connect_controller().await;
    controller.wait_until_ready("arm").await;
    let test = controller.instruct("arm", Op::Selftest);
    let prep = controller.start("arm", task("prep", Action::Prep, 1));
    assert_eq!(wait_for_result(&mut controller, prep).await, CommandResult::RejectedBusy);
    assert!(controller.states["arm"].cmds.iter().all(|it| it.id != test));
    rig.write_file("outcome", "1");
    assert_eq!(wait_for_result(&mut controller, test).await, CommandResult::RejectedMode);
    assert_eq!(rig.read_file("calls"), "stop\nselftest\nstop\n");

    rig.write_file("outcome", "0");
    let test = controller.instruct("arm", Op::Selftest);
    assert_eq!(wait_for_result(&mut controller, test).await, CommandResult::Done);
}

#[tokio::test]
async fn released_script_gets_no_selftest_and_its_log_names_place_and_stop() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'sh machine.sh'"), SCRIPT);
    let mut controller = rig.connect_controller().await;
    controller.wait_until_ready("arm").await;
    let test = controller.instruct("arm", Op::Selftest);
    assert_eq!(wait_for_result(&mut controller, test).await, CommandResult::Done);
    controller.run_action("arm", Action::Prep).await;
    controller.run_action("arm", Action::Load).await;
    assert_eq!(rig.read_file("calls"), "stop\nprep\nload\n");
    let log = rig.read_file("log");
    assert!(log.contains("-load, attempt 1, at oven1 slot 0") && log.contains("has confirmed `stop`"), "{log}");
}
