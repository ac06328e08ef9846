//! Checks when a lease allows a task to start (rule 4).

use super::super::bench::Bench;
use super::super::work::LONG_MS;
use super::super::{Stop, expect};
use brigade_protocol::{Cmd, Epoch, InstructionId, LeaderState, Lease, Millis, Op, TaskStart, TaskState};

/// Maximum number of times to check for an immediate heartbeat. Retries are needed because a busy machine may delay the heartbeat.
const TRIES: u32 = 3;
/// A lease duration that is longer than any check takes to run.
const FOREVER_MS: Millis = 60_000;

impl Bench {
    /// Creates a task that is due and needs only a lease to start.
    async fn create_due_task(&mut self) -> Result<(TaskStart, InstructionId), Stop> {
        self.require_loading()?;
        let task = self.task(LONG_MS);
        let id = self.accept(&task).await?;
        self.make_due().await?;
        Ok((task, id))
    }

    /// Creates a task that is not due yet. An oven's task becomes due when its slot is loaded. Any other task becomes due after `delay_ms`.
    pub(super) async fn create_delayed_task(&mut self, delay_ms: Millis) -> Result<(TaskStart, InstructionId), Stop> {
        self.require_loading()?;
        let task = if self.is_oven() { self.task(LONG_MS) } else { self.task_after(delay_ms, LONG_MS) };
        let id = self.accept(&task).await?;
        Ok((task, id))
    }

    /// Loads the oven or waits for the delay to pass, so that a task from `create_delayed_task` becomes due.
    async fn make_due_after(&mut self, delay_ms: Millis) -> Result<(), Stop> {
        if self.is_oven() { self.make_due().await } else { self.run_for(delay_ms).await }
    }

    /// Waits for the next heartbeat, and returns its sequence number.
    pub(super) async fn next_beat(&mut self) -> Result<u64, Stop> {
        let before = self.seen.seq();
        let limit_ms = self.limit_ms();
        self.wait_for("the next heartbeat", limit_ms, |seen| (seen.seq() != before).then(|| seen.seq())).await
    }

    /// Waits for a heartbeat and immediately calls `say`. Then checks that the next heartbeat arrives well before the normal interval has
    /// passed.
    async fn expect_immediate_heartbeat(&mut self, why: &str, mut say: impl FnMut(&mut Self)) -> Result<(), Stop> {
        let within_ms = self.hb_ms() * 6 / 10;
        let mut asked = Ok(());
        for _ in 0..TRIES {
            let before = self.next_beat().await?;
            say(self);
            let expected = format!("an immediate heartbeat after {why}");
            asked = self.wait_for(&expected, within_ms, |seen| (seen.seq() != before).then_some(())).await;
            if asked.is_ok() {
                return Ok(());
            }
        }
        asked
    }
}

pub(super) async fn task_starts_only_if_lease_lists_it(bench: &mut Bench) -> Result<(), Stop> {
    let (task, id) = bench.create_due_task().await?;
    bench.expect_waiting(&task.attempt, "the leases list no instructions").await?;
    let another = InstructionId { index: id.index, n: id.n + 1 };
    bench.allow_start(another);
    bench.expect_waiting(&task.attempt, "the leases list a different instruction").await?;
    bench.answers.open.clear();
    bench.allow_start(id);
    bench.wait_for_start(&task.attempt).await
}

pub(super) async fn lease_duration_starts_at_heartbeat(bench: &mut Bench) -> Result<(), Stop> {
    let (task, id) = bench.create_due_task().await?;
    bench.answers.is_on = false;
    let seq = bench.next_beat().await?;
    let l_ms = (bench.hb_ms() / 2).max(40);
    bench.run_for(l_ms + 30).await?;
    let lease = Lease { seq, l_ms, ..bench.lease_of_latest(&[id]) };
    bench.lease(lease);
    bench
        .expect_waiting(&task.attempt, &format!("a lease of {l_ms} ms came more than {l_ms} ms after its heartbeat"))
        .await?;
    bench.answers.is_on = true;
    bench.allow_start(id);
    bench.wait_for_start(&task.attempt).await
}

pub(super) async fn lease_for_another_boot_is_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let (task, id) = bench.create_due_task().await?;
    let mut lease = bench.lease_of_latest(&[id]);
    lease.boot ^= 1;
    bench.lease(lease);
    bench.expect_waiting(&task.attempt, "the lease was for another boot").await?;
    bench.allow_start(id);
    bench.wait_for_start(&task.attempt).await
}

pub(super) async fn lease_with_lower_epoch_is_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let (task, id) = bench.create_due_task().await?;
    let lease = Lease { epoch: Epoch(bench.epoch.0 - 1), ..bench.lease_of_latest(&[id]) };
    bench.lease(lease);
    bench.expect_waiting(&task.attempt, "the lease had a lower epoch").await?;
    bench.allow_start(id);
    bench.wait_for_start(&task.attempt).await
}

