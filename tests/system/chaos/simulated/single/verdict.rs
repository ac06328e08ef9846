//! Judges a run after each step, and ends it as soon as the verdict is certain.

use std::ops::Range;

use anyhow::{Result, ensure};
use brigade_check_history::History;
use brigade_machines::Flow;
use serde_json::Value;

use super::clients::{GUEST_MS, ONLINE_READY, PROBLEMS};
use super::links::{Opener, check_coverage};
use super::records::{Records, Source};
use super::run::{Injection, Run};
use super::table::{Fault, Role, Step};
use crate::chaos::harness::measure_longest_gap;
use crate::chaos::simulated::files::HISTORY;
use crate::chaos::simulated::verdict::check_guarantees;

/// Longest time in which no pizza of a source goes into the oven. The output must be back after the same time.
const RECOVERY_MS: u64 = 15_000;
/// Work that was under way when the fault began has ended after this time. It proves nothing, so it does not count.
const UNDER_WAY_MS: u64 = 5_000;
/// The output is measured by the time for this many pizzas. Counting so few in a fixed time would be too coarse.
const BATCH: usize = 2;
const OUTPUT_PCT_MIN: u64 = 90;
/// Time within which the faulty node must be named, and labels must be printed again.
const REPORT_MS: u64 = 60_000;

/// The same run as a case's, without its fault.
pub struct Baseline {
    /// The time for a batch of each source.
    batches_ms: [u64; 2],
    /// The packets since the time of the fault.
    pub flows: Vec<Flow>,
}

pub fn measure_baseline(run: &mut Run, role: Role) -> Result<Baseline> {
    run.open()?;
    let injection = run.inject(Step { role, fault: None })?;
    let starts_ms = find_batch_starts(injection);
    let offered_ms = BATCH as u64 * GUEST_MS;
    run.advance_to(starts_ms.end + offered_ms)?;
    let batches_ms = run.records.list_sources().map(|it| it.measure_batch_ms(BATCH, &starts_ms).unwrap_or(u64::MAX));
    ensure!(batches_ms.iter().all(|ms| ms.abs_diff(offered_ms) < offered_ms / 20), "a batch took {batches_ms:?} ms");
    close_kitchen(run)?;
    Ok(Baseline { batches_ms, flows: run.list_flows(injection.began_ms) })
}

/// Checks a finished baseline. Its only handover may be the requested one.
pub fn judge_baseline(run: &Run, role: Role) -> Result<String> {
    let Records { charges, looks, labels, local, online, .. } = &run.records;
    check_coverage(&run.list_flows(0))?;
    let is_settled = charges.len() == 1 + usize::from(role == Role::Follower);
    ensure!(is_settled && run.records.find_leader() == Some(role.find_first_node()), "the tenures were {charges:?}");
    let warning = looks.iter().find(|look| !look.nodes.is_empty() || !(look.level == "ok" || look.says("switching")));
    ensure!(!looks.is_empty() && warning.is_none(), "a headline warned: {warning:?}");
    let health: Value = serde_json::from_str(&run.read_file(PROBLEMS)?)?;
    ensure!(health["problems"].as_array().is_some_and(Vec::is_empty), "problems are listed: {health}");
    let packed = local.packed.len() + online.packed.len();
    // The last label may still be on its way.
    ensure!(labels.len() + 1 >= packed, "{} labels were printed for {packed} boxes", labels.len());
    Ok(format!("{packed} pizzas"))
}

/// Returns a summary of a case that has passed.
pub fn judge_case(run: &mut Run, steps: &[Step], baseline: &Baseline) -> Result<String> {
    run.open()?;
    let mut summaries = Vec::new();
    for step in steps {
        let injection = run.inject(*step)?;
        let summary = follow_fault(run, injection, baseline);
        summaries.push(summary.map_err(|error| error.context(format!("fault {}", run.injections.len())))?);
    }
    close_kitchen(run)?;
    Ok(summaries.join("; then "))
}

