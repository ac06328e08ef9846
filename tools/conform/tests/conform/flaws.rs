//! Defines the device flaws, and implements those that affect incoming messages. The `said` module handles outgoing messages.

use brigade_protocol::*;

use crate::broken::FlawedDevice;

/// Offset added internally to the attempt number when a flawed device reruns a task. Outgoing messages show the original number.
pub const SECOND_RUN_OFFSET: u32 = 100_000;

/// A fault in a device's behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    None,
    WrongClientId,
    NoWill,
    WillWithWrongN,
    OmitsFactsAfterConnecting,
    IgnoresMessagesWithUnknownFields,
    StateNotRetained,
    StateWithQos0,
    ObeysRetainedMessages,
    IgnoresBootOfInstructions,
    IgnoresEpochOfInstructions,
    RemembersStaleIds,
    IgnoresRepeatedInstructions,
    ObeysOutdatedHolds,
    RunsTasksCancelledBeforeArrival,
    RunsAttemptsTwice,
    RunsRejectedAttempts,
    ForgetsAcknowledgedAttempts,
    ForgetsAfterFiveSeconds,
    StartsWithoutLease,
    TakesAnyLease,
    CountsLeaseFromReceipt,
    IgnoresBootOfLeases,
    IgnoresEpochOfLeases,
    AcceptsOutdatedLeases,
    KeepsOmittedInstructions,
    NoHeartbeatForTasks,
    NoHeartbeatForEpochs,
    KeepsLeasesOfLowerEpochs,
    NeverExpiresTasks,
    AcceptsTwoTasksInOneLane,
    AcceptsUnknownInstructions,
    ForgetsEndedTasks,
    StopsTasksWhenDisconnected,
    NeverStartsOrphanedTasks,
    StartsOrphanedTasksLate,
    NeverSwitchesBroker,
    CountsAdditionalHeartbeats,
    NoWatchdog,
    CancelsUncancellableTasks,
    ObeysOtherZones,
    ConstantRev,
    OldRevInHeartbeats,
    UnroundedProgress,
    NoErrorsField,
    TasksMoveBackward,
    ReusesBootId,
    OmitsPizzaId,
    TreatsOccupiedSlotAsLoaded,
    RemembersPizzaAfterReboot,
    WatchdogStopsBakes,
    NeverReportsOverdue,
    NotOverdueAfterReboot,
    RejectsUnusualIds,
    IgnoresZoneCommands,
    IgnoresEpochOfDownMessages,
    RequiresAscendingIds,
    RejectsDelayedTasks,
    IgnoresFactsRequestWhileHeld,
    WrongDefaultForStartTime,
    IgnoresHoldByLease,
    LeaseNeverEndsZoneHold,
    ZoneResumeKeepsLeaseHold,
    PretendsToBeHeld,
    HoldPausesWatchdog,
    MovesDuringHold,
    IgnoresCancellation,
    ReportsCancelledAsExpired,
    IgnoresNewHeartbeatInterval,
    ReportsUnsupportedAsInvalid,
    ReportsHeldAsBusy,
    ReportsInvalidAsUnsupported,
    ReportsOccupiedAsInvalid,
    ChecksModeFirst,
    AcceptsSettingsWhileBusy,
    AcceptsNinthUnacknowledgedTask,
    AcceptsNinthActiveTask,
    ReportsFewResults,
    AlwaysIdle,
    ConstantUptime,
    SlowHeartbeats,
    ReportsResultsOfStateRequests,
    DecreasesN,
    OversizedFacts,
    NoVersion,
    WrongBootInConn,
    FactsOutOfBounds,
    MovesAfterReboot,
    AcceptsAnyBakeDuration,
    IgnoresHeatOff,
}

impl Flaw {
    /// Applies flaws that affect the device's `facts` message.
    pub fn change_facts(self, facts: &mut Facts) {
        match self {
            Self::CancelsUncancellableTasks => {
                facts.actions.iter_mut().for_each(|action| action.cancel = CancelClass::Always)
            }
            Self::AcceptsTwoTasksInOneLane => facts.lanes = vec![0, 1],
            Self::IgnoresCancellation => facts.actions.iter_mut().for_each(|action| action.cancel = CancelClass::Never),
            _ => {}
        }
    }

