//! Tests what happens when the adapter is killed while its machine is moving.

use std::time::Duration;

use brigade_protocol::{Action, Mode, Op, TaskState};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::robot::arm::{Arm, FORMS};
use crate::robot::process::wait_for;
use crate::robot::rig::{ROBOT, Rig};
use crate::robot::session_controller::{Controller, task};

/// A motion duration that is longer than any test timeout, so that the motion ends only if the machine is told to stop.
const ENDLESS_MS: u64 = 120_000;

#[tokio::test]
async fn repeatedly_killing_adapter_never_causes_overlapping_motions() {
    futures::future::join_all(FORMS.map(|form| kill_repeatedly(form, 6, 1))).await;
}

#[tokio::test]
#[ignore = "takes minutes; `make long-adapter` runs it"]
async fn killing_adapter_200_times_never_causes_overlapping_motions() {
    let seed = std::env::var("ADAPTER_SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or_else(rand::random);
    futures::future::join_all(FORMS.map(|form| kill_repeatedly(form, 200, seed))).await;
}

async fn kill_repeatedly(form: &str, kills: u32, seed: u64) {
    let (arm, mut random, mut in_motion) = (Arm::start(), StdRng::seed_from_u64(seed), 0);
    let mut rig = Rig::start(&format!("{ROBOT}{}", arm.describe_form(form)), "");
    let mut controller = rig.connect_controller().await;
    for kill in 0..kills {
        // In two rounds out of three, wait for a motion to begin. This ensures that the adapter is sometimes killed during a motion, even
        // on a slow computer. In the remaining round, the adapter may be killed during startup.
        if kill % 3 != 1 {
            start_motion(&mut controller, &arm, if kill % 3 == 0 { ENDLESS_MS } else { 30 }).await;
        }
        let lifetime = Duration::from_micros(random.random_range(0..600_000));
        let _ = tokio::time::timeout(lifetime, keep_busy(&mut controller, &mut random)).await;
        in_motion += u32::from(arm.is_moving());
        rig.restart_adapter();
    }
    start_motion(&mut controller, &arm, ENDLESS_MS).await;
    let (motions, overlaps) = (arm.read_record().motions, arm.read_record().overlaps);
    eprintln!("--{form}, seed {seed}: {kills} kills, {in_motion} in motion; {motions} motions, {overlaps} overlaps");
    assert_eq!(overlaps, 0);
}

/// Starts another motion, and waits until the arm has begun to move.
async fn start_motion(controller: &mut Controller, arm: &Arm, ms: u64) {
    let (before, mut boot) = (arm.read_record().motions, None);
    for _ in 0..12 {
        // The latest state may come from an adapter that has since been killed, so resend the task whenever the boot ID changes.
        let find_boot = |c: &Controller| c.states.get("arm").filter(|s| s.mode == Mode::Automatic).map(|s| s.boot);
        let has_moved = || arm.read_record().motions > before;
        let changed = controller.until("a new boot", |c| find_boot(c).filter(|found| Some(*found) != boot));
        let moved = async {
            while !has_moved() {
                tokio::time::sleep(Duration::from_millis(2)).await;
            }
        };
        tokio::select! {
            found = changed => boot = Some(found),
            () = moved => return,
            // Resend the instruction if no result arrives, as a real controller does.
            () = tokio::time::sleep(Duration::from_secs(5)) => {
                if boot.is_none() || !controller.states["arm"].cmds.is_empty() {
                    continue;
                }
                eprintln!("No result received within 5 s; resending the instruction");
            }
        }
        send_motion(controller, ms, ENDLESS_MS);
    }
    panic!("the arm did not move: {:#?}", controller.states);
}

fn send_motion(controller: &mut Controller, ms: u64, max_ms: u64) {
    controller.open.clear();
    // Prefer `prep`, the only action that can be cancelled. If the gripper is full, only `discard` is possible.
    let action = if controller.states["arm"].holds.is_empty() { Action::Prep } else { Action::Discard };
    let mut task = task(&rand::random::<u32>().to_string(), action, ms);
    (task.params.oven, task.max_ms) = (None, Some(max_ms));
    controller.start("arm", task);
}

/// Keeps the arm moving. Each motion finishes, times out or is cancelled, and the next one starts as soon as the adapter allows it.
async fn keep_busy(controller: &mut Controller, random: &mut StdRng) {
    loop {
        let state = controller.wait_until_ready("arm").await;
        match state.tasks.iter().find(|line| !line.st.is_over()) {
            None => {
                send_motion(controller, if random.random() { ENDLESS_MS } else { 30 }, random.random_range(50..500))
            }
            Some(line) if line.st == TaskState::Running && random.random() => {
                controller.instruct("arm", Op::TaskCancel(line.attempt.clone()));
            }
            Some(_) => {}
        }
        controller.wait_for_state("arm", |next| *next != state).await;
    }
}

#[tokio::test]
async fn overlapping_motions_are_detected_if_stop_command_does_nothing() {
    let arm = Arm::start();
    let mut rig = Rig::start(&format!("{ROBOT}{}stop = 'true'", arm.describe_form("http")), "");
    let mut controller = rig.connect_controller().await;
    start_motion(&mut controller, &arm, ENDLESS_MS).await;
    rig.restart_adapter();
    start_motion(&mut controller, &arm, ENDLESS_MS).await;
    assert_eq!(arm.read_record().overlaps, 1);
}

#[tokio::test]
async fn script_is_killed_and_stop_command_runs_if_killed_adapter_is_not_restarted() {
    // The stop command can acquire the lock only after the action's processes have exited.
    let script =
        "case $1 in stop) flock busy echo stop >>calls;; *) flock busy sh -c 'echo move >>calls; sleep 120';; esac";
    let mut rig = Rig::start(&format!("{ROBOT}exec = 'sh machine.sh'"), script);
    let mut controller = rig.connect_controller().await;
    controller.wait_until_ready("arm").await;
    send_motion(&mut controller, ENDLESS_MS, ENDLESS_MS);
    controller.until("the motion", |_| rig.read_file("calls").contains("move").then_some(())).await;
    rig.process = None;
    wait_for("the stop", || (rig.read_file("calls") == "stop\nmove\nstop\n").then_some(()));
}

#[tokio::test]
async fn http_machine_is_stopped_if_killed_adapter_is_not_restarted() {
    let arm = Arm::start();
    let mut rig = Rig::start(&format!("{ROBOT}{}", arm.describe_form("http")), "");
    start_motion(&mut rig.connect_controller().await, &arm, ENDLESS_MS).await;
    let stops = arm.read_record().stops;
    rig.process = None;
    wait_for("the stop", || (arm.read_record().stops > stops).then_some(()));
}

#[tokio::test]
async fn terminated_adapter_stops_machine_before_exit() {
    for form in FORMS {
        let arm = Arm::start();
        let mut rig = Rig::start(&format!("{ROBOT}{}", arm.describe_form(form)), "");
        start_motion(&mut rig.connect_controller().await, &arm, ENDLESS_MS).await;
        let process = rig.process.as_mut().unwrap();
        let pid = rustix::process::Pid::from_raw(process.id().cast_signed()).unwrap();
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).unwrap();
        wait_for("the exit", || (!process.is_running()).then_some(()));
        assert!(!arm.is_moving(), "{form}");
    }
}

#[tokio::test]
async fn second_adapter_for_same_device_waits() {
    let rig = Rig::start(&format!("{ROBOT}exec = 'echo >>calls'"), "");
    rig.connect_controller().await.wait_until_ready("arm").await;
    let _second = rig.spawn_adapter();
    wait_for("the message", || rig.read_file("log").contains("waiting for its previous adapter").then_some(()));
    assert_eq!(rig.read_file("calls"), "stop\n");
}
