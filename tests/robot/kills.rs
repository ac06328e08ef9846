//! Kills the adapter while its machine continues on its own.

use std::time::Duration;

use brigade::protocol::{Action, Mode, Op, TaskState};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use crate::arm::{Arm, FORMS};
use crate::process::wait_for;
use crate::rig::{ROBOT, Rig};
use crate::session_controller::{Controller, task};

/// Longer than any test waits, so that only a stop can end the motion.
const ENDLESS_MS: u64 = 120_000;

#[tokio::test]
async fn killed_adapter_never_overlaps_motions() {
    futures::future::join_all(FORMS.map(|form| kill_repeatedly(form, 6, 1))).await;
}

#[tokio::test]
#[ignore = "takes minutes; `make adapter-test` runs it"]
async fn adapter_killed_200_times_never_overlaps_motions() {
    let seed = std::env::var("ADAPTER_SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or_else(rand::random);
    futures::future::join_all(FORMS.map(|form| kill_repeatedly(form, 200, seed))).await;
}

async fn kill_repeatedly(form: &str, kills: u32, seed: u64) {
    let (arm, mut random, mut in_motion) = (Arm::start(), StdRng::seed_from_u64(seed), 0);
    let mut rig = Rig::start(&format!("{ROBOT}{}", arm.describe_form(form)), "");
    let mut controller = rig.connect_controller().await;
    for kill in 0..kills {
        // Every third kill may happen during startup. The others happen only after a motion has begun, even on a slow computer.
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

/// Returns once the arm has begun another motion.
async fn start_motion(controller: &mut Controller, arm: &Arm, ms: u64) {
    let (before, mut boot) = (arm.read_record().motions, None);
    for _ in 0..12 {
        // The latest state may come from an adapter that has since been killed, so resend the task after each new boot.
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
            // Like a real controller, repeat an instruction that has no result.
            () = tokio::time::sleep(Duration::from_secs(5)) => {
                if boot.is_none() || !controller.states["arm"].cmds.is_empty() {
                    continue;
                }
                eprintln!("An instruction has no result after 5 s");
            }
        }
        send_motion(controller, ms, ENDLESS_MS);
    }
    panic!("the arm did not move: {:#?}", controller.states);
}

fn send_motion(controller: &mut Controller, ms: u64, max_ms: u64) {
    controller.open.clear();
    // Only `prep` can be cancelled, and only `discard` works with a full gripper.
    let action = if controller.states["arm"].holds.is_empty() { Action::Prep } else { Action::Discard };
    let mut task = task(&rand::random::<u32>().to_string(), action, ms);
    (task.params.oven, task.max_ms) = (None, Some(max_ms));
    controller.start("arm", task);
}

/// Lets motions finish, time out or be cancelled, and starts the next one as soon as the adapter allows it.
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
async fn ineffective_stop_command_causes_recorded_overlap() {
    let arm = Arm::start();
    let mut rig = Rig::start(&format!("{ROBOT}{}stop = 'true'", arm.describe_form("http")), "");
    let mut controller = rig.connect_controller().await;
    start_motion(&mut controller, &arm, ENDLESS_MS).await;
    rig.restart_adapter();
    start_motion(&mut controller, &arm, ENDLESS_MS).await;
    assert_eq!(arm.read_record().overlaps, 1);
}

#[tokio::test]
async fn killed_adapter_without_successor_kills_script_and_runs_stop() {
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
async fn killed_adapter_without_successor_stops_http_machine() {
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