    /// Applies flaws that affect the device's MQTT will message.
    pub fn change_will(self, will: Conn) -> Option<Conn> {
        match self {
            Self::NoWill => None,
            Self::WillWithWrongN => Some(Conn { n: will.n + 7, ..will }),
            Self::DecreasesN => Some(Conn { n: 1_000 - will.n, ..will }),
            Self::WrongBootInConn => Some(Conn { boot: will.boot ^ 1, ..will }),
            _ => Some(will),
        }
    }
}

impl FlawedDevice {
    /// Applies the flaw to an incoming message. Returns None if the device ignores the message.
    pub fn inbound(&mut self, leaf: Leaf, bytes: &[u8]) -> Option<Vec<u8>> {
        if self.flaw == Flaw::IgnoresMessagesWithUnknownFields && String::from_utf8_lossy(bytes).contains("x-later") {
            return None;
        }
        let Ok(mut message) = Message::decode(leaf, bytes) else { return Some(bytes.to_vec()) };
        match &mut message {
            Message::Cmd(cmd) => {
                let is_heard = self.change_cmd(cmd);
                return is_heard.then(|| message.encode());
            }
            Message::Lease(lease) => self.change_lease(lease),
            Message::AllCmd(cmd) if self.flaw == Flaw::ObeysOtherZones => cmd.zone = None,
            Message::AllCmd(_) if self.flaw == Flaw::IgnoresZoneCommands => return None,
            Message::AllCmd(cmd)
                if cmd.op == ZoneOp::Resume && self.flaw == Flaw::ZoneResumeKeepsLeaseHold && self.lease_holds =>
            {
                return None;
            }
            Message::AllCmd(cmd) if cmd.zone.is_none() => self.zone_holds = cmd.op == ZoneOp::Hold,
            Message::Leader(leader)
                if leader.st == LeaderState::Down && self.flaw == Flaw::IgnoresEpochOfDownMessages =>
            {
                return None;
            }
            _ => {}
        }
        Some(message.encode())
    }

    fn next(&mut self) -> u64 {
        self.counter += 1;
        self.counter
    }

    /// Returns false if the device ignores this instruction.
    fn change_cmd(&mut self, cmd: &mut Cmd) -> bool {
        let (own_boot, fence) = (self.session.state().boot, self.session.fence());
        match self.flaw {
            Flaw::IgnoresBootOfInstructions => cmd.boot = own_boot,
            Flaw::IgnoresEpochOfInstructions => cmd.epoch = cmd.epoch.max(fence),
            Flaw::RemembersStaleIds => {
                if self.stale.contains(&cmd.id) {
                    return false;
                }
                if cmd.epoch < fence {
                    self.stale.push(cmd.id);
                }
            }
            Flaw::RequiresAscendingIds if cmd.id < self.highest => return false,
            Flaw::IgnoresFactsRequestWhileHeld
                if cmd.op == Op::FactsGet && self.session.state().cond == Condition::Held =>
            {
                return false;
            }
            _ => {}
        }
        self.highest = self.highest.max(cmd.id);
        if matches!(cmd.op, Op::StateGet | Op::FactsGet) {
            self.state_requests.push(cmd.id);
        }
        if self.flaw == Flaw::ObeysOutdatedHolds && matches!(cmd.op, Op::Hold | Op::Resume) {
            cmd.idx = self.next();
        }
        let done = |result: &InstructionResult| result.id == cmd.id && result.res == CommandResult::Done;
        let is_repeat = self.session.state().cmds.iter().any(done);
        match &mut cmd.op {
            Op::HeatOff(_) if self.flaw == Flaw::IgnoresHeatOff => return false,
            Op::TaskStart(task) => {
                if is_repeat && self.flaw == Flaw::IgnoresRepeatedInstructions {
                    return false;
                }
                if self.flaw == Flaw::RejectsUnusualIds && task.pizza.as_str().contains("__") {
                    return false;
                }
                self.change_task(cmd.id, task);
            }
            Op::Hold | Op::Resume if self.flaw == Flaw::PretendsToBeHeld => {
                self.pretends_to_be_held = cmd.op == Op::Hold;
                cmd.op = Op::Ack(Attempt { id: "nothing".parse().unwrap(), att: 1 });
            }
            Op::TaskCancel(attempt) if self.is_waiting(attempt) => {
                self.fates.insert(attempt.clone(), "cancelled while waiting");
            }
            Op::TaskCancel(attempt) => {
                self.fates.entry(attempt.clone()).or_insert("cancelled before it arrived");
                self.redirect_to_second_run(attempt);
            }
            Op::Ack(attempt) => {
                self.fates.insert(attempt.clone(), "acknowledged");
                self.acknowledged_at.insert(attempt.clone(), self.now);
                self.redirect_to_second_run(attempt);
            }
            Op::ConfigSet(setting) => {
                self.orphan_ms = setting.orphan_ms.unwrap_or(self.orphan_ms);
                match self.flaw {
                    Flaw::IgnoresNewHeartbeatInterval if setting.hb_ms == Some(250) => {
                        setting.hb_ms = Some(crate::broken::HB_MS)
                    }
                    Flaw::NeverStartsOrphanedTasks => setting.orphan_ms = Some(0),
                    Flaw::StartsOrphanedTasksLate => setting.orphan_ms = Some(600_000),
                    _ => {}
                }
            }
            _ => {}
        }
        true
    }

