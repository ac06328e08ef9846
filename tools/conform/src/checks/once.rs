//! Checks that each attempt runs at most once (rule 3).

use super::super::bench::Bench;
use super::super::work::{LONG_MS, SHORT_MS};
use super::super::{Stop, expect};
use brigade_protocol::{CommandResult, Lane, Op, TaskStart};

/// A lane number that is out of range for every device.
pub(super) const NO_LANE: Lane = 250;

impl Bench {
    /// Resends an attempt under a new instruction ID, and expects the result DUPLICATE. Then includes the new ID in subsequent leases.
    async fn repeat_attempt(&mut self, task: &TaskStart) -> Result<(), Stop> {
        let again = self.instruct(Op::TaskStart(task.clone()));
        self.expect_result(again, CommandResult::Duplicate).await?;
        self.allow_start(again);
        Ok(())
    }
}

pub(super) async fn attempt_runs_at_most_once(bench: &mut Bench) -> Result<(), Stop> {
    let (task, id) = bench.start_task(LONG_MS).await?;
    bench.repeat_attempt(&task).await?;
    let ended = bench.wait_for_end(&task.attempt).await?;
    bench.repeat_attempt(&task).await?;
    let cmd = brigade_protocol::Cmd { id, ..bench.cmd(Op::TaskStart(task.clone())) };
    bench.send_cmd(&cmd);
    bench.run_for(bench.quiet_ms()).await?;
    bench.fresh_state().await?;
    let st = bench.seen.task(&task.attempt);
    expect(st == Some(ended), || (format!("{} to stay {ended:?}", task.attempt.id), format!("{st:?}")))
}

pub(super) async fn refused_attempt_never_runs(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    let refused = bench.instruct(Op::TaskStart(TaskStart { lane: NO_LANE, ..task.clone() }));
    let res = bench.result(refused).await?;
    expect(res != CommandResult::Done, || {
        (format!("a refusal, because lane {NO_LANE} does not exist"), format!("{res:?}"))
    })?;
    bench.repeat_attempt(&task).await?;
    bench.expect_not_run(&task.attempt, "it had already been rejected").await
}

pub(super) async fn acknowledged_attempt_never_runs_again(bench: &mut Bench) -> Result<(), Stop> {
    let (task, id) = bench.start_task(SHORT_MS).await?;
    bench.wait_for_end(&task.attempt).await?;
    bench.acknowledge(&task.attempt).await?;
    let cmd = brigade_protocol::Cmd { id, ..bench.cmd(Op::TaskStart(task.clone())) };
    bench.send_cmd(&cmd);
    bench.expect_not_run(&task.attempt, "it was acknowledged, and its instruction ID is known").await?;
    bench.repeat_attempt(&task).await?;
    bench.expect_not_run(&task.attempt, "it was acknowledged").await
}
