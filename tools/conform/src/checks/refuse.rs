//! Checks which messages the device refuses, ignores or remembers (rule 2).

use super::super::bench::Bench;
use super::super::work::{LONG_MS, SHORT_MS};
use super::super::{Stop, expect, skip};
use super::connecting::encoded;
use brigade_mqtt::{Publication, Qos};
use brigade_protocol::{
    AllCmd, Attempt, Cmd, CommandResult, Condition, Epoch, InstructionId, LeaderState, Leaf, Lease, Op, TaskState,
    Topic, ZoneOp,
};

/// Maximum number of times to run the retained-message check. If the device reconnects too early, it receives the messages live instead of
/// as retained messages, so the check must be repeated.
const TRIES: u32 = 3;

impl Bench {
    /// Returns an attempt ID that the device has never seen.
    fn unknown_attempt(&mut self) -> Attempt {
        self.task(SHORT_MS).attempt
    }

    pub(super) fn expect_held(&self, is_held: bool, why: &str) -> Result<(), Stop> {
        let cond = self.state().cond;
        expect((cond == Condition::Held) == is_held, || {
            (format!("{}, because {why}", if is_held { "HELD" } else { "not HELD" }), format!("{cond:?}"))
        })
    }
}

pub(super) async fn highest_epoch_is_remembered(bench: &mut Bench) -> Result<(), Stop> {
    for way in ["ctl/leader UP", "ctl/leader DOWN", "cmd", "all/cmd", "lease"] {
        let (previous, epoch) = (bench.epoch, Epoch(bench.epoch.0 + 1));
        // Use the new epoch only for the next message. Heartbeats are still answered with the previous epoch.
        bench.epoch = epoch;
        match way {
            "ctl/leader UP" => bench.send_leader(LeaderState::Up, epoch),
            "ctl/leader DOWN" => bench.send_leader(LeaderState::Down, epoch),
            "cmd" => {
                bench.instruct(Op::StateGet);
            }
            "all/cmd" => {
                let idx = bench.next_idx();
                bench.send_all_cmd(ZoneOp::Resume, idx, None);
            }
            _ => bench.lease_now(&[]),
        }
        bench.epoch = previous;
        let expected = format!("fence.epoch {epoch} after a message with this epoch ({way})");
        let fenced = bench.wait_for(&expected, bench.limit_ms(), |seen| seen.has_fence(epoch)).await;
        bench.epoch = epoch;
        fenced?;
    }
    Ok(())
}

pub(super) async fn retained_instructions_are_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let mut found = Ok(());
    for _ in 0..TRIES {
        found = ignores_retained(bench).await;
        if !matches!(found, Err(Stop::Failed { .. })) {
            return found;
        }
        bench.reset_device().await?;
    }
    found
}

/// Publishes a retained cancellation, lease and hold while the device is disconnected, and checks that it ignores them.
async fn ignores_retained(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    let id = bench.accept(&task).await?;
    let unknown = bench.unknown_attempt();
    let cancel = bench.cmd(Op::TaskCancel(unknown.clone()));
    let idx = bench.next_idx();
    let (epoch, lease) = (bench.epoch, Lease { l_ms: 60_000, ..bench.lease_of_latest(&[id]) });
    let hold = AllCmd { id: InstructionId { index: idx, n: 1 }, epoch, idx, op: ZoneOp::Hold, zone: None };
    let device = |leaf| Topic::Device(bench.options.device.clone(), leaf).name(&bench.options.kitchen);
    let topics = [device(Leaf::Cmd), device(Leaf::Lease), Topic::All.name(&bench.options.kitchen)];
    let payloads = [encoded(cancel), encoded(lease), encoded(hold)];
    let keep = |(topic, payload): (&String, Vec<u8>)| {
        Publication::new(topic, bench.sign_payload(topic, payload), Qos::AtLeastOnce).retained(true)
    };
    let kept = topics.iter().zip(payloads).map(keep).collect();
    // Don't answer heartbeats until the state has been checked, because a new lease would override the retained one.
    bench.answers.is_on = false;
    let cut = bench.cut(kept).await;
    let looked = if cut.is_ok() { bench.fresh_state().await } else { Ok(bench.state().clone()) };
    bench.answers.is_on = true;
    for topic in topics {
        bench.publish_as(Publication::new(topic, Vec::new(), Qos::AtLeastOnce).retained(true));
    }
    cut?;
    let state = looked?;
    let has = |attempt: &Attempt| state.tasks.iter().find(|line| line.attempt == *attempt).map(|line| line.st);
    expect(has(&unknown).is_none(), || {
        ("a retained cmd to be ignored".to_owned(), format!("{unknown:?} was cancelled"))
    })?;
    expect(state.cond != Condition::Held, || ("a retained all/cmd to be ignored".to_owned(), "HELD".to_owned()))?;
    let st = has(&task.attempt);
    expect(st == Some(TaskState::Waiting), || ("a retained lease to be ignored".to_owned(), format!("{st:?}")))
}

