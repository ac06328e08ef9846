//! Checks the device's connections: topics, client ID, and birth and will messages. Also checks that the device does not start a task
//! merely because it has reconnected (rule 1).

use serde_json::json;

use super::super::bench::Bench;
use super::super::work::LONG_MS;
use super::super::{Stop, expect, skip};
use brigade_protocol::{
    Attempt, CommandResult, Condition, ConnState, Epoch, Id, LeaderState, Leaf, Message, Op, TaskStart, ZoneOp,
};

/// An ID that contains every kind of allowed character. The check appends a digit, which brings the ID to the maximum length.
const ODD_ID: &str = "Z_.:-az09.__..::--0123456789abcdefghijklmnopqrs";

pub(super) async fn unusual_ids_are_accepted(bench: &mut Bench) -> Result<(), Stop> {
    let plain = bench.task(LONG_MS);
    let n = bench.idx % 10;
    let odd: Id = format!("{ODD_ID}{n}").parse().expect("48 allowed characters are a valid ID");
    let task = TaskStart { attempt: Attempt { id: odd.clone(), att: 4_000_000_000 }, pizza: odd.clone(), ..plain };
    bench.accept(&task).await?;
    let line = bench.line(&task.attempt).cloned();
    let is_same = line.as_ref().is_some_and(|line| line.pizza.as_ref().is_none_or(|pizza| *pizza == odd));
    expect(is_same, || (format!("a task {odd} with pizza {odd}"), format!("{line:?}")))
}

pub(super) async fn unknown_fields_are_ignored(bench: &mut Bench) -> Result<(), Stop> {
    let task = bench.task(LONG_MS);
    let cmd = bench.cmd(Op::TaskStart(task.clone()));
    let mut value = serde_json::to_value(&cmd).unwrap_or_default();
    value["v"] = json!(1);
    value["x-later"] = json!({ "anything": [1, 2] });
    value["task"]["x-later"] = json!("more");
    value["task"]["params"]["x-later"] = json!(null);
    bench.send_json(Leaf::Cmd, &value.to_string());
    bench.expect_result(cmd.id, CommandResult::Done).await?;
    if bench.is_oven() {
        return Ok(());
    }
    let lease = bench.lease_of_latest(&[cmd.id]);
    let mut value = serde_json::to_value(&lease).unwrap_or_default();
    value["x-later"] = json!([[]]);
    bench.send_json(Leaf::Lease, &value.to_string());
    bench.wait_for_start(&task.attempt).await
}

pub(super) async fn device_subscribes_to_all_topics(bench: &mut Bench) -> Result<(), Stop> {
    bench.fresh_state().await?;
    let held = |seen: &super::super::seen::Seen| (seen.state.as_ref()?.cond == Condition::Held).then_some(());
    let limit_ms = bench.limit_ms();
    let idx = bench.next_idx();
    bench.send_all_cmd(ZoneOp::Hold, idx, None);
    bench.wait_for("cond HELD after a hold via all/cmd", limit_ms, held).await?;
    let idx = bench.next_idx();
    bench.send_all_cmd(ZoneOp::Resume, idx, None);
    let goes_on = |seen: &super::super::seen::Seen| (seen.state.as_ref()?.cond != Condition::Held).then_some(());
    bench.wait_for("HELD to clear after a resume via all/cmd", limit_ms, goes_on).await?;
    bench.answers.held = true;
    bench.wait_for("cond HELD after a lease with held: true", limit_ms, held).await?;
    bench.answers.held = false;
    let epoch = Epoch(bench.epoch.0 + 1);
    bench.send_leader(LeaderState::Up, epoch);
    let fenced = bench.wait_for("the ctl/leader epoch in fence.epoch", limit_ms, |seen| seen.has_fence(epoch)).await;
    bench.epoch = epoch;
    fenced
}

pub(super) async fn client_id_contains_kitchen_and_device(bench: &mut Bench) -> Result<(), Stop> {
    let cut = bench.cut(Vec::new()).await?;
    bench.expect_same_boot(&cut)
}

pub(super) async fn conn_is_online_while_connected(bench: &mut Bench) -> Result<(), Stop> {
    let conn = bench.seen.conn.clone();
    let is_online = conn.as_ref().is_some_and(|conn| conn.st == ConnState::Online && conn.boot == bench.seen.boot());
    expect(is_online, || ("conn ONLINE with the same boot as the heartbeats".to_owned(), format!("{conn:?}")))
}

pub(super) async fn will_is_set_and_connection_number_increases(bench: &mut Bench) -> Result<(), Stop> {
    let cut = bench.cut(Vec::new()).await?;
    let (before, after) = (cut.before.n, cut.after.n);
    expect(after > before, || (format!("n above {before}"), after.to_string()))?;
    bench.will_of(&cut).await.map(drop)
}

pub(super) async fn will_matches_birth_message(bench: &mut Bench) -> Result<(), Stop> {
    let cut = bench.cut(Vec::new()).await?;
    let Ok(will) = bench.will_of(&cut).await else { return skip("the broker published no will message: see R1.1") };
    let is_same = (will.boot, will.n) == (cut.before.boot, cut.before.n);
    expect(is_same, || (format!("LOST with boot {:016x} and n {}", cut.before.boot, cut.before.n), format!("{will:?}")))
}

pub(super) async fn device_publishes_facts_and_state_after_connecting(bench: &mut Bench) -> Result<(), Stop> {
    let (facts, states, seq) = (bench.seen.facts_live, bench.seen.states_live, bench.seen.seq());
    bench.cut(Vec::new()).await?;
    bench
        .wait_for("facts, state and a heartbeat after conn ONLINE", bench.limit_ms(), |seen| {
            (seen.facts_live > facts && seen.states_live > states && seen.seq() > seq).then_some(())
        })
        .await
}

pub(super) async fn task_starts_only_with_lease_after_reconnect(bench: &mut Bench) -> Result<(), Stop> {
    bench.require_loading()?;
    let task = bench.task(LONG_MS);
    let id = bench.accept(&task).await?;
    bench.cut(Vec::new()).await?;
    bench.make_due().await?;
    bench
        .expect_waiting(&task.attempt, "no lease has listed it, either before or after the connection was lost")
        .await?;
    bench.allow_start(id);
    bench.wait_for_start(&task.attempt).await
}

pub(super) fn encoded(message: impl Into<Message>) -> Vec<u8> {
    message.into().encode()
}
