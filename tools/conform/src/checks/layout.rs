//! Checks that a device keeps to its declared programs and reach.

use super::super::bench::Bench;
use super::super::work::SHORT_MS;
use super::super::{Stop, skip};
use brigade_protocol::{Action, CommandResult, Op, ProgramId, TaskStart};

/// A name that no device is expected to list.
const UNLISTED: &str = "conform-unlisted";

impl Bench {
    pub(crate) fn list_programs(&self) -> Vec<ProgramId> {
        self.facts().layout.programs.clone().unwrap_or_default()
    }

    /// Makes an oven with a changeover ready for the bakes of the other checks.
    pub(crate) async fn select_first_program(&mut self) -> Result<(), Stop> {
        let (changeover_ms, boot) = (self.facts().layout.changeover_ms, Some(self.state().boot));
        if let Some(first) = self.list_programs().first().filter(|_| changeover_ms > 0 && self.programmed_boot != boot)
        {
            self.set_program(first, CommandResult::Done).await?;
            self.run_for(changeover_ms).await?;
            self.programmed_boot = boot;
        }
        Ok(())
    }

    async fn set_program(&mut self, program: &ProgramId, expected: CommandResult) -> Result<(), Stop> {
        self.programmed_boot = None;
        let id = self.instruct(Op::ProgramSet(program.clone()));
        self.expect_result(id, expected).await
    }

    fn create_bake(&mut self, program: &str) -> TaskStart {
        let mut task = self.task(SHORT_MS);
        task.params.program = program.parse().ok();
        task
    }
}

pub(super) async fn unlisted_program_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    if bench.list_programs().is_empty() {
        return skip("this device lists no programs");
    }
    let task = bench.create_bake(UNLISTED);
    bench.expect_refusal(&task, CommandResult::RejectedInvalid).await
}

pub(super) async fn programs_are_not_mixed(bench: &mut Bench) -> Result<(), Stop> {
    let ([first, second, ..], Some(lane)) = (&bench.list_programs()[..], bench.facts().lanes.get(1).copied()) else {
        return skip("this device does not have several programs and several slots");
    };
    let (waiting, other) = (bench.create_bake(first.as_str()), bench.create_bake(second.as_str()));
    bench.accept(&waiting).await?;
    let other = TaskStart { lane, after: Some(brigade_protocol::After::loaded(lane)), ..other };
    bench.expect_refusal(&other, CommandResult::RejectedBusy).await
}

pub(super) async fn program_changes_only_on_request(bench: &mut Bench) -> Result<(), Stop> {
    let ([first, second, ..], changeover_ms @ 1..) = (&bench.list_programs()[..], bench.facts().layout.changeover_ms)
    else {
        return skip("this device has no changeover");
    };
    let (early, timely) = (bench.create_bake(second.as_str()), bench.create_bake(second.as_str()));
    bench.expect_refusal(&early, CommandResult::RejectedMode).await?;
    bench.set_program(second, CommandResult::Done).await?;
    bench.run_for(changeover_ms).await?;
    bench.accept(&timely).await?;
    bench.set_program(first, CommandResult::RejectedBusy).await
}

pub(super) async fn transfer_out_of_reach_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let action = [Action::Unload, Action::Load].into_iter().find(|action| bench.facts().action(*action).is_some());
    let Some(action) = action.filter(|_| bench.facts().layout.reach.is_some()) else {
        return skip("this device does not list its reach");
    };
    // With a delay, the gripper's contents are not yet a reason to refuse.
    let mut task = TaskStart { act: action.into(), ..bench.task_after(SHORT_MS, SHORT_MS) };
    (task.params.oven, task.params.slot) = (UNLISTED.parse().ok(), Some(0));
    bench.expect_refusal(&task, CommandResult::RejectedInvalid).await
}