fn follow_fault(run: &mut Run, injection: Injection, baseline: &Baseline) -> Result<String> {
    let Injection { node, complete_ms, .. } = injection;
    loop {
        run.advance()?;
        let records = &run.records;
        let now_ms = run.now_ms();
        let pause_ms = check_pauses(records, complete_ms, now_ms)?;
        if !has_output(records, baseline, &find_batch_starts(injection), now_ms)? {
            continue;
        }
        let named_ms = find_naming_ms(records, injection);
        let is_reported = named_ms.is_some() || !needs_naming(run, injection);
        let prints = records.labels.last().is_some_and(|at_ms| at_ms + UNDER_WAY_MS >= now_ms);
        if is_reported && prints {
            let naming = named_ms.map_or("needs no naming".to_owned(), |ms| format!("named after {ms} ms"));
            let lead = if records.find_leader() == Some(node) { "leads" } else { "does not lead" };
            return Ok(format!("longest pause {pause_ms} ms, {naming}, {lead}"));
        }
        let age_ms = now_ms - complete_ms;
        ensure!(age_ms < REPORT_MS || prints, "no labels are printed after {REPORT_MS} ms");
        ensure!(age_ms < REPORT_MS, "no healthy node's headline named node {node} within {REPORT_MS} ms");
    }
}

/// Returns the longest pause of either source.
fn check_pauses(records: &Records, since_ms: u64, now_ms: u64) -> Result<u64> {
    let mut longest_ms = 0;
    for Source { name, loaded, .. } in records.list_sources() {
        longest_ms = longest_ms.max(measure_longest_gap(loaded.clone(), &(since_ms..now_ms)));
        ensure!(longest_ms <= RECOVERY_MS, "no {name} order was cooked for {RECOVERY_MS} ms");
    }
    Ok(longest_ms)
}

/// Returns the times at which a batch that counts may begin.
fn find_batch_starts(Injection { complete_ms, .. }: Injection) -> Range<u64> {
    // A pizza that goes into the oven at the last moment is packed before the next guest comes.
    complete_ms + UNDER_WAY_MS..complete_ms + RECOVERY_MS + GUEST_MS
}

/// Returns false if it is too early to tell.
fn has_output(records: &Records, baseline: &Baseline, starts_ms: &Range<u64>, now_ms: u64) -> Result<bool> {
    let mut is_reached = true;
    for (source, healthy_ms) in records.list_sources().into_iter().zip(baseline.batches_ms) {
        let pct = source.measure_batch_ms(BATCH, starts_ms).map_or(0, |ms| 100 * healthy_ms / ms);
        let has_time = now_ms < starts_ms.end + 100 * healthy_ms / OUTPUT_PCT_MIN;
        ensure!(pct >= OUTPUT_PCT_MIN || has_time, "the output of {} orders stayed at {pct}%", source.name);
        is_reached &= pct >= OUTPUT_PCT_MIN;
    }
    Ok(is_reached)
}

/// Returns the time from the start of the fault until a healthy node's headline first named the faulty one.
fn find_naming_ms(records: &Records, Injection { node, began_ms, .. }: Injection) -> Option<u64> {
    let mut looks = records.looks.iter().filter(|look| look.machine != node && look.span_ms.start > began_ms);
    looks.find(|look| look.nodes.contains(&node)).map(|look| look.span_ms.end - began_ms)
}

/// A fault may stay unreported only if the kitchen can't notice it. A node that has ended, or may not lead, has been noticed.
fn needs_naming(run: &Run, Injection { fault, node, began_ms, complete_ms, has_contradiction, .. }: Injection) -> bool {
    let is_noticeable = match fault {
        // After an earlier fault, only one device may be on that broker. If it leaves, the fault may be its own.
        Some(Fault::Link(link)) if link.opener == Opener::Devices && run.injections.len() > 1 => false,
        Some(Fault::Link(link)) if link.meets_single_devices() => false,
        // A leader that hands over closes its connections, and so never learns that its last instruction was stuck.
        Some(Fault::Link(link)) if link.meets_only_other_leader() => {
            link.is_noticeable(node, &run.list_flows(complete_ms + UNDER_WAY_MS))
        }
        Some(Fault::Link(link)) => link.is_noticeable(node, &run.list_flows(began_ms)),
        Some(Fault::Setting(_)) | None => has_contradiction,
    };
    is_noticeable || run.has_exited(node) || run.records.find_leader() != Some(node)
}

fn close_kitchen(run: &mut Run) -> Result<()> {
    run.close()?;
    let history = History::read(&run.read_file(HISTORY)?)?;
    check_guarantees(&history)?;
    let unfit = history.devices().find(|(_, fact)| fact.is_unfit());
    ensure!(unfit.is_none(), "a pizza was spoilt: {unfit:?}");
    let ready: usize = run.read_file(ONLINE_READY)?.parse()?;
    let packed = run.records.online.packed.len();
    ensure!(packed == ready, "{packed} pizzas were packed for {ready} online orders");
    Ok(())
}
