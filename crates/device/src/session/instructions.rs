//! Handles `cmd` messages: checks each instruction, then carries out its operation (rules 2, 3, 5, 7, 10).

use super::task::fits;
use super::tasks::Found;
use super::{Notice, Output, Session};
use brigade_protocol::{
    Action, After, Attempt, CancelClass, Cmd, CommandResult, DeviceKind, InstructionId, Lane, Millis, Op, Setting,
    TaskStart,
};

/// Range of `hb_ms` in `config.set`, in milliseconds.
const HEARTBEAT_MS: std::ops::RangeInclusive<Millis> = 50..=10_000;
/// Maximum value of `orphan_ms` in `config.set`, in milliseconds.
const ORPHAN_MS_MAX: Millis = 600_000;

impl Session {
    pub(super) fn execute_instruction(&mut self, now: Millis, cmd: Cmd) {
        let attempt = cmd.attempt();
        let op = cmd.op.name().to_owned();
        let notice = Notice::Instructed { id: cmd.id, epoch: cmd.epoch, op, attempt: attempt.clone() };
        self.out.push(Output::Notice(notice));
        self.handle_epoch(now, cmd.epoch);
        if cmd.boot != self.boot {
            return self.record_result(now, cmd.id, attempt, CommandResult::StaleBoot);
        }
        if cmd.epoch < self.fence {
            return self.record_result(now, cmd.id, attempt, CommandResult::StaleEpoch);
        }
        if self.memory.knows(cmd.id) || self.tasks.knows(cmd.id) {
            // The controller resent the instruction because it missed the result. Just republish the state.
            return self.publish_state_again();
        }
        match self.execute_op(now, &cmd) {
            Some(result) => self.record_result(now, cmd.id, attempt, result),
            None => self.publish_state_again(),
        }
    }

    /// Republishes the state. Does nothing if the state has just changed, because `finish` will then publish it with the next `rev`.
    fn publish_state_again(&mut self) {
        if !self.is_changed {
            self.send(self.state());
        }
    }

    /// Executes the operation and returns its result. Returns None for `state.get` and `facts.get`, which only publish messages, and for a
    /// self-test that has not ended.
    fn execute_op(&mut self, now: Millis, cmd: &Cmd) -> Option<CommandResult> {
        match &cmd.op {
            Op::TaskStart(task) => Some(self.accept(now, cmd, task)),
            Op::TaskCancel(attempt) => Some(self.cancel(now, cmd.id, attempt)),
            Op::Hold => Some(self.hold(true, cmd.idx)),
            Op::Resume => Some(self.hold(false, cmd.idx)),
            Op::StateGet => None,
            Op::FactsGet => {
                self.send(self.facts.clone());
                None
            }
            Op::ConfigSet(setting) => Some(self.configure(setting)),
            Op::Selftest => self.begin_selftest(cmd.id),
            Op::Ack(attempt) => Some(self.acknowledge(now, attempt)),
            Op::HeatOff(lane) => Some(self.heat_off(now, *lane)),
            Op::LaneClear(lane) => Some(self.clear_lane(cmd, *lane)),
            Op::ProgramSet(program) => Some(self.set_program(now, cmd, program)),
            Op::Unknown(_) => Some(CommandResult::RejectedUnsupported),
        }
    }

    /// Records the result of an instruction.
    pub(super) fn record_result(
        &mut self,
        now: Millis,
        id: InstructionId,
        attempt: Option<Attempt>,
        result: CommandResult,
    ) {
        self.is_changed |= self.memory.record(id, result);
        match result {
            CommandResult::Done => self.memory.remember(now, id),
            // Don't remember this instruction's ID. The controller may resend the instruction with the correct boot ID or epoch, and the
            // retry must not be mistaken for a duplicate.
            CommandResult::StaleBoot | CommandResult::StaleEpoch => {}
            CommandResult::Duplicate
            | CommandResult::RejectedMode
            | CommandResult::RejectedBusy
            | CommandResult::RejectedUnsupported
            | CommandResult::RejectedInvalid
            | CommandResult::RejectedOccupied => self.memory.remember(now, id),
        }
        if result != CommandResult::Done {
            self.out.push(Output::Notice(Notice::Refused { id, result, attempt }));
        }
    }

