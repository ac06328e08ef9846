//! Runs a scenario in a directory of its own, and judges it.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};
use brigade_check_history::{History, judge};

use super::clients::{ANSWERS, DEVICE_LIST, HEADLINES, REPORT};
use super::effects::Injected;
use super::files::{BOXES, choose_raft, name_fault_file};
use super::liveness::{check_service, measure_failover_ms};
use super::partial::Service;
use super::run::Run;
use super::scenario::{Kind, Scenario};
use super::truth::{Look, check_headlines, check_report};

/// Longest wait of a device or a client while at most one box is faulty, with the default timers.
const SERVICE_MS_MAX: u64 = 5_000;
/// The same if one of its tasks hangs.
const HANG_MS_MAX: u64 = 10_000;
const DEFAULT_ELECTION_MS: u64 = 300;

/// The records of a run that has passed.
pub struct Outcome {
    pub history: History,
    pub looks: Vec<Look>,
    /// The longest standstill during which a node still said that the kitchen cooks.
    pub denied_ms: u64,
    /// Digest of all packets and their times.
    pub trace: u64,
    /// The failover time if the scenario has a goal, and otherwise the longest wait.
    pub waited_ms: u64,
    pub injected: Vec<Injected>,
    /// The boxes whose program has ended because of a fault.
    pub exits: BTreeSet<u64>,
    /// Each box's list of its tasks.
    pub tasks: [String; 3],
    /// The response to `/v1/devices` at the end of a rush.
    pub devices: serde_json::Value,
}

/// Keeps the directory if the run fails, or if `CHAOS_KEEP` is set.
pub fn simulate(seed: u64, scenario: &Scenario) -> Result<Outcome> {
    let mut dir = tempfile::Builder::new().prefix("brigade-simulated-").tempdir()?;
    let mut run = Run::new(seed, scenario, dir.path())?;
    let outcome = run.play(&scenario.faults).and_then(|()| judge_run(&mut run, scenario));
    let details = format!("{:?}\n{:?}\nThe files are in {}", scenario.site, run.injected, dir.path().display());
    drop(run);
    dir.disable_cleanup(outcome.is_err() || std::env::var_os("CHAOS_KEEP").is_some());
    if outcome.is_ok() && std::env::var_os("CHAOS_KEEP").is_some() {
        println!("{details}");
    }
    outcome.or_else(|error| bail!("{error:#}\n{details}"))
}

fn judge_run(run: &mut Run, scenario: &Scenario) -> Result<Outcome> {
    let slower_ms = 3 * (choose_raft(&scenario.site).election_max_ms - DEFAULT_ELECTION_MS);
    let has_hang = scenario.faults.iter().any(|fault| fault.kind.is_hang() && fault.kind != Kind::HangingSyncs);
    let limit_ms = (if has_hang { HANG_MS_MAX } else { SERVICE_MS_MAX } + slower_ms)
        .max(scenario.goal.map_or(0, |goal| goal.limit_ms));
    let repaired_ms = run.injected.iter().map(|fault| fault.span_ms.end).max().unwrap_or(0);
    if !is_every_device_answered(&run.read_history()?, repaired_ms) {
        run.advance_to(repaired_ms + limit_ms + 1)?;
    }
    let history = run.read_history()?;
    check_guarantees(&history)?;
    let looks: Vec<Look> = run.read_file(HEADLINES)?.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    let has_controller = scenario.find_cut().is_none_or(|cut| cut.leaves_controller(&scenario.site));
    let mut faults = run.injected.clone();
    if has_controller {
        let burnt = history.devices().find(|(_, fact)| fact.event == "burnt");
        let outlasts_window =
            faults.iter().any(|it| it.kind == Kind::Pause && it.span_ms.end - it.span_ms.start > 20_000);
        ensure!(burnt.is_none() || outlasts_window, "a pizza has burnt: {burnt:?}");
    } else {
        // Only the time after the repair counts.
        faults.iter_mut().for_each(|fault| fault.span_ms.start = fault.span_ms.end);
    }
    let mut waited_ms = check_service(&history, &faults, run.now_ms(), limit_ms)?;
    let denied_ms = check_headlines(&history, &looks)?;
    if scenario.find_cut().is_some() {
        check_alarms(&looks, has_controller)?;
        check_report(&history, &serde_json::from_str(&run.read_file(REPORT)?)?)?;
    }
    if !has_controller && scenario.find_cut().is_some_and(|cut| cut.service == Service::Mqtt) {
        let answers = run.read_file(ANSWERS)?;
        let agrees = |machine| answers.contains(&format!("box {machine}: 200 503 kitchen-out-of-order"));
        ensure!(BOXES.into_iter().all(agrees), "a route contradicts the headline: {answers}");
    }
    if let (Some(goal), Some(fault)) = (scenario.goal, run.injected.last()) {
        waited_ms = measure_failover_ms(&history, fault)?;
        ensure!(waited_ms <= goal.limit_ms, "{}: the failover took {waited_ms} ms", goal.name);
    }
    let tasks =
        BOXES.map(|machine| run.read_file(&name_fault_file(machine).replace("fault", "tasks")).unwrap_or_default());
    let devices = run.read_file(DEVICE_LIST).map_or(Ok(serde_json::Value::Null), |text| serde_json::from_str(&text))?;
    let trace = run.world.digest_trace();
    let injected = run.injected.clone();
    Ok(Outcome { history, looks, denied_ms, trace, waited_ms, injected, exits: run.exits.clone(), tasks, devices })
}

fn is_every_device_answered(history: &History, since_ms: u64) -> bool {
    let answers: Vec<_> = history.devices().filter(|(_, f)| f.event == "answered" && f.t_ms > since_ms).collect();
    let mut boots = history.devices().filter(|(_, fact)| fact.event == "booted");
    boots.all(|(_, boot)| answers.iter().any(|(_, answer)| answer.device == boot.device))
}

pub fn check_guarantees(history: &History) -> Result<()> {
    for judgement in judge(history) {
        ensure!(judgement.violation.is_none(), "{}: {:?}", judgement.invariant, judgement.violation);
    }
    Ok(())
}

/// A kitchen that survives a partial fault raises no alarm at all. Any other one lacks only the node in maintenance, and must say so.
fn check_alarms(looks: &[Look], has_controller: bool) -> Result<()> {
    let alarm = looks.iter().find(|look| look.level == "alarm");
    ensure!(!has_controller || alarm.is_none(), "false alarm: {alarm:?}");
    let names_cure = |machine| looks.iter().any(|look| look.machine == machine && look.says("end_maintenance"));
    ensure!(has_controller || BOXES.into_iter().all(names_cure), "a box never named the cure");
    Ok(())
}
