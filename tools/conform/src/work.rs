//! Builds and runs standalone test tasks for each kind of device, and resets the device between checks.

use super::bench::Bench;
use super::hands::MANUAL_STEP_TIMEOUT_MS;
use super::{Stop, expect, skip};
use brigade_host::clock;
use brigade_protocol::{
    Action, After, Attempt, CancelClass, CommandResult, Condition, DeviceKind, Id, InstructionId, Lane, Millis, Op,
    Params, Setting, TaskStart, TaskState, ZoneOp,
};

/// Default `start_within_ms` for test tasks.
const START_WITHIN_MS: Millis = 600_000;
/// Task duration that is long enough to observe the task while it is running.
pub(super) const LONG_MS: Millis = 1_500;
/// Task duration for checks that need the task to finish quickly.
pub(super) const SHORT_MS: Millis = 60;

impl Bench {
    pub(super) fn kind(&self) -> DeviceKind {
        self.facts().kind
    }

    pub(super) fn is_oven(&self) -> bool {
        self.kind() == DeviceKind::Oven
    }

    pub(super) fn lane(&self) -> Lane {
        self.facts().lanes.first().copied().unwrap_or(0)
    }

    /// Returns an action that this kind of device can perform without other devices. For a robot, this may be `discard`, which works even
    /// if the gripper is empty.
    pub(super) fn action(&self) -> Action {
        let offers = |action| self.facts().action(action).is_some();
        match self.kind() {
            DeviceKind::Oven => Action::Bake,
            DeviceKind::Camera => Action::Inspect,
            DeviceKind::BeforeOven | DeviceKind::AfterOven | DeviceKind::Both | DeviceKind::Human
                if offers(Action::Prep) =>
            {
                Action::Prep
            }
            DeviceKind::BeforeOven | DeviceKind::AfterOven | DeviceKind::Both | DeviceKind::Human => Action::Discard,
        }
    }

    /// Creates a task for the default action. An oven's task waits until its slot is loaded.
    pub(super) fn task(&mut self, ms: Millis) -> TaskStart {
        self.task_of(self.action(), ms)
    }

    pub(super) fn task_of(&mut self, action: Action, ms: Millis) -> TaskStart {
        let n = self.next_idx();
        let word = |text: String| text.parse::<Id>().expect("letters and digits are a valid ID");
        let after = (action == Action::Bake).then(|| After::loaded(self.lane()));
        let bake = action == Action::Bake;
        let inspect = action == Action::Inspect;
        let stage = self.facts().stages.first().cloned().unwrap_or_else(|| word("prep".to_owned()));
        let params = Params {
            ms: Some(ms),
            window_ms: bake.then_some(START_WITHIN_MS),
            travel_ms: self.facts().conveyor.map(|belt| belt.travel_ms),
            program: self.list_programs().first().map(|program| word(program.to_string())),
            station: inspect.then(|| self.options.device.clone()),
            stage: inspect.then_some(stage),
            ..Params::default()
        };
        TaskStart {
            attempt: Attempt { id: word(format!("conform-{n}")), att: 1 },
            pizza: word(format!("pizza-{n}")),
            act: action.into(),
            lane: self.lane(),
            params,
            start_within_ms: Some(START_WITHIN_MS),
            max_ms: None,
            after,
        }
    }

    /// Creates a task that becomes due `delay_ms` after it is accepted.
    pub(super) fn task_after(&mut self, delay_ms: Millis, ms: Millis) -> TaskStart {
        TaskStart { after: Some(After::Delay { ms: delay_ms }), ..self.task(ms) }
    }

    /// Sends a task, and fails if it is not accepted.
    pub(super) async fn accept(&mut self, task: &TaskStart) -> Result<InstructionId, Stop> {
        let id = self.instruct(Op::TaskStart(task.clone()));
        self.expect_result(id, CommandResult::Done).await?;
        Ok(id)
    }

    /// Satisfies the start condition of a waiting task. For an oven, this means loading the slot. For other devices, this does nothing,
    /// because their tasks only need a lease.
    pub(super) async fn make_due(&mut self) -> Result<(), Stop> {
        if !self.is_oven() {
            return Ok(());
        }
        self.perform_manual_step(|hands| &mut hands.load, "load").await?;
        let expected = "the loaded object to appear in `holds`";
        self.wait_for(expected, MANUAL_STEP_TIMEOUT_MS, |seen| (!seen.state.as_ref()?.holds.is_empty()).then_some(()))
            .await
    }