    fn accept(&mut self, now: Millis, cmd: &Cmd, task: &TaskStart) -> CommandResult {
        let Cmd { id, ttl_ms, .. } = *cmd;
        if self.tasks.is_known(id, &task.attempt) || self.memory.knows_attempt(&task.attempt) {
            return CommandResult::Duplicate;
        }
        if let Some(refusal) = self.refusal(task).or_else(|| self.find_layout_refusal(now, task)) {
            // Remember the attempt, so that it can't start later. The controller treats the refusal as proof that the attempt will never
            // run.
            self.memory.remember_attempt(now, task.attempt.clone());
            return refusal;
        }
        let max_ms = task.max_ms.or_else(|| Some(self.facts.find_act(&task.act)?.max_ms));
        let within_ms = task.start_within_ms.unwrap_or(ttl_ms);
        self.tasks.accept(now, id, task.clone(), within_ms, max_ms.unwrap_or(0));
        let latest = self.latest_starts.entry(task.lane).or_default();
        *latest = (cmd.epoch.incarnation(), cmd.idx).max(*latest);
        self.beat(now);
        CommandResult::Done
    }

    /// Returns the reason for refusing this task, or None if it is acceptable (rule 5).
    fn refusal(&self, task: &TaskStart) -> Option<CommandResult> {
        if self.facts.find_act(&task.act).is_none() {
            return Some(CommandResult::RejectedUnsupported);
        }
        // `home` needs no parameter, and works with any content of the gripper.
        let action = task.act.known();
        if !self.is_automatic() || self.holding.is_held() {
            return Some(CommandResult::RejectedMode);
        }
        let is_valid = self.facts.lanes.contains(&task.lane) && action.and_then(|it| task.params.missing(it)).is_none();
        if !is_valid || !self.can_wait_for(task) || self.exceeds_bake_limit(task) || self.assumes_other_belt(task) {
            return Some(CommandResult::RejectedInvalid);
        }
        let is_delayed = matches!(task.after, Some(After::Delay { .. }));
        let is_lane_busy = self.tasks.is_busy(task.lane) && !is_delayed;
        if !self.status.accepts || self.selftest.is_some() || is_lane_busy || self.tasks.is_full(task.lane) {
            return Some(CommandResult::RejectedBusy);
        }
        self.refusal_for_content(task, action?, is_delayed)
    }

    /// Returns true if the task was planned for the wrong oven type (conveyor or deck) or the wrong belt speed.
    fn assumes_other_belt(&self, task: &TaskStart) -> bool {
        task.act.known() == Some(Action::Bake)
            && task.params.travel_ms != self.facts.conveyor.map(|belt| belt.travel_ms)
    }

    /// Returns true if the bake would take longer than the oven allows (rule 9).
    fn exceeds_bake_limit(&self, task: &TaskStart) -> bool {
        let declared = task.act.known().filter(|act| *act == Action::Bake).and_then(|act| self.facts.action(act));
        declared.is_some_and(|bake| bake.max_ms > 0 && task.params.ms.is_some_and(|ms| ms > bake.max_ms))
    }

    /// Returns true if the device supports the task's start condition. Every device supports a delayed start. Only an oven can wait for an
    /// event, and that event must occur in the slot that the task uses.
    fn can_wait_for(&self, task: &TaskStart) -> bool {
        match task.after {
            Some(After::Event { lane, .. }) => self.facts.kind == DeviceKind::Oven && lane == task.lane,
            Some(After::Delay { .. }) | None => true,
        }
    }

    /// Returns a refusal if the lane's contents are incompatible with the task. Delayed tasks are checked when they start.
    fn refusal_for_content(&self, task: &TaskStart, action: Action, is_delayed: bool) -> Option<CommandResult> {
        let holds = self.tasks.named(&self.status.holds);
        let is_empty = !holds.iter().any(|hold| hold.lane == task.lane);
        let waits_for_loading = task.after.is_some() && !is_delayed && is_empty;
        if is_delayed || waits_for_loading || fits(&self.facts, task, &holds) {
            return None;
        }
        let needs_its_pizza = !matches!(action, Action::Prep | Action::Unload);
        let is_missing = needs_its_pizza && is_empty;
        Some(if is_missing { CommandResult::RejectedInvalid } else { CommandResult::RejectedOccupied })
    }

