//! Checks the action `home` (rule 13). Only `transfers` tests the robot's path out of a place.

use super::super::bench::Bench;
use super::super::work::{LONG_MS, SHORT_MS};
use super::super::{Stop, expect, skip};
use brigade_protocol::{ARM_CLEAR, Act, Action, CommandResult, Millis, Op, TaskStart, TaskState};

impl Bench {
    fn create_homing(&mut self, ms: Millis) -> TaskStart {
        TaskStart { act: Act::home(), ..self.task_of(Action::Discard, ms) }
    }

    fn require_home(&self) -> Result<(), Stop> {
        if self.facts().find_act(&Act::home()).is_some() { Ok(()) } else { skip("this device does not declare `home`") }
    }

    async fn send_home(&mut self) -> Result<(), Stop> {
        let task = self.create_homing(SHORT_MS);
        self.run_task(&task).await?;
        let st = self.wait_for_end(&task.attempt).await?;
        let code = self.line(&task.attempt).map(|line| format!("{} {}", line.code, line.detail)).unwrap_or_default();
        expect(st == TaskState::Finished, || ("`home` to be FINISHED".to_owned(), format!("{st:?} {code}")))
    }
}

pub(super) async fn home_is_accepted_only_if_declared(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.create_homing(LONG_MS);
    if bench.require_home().is_err() {
        let id = bench.instruct(Op::TaskStart(task));
        return bench.expect_result(id, CommandResult::RejectedUnsupported).await;
    }
    bench.accept(&task).await?;
    bench.expect_waiting(&task.attempt, "no lease has listed `home`").await
}

pub(super) async fn home_finishes_at_rest_and_can_be_repeated(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_home()?;
    for _ in 0..2 {
        bench.send_home().await?;
        bench.expect_standstill("FINISHED").await?;
    }
    let reading = bench.fresh_state().await?.telem.and_then(|mut telem| telem.remove(ARM_CLEAR));
    expect(reading.as_ref().is_none_or(|value| *value == true), || {
        (format!("{ARM_CLEAR} to be true or missing after `home`"), format!("{reading:?}"))
    })?;
    if bench.has_transfers() { bench.check_home_from_slot().await } else { Ok(()) }
}

pub(super) async fn home_keeps_the_gripper_as_it_is(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_home()?;
    if bench.action() == Action::Prep {
        let (prep, _) = bench.start_task(SHORT_MS).await?;
        bench.wait_for_end(&prep.attempt).await?;
    }
    let before = bench.fresh_state().await?.holds;
    bench.send_home().await?;
    let after = bench.fresh_state().await?.holds;
    expect(after == before, || (format!("the gripper to hold {before:?}"), format!("{after:?}")))
}