    /// Skips the check if the device is an oven that can't be loaded. Such an oven would never start a task.
    pub(super) fn require_loading(&self) -> Result<(), Stop> {
        let is_missing =
            matches!(self.hands.load, super::Hand::Missing) || matches!(self.hands.clear, super::Hand::Missing);
        if self.is_oven() && is_missing {
            return skip(
                "an oven starts no task until its slot is loaded: pass --load and --clear, or --simulated, or use a terminal",
            );
        }
        Ok(())
    }

    /// Like `require_loading`, but also skips the check if only a person can load the oven, because that would take too long.
    pub(super) fn require_quick_loading(&self) -> Result<(), Stop> {
        self.require_loading()?;
        if self.is_oven() && !self.hands.load.is_automated() {
            return skip("loading by hand is too slow for this check: pass --load COMMAND");
        }
        Ok(())
    }

    /// Starts a task, and waits until it is running.
    pub(super) async fn start_task(&mut self, ms: Millis) -> Result<(TaskStart, InstructionId), Stop> {
        let task = self.task(ms);
        let id = self.run_task(&task).await?;
        Ok((task, id))
    }

    /// Sends a task and satisfies its start condition. Then lists the task in the device's leases, and waits until the task has started.
    pub(super) async fn run_task(&mut self, task: &TaskStart) -> Result<InstructionId, Stop> {
        self.require_loading()?;
        let id = self.accept(task).await?;
        self.make_due().await?;
        self.allow_start(id);
        self.wait_for_start(&task.attempt).await?;
        Ok(id)
    }

    /// Waits until an attempt has started. A short task may already have ended.
    pub(super) async fn wait_for_start(&mut self, attempt: &Attempt) -> Result<(), Stop> {
        let expected = format!("{} to start", attempt.id);
        let limit_ms = self.limit_ms();
        let st = self
            .wait_for(&expected, limit_ms, |seen| seen.task(attempt).filter(|st| *st != TaskState::Waiting))
            .await?;
        let has_begun = !matches!(st, TaskState::Expired | TaskState::Cancelled);
        expect(has_begun, || (expected, format!("{st:?}")))
    }

    /// Waits until an attempt has ended, and returns its final state.
    pub(super) async fn wait_for_end(&mut self, attempt: &Attempt) -> Result<TaskState, Stop> {
        let expected = format!("{} to end", attempt.id);
        let limit_ms = self.end_limit_ms();
        self.wait_for(&expected, limit_ms, |seen| seen.task(attempt).filter(|st| st.is_over())).await
    }

    /// Returns how long to wait for a task to end, allowing for its watchdog limit.
    fn end_limit_ms(&self) -> Millis {
        let max_ms = self.facts().action(self.action()).map_or(0, |action| action.max_ms);
        max_ms + self.limit_ms()
    }

    /// Checks that an attempt keeps waiting and does not start.
    pub(super) async fn expect_waiting(&mut self, attempt: &Attempt, why: &str) -> Result<(), Stop> {
        self.run_for(self.quiet_ms()).await?;
        self.fresh_state().await?;
        let st = self.seen.task(attempt);
        expect(st == Some(TaskState::Waiting), || {
            (
                format!("{} to stay WAITING, because {why}", attempt.id),
                st.map_or("no such task".to_owned(), |st| format!("{st:?}")),
            )
        })
    }

    /// Checks that an attempt is never executed.
    pub(super) async fn expect_not_run(&mut self, attempt: &Attempt, why: &str) -> Result<(), Stop> {
        self.run_for(self.quiet_ms()).await?;
        self.fresh_state().await?;
        let st = self.seen.task(attempt);
        let is_idle = matches!(st, None | Some(TaskState::Cancelled | TaskState::Expired));
        expect(is_idle, || (format!("{} not to run, because {why}", attempt.id), format!("{st:?}")))
    }

    /// Acknowledges an attempt, and waits until the device has removed the attempt from its task list.
    pub(super) async fn acknowledge(&mut self, attempt: &Attempt) -> Result<(), Stop> {
        self.instruct(Op::Ack(attempt.clone()));
        let expected = format!("{} to be removed from tasks after its ack", attempt.id);
        self.wait_for(&expected, self.limit_ms(), |seen| seen.task(attempt).is_none().then_some(())).await
    }

    // Reset

