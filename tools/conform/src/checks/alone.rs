//! Checks how a device behaves while no controller answers its heartbeats (rule 8).

use super::super::bench::Bench;
use super::super::work::LONG_MS;
use super::super::{Stop, expect};
use super::accept::LATER_MS;
use brigade_host::clock;
use brigade_protocol::{ConnState, Lease, Millis, Op, TaskStart, TaskState};

/// Minimum heartbeat interval for timing-sensitive checks, which must be accurate to within half an interval. The value leaves some slack
/// in case the host is busy.
const STEP_MS: Millis = 600;

impl Bench {
    /// Sets `hb_ms` and `orphan_ms` to the same duration, and returns that duration. The checks in this file use it as their unit of time,
    /// called a "step". A step is long enough to keep the phases of a check clearly separate.
    async fn set_step_length(&mut self) -> Result<Millis, Stop> {
        let step_ms = self.hb_ms().clamp(STEP_MS, 5_000);
        self.set(step_ms, step_ms).await?;
        Ok(step_ms)
    }

    /// Sends a task that becomes due after `delay_ms`, and grants exactly one lease for the task. Later heartbeats are not answered.
    async fn send_task_with_one_lease(&mut self, delay_ms: Millis, l_ms: Millis) -> Result<TaskStart, Stop> {
        self.next_beat().await?;
        self.answers.is_on = false;
        let seq = self.seen.seq();
        let (task, id) = self.create_delayed_task(delay_ms).await?;
        let lease = Lease { seq, l_ms, ..self.lease_of_latest(&[id]) };
        self.lease(lease);
        Ok(task)
    }
}

pub(super) async fn running_task_finishes_without_controller(bench: &mut Bench) -> Result<(), Stop> {
    let (task, _) = bench.start_task(LONG_MS).await?;
    bench.cut(Vec::new()).await?;
    let st = bench.wait_for_end(&task.attempt).await?;
    let has_ended = matches!(st, TaskState::Finished | TaskState::Failed);
    expect(has_ended, || ("the task to run to completion despite the lost connection".to_owned(), format!("{st:?}")))
}

pub(super) async fn delayed_task_starts_within_orphan_ms(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_quick_loading()?;
    // Use a longer step (`hb_ms`) than the other checks do, because both a heartbeat and an instruction must be delivered within half a
    // step.
    let step_ms = bench.hb_ms().clamp(2 * STEP_MS, 5_000);
    bench.set(step_ms, step_ms).await?;
    // In units of `step_ms`: the lease expires at 0.5, the task is due at 1, and it may start until 1.5.
    let task = bench.send_task_with_one_lease(step_ms, step_ms / 2).await?;
    if bench.is_oven() {
        // Load the slot as soon as the lease has expired, so that the sensor has time to detect the pizza before the task is due.
        bench.run_for(step_ms / 2).await?;
        bench.make_due().await?;
    }
    let expected = format!(
        "{} to start even though its last lease has expired, because orphan_ms has not passed yet",
        task.attempt.id
    );
    let has_begun = |seen: &super::super::seen::Seen| seen.task(&task.attempt).filter(|st| *st != TaskState::Waiting);
    bench.wait_for(&expected, step_ms * 2, has_begun).await.map(drop)
}

pub(super) async fn task_does_not_start_without_controller_after_orphan_ms(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_quick_loading()?;
    let step_ms = bench.set_step_length().await?;
    // In units of `step_ms`: the lease expires at 0.5, and the task may start until 1.5, but it is not due until 2.
    let task = bench.send_task_with_one_lease(step_ms * 2, step_ms / 2).await?;
    bench.run_for(step_ms * 2).await?;
    if bench.is_oven() {
        bench.make_due().await?;
    }
    bench.run_for(step_ms / 4).await?;
    bench.expect_waiting_now(&task.attempt, "orphan_ms elapsed before the task was due").await?;
    if bench.is_oven() {
        return Ok(());
    }
    bench.reset_device().await?;
    let step_ms = bench.set_step_length().await?;
    let task = bench.task(LONG_MS);
    let id = bench.accept(&task).await?;
    bench.hold().await?;
    bench.next_beat().await?;
    bench.answers.is_on = false;
    let lease = Lease { l_ms: step_ms / 2, ..bench.lease_of_latest(&[id]) };
    bench.lease(lease);
    bench.run_for(step_ms * 3 / 4).await?;
    bench.instruct(Op::Resume);
    bench.run_for(step_ms / 2).await?;
    bench.expect_waiting_now(&task.attempt, "it has no `after`, and its lease ended during the hold").await
}

pub(super) async fn device_switches_broker_after_three_unanswered_heartbeats(bench: &mut Bench) -> Result<(), Stop> {
    let (hb_ms, n) = (bench.hb_ms(), bench.seen.conn.as_ref().map_or(0, |conn| conn.n));
    bench.next_beat().await?;
    bench.run_for(hb_ms / 4).await?;
    bench.answers.is_on = false;
    let (silent_at, from, boot) = (clock::boottime_ms(), bench.seen.conns.len(), bench.seen.boot());
    let limit_ms = 8 * hb_ms + 10_000;
    let is_born = move |conn: &&brigade_protocol::Conn| conn.st == ConnState::Online && conn.boot == boot && conn.n > n;
    let expected = format!("conn ONLINE with n above {n}, after three unanswered heartbeats");
    let born = |seen: &super::super::seen::Seen| seen.conns[from..].iter().find(is_born).map(drop);
    bench.wait_for(&expected, limit_ms, born).await?;
    let after_ms = clock::boottime_ms() - silent_at;
    expect(after_ms >= 2 * hb_ms, || {
        (
            "a new connection only after three unanswered heartbeats".to_owned(),
            format!("{after_ms} ms after the last answer"),
        )
    })
}

pub(super) async fn additional_heartbeats_do_not_count_as_unanswered(bench: &mut Bench) -> Result<(), Stop> {
    let from = bench.seen.conns.len();
    bench.next_beat().await?;
    bench.answers.is_on = false;
    for _ in 0..5 {
        let task = bench.task_after(LATER_MS, LONG_MS);
        bench.instruct(Op::TaskStart(task));
    }
    bench.run_for(bench.hb_ms() * 3 / 2).await?;
    bench.answers.is_on = true;
    let moved = bench.seen.conns.len() - from;
    expect(moved == 0, || {
        (
            "no new connection until three heartbeats, one interval apart, have gone unanswered".to_owned(),
            "a new connection".to_owned(),
        )
    })
}
