//! Checks watchdogs, baking, and how a device handles pizzas that stay in an oven too long (rule 9).

use super::super::bench::Bench;
use super::super::seen::Seen;
use super::super::work::{LONG_MS, SHORT_MS};
use super::super::{Hand, Stop, expect, skip};
use brigade_host::clock;
use brigade_protocol::{Action, CommandResult, Level, Millis, Op, TaskStart, TaskState};

/// Watchdog limit, set well below the duration of the test tasks.
const MAX_MS: Millis = 500;

pub(super) async fn watchdog_ends_task(bench: &mut Bench) -> Result<(), Stop> {
    expect_watchdog_end(bench, false).await
}

pub(super) async fn machine_stands_still_after_watchdog(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() && matches!(bench.hands.still, Hand::Missing) {
        return skip(
            "no message reports whether the machine has stopped: pass --still COMMAND, which must exit with 0 if it has",
        );
    }
    match expect_watchdog_end(bench, false).await {
        Ok(()) => bench.expect_standstill("WATCHDOG").await,
        Err(Stop::Failed { .. }) => skip("the watchdog did not end the task: see R9.1"),
        Err(stop) => Err(stop),
    }
}

pub(super) async fn watchdog_counts_time_on_hold(bench: &mut Bench) -> Result<(), Stop> {
    expect_watchdog_end(bench, true).await
}

/// Runs a task that would take ten times its time limit, and expects the watchdog to abort it.
async fn expect_watchdog_end(bench: &mut Bench, is_held: bool) -> Result<(), Stop> {
    if bench.is_oven() {
        return skip("bakes are exempt: see R9.4");
    }
    let task = TaskStart { max_ms: Some(MAX_MS), ..bench.task(10 * MAX_MS) };
    bench.run_task(&task).await?;
    let begun_at = clock::boottime_ms();
    if is_held {
        bench.hold().await?;
    }
    let expected = format!("FAILED (code WATCHDOG) {MAX_MS} ms after the task started");
    let limit_ms = MAX_MS + bench.limit_ms();
    let over = |seen: &Seen| seen.task(&task.attempt).filter(|st| st.is_over());
    let st = bench.wait_for(&expected, limit_ms, over).await?;
    let (code, after_ms) = (bench.line(&task.attempt).map(|line| line.code.clone()), clock::boottime_ms() - begun_at);
    let is_watchdog_failure = st == TaskState::Failed && code.as_deref() == Some("WATCHDOG") && after_ms * 2 > MAX_MS;
    expect(is_watchdog_failure, || (expected, format!("{st:?} with {code:?} after {after_ms} ms")))
}

pub(super) async fn watchdog_never_ends_bakes(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() {
        return skip("this device is not an oven");
    }
    let task = TaskStart { max_ms: Some(MAX_MS), ..bench.task(3 * MAX_MS) };
    bench.run_task(&task).await?;
    bench.cut(Vec::new()).await?;
    let st = bench.wait_for_end(&task.attempt).await?;
    expect(st == TaskState::Finished, || {
        ("the bake to continue after max_ms and a lost connection".to_owned(), format!("{st:?}"))
    })
}

fn is_overdue(seen: &Seen) -> bool {
    let fault = |state: &brigade_protocol::State| {
        state.errors.iter().any(|fault| fault.code == "OVERDUE" && fault.lvl == Level::Critical)
    };
    seen.state.as_ref().is_some_and(fault)
}

pub(super) async fn pizza_left_in_oven_is_overdue(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() {
        return skip("this device is not an oven");
    }
    if bench.facts().conveyor.is_some() {
        return skip("this oven is a conveyor");
    }
    let mut task = bench.task(SHORT_MS);
    task.params.window_ms = Some(LONG_MS);
    let sent_at = clock::boottime_ms();
    bench.run_task(&task).await?;
    bench.wait_for_end(&task.attempt).await?;
    bench.fresh_state().await?;
    // On a busy machine, the window can be over before its state has been read. OVERDUE is then right.
    let is_early = is_overdue(&bench.seen) && clock::boottime_ms() < sent_at + LONG_MS;
    expect(!is_early, || ("no OVERDUE within the window".to_owned(), "OVERDUE".to_owned()))?;
    let limit_ms = LONG_MS + bench.limit_ms();
    bench.wait_for("the error OVERDUE with level CRITICAL", limit_ms, |seen| is_overdue(seen).then_some(())).await?;
    bench.perform_manual_step(|hands| &mut hands.clear, "clear").await?;
    bench.wait_for("no OVERDUE once the slot is empty", limit_ms, |seen| (!is_overdue(seen)).then_some(())).await
}

pub(super) async fn bake_beyond_limit_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let Some(limit_ms) = bench.facts().action(Action::Bake).map(|bake| bake.max_ms).filter(|ms| *ms > 0) else {
        return skip("the device's facts have no max_ms for bakes");
    };
    let task = bench.task(limit_ms + 1);
    bench.expect_refusal(&task, CommandResult::RejectedInvalid).await
}

pub(super) async fn heat_off_cancels_bake(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() {
        return skip("this device is not an oven");
    }
    let limit_ms = bench.facts().action(Action::Bake).map(|bake| bake.max_ms).filter(|ms| *ms > 0);
    let (task, _) = bench.start_task(limit_ms.unwrap_or(Millis::MAX).min(10 * LONG_MS)).await?;
    let id = bench.instruct(Op::HeatOff(task.lane));
    bench.expect_result(id, CommandResult::Done).await?;
    let st = bench.wait_for_end(&task.attempt).await?;
    expect(st == TaskState::Cancelled, || ("the bake to be CANCELLED".to_owned(), format!("{st:?}")))
}

pub(super) async fn occupied_slot_is_overdue_after_reboot(bench: &mut Bench) -> Result<(), Stop> {
    if !bench.is_oven() {
        return skip("this device is not an oven");
    }
    let reboot = bench.reboot().await?;
    if reboot.state.holds.is_empty() {
        return skip("its slot was empty after the power cycle: pass --load and --clear");
    }
    expect(reboot.is_overdue, || {
        ("the error OVERDUE with level CRITICAL".to_owned(), format!("{:?}", reboot.state.errors))
    })
}
