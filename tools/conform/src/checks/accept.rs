//! Checks which tasks the device accepts, and how it rejects the others (rule 5).

use super::super::bench::Bench;
use super::super::seen::Seen;
use super::super::work::{LONG_MS, SHORT_MS};
use super::super::{Stop, expect, skip};
use super::once::NO_LANE;
use brigade_protocol::{
    Act, Action, After, CommandResult as Res, Condition, DeviceKind, Leaf, Millis, Op, Setting, TaskStart, TaskState,
};

/// A delay long enough that the task never becomes due during the run.
pub(super) const LATER_MS: Millis = 600_000;

impl Bench {
    /// Sends a task, and checks that it is refused with the expected result.
    pub(super) async fn expect_refusal(&mut self, task: &TaskStart, expected: Res) -> Result<(), Stop> {
        let id = self.instruct(Op::TaskStart(task.clone()));
        let came = self.result(id).await?;
        let of = task.act.as_str();
        expect(came == expected, || {
            (format!("{expected:?} for a {of} task on lane {}", task.lane), format!("{came:?}"))
        })
    }

    fn unknown_action_task(&mut self) -> TaskStart {
        TaskStart { act: Act::Other("juggle".parse().expect("a word is a valid ID")), ..self.task(SHORT_MS) }
    }

    /// Returns a task that lacks a required parameter, if any of the device's actions requires one.
    fn task_without_parameter(&mut self) -> Option<TaskStart> {
        let offers = |action: Action| self.facts().action(action).is_some();
        let needy = [Action::Load, Action::Unload, Action::Bake, Action::Inspect];
        let action = needy.into_iter().find(|action| offers(*action))?;
        let mut task = self.task_of(action, SHORT_MS);
        (task.params.window_ms, task.params.stage) = (None, None);
        Some(task)
    }

    /// Sends an instruction that puts the device on hold.
    pub(super) async fn hold(&mut self) -> Result<(), Stop> {
        let id = self.instruct(Op::Hold);
        self.expect_result(id, Res::Done).await?;
        let held = |seen: &Seen| (seen.state.as_ref()?.cond == Condition::Held).then_some(());
        self.wait_for("cond HELD", self.limit_ms(), held).await
    }
}

pub(super) async fn unknown_action_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.unknown_action_task();
    bench.expect_refusal(&task, Res::RejectedUnsupported).await
}

pub(super) async fn held_device_rejects_tasks(bench: &mut Bench) -> Result<(), Stop> {
    bench.hold().await?;
    let task = bench.task(SHORT_MS);
    bench.expect_refusal(&task, Res::RejectedMode).await
}

pub(super) async fn task_without_lane_or_parameter_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let no_lane = TaskStart { lane: NO_LANE, after: None, ..bench.task(SHORT_MS) };
    bench.expect_refusal(&no_lane, Res::RejectedInvalid).await?;
    if let Some(task_without_parameter) = bench.task_without_parameter() {
        bench.expect_refusal(&task_without_parameter, Res::RejectedInvalid).await?;
    }
    if !bench.is_oven() {
        let foreign = TaskStart { after: Some(After::loaded(bench.lane())), ..bench.task(SHORT_MS) };
        bench.expect_refusal(&foreign, Res::RejectedInvalid).await?;
    }
    Ok(())
}

pub(super) async fn second_task_in_lane_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let (first, second) = (bench.task(SHORT_MS), bench.task(SHORT_MS));
    bench.accept(&first).await?;
    bench.expect_refusal(&second, Res::RejectedBusy).await
}

pub(super) async fn delayed_task_waits_until_lane_is_free(bench: &mut Bench) -> Result<(), Stop> {
    let first = bench.task(800);
    let action = if bench.action() == Action::Prep { Action::Discard } else { bench.action() };
    let second = TaskStart { after: Some(After::Delay { ms: 100 }), ..bench.task_of(action, SHORT_MS) };
    if bench.is_oven() {
        bench.accept(&first).await?;
        let id = bench.accept(&second).await?;
        bench.allow_start(id);
        bench.run_for(100).await?;
        return bench.expect_waiting(&second.attempt, "its lane has another task and no pizza").await;
    }
    bench.run_task(&first).await?;
    let id = bench.accept(&second).await?;
    bench.allow_start(id);
    let (one, two) = (first.attempt.clone(), second.attempt.clone());
    let limit_ms = bench.limit_ms() + 2_000;
    let begun = |seen: &Seen| seen.task(&two).filter(|st| *st != TaskState::Waiting).map(|_| seen.task(&one));
    let st = bench.wait_for("the delayed task to start when the lane is free", limit_ms, begun).await?;
    expect(st.is_some_and(TaskState::is_over), || {
        ("the first task to end before the delayed task starts".to_owned(), format!("{st:?}"))
    })
}

