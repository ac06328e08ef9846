//! Checks the cancellation of tasks (rule 10).

use super::super::bench::Bench;
use super::super::work::LONG_MS;
use super::super::{Hand, Stop, expect, skip};
use brigade_protocol::{Action, CancelClass, CommandResult, Op, TaskState};

impl Bench {
    /// Checks that the machine is stationary after the device has sent `report`. Always passes if `--still` was not given.
    pub(super) async fn expect_standstill(&mut self, report: &str) -> Result<(), Stop> {
        if matches!(self.hands.still, Hand::Missing) {
            return Ok(());
        }
        let (lane, expected) = (self.lane(), format!("{report} only after the machine has stopped"));
        self.hands.still.work("still", lane).await.map_err(|came| Stop::Failed { expected, came })
    }

    /// Returns a testable action whose cancel class satisfies the predicate `is_so`.
    fn find_action_by_cancel_class(&self, is_so: impl Fn(CancelClass) -> bool) -> Option<Action> {
        let class = |action: &Action| self.facts().action(*action).is_some_and(|facts| is_so(facts.cancel));
        [self.action(), Action::Discard].into_iter().find(class)
    }
}

pub(super) async fn running_task_is_cancelled_if_class_is_always(bench: &mut Bench) -> Result<(), Stop> {
    let Some(action) = bench.find_action_by_cancel_class(|class| class == CancelClass::Always) else {
        return skip("this device has no testable action with `cancel` set to ALWAYS");
    };
    let task = bench.task_of(action, 4 * LONG_MS);
    bench.run_task(&task).await?;
    bench.wait_for_motion().await?;
    let id = bench.instruct(Op::TaskCancel(task.attempt.clone()));
    bench.expect_result(id, CommandResult::Done).await?;
    let st = bench.wait_for_end(&task.attempt).await?;
    expect(st == TaskState::Cancelled, || ("CANCELLED".to_owned(), format!("{st:?}")))?;
    bench.expect_standstill("CANCELLED").await
}

pub(super) async fn waiting_task_is_cancelled(bench: &mut Bench) -> Result<(), Stop> {
    let Some(action) = bench.find_action_by_cancel_class(|class| class != CancelClass::Always) else {
        return skip("this device has no testable action with `cancel` set to UNTIL_START or NEVER");
    };
    let task = bench.task_of(action, LONG_MS);
    bench.accept(&task).await?;
    let id = bench.instruct(Op::TaskCancel(task.attempt.clone()));
    bench.expect_result(id, CommandResult::Done).await?;
    let st = bench.wait_for_end(&task.attempt).await?;
    expect(st == TaskState::Cancelled, || ("CANCELLED".to_owned(), format!("{st:?}")))
}

pub(super) async fn uncancellable_task_runs_to_its_end(bench: &mut Bench) -> Result<(), Stop> {
    let Some(action) = bench.find_action_by_cancel_class(|class| class != CancelClass::Always) else {
        return skip("this device has no testable action with `cancel` set to UNTIL_START or NEVER");
    };
    let task = bench.task_of(action, LONG_MS);
    bench.run_task(&task).await?;
    let id = bench.instruct(Op::TaskCancel(task.attempt.clone()));
    bench.expect_result(id, CommandResult::RejectedUnsupported).await?;
    let st = bench.wait_for_end(&task.attempt).await?;
    let has_ended = matches!(st, TaskState::Finished | TaskState::Failed);
    expect(has_ended, || ("FINISHED or FAILED, as if the task had not been cancelled".to_owned(), format!("{st:?}")))
}