    /// Waits until the device is online. Then releases all holds, removes all tasks and any pizza, and restores the original settings.
    pub(super) async fn reset_device(&mut self) -> Result<(), Stop> {
        self.answers = super::bench::Answers::default();
        let limit_ms = self.limit_ms().max(MANUAL_STEP_TIMEOUT_MS);
        self.wait_for("the device to be online", limit_ms, |seen| seen.is_online().then_some(())).await?;
        let has_started =
            |seen: &super::seen::Seen| (seen.state.as_ref()?.mode != brigade_protocol::Mode::Startup).then_some(());
        self.wait_for("a mode other than STARTUP", limit_ms, has_started).await?;
        let lease = self.lease_of_latest(&[]);
        self.lease(lease);
        if self.fresh_state().await?.cond == Condition::Held {
            self.instruct(Op::Resume);
            let idx = self.next_idx();
            self.send_all_cmd(ZoneOp::Resume, idx, None);
        }
        self.end_tasks().await?;
        self.empty().await?;
        self.select_first_program().await?;
        self.restore_settings().await
    }

    /// Cancels all tasks that can be cancelled, waits for the others to end, and acknowledges all of them.
    async fn end_tasks(&mut self) -> Result<(), Stop> {
        let deadline = clock::boottime_ms() + self.end_limit_ms();
        while !self.state().tasks.is_empty() {
            let lines = self.state().tasks.clone();
            for line in &lines {
                let action = line.act.as_ref().and_then(|act| act.known());
                let class = action.and_then(|action| self.facts().action(action)).map(|action| action.cancel);
                let may_stop = line.st == TaskState::Waiting || class == Some(CancelClass::Always);
                match line.st.is_over() {
                    true => {
                        self.instruct(Op::Ack(line.attempt.clone()));
                    }
                    false if may_stop => {
                        self.instruct(Op::TaskCancel(line.attempt.clone()));
                    }
                    false => {}
                }
            }
            let left =
                || format!("tasks {}", lines.iter().map(|l| l.attempt.id.as_str()).collect::<Vec<_>>().join(" "));
            expect(clock::boottime_ms() < deadline, || ("no tasks after cancellation and ack".to_owned(), left()))?;
            let _ = self
                .wait_for("a change", self.quiet_ms(), |seen| (seen.state.as_ref()?.tasks != lines).then_some(()))
                .await;
        }
        Ok(())
    }

    /// Removes the pizza from the device.
    async fn empty(&mut self) -> Result<(), Stop> {
        if self.state().holds.is_empty() {
            return Ok(());
        }
        match self.kind() {
            DeviceKind::Oven => self.perform_manual_step(|hands| &mut hands.clear, "clear").await?,
            DeviceKind::BeforeOven
            | DeviceKind::AfterOven
            | DeviceKind::Both
            | DeviceKind::Human
            | DeviceKind::Camera => {
                let discard = self.task_of(Action::Discard, SHORT_MS);
                let id = self.accept(&discard).await?;
                self.allow_start(id);
                self.wait_for_end(&discard.attempt).await?;
                self.acknowledge(&discard.attempt).await?;
                self.answers.open.clear();
            }
        }
        let is_empty = |seen: &super::seen::Seen| seen.state.as_ref()?.holds.is_empty().then_some(());
        self.wait_for("an empty device", MANUAL_STEP_TIMEOUT_MS, is_empty).await
    }

    /// Changes `hb_ms` and `orphan_ms`, and waits until the device's facts show the new values.
    pub(super) async fn set(&mut self, hb_ms: Millis, orphan_ms: Millis) -> Result<(), Stop> {
        let setting = Setting { hb_ms: Some(hb_ms), orphan_ms: Some(orphan_ms) };
        let id = self.instruct(Op::ConfigSet(setting));
        self.expect_result(id, CommandResult::Done).await?;
        let is_so = |seen: &super::seen::Seen| {
            seen.facts.as_ref().is_some_and(|f| (f.hb_ms, f.orphan_ms) == (hb_ms, orphan_ms)).then_some(())
        };
        self.wait_for("facts with the new settings", self.limit_ms(), is_so).await
    }

    async fn restore_settings(&mut self) -> Result<(), Stop> {
        let Some(before) = self.facts_before.clone() else { return Ok(()) };
        if (before.hb_ms, before.orphan_ms) == (self.facts().hb_ms, self.facts().orphan_ms) {
            return Ok(());
        }
        self.set(before.hb_ms, before.orphan_ms).await
    }
}