    fn cancel(&mut self, now: Millis, id: InstructionId, attempt: &Attempt) -> CommandResult {
        match self.tasks.cancel(attempt) {
            Found::Waiting | Found::Over => CommandResult::Done,
            Found::Unknown if self.memory.knows_attempt(attempt) => CommandResult::Done,
            Found::Unknown if self.tasks.is_full_device() => CommandResult::RejectedBusy,
            Found::Unknown => {
                self.tasks.accept_cancelled(now, id, attempt.clone());
                CommandResult::Done
            }
            Found::Running(action) => {
                let class = action.and_then(|act| self.facts.find_act(&act)).map(|facts| facts.cancel);
                match class {
                    Some(CancelClass::Always) => {
                        self.out.push(Output::Stop(attempt.clone()));
                        CommandResult::Done
                    }
                    // The task can no longer be cancelled, and runs to completion (rule 10).
                    Some(CancelClass::UntilStart | CancelClass::Never) | None => CommandResult::RejectedUnsupported,
                }
            }
        }
    }

    fn hold(&mut self, is_held: bool, idx: u64) -> CommandResult {
        match self.holding.apply_instruction(is_held, idx) {
            Some(change) => {
                self.hold_changed(change);
                CommandResult::Done
            }
            None => CommandResult::Duplicate,
        }
    }

    fn configure(&mut self, setting: &Setting) -> CommandResult {
        let is_valid = setting.hb_ms.is_none_or(|ms| HEARTBEAT_MS.contains(&ms))
            && setting.orphan_ms.is_none_or(|ms| ms <= ORPHAN_MS_MAX);
        if !is_valid {
            return CommandResult::RejectedInvalid;
        }
        if self.tasks.is_active() {
            return CommandResult::RejectedBusy;
        }
        self.facts.hb_ms = setting.hb_ms.unwrap_or(self.facts.hb_ms);
        self.facts.orphan_ms = setting.orphan_ms.unwrap_or(self.facts.orphan_ms);
        self.pulse.set_interval(self.facts.hb_ms);
        self.send(self.facts.clone());
        CommandResult::Done
    }

    /// Switches off the heat of a slot, even during a bake (rule 9).
    fn heat_off(&mut self, now: Millis, lane: Lane) -> CommandResult {
        if self.facts.kind != DeviceKind::Oven {
            return CommandResult::RejectedUnsupported;
        }
        if !self.facts.lanes.contains(&lane) {
            return CommandResult::RejectedInvalid;
        }
        self.tasks.end_bakes(now, lane);
        self.out.push(Output::HeatOff(lane));
        CommandResult::Done
    }

    /// Handles an instruction to mark a lane as cleared. Rejects the instruction if a newer task has already been accepted for the lane,
    /// because the lane may now contain another pizza.
    fn clear_lane(&mut self, cmd: &Cmd, lane: Lane) -> CommandResult {
        if !self.facts.lanes.contains(&lane) {
            return CommandResult::RejectedInvalid;
        }
        let is_late = self.latest_starts.get(&lane).is_some_and(|latest| *latest >= (cmd.epoch.incarnation(), cmd.idx));
        if is_late || self.tasks.is_busy(lane) {
            return CommandResult::RejectedBusy;
        }
        self.out.push(Output::LaneCleared(lane));
        CommandResult::Done
    }

    fn acknowledge(&mut self, now: Millis, attempt: &Attempt) -> CommandResult {
        if let Some(ids) = self.tasks.acknowledge(attempt) {
            for id in ids {
                self.memory.remember(now, id);
            }
            self.memory.remember_attempt(now, attempt.clone());
            self.is_changed = true;
            return CommandResult::Done;
        }
        // Treat an unknown attempt as already acknowledged. An attempt that is still open can't be acknowledged yet.
        if self.tasks.is_open(attempt) { CommandResult::RejectedBusy } else { CommandResult::Done }
    }
}