    fn is_waiting(&self, attempt: &Attempt) -> bool {
        let is_it = |line: &TaskLine| line.attempt == *attempt && line.st == TaskState::Waiting;
        self.session.state().tasks.iter().any(is_it)
    }

    /// If the attempt is being run a second time, changes `attempt` to refer to that second run.
    fn redirect_to_second_run(&self, attempt: &mut Attempt) {
        let second = Attempt { att: attempt.att.saturating_add(SECOND_RUN_OFFSET), ..attempt.clone() };
        if self.session.state().tasks.iter().any(|line| line.attempt == second) {
            *attempt = second;
        }
    }

    fn change_task(&mut self, id: InstructionId, task: &mut TaskStart) {
        let fate = self.fates.get(&task.attempt).copied();
        let state = self.session.state();
        let line = state.tasks.iter().find(|line| line.attempt == task.attempt);
        let is_over = line.is_some_and(|line| line.st.is_over());
        let has_results = state
            .cmds
            .iter()
            .any(|cmd| self.starts.get(&cmd.id) == Some(&task.attempt) && cmd.res != CommandResult::Done);
        let since_ack = self.acknowledged_at.get(&task.attempt).map(|at| self.now - at);
        let runs_again = match self.flaw {
            Flaw::RunsAttemptsTwice => is_over && fate != Some("cancelled before it arrived"),
            Flaw::RunsTasksCancelledBeforeArrival => fate == Some("cancelled before it arrived"),
            Flaw::RunsRejectedAttempts => line.is_none() && has_results && since_ack.is_none(),
            Flaw::ForgetsAcknowledgedAttempts => fate == Some("acknowledged"),
            Flaw::ForgetsAfterFiveSeconds => since_ack.is_some_and(|ms| ms > 5_000),
            _ => false,
        };
        if self.flaw == Flaw::AcceptsAnyBakeDuration {
            task.params.ms = task.params.ms.map(|ms| ms.min(1_000));
        }
        if let Some(max_ms) = task.max_ms {
            self.max_ms.insert(task.attempt.clone(), max_ms);
        }
        if self.flaw == Flaw::TreatsOccupiedSlotAsLoaded {
            self.assumed_pizza = Some(task.pizza.clone());
            self.poll_machine();
        }
        if !self.starts.contains_key(&id) {
            self.fates.insert(task.attempt.clone(), "requested");
        }
        self.starts.insert(id, task.attempt.clone());
        if runs_again {
            task.attempt.att += SECOND_RUN_OFFSET;
        }
        match self.flaw {
            Flaw::WrongDefaultForStartTime if task.start_within_ms.is_none() => task.start_within_ms = Some(600_000),
            Flaw::RejectsDelayedTasks if matches!(task.after, Some(After::Delay { .. })) => {
                let is_taken = state.tasks.iter().any(|l| l.lane == Some(task.lane) && !l.st.is_over());
                task.after = task.after.take().filter(|_| !is_taken);
            }
            Flaw::NeverExpiresTasks if task.start_within_ms.is_some() => task.start_within_ms = Some(600_000),
            Flaw::AcceptsTwoTasksInOneLane if state.tasks.iter().any(|l| l.lane == Some(0) && !l.st.is_over()) => {
                task.lane = if task.lane == 0 { 1 } else { task.lane };
            }
            _ => {}
        }
    }

