//! Checks the nodes' headlines and the kitchen's report against the leases that the devices have recorded.

use std::ops::Range;

use anyhow::{Result, ensure};
use brigade_check_history::History;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Longest standstill during which a node may still say that the kitchen cooks.
const DENIAL_MS_MAX: u64 = 5_000;
/// Shortest standstill that justifies an alarm.
const ALARM_MS_MIN: u64 = 3_000;
/// Time that an alarm may outlast its standstill.
const ALARM_LAG_MS: u64 = 2_000;
/// The report knows the devices' last lease to within one heartbeat.
const REPORT_ERROR_MS: u64 = 1_000;
/// The devices that prepare, bake and finish pizzas.
const STAGES: [&[&str]; 3] = [&["robot1", "robot2"], &["oven1", "oven2", "oven3"], &["robot3", "robot4"]];

/// One response to `/v1/headline`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Look {
    pub machine: u64,
    /// From the request to the response.
    pub span_ms: Range<u64>,
    pub level: String,
    /// The keys of the messages, without `headline.`.
    pub keys: Vec<String>,
    /// The nodes that the messages name as faulty.
    pub nodes: Vec<u64>,
}

impl Look {
    pub fn says(&self, key: &str) -> bool {
        self.keys.iter().any(|own| own == key)
    }

    fn claims_cooking(&self) -> bool {
        self.level != "alarm" && !["switching", "waiting", "unconfirmed", "cut_off"].iter().any(|key| self.says(key))
    }
}

/// Returns the times between two leases, counting those of all devices together.
fn list_gaps(history: &History) -> Vec<Range<u64>> {
    list_gaps_of(history, |_| true)
}

fn list_gaps_of(history: &History, is_counted: impl Fn(&str) -> bool) -> Vec<Range<u64>> {
    let leases = history.devices().filter(|(_, fact)| fact.event == "answered" && is_counted(&fact.device));
    let mut times: Vec<u64> = leases.map(|(_, fact)| fact.t_ms).collect();
    times.sort_unstable();
    times.windows(2).map(|pair| pair[0]..pair[1]).collect()
}

/// Checks that no node hides a standstill, or invents one. Returns the longest standstill during which a node said that the kitchen cooks.
pub fn check_headlines(history: &History, looks: &[Look]) -> Result<u64> {
    ensure!(!looks.is_empty(), "no headline was read");
    let gaps = list_gaps(history);
    let stage_gaps = STAGES.map(|stage| list_gaps_of(history, |device| stage.contains(&device))).concat();
    let mut longest_ms = 0;
    for look in looks {
        let Range { start, end } = look.span_ms;
        if let Some(gap) = gaps.iter().find(|gap| look.claims_cooking() && gap.start <= start && end < gap.end) {
            ensure!(start - gap.start <= DENIAL_MS_MAX, "a headline hides the standstill {gap:?}: {look:?}");
            longest_ms = longest_ms.max(start - gap.start);
        }
        let justifies =
            |gap: &Range<u64>| gap.start + ALARM_MS_MIN <= end.min(gap.end) && start <= gap.end + ALARM_LAG_MS;
        // A kitchen also stands still if only one of its stages gets no lease.
        let gaps = if look.says("unheard") { &stage_gaps } else { &gaps };
        ensure!(!(look.says("nobody") || look.says("silent")) || gaps.iter().any(justifies), "false alarm: {look:?}");
    }
    Ok(longest_ms)
}

/// Checks that the report has each long standstill with its length.
pub fn check_report(history: &History, report: &Value) -> Result<()> {
    let interruptions = &report["interruptions"];
    let reported = || interruptions.as_array().into_iter().flatten().filter_map(|it| it["duration_ms"].as_u64());
    for length_ms in list_gaps(history).into_iter().map(|gap| gap.end - gap.start).filter(|ms| *ms >= ALARM_MS_MIN) {
        let is_listed = reported().any(|ms| ms.abs_diff(length_ms) <= REPORT_ERROR_MS);
        ensure!(is_listed, "the report lacks a standstill of {length_ms} ms: {interruptions}");
    }
    Ok(())
}
