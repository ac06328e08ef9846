//! Summarizes a random run: order count, fault counts by kind, and recovery times.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

use brigade_check_history::{DeviceFact, Need};

use super::schedule::FaultKind;
use crate::chaos::harness::Verdict;
use crate::chaos::harness::measure_idle_ms;

/// Statistics for a run, summed over all rounds.
#[derive(Default)]
pub struct Report {
    rounds: usize,
    /// Faults in the current round, each with the time from its start until the next fault.
    open: Vec<(FaultKind, Range<u64>)>,
    injected: BTreeMap<FaultKind, u64>,
    /// Recovery times in milliseconds, measured from each fault until a device receives an instruction.
    recoveries: BTreeMap<FaultKind, Vec<u64>>,
    /// The longest time for which a fault has left one device idle, in milliseconds.
    idle_ms: BTreeMap<FaultKind, u64>,
    accepted: u64,
    ended: BTreeMap<String, u64>,
    facts: usize,
    starts: usize,
    refused: usize,
    exercised: BTreeSet<Need>,
    verdicts: BTreeMap<&'static str, u64>,
}

impl Report {
    /// Records a fault.
    pub fn injected(&mut self, what: FaultKind, span_ms: Range<u64>) {
        *self.injected.entry(what).or_default() += 1;
        self.open.push((what, span_ms));
    }

    /// Returns the number of faults that killed only the leader.
    pub fn kills_of_leaders(&self) -> u64 {
        self.injected.get(&FaultKind::KillLeader).copied().unwrap_or(0)
    }

    /// Returns the events in `needs` that the run did not exercise.
    pub fn not_exercised(&self, needs: &[Need]) -> Vec<String> {
        needs.iter().filter(|need| !self.exercised.contains(need)).map(ToString::to_string).collect()
    }

    /// Returns the faults that should only cause a failover, but have left a device idle for longer than `limit_ms`.
    pub fn list_stalls(&self, limit_ms: u64) -> Vec<(FaultKind, u64)> {
        let stalls = self.idle_ms.iter().filter(|(what, idle_ms)| what.spares_devices() && **idle_ms > limit_ms);
        stalls.map(|(what, idle_ms)| (*what, *idle_ms)).collect()
    }

    /// Adds the results of a round.
    pub fn add_round(&mut self, verdict: &Verdict, accepted: u64) {
        let history = &verdict.history;
        let instructions: Vec<&DeviceFact> = history.devices().map(|(_, f)| f).filter(is_instruction).collect();
        for (what, span) in std::mem::take(&mut self.open) {
            self.recoveries.entry(what).or_default().extend(recovery(&instructions, what, span.start));
            let idle_ms = self.idle_ms.entry(what).or_default();
            *idle_ms = measure_idle_ms(history, &span).into_values().fold(*idle_ms, u64::max);
        }
        let count = |event: &str| history.devices().filter(|(_, f)| f.event == event).count();
        self.rounds += 1;
        self.accepted += accepted;
        self.facts += history.all().count();
        self.starts += count("started");
        self.refused += count("refused");
        self.exercised.extend(Need::ALL.into_iter().map(|(need, _)| need).filter(|need| need.is_met(history)));
        for judgement in &verdict.judgements {
            *self.verdicts.entry(judgement.invariant).or_default() += u64::from(judgement.violation.is_some());
        }
        let mut last: BTreeMap<String, String> = BTreeMap::new();
        for call in brigade_check_history::calls(history) {
            if let Some(brigade_check_history::Answer::Shown { status, .. }) = call.answer {
                last.insert(call.ask.order().to_owned(), status.clone());
            }
        }
        last.into_values().for_each(|status| *self.ended.entry(status).or_default() += 1);
    }
}

/// Returns true if the device received an instruction other than a query.
fn is_instruction(fact: &&DeviceFact) -> bool {
    fact.event == "instructed" && !matches!(fact.op.as_deref(), Some("state.get" | "facts.get") | None)
}

/// Returns the time between a fault and the next instruction that any device received, in milliseconds. If the fault ended a tenure,
/// instructions from that tenure are ignored.
fn recovery(instructions: &[&DeviceFact], what: FaultKind, at_ms: u64) -> Option<u64> {
    let before = instructions.iter().filter(|f| f.t_ms <= at_ms).filter_map(|f| f.epoch).max().unwrap_or(0);
    let counts = |f: &&&DeviceFact| f.t_ms > at_ms && (!what.ends_tenure() || f.epoch > Some(before));
    instructions.iter().filter(counts).map(|f| f.t_ms - at_ms).min()
}

/// Returns a percentile of a sorted list.
fn percentile(sorted: &[u64], percent: usize) -> u64 {
    let at = (sorted.len() * percent).div_ceil(100).saturating_sub(1);
    sorted.get(at).copied().unwrap_or(0)
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "\n{} rounds, {} recorded facts, {} tasks started", self.rounds, self.facts, self.starts)?;
        writeln!(f, "Orders: {} accepted from guests; final status of all orders: {:?}", self.accepted, self.ended)?;
        writeln!(f, "Instructions refused by devices: {}", self.refused)?;
        writeln!(
            f,
            "\n{:32} {:>6} {:>9} {:>9} {:>9} {:>9}   (ms until the next instruction; longest ms of a device without a lease)",
            "fault", "count", "p50", "p99", "max", "idle"
        )?;
        for (what, times) in &self.injected {
            let mut spans = self.recoveries.get(what).cloned().unwrap_or_default();
            spans.sort_unstable();
            let (p50, p99, max) = (percentile(&spans, 50), percentile(&spans, 99), percentile(&spans, 100));
            let idle_ms = self.idle_ms.get(what).copied().unwrap_or(0);
            writeln!(f, "{what:32} {times:>6} {p50:>9} {p99:>9} {max:>9} {idle_ms:>9}")?;
        }
        let exercised: Vec<String> = self.exercised.iter().map(ToString::to_string).collect();
        writeln!(f, "\nEvents that occurred: {}", exercised.join(", "))?;
        for (invariant, broken) in &self.verdicts {
            writeln!(f, "{:7} {invariant}", if *broken == 0 { "OK" } else { "FAILED" })?;
        }
        Ok(())
    }
}
