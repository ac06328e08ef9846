//! Checks heartbeats, the default values in instructions, and the rules that apply to all messages.

use std::time::Duration;

use super::super::bench::Bench;
use super::super::work::LONG_MS;
use super::super::{Stop, expect};
use brigade_mqtt::{Event, Qos};
use brigade_protocol::{Leaf, Millis, Op, TaskStart, TaskState, Topic};

/// Minimum number of recent instruction results that a `state` message must contain. The protocol specification says "about 32".
const RESULTS: usize = 16;
/// Number of heartbeat intervals to measure.
const INTERVALS: usize = 4;

impl Bench {
    /// Runs one task through all its states, including a pause, so that there are messages to check.
    async fn run_through_all_states(&mut self) -> Result<(), Stop> {
        if std::mem::replace(&mut self.has_run_through_all_states, true) {
            return Ok(());
        }
        let task = self.task(LONG_MS);
        if self.require_loading().is_ok() {
            self.run_task(&task).await?;
            self.hold().await?;
            self.instruct(Op::Resume);
        } else {
            self.accept(&task).await?;
            self.instruct(Op::TaskCancel(task.attempt.clone()));
        }
        self.wait_for_end(&task.attempt).await?;
        self.run_for(self.quiet_ms()).await?;
        self.acknowledge(&task.attempt).await
    }

    /// Fails if any message so far has violated the given rule.
    async fn check_all_messages(&mut self, rule: &str) -> Result<(), Stop> {
        let ran = self.run_through_all_states().await;
        if let Some((expected, came)) = self.watch.violation(rule).cloned() {
            return Err(Stop::Failed { expected, came });
        }
        ran
    }

    /// Checks that at least half of the heartbeat intervals are close to `hb_ms`.
    pub(super) async fn expect_heartbeat_interval(&mut self, hb_ms: Millis) -> Result<(), Stop> {
        self.next_beat().await?;
        let mut gaps = Vec::new();
        for _ in 0..INTERVALS {
            let before = self.seen.heartbeats.last().map_or(0, |beat| beat.at);
            self.next_beat().await?;
            gaps.push(self.seen.heartbeats.last().map_or(0, |beat| beat.at) - before);
        }
        let is_fine = |gap: &&Millis| **gap * 10 >= hb_ms * 7 && **gap * 10 <= hb_ms * 13 + 500;
        let fine = gaps.iter().filter(is_fine).count();
        expect(fine * 2 >= INTERVALS, || (format!("a heartbeat every {hb_ms} ms"), format!("intervals of {gaps:?} ms")))
    }
}

pub(super) async fn recent_results_are_reported(bench: &mut Bench) -> Result<(), Stop> {
    let mut ids = Vec::new();
    for _ in 0..RESULTS {
        let unknown = bench.task(LONG_MS).attempt;
        ids.push(bench.instruct(Op::Ack(unknown)));
    }
    let expected = format!("the results of the last {RESULTS} instructions in cmds");
    bench
        .wait_for(&expected, bench.limit_ms(), |seen| ids.iter().all(|id| seen.result(*id).is_some()).then_some(()))
        .await
}

pub(super) async fn heartbeats_contain_current_rev(bench: &mut Bench) -> Result<(), Stop> {
    bench.fresh_state().await?;
    bench.next_beat().await?;
    bench.next_beat().await?;
    let (rev, r) = (bench.state().rev, bench.seen.heartbeats.last().map_or(0, |beat| beat.heartbeat.rev));
    expect(r == rev, || (format!("r {rev}, as in state"), r.to_string()))
}

pub(super) async fn up_counts_time_since_power_up(bench: &mut Bench) -> Result<(), Stop> {
    bench.next_beat().await?;
    let at = |bench: &Bench| bench.seen.heartbeats.last().map_or((0, 0), |beat| (beat.at, beat.heartbeat.up_ms));
    let (from, up_from) = at(bench);
    bench.run_for(bench.hb_ms().max(300) * 2).await?;
    let (to, up_to) = at(bench);
    let (passed, up) = (to - from, up_to.saturating_sub(up_from));
    expect(up.abs_diff(passed) <= 200 + passed / 5, || {
        (format!("`up` to increase by about {passed} ms"), format!("{up} ms"))
    })?;
    match bench.watch.violation("M13").cloned() {
        Some((expected, came)) => Err(Stop::Failed { expected, came }),
        None => Ok(()),
    }
}

pub(super) async fn heartbeat_interval_matches_facts(bench: &mut Bench) -> Result<(), Stop> {
    bench.expect_heartbeat_interval(bench.hb_ms()).await
}

