//! Checks how many tasks and IDs a device remembers, and for how long (rule 7).

use super::super::bench::Bench;
use super::super::work::LONG_MS;
use super::super::{Stop, expect};
use super::accept::LATER_MS;
use brigade_protocol::{Cmd, CommandResult, Millis, Op, TaskState};

/// Delay before reusing the ID of an acknowledged task. It is just under the 10 s for which a device must remember the ID.
const KEPT_MS: Millis = 9_500;
/// Maximum number of active tasks per lane. The same limit applies to unacknowledged tasks.
const TASKS_MAX: usize = 8;

pub(super) async fn ids_are_remembered_for_ten_seconds(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    let id = bench.accept(&task).await?;
    bench.instruct(Op::TaskCancel(task.attempt.clone()));
    bench.wait_for_end(&task.attempt).await?;
    bench.acknowledge(&task.attempt).await?;
    bench.run_for(KEPT_MS).await?;
    let cmd = Cmd { id, ..bench.cmd(Op::TaskStart(task.clone())) };
    bench.send_cmd(&cmd);
    bench.fresh_state().await?;
    let st = bench.seen.task(&task.attempt);
    expect(st.is_none(), || (format!("no new task for the known instruction ID {id}"), format!("{st:?}")))?;
    let again = bench.instruct(Op::TaskStart(task));
    bench.expect_result(again, CommandResult::Duplicate).await
}

pub(super) async fn ninth_unacknowledged_task_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let mut attempts = Vec::new();
    for _ in 0..TASKS_MAX {
        let task = bench.task(LONG_MS);
        bench.accept(&task).await?;
        bench.instruct(Op::TaskCancel(task.attempt.clone()));
        bench.wait_for("CANCELLED", bench.limit_ms(), |seen| seen.task_is(&task.attempt, TaskState::Cancelled)).await?;
        attempts.push(task.attempt);
    }
    let ninth = bench.task(LONG_MS);
    let id = bench.instruct(Op::TaskStart(ninth));
    bench.expect_result(id, CommandResult::RejectedBusy).await?;
    bench.acknowledge(&attempts[0]).await?;
    let tenth = bench.task(LONG_MS);
    bench.accept(&tenth).await.map(drop)
}

pub(super) async fn ninth_active_task_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    for _ in 0..TASKS_MAX {
        let task = bench.task_after(LATER_MS, LONG_MS);
        bench.accept(&task).await?;
    }
    let ninth = bench.task_after(LATER_MS, LONG_MS);
    let id = bench.instruct(Op::TaskStart(ninth));
    bench.expect_result(id, CommandResult::RejectedBusy).await
}