pub(super) async fn task_is_rejected_if_lane_content_is_unsuitable(bench: &mut Bench) -> Result<(), Stop> {
    let offers = |action: Action| bench.facts().action(action).is_some();
    let (has_prep, finishes) = (offers(Action::Prep), offers(Action::Finish));
    if bench.kind() == DeviceKind::Human {
        return skip("this rule does not apply to people");
    }
    match bench.action() {
        Action::Bake => {
            let empty = TaskStart { after: None, ..bench.task(SHORT_MS) };
            bench.expect_refusal(&empty, Res::RejectedInvalid).await?;
            if bench.require_loading().is_ok() {
                bench.make_due().await?;
                let occupied = bench.task(SHORT_MS);
                bench.expect_refusal(&occupied, Res::RejectedOccupied).await?;
            }
            Ok(())
        }
        _ if has_prep => {
            let (first, _) = bench.start_task(SHORT_MS).await?;
            bench.wait_for_end(&first.attempt).await?;
            let second = bench.task(SHORT_MS);
            bench.expect_refusal(&second, Res::RejectedOccupied).await
        }
        _ if finishes => {
            let task = bench.task_of(Action::Finish, SHORT_MS);
            bench.expect_refusal(&task, Res::RejectedInvalid).await
        }
        _ => skip("none of the device's actions depends on what is in its lane"),
    }
}

pub(super) async fn rejection_reasons_are_checked_in_order(bench: &mut Bench) -> Result<(), Stop> {
    bench.hold().await?;
    let unknown = TaskStart { lane: NO_LANE, ..bench.unknown_action_task() };
    bench.expect_refusal(&unknown, Res::RejectedUnsupported).await?;
    let no_lane = TaskStart { lane: NO_LANE, ..bench.task(SHORT_MS) };
    bench.expect_refusal(&no_lane, Res::RejectedMode).await?;
    bench.reset_device().await?;
    let active = bench.task(LONG_MS);
    let id = bench.accept(&active).await?;
    let no_lane = TaskStart { lane: NO_LANE, ..bench.task(SHORT_MS) };
    bench.expect_refusal(&no_lane, Res::RejectedInvalid).await?;
    if bench.action() == Action::Prep {
        bench.allow_start(id);
        bench.wait_for_start(&active.attempt).await?;
        let in_the_way = bench.task(SHORT_MS);
        bench.expect_refusal(&in_the_way, Res::RejectedBusy).await?;
    }
    Ok(())
}

pub(super) async fn cancel_hold_and_ack_work_in_every_mode(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    bench.accept(&task).await?;
    bench.hold().await?;
    bench.fresh_state().await?;
    let facts = bench.seen.facts_live;
    bench.instruct(Op::FactsGet);
    bench.wait_for("facts after facts.get", bench.limit_ms(), |s| (s.facts_live > facts).then_some(())).await?;
    for op in [Op::Hold, Op::TaskCancel(task.attempt.clone()), Op::Ack(task.attempt.clone()), Op::Resume] {
        let id = bench.instruct(op);
        bench.expect_result(id, Res::Done).await?;
    }
    Ok(())
}

pub(super) async fn busy_device_rejects_settings_and_selftest(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    bench.accept(&task).await?;
    let setting = Setting { hb_ms: Some(bench.hb_ms()), orphan_ms: None };
    for op in [Op::ConfigSet(setting), Op::Selftest] {
        let id = bench.instruct(op);
        bench.expect_result(id, Res::RejectedBusy).await?;
    }
    Ok(())
}

pub(super) async fn new_settings_take_effect(bench: &mut Bench) -> Result<(), Stop> {
    let hb_ms = if bench.hb_ms() == 250 { 300 } else { 250 };
    bench.set(hb_ms, 5_000).await?;
    bench.expect_heartbeat_interval(hb_ms).await
}

pub(super) async fn unknown_or_unreadable_instruction_is_rejected(bench: &mut Bench) -> Result<(), Stop> {
    let unknown = bench.instruct(Op::Unknown("dance".to_owned()));
    bench.expect_result(unknown, Res::RejectedUnsupported).await?;
    // Send a `task.start` without a task.
    let task = bench.task(SHORT_MS);
    let cmd = bench.cmd(Op::TaskStart(task));
    let mut value = serde_json::to_value(&cmd).unwrap_or_default();
    value["v"] = 1.into();
    if let Some(fields) = value.as_object_mut() {
        fields.remove("task");
    }
    bench.send_json(Leaf::Cmd, &value.to_string());
    let id = cmd.id;
    bench.expect_result(id, Res::RejectedInvalid).await
}