pub(super) async fn missing_fields_have_default_values(bench: &mut Bench) -> Result<(), Stop> {
    let task = TaskStart { start_within_ms: None, ..bench.task(LONG_MS) };
    let mut cmd = bench.cmd(Op::TaskStart(task.clone()));
    cmd.ttl_ms = 300;
    let mut value = serde_json::to_value(&cmd).unwrap_or_default();
    value["v"] = 1.into();
    if let Some(task) = value["task"].as_object_mut().filter(|_| task.lane == 0) {
        task.remove("lane");
    }
    bench.send_json(Leaf::Cmd, &value.to_string());
    bench.expect_result(cmd.id, brigade_protocol::CommandResult::Done).await?;
    let lane = bench.line(&task.attempt).and_then(|line| line.lane);
    expect(lane.is_none_or(|lane| lane == task.lane), || (format!("lane {}", task.lane), format!("{lane:?}")))?;
    let expected = "EXPIRED after ttl_ms, because start_within_ms is missing";
    bench.wait_for(expected, 300 + bench.limit_ms(), |seen| seen.task_is(&task.attempt, TaskState::Expired)).await
}

pub(super) async fn state_and_facts_requests_have_no_result(bench: &mut Bench) -> Result<(), Stop> {
    bench.fresh_state().await?;
    let (facts, states) = (bench.seen.facts_live, bench.seen.states_live);
    let ids = [bench.instruct(Op::StateGet), bench.instruct(Op::FactsGet)];
    let answered = |seen: &super::super::seen::Seen| seen.facts_live > facts && seen.states_live > states;
    let limit_ms = bench.limit_ms();
    bench
        .wait_for("facts and state after facts.get and state.get", limit_ms, |seen| answered(seen).then_some(()))
        .await?;
    bench.fresh_state().await?;
    let came = ids.map(|id| bench.seen.result(id));
    expect(came == [None, None], || ("no result for state.get and facts.get".to_owned(), format!("{came:?}")))
}

pub(super) async fn qos_and_retention_are_correct(bench: &mut Bench) -> Result<(), Stop> {
    bench.check_all_messages("T2").await?;
    let own = |leaf: Leaf| Topic::Device(bench.options.device.clone(), leaf).name(&bench.options.kitchen);
    let mut missing = vec![Leaf::Conn, Leaf::Facts, Leaf::State];
    let filters: Vec<_> = missing.iter().map(|leaf| (own(*leaf), Qos::AtLeastOnce)).collect();
    let mut newcomer = bench.another(&filters).await?;
    for _ in 0..250 {
        while let Some(event) = newcomer.events.try_next() {
            if let Event::Message(message) = event
                && message.is_retained()
                && let Ok((_, topic)) = Topic::parse(message.topic())
            {
                missing.retain(|leaf| *leaf != topic.leaf());
            }
        }
        if missing.is_empty() {
            break;
        }
        bench.run_for(20).await?;
    }
    newcomer.close(Duration::from_millis(200)).await;
    expect(missing.is_empty(), || {
        ("conn, facts and state to be retained".to_owned(), format!("not retained: {missing:?}"))
    })
}

pub(super) async fn boot_id_is_the_same_in_all_messages(bench: &mut Bench) -> Result<(), Stop> {
    bench.check_all_messages("M1").await?;
    let (beat, state) = (bench.seen.boot(), bench.state().boot);
    let conn = bench.seen.conn.as_ref().map_or(0, |conn| conn.boot);
    expect(beat == state && beat == conn, || {
        ("the same boot in conn, state and hb".to_owned(), format!("{conn:016x}, {state:016x}, {beat:016x}"))
    })
}

macro_rules! check_all_messages {
    ($($name:ident $rule:literal;)*) => {
        $(pub(super) async fn $name(bench: &mut Bench) -> Result<(), Stop> {
            bench.check_all_messages($rule).await
        })*
    };
}

check_all_messages! {
    payload_sizes_are_within_limits "C6";
    messages_contain_protocol_version "C8";
    connection_number_increases "M2";
    facts_are_complete_and_within_bounds "M5";
    state_contains_required_fields "M6";
    rev_increases_with_each_change "M7";
    condition_matches_tasks_and_lanes_are_unique "M8";
    progress_changes_in_steps_of_ten "M10";
    heartbeat_numbers_increase "M11";
    task_states_move_forward "R6.1";
    tasks_are_reported_until_acknowledged "R7.1";
}