pub(super) async fn instruction_for_another_boot_is_refused(bench: &mut Bench) -> Result<(), Stop> {
    let mut cmd = bench.cmd(Op::Hold);
    cmd.boot ^= 1;
    bench.send_cmd(&cmd);
    bench.expect_result(cmd.id, CommandResult::StaleBoot).await?;
    bench.fresh_state().await?;
    bench.expect_held(false, "the hold was meant for another boot")
}

pub(super) async fn instruction_with_lower_epoch_is_refused(bench: &mut Bench) -> Result<(), Stop> {
    let mut cmd = bench.cmd(Op::Hold);
    cmd.epoch = Epoch(bench.epoch.0 - 1);
    bench.send_cmd(&cmd);
    bench.expect_result(cmd.id, CommandResult::StaleEpoch).await?;
    bench.fresh_state().await?;
    bench.expect_held(false, "the hold had a lower epoch")
}

pub(super) async fn stale_instruction_is_accepted_if_repeated_with_correct_epoch(
    bench: &mut Bench,
) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    let right = bench.cmd(Op::TaskStart(task));
    let stale = Cmd { epoch: Epoch(bench.epoch.0 - 1), ..right.clone() };
    bench.send_cmd(&stale);
    if !is_stale(bench.result(stale.id).await?) {
        return skip("an instruction with a lower epoch was not refused: see R2.4");
    }
    bench.send_cmd(&right);
    let expected = "DONE for the same instruction ID with the correct epoch";
    bench
        .wait_for(expected, bench.limit_ms(), |seen| (seen.result(right.id) == Some(CommandResult::Done)).then_some(()))
        .await
}

fn is_stale(res: CommandResult) -> bool {
    matches!(res, CommandResult::StaleEpoch | CommandResult::StaleBoot)
}

pub(super) async fn unchanged_state_is_republished_after_repeated_instruction(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    let cmd = bench.cmd(Op::TaskStart(task.clone()));
    bench.send_cmd(&cmd);
    bench.expect_result(cmd.id, CommandResult::Done).await?;
    for moment in ["while its task is waiting", "after its task has ended"] {
        let before = bench.fresh_state().await?;
        let states = bench.seen.states_live;
        bench.send_cmd(&cmd);
        let expected = format!("another state message after instruction {} is repeated {moment}", cmd.id);
        bench.wait_for(&expected, bench.limit_ms(), |seen| (seen.states_live > states).then_some(())).await?;
        let after = bench.state().clone();
        expect(after == before, || {
            (
                format!("{expected}, unchanged, rev {}", before.rev),
                format!("rev {}, {}", after.rev, bench.seen.summary()),
            )
        })?;
        bench.instruct(Op::TaskCancel(task.attempt.clone()));
        bench.wait_for_end(&task.attempt).await?;
    }
    Ok(())
}

pub(super) async fn instructions_are_accepted_in_any_id_order(bench: &mut Bench) -> Result<(), Stop> {
    let (one, two) = (bench.unknown_attempt(), bench.unknown_attempt());
    let (earlier, later) = (bench.cmd(Op::TaskCancel(one)), bench.cmd(Op::TaskCancel(two)));
    for cmd in [later, earlier] {
        bench.send_cmd(&cmd);
        bench.expect_result(cmd.id, CommandResult::Done).await?;
    }
    Ok(())
}

pub(super) async fn outdated_hold_and_resume_are_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let (late, hold) = (bench.cmd(Op::Resume), bench.cmd(Op::Hold));
    bench.send_cmd(&hold);
    bench.expect_result(hold.id, CommandResult::Done).await?;
    bench.send_cmd(&late);
    bench.expect_result(late.id, CommandResult::Duplicate).await?;
    bench.expect_held(true, "the resume has a lower idx than the hold")?;
    let first = bench.next_idx();
    let (second, third) = (bench.next_idx(), bench.next_idx());
    let resume = bench.instruct(Op::Resume);
    bench.expect_result(resume, CommandResult::Done).await?;
    // Stop sending leases, because a lease would also clear a hold that was set through `all/cmd`.
    bench.answers.is_on = false;
    bench.send_all_cmd(ZoneOp::Hold, second, None);
    bench.fresh_state().await?;
    bench.expect_held(true, "holds sent via cmd and all/cmd are independent")?;
    bench.send_all_cmd(ZoneOp::Resume, first, None);
    bench.fresh_state().await?;
    bench.expect_held(true, "the resume sent via all/cmd has a lower idx than the hold")?;
    bench.send_all_cmd(ZoneOp::Resume, third, None);
    bench.fresh_state().await?;
    bench.expect_held(false, "the resume sent via all/cmd has a higher idx than the hold")
}

pub(super) async fn task_cancelled_before_arrival_never_starts(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    let cancel = bench.instruct(Op::TaskCancel(task.attempt.clone()));
    bench.expect_result(cancel, CommandResult::Done).await?;
    let expected = "the unknown attempt to be listed in `tasks` as CANCELLED";
    bench.wait_for(expected, bench.limit_ms(), |seen| seen.task_is(&task.attempt, TaskState::Cancelled)).await?;
    let late = bench.instruct(Op::TaskStart(task.clone()));
    bench.expect_result(late, CommandResult::Duplicate).await?;
    bench.allow_start(late);
    bench.expect_not_run(&task.attempt, "it had already been cancelled").await
}