    fn change_lease(&mut self, lease: &mut Lease) {
        self.unanswered = 0;
        self.lease_holds = lease.held;
        let state = self.session.state();
        let last = self.sent.keys().next_back().copied().unwrap_or(0);
        match self.flaw {
            Flaw::TakesAnyLease if !lease.open.is_empty() => lease.open = self.starts.keys().copied().collect(),
            Flaw::CountsLeaseFromReceipt => {
                lease.l_ms += self.sent.get(&lease.seq).map_or(0, |at| self.now - at);
            }
            Flaw::IgnoresHoldByLease => lease.held = false,
            Flaw::LeaseNeverEndsZoneHold => lease.held |= self.zone_holds,
            Flaw::IgnoresBootOfLeases => lease.boot = state.boot,
            Flaw::IgnoresEpochOfLeases => lease.epoch = lease.epoch.max(self.session.fence()),
            Flaw::AcceptsOutdatedLeases if !lease.open.is_empty() => lease.seq = last,
            Flaw::KeepsOmittedInstructions
                if (lease.boot, lease.epoch, lease.seq) == (state.boot, state.fence.epoch, last) =>
            {
                lease.open.extend(&self.named);
                self.named = lease.open.clone();
            }
            _ => {}
        }
        if self.flaw == Flaw::KeepsLeasesOfLowerEpochs {
            self.named = lease.open.clone();
        }
    }

    /// Applies flaws that take effect after a message has been handled.
    pub fn after_hearing(&mut self, leaf: Leaf) {
        if self.flaw == Flaw::KeepsLeasesOfLowerEpochs && leaf == Leaf::Leader && !self.named.is_empty() {
            self.inject_lease(self.named.clone());
        }
    }

    /// Applies the flaws that act on every iteration of the device's main loop.
    pub fn at_each_step(&mut self) {
        let state = self.session.state();
        if self.flaw == Flaw::HoldPausesWatchdog {
            self.session.set_watchdog(state.cond != Condition::Held);
        }
        if self.flaw == Flaw::StartsWithoutLease && state.tasks.iter().any(|line| line.st == TaskState::Waiting) {
            self.inject_lease(self.starts.keys().copied().collect());
            // Otherwise, the next state message would show a running task with an empty gripper.
            self.poll_machine();
        }
        if self.flaw == Flaw::WatchdogStopsBakes {
            for line in state.tasks.iter().filter(|line| line.st == TaskState::Running) {
                let since = *self.running_since.entry(line.attempt.clone()).or_insert(self.now);
                if self.max_ms.get(&line.attempt).is_some_and(|max_ms| self.now - since > *max_ms) {
                    self.stop(&line.attempt);
                }
            }
        }
        if self.flaw == Flaw::ForgetsEndedTasks {
            for line in state.tasks.iter().filter(|line| line.st.is_over()) {
                let since = *self.over_since.entry(line.attempt.clone()).or_insert(self.now);
                if self.now - since > 150 {
                    let index = self.next();
                    let (id, epoch) = (InstructionId { index, n: 0 }, self.session.fence());
                    let op = Op::Ack(line.attempt.clone());
                    self.inject(Cmd { id, boot: state.boot, epoch, idx: index, ttl_ms: 1_000, op });
                }
            }
        }
    }

    fn inject_lease(&mut self, open: Vec<InstructionId>) {
        let seq = self.sent.keys().next_back().copied().unwrap_or(0);
        let (boot, epoch) = (self.session.state().boot, self.session.fence());
        let held = self.session.state().cond == Condition::Held;
        self.inject(Lease { boot, seq, epoch, l_ms: 60_000, held, open, headline: None });
    }
}
