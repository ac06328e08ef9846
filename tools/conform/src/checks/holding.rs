//! Checks that a device can be put on hold and resumed in each of three ways: by an instruction, by a zone command, and by a lease.

use super::super::bench::Bench;
use super::super::seen::Seen;
use super::super::work::LONG_MS;
use super::super::{Stop, expect, skip};
use brigade_protocol::{Condition, Id, Lease, Op, TaskState, ZoneOp};

impl Bench {
    pub(super) async fn expect_hold(&mut self, is_held: bool, why: &str) -> Result<(), Stop> {
        let expected = format!("{} ({why})", if is_held { "HELD" } else { "HELD to clear" });
        let is_so = |seen: &Seen| ((seen.state.as_ref()?.cond == Condition::Held) == is_held).then_some(());
        self.wait_for(&expected, self.limit_ms(), is_so).await
    }

    fn send_zone_command(&mut self, op: ZoneOp, zone: Option<Id>) {
        let idx = self.next_idx();
        self.send_all_cmd(op, idx, zone);
    }
}

pub(super) async fn device_is_held_by_instruction(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_loading()?;
    let task = bench.task(LONG_MS);
    let id = bench.accept(&task).await?;
    bench.hold().await?;
    bench.make_due().await?;
    bench.allow_start(id);
    bench.expect_waiting(&task.attempt, "the device is held").await?;
    bench.instruct(Op::Resume);
    bench.wait_for_start(&task.attempt).await?;
    bench.hold().await?;
    let st = bench.seen.task(&task.attempt);
    let may_pause = !bench.is_oven();
    expect(may_pause || st != Some(TaskState::Paused), || ("the heat to stay on".to_owned(), format!("{st:?}")))?;
    bench.instruct(Op::Resume);
    bench.expect_hold(false, "after a resume via cmd").await?;
    let st = bench.wait_for_end(&task.attempt).await?;
    let is_stopped_by_hold = st == TaskState::Cancelled && bench.facts().kind.is_robot();
    expect(is_stopped_by_hold || matches!(st, TaskState::Finished | TaskState::Failed), || {
        ("the task to run to completion".to_owned(), format!("{st:?}"))
    })
}

pub(super) async fn device_is_held_by_zone_command(bench: &mut Bench) -> Result<(), Stop> {
    let zones = [None, bench.facts().zone.clone()];
    for zone in zones.iter().filter(|zone| zone.is_none() || zones[1].is_some()) {
        bench.send_zone_command(ZoneOp::Hold, zone.clone());
        bench.expect_hold(true, "after a hold via all/cmd").await?;
        bench.send_zone_command(ZoneOp::Resume, zone.clone());
        bench.expect_hold(false, "after a resume via all/cmd").await?;
    }
    bench.answers.is_on = false;
    bench.send_zone_command(ZoneOp::Hold, "a-zone-of-others".parse().ok());
    let cond = bench.fresh_state().await?.cond;
    expect(cond != Condition::Held, || ("a hold for another zone to be ignored".to_owned(), format!("{cond:?}")))
}

pub(super) async fn device_is_held_by_lease(bench: &mut Bench) -> Result<(), Stop> {
    bench.answers.held = true;
    bench.expect_hold(true, "after a lease with held: true").await?;
    bench.answers.held = false;
    bench.expect_hold(false, "after a lease with held: false").await
}

pub(super) async fn later_lease_ends_zone_hold(bench: &mut Bench) -> Result<(), Stop> {
    bench.answers.is_on = false;
    bench.next_beat().await?;
    let earlier_lease: Lease = bench.lease_of_latest(&[]);
    bench.send_zone_command(ZoneOp::Hold, None);
    bench.expect_hold(true, "after a hold via all/cmd").await?;
    bench.lease(earlier_lease);
    bench.run_for(50).await?;
    let cond = bench.fresh_state().await?.cond;
    let expected = "still HELD, because the lease answers a heartbeat sent before the hold";
    expect(cond == Condition::Held, || (expected.to_owned(), format!("{cond:?}")))?;
    bench.next_beat().await?;
    bench.lease_now(&[]);
    bench.expect_hold(false, "the lease answers a heartbeat sent after the hold").await
}

pub(super) async fn zone_resume_ends_lease_hold(bench: &mut Bench) -> Result<(), Stop> {
    bench.answers.held = true;
    bench.expect_hold(true, "after a lease with held: true").await?;
    bench.answers.is_on = false;
    bench.send_zone_command(ZoneOp::Resume, None);
    let cond = bench.fresh_state().await?.cond;
    expect(cond != Condition::Held, || ("HELD to clear after a resume via all/cmd".to_owned(), format!("{cond:?}")))
}

pub(super) async fn robot_pauses_or_stops_on_hold(bench: &mut Bench) -> Result<(), Stop> {
    /// The time that a robot has to pause.
    const PAUSE_MS: u64 = 1_000;
    if !bench.facts().kind.is_robot() {
        return skip("this device is not a robot");
    }
    let limit_ms = PAUSE_MS + bench.limit_ms();
    let task = bench.task(limit_ms + LONG_MS);
    bench.run_task(&task).await?;
    bench.wait_for_motion().await?;
    bench.hold().await?;
    let halted = |seen: &Seen| seen.task(&task.attempt).filter(|st| *st == TaskState::Paused || st.is_over());
    bench.wait_for("PAUSED or CANCELLED after a hold", limit_ms, halted).await?;
    bench.instruct(Op::Resume);
    bench.wait_for_end(&task.attempt).await.map(drop)
}