pub(super) async fn lease_for_earlier_heartbeat_is_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let (task, id) = bench.create_due_task().await?;
    bench.answers.is_on = false;
    let earlier = bench.next_beat().await?;
    let later = bench.next_beat().await?;
    let lease =
        |bench: &Bench, seq, open: &[InstructionId]| Lease { seq, l_ms: FOREVER_MS, ..bench.lease_of_latest(open) };
    let none = lease(bench, later, &[]);
    let names = lease(bench, earlier, &[id]);
    bench.lease(none);
    bench.lease(names);
    bench.run_for(bench.quiet_ms() / 2).await?;
    bench.answers.is_on = true;
    bench
        .expect_waiting(&task.attempt, "it is listed only in an outdated lease, which answers an earlier heartbeat")
        .await
}

pub(super) async fn task_omitted_by_later_lease_does_not_start(bench: &mut Bench) -> Result<(), Stop> {
    let delay_ms = bench.hb_ms().max(400);
    let (task, id) = bench.create_delayed_task(delay_ms).await?;
    bench.allow_start(id);
    bench.fresh_state().await?;
    bench.answers.open.clear();
    bench.lease_now(&[]);
    bench.next_beat().await?;
    bench.make_due_after(delay_ms).await?;
    bench.expect_waiting(&task.attempt, "the latest lease no longer lists it").await
}

pub(super) async fn accepted_task_triggers_heartbeat(bench: &mut Bench) -> Result<(), Stop> {
    let ask = |bench: &mut Bench| {
        let task = bench.task_after(FOREVER_MS, LONG_MS);
        bench.instruct(Op::TaskStart(task));
    };
    bench.expect_immediate_heartbeat("accepting a task.start", ask).await
}

pub(super) async fn higher_epoch_triggers_heartbeat(bench: &mut Bench) -> Result<(), Stop> {
    let ask = |bench: &mut Bench| {
        let epoch = bench.next_epoch();
        bench.send_leader(LeaderState::Up, epoch);
    };
    bench.expect_immediate_heartbeat("seeing a higher epoch", ask).await
}

pub(super) async fn higher_epoch_invalidates_leases(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_quick_loading()?;
    let delay_ms = bench.hb_ms() / 2 + 200;
    let (task, id) = bench.create_delayed_task(delay_ms).await?;
    let lease = Lease { l_ms: FOREVER_MS, ..bench.lease_of_latest(&[id]) };
    bench.answers.is_on = false;
    bench.lease(lease);
    // Leases use QoS 0, so other messages can overtake them. Make sure that the lease has arrived before announcing the higher epoch.
    bench.fresh_state().await?;
    bench.run_for(50).await?;
    let epoch = bench.next_epoch();
    bench.send_leader(LeaderState::Up, epoch);
    bench.wait_for("this test's epoch in fence.epoch", bench.limit_ms(), |seen| seen.has_fence(epoch)).await?;
    bench.make_due_after(delay_ms).await?;
    bench.run_for(100).await?;
    bench.expect_waiting_now(&task.attempt, "only a lease with a lower epoch listed it").await?;
    bench.answers.is_on = true;
    bench.allow_start(id);
    bench.wait_for_start(&task.attempt).await
}

impl Bench {
    /// Like `expect_waiting`, but checks immediately.
    pub(super) async fn expect_waiting_now(
        &mut self,
        attempt: &brigade_protocol::Attempt,
        why: &str,
    ) -> Result<(), Stop> {
        self.fresh_state().await?;
        let st = self.seen.task(attempt);
        expect(st == Some(TaskState::Waiting), || {
            (format!("{} to stay WAITING, because {why}", attempt.id), format!("{st:?}"))
        })
    }
}

pub(super) async fn task_without_lease_expires(bench: &mut Bench) -> Result<(), Stop> {
    let within_ms = 400;
    let task = TaskStart { start_within_ms: Some(within_ms), ..bench.task(LONG_MS) };
    let cmd: Cmd = bench.cmd(Op::TaskStart(task.clone()));
    let sent_at = brigade_host::clock::boottime_ms();
    bench.send_cmd(&cmd);
    bench.expect_result(cmd.id, brigade_protocol::CommandResult::Done).await?;
    let expected = format!("EXPIRED {within_ms} ms after it was accepted");
    let limit_ms = within_ms + bench.limit_ms();
    bench.wait_for(&expected, limit_ms, |seen| seen.task_is(&task.attempt, TaskState::Expired)).await?;
    let after_ms = brigade_host::clock::boottime_ms() - sent_at;
    expect(after_ms + 20 >= within_ms, || (expected, format!("{after_ms} ms after it was sent")))?;
    bench.allow_start(cmd.id);
    bench.run_for(bench.quiet_ms()).await?;
    bench.fresh_state().await?;
    let st = bench.seen.task(&task.attempt);
    expect(st == Some(TaskState::Expired), || {
        ("the task to stay EXPIRED although a lease lists it".to_owned(), format!("{st:?}"))
    })
}
