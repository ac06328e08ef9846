//! The guided run of `--commission`. It ends at the first failure, because the machine's position is then unknown.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};

use super::Args;
use super::bench::Bench;
use super::consent::{Choice, Consent};
use super::step::{Place, Step};
use crate::Machine;
use crate::declarations::Declarations;
use crate::facts::limit_motion_ms;
use brigade_protocol::{Act, Action, Facts, Millis};

/// The longest duration of each action.
type Times = BTreeMap<String, Duration>;

/// Returns the steps in an order in which each leaves the gripper as the next one needs it.
pub(super) fn plan_steps(args: &Args, places: &[Place], facts: &Facts, declared: Declarations) -> Vec<Step> {
    let can = |action| facts.action(action).is_some();
    let plan = |action: Action, place: Option<&Place>| can(action).then(|| Step::Task(action.into(), place.cloned()));
    let mut steps = Vec::from_iter(declared.selftest.then_some(Step::Selftest));
    for place in places {
        let at = Some(place);
        steps.extend([plan(Action::Prep, None), plan(Action::Load, at), plan(Action::Bake, at)].into_iter().flatten());
        steps.extend([plan(Action::Unload, at), plan(Action::Finish, None)].into_iter().flatten());
    }
    steps.extend(plan(Action::Inspect, None));
    let first = &places[0];
    if let Some(shelf) = args.find_shelf().filter(|_| can(Action::Shelve)) {
        steps.extend(plan(Action::Unload, Some(first)));
        steps.extend([plan(Action::Shelve, Some(&shelf)), plan(Action::Unload, Some(&shelf))].into_iter().flatten());
    }
    steps.extend(plan(Action::Discard, None));
    if let Some(transfer) = [Action::Unload, Action::Load].into_iter().find(|action| can(*action)) {
        steps.extend(plan(Action::Discard, Some(first)));
        steps.extend(plan(Action::Prep, None).filter(|_| transfer == Action::Load));
        steps.push(Step::Interruption(transfer.into(), first.clone()));
        steps.extend(declared.home.then(|| Step::Task(Act::home(), Some(first.clone()))));
    }
    steps
}

pub(super) async fn run_steps(
    bench: &Bench<'_>,
    steps: &[Step],
    args: &Args,
    consent: &Consent<'_>,
    (machine, declared): (&Machine, Declarations),
) -> Result<String> {
    let mut times = Times::new();
    let mut skipped = Vec::new();
    for (position, step) in steps.iter().enumerate() {
        println!("\nStep {} of {}: {step}", position + 1, steps.len());
        match consent.ask("Run it? [y]es, [s]kip or [N]o").await? {
            Choice::Yes => run_step(bench, step, args, consent, &mut times)
                .await
                .with_context(|| format!("step {} has failed", position + 1))?,
            Choice::Skip => skipped.push(step),
            Choice::No => bail!("the run was ended before step {}", position + 1),
        }
    }
    if steps.iter().any(|step| matches!(step, Step::Interruption(..))) {
        if args.yes {
            println!("\nNot confirmed: that the arm really stood still after `stop`. Repeat the run without --yes.");
        }
        if !declared.home && !declared.stop_retreats {
            println!(
                "\nThe arm may still be in the oven: move it out by hand. With --home, a kitchen does that without a person."
            );
        }
        println!("\nEmpty the gripper and the slots before the robot works for a kitchen.");
    }
    skipped.iter().for_each(|step| println!("Not tried: {step}"));
    Ok(format_settings(bench, machine, declared, &times))
}

async fn run_step(bench: &Bench<'_>, step: &Step, args: &Args, consent: &Consent<'_>, times: &mut Times) -> Result<()> {
    match step {
        Step::Task(act, _) => {
            let took = bench.run_step(step, args, None).await?;
            let longest = times.entry(act.as_str().to_owned()).or_default();
            *longest = took.max(*longest);
        }
        Step::Interruption(act, _) => {
            bench.run_step(step, args, times.get(act.as_str()).copied()).await?;
            // Only a person can see whether the confirmation was true.
            let choice = consent.ask("Did the arm stop at once, and is it standing still? [y/N]").await?;
            ensure!(
                choice == Choice::Yes,
                "keep away, because the arm may still move: `stop` must halt it, and respond only once it stands still"
            );
        }
        Step::Selftest | Step::Stop | Step::HeatOff(_) => drop(bench.run_step(step, args, None).await?),
    }
    Ok(())
}

/// Returns the device's table for a cell file.
fn format_settings(bench: &Bench<'_>, machine: &Machine, declared: Declarations, times: &Times) -> String {
    let facts = &bench.panel.facts;
    let quote = |text: &str| toml::Value::from(text).to_string();
    let mut lines = vec!["[[device]]".to_owned(), format!("id = {}", quote(bench.panel.id.as_str()))];
    lines.push(format!("kind = {}", serde_json::json!(facts.kind)));
    lines.extend((facts.lanes != [0]).then(|| format!("lanes = {:?}", facts.lanes)));
    let Machine { exec, lines: program, http, stop, status, .. } = machine;
    let commands = [("exec", exec), ("lines", program), ("http", http), ("stop", stop), ("status", status)];
    lines.extend(commands.into_iter().filter_map(|(key, text)| Some(format!("{key} = {}", quote(text.as_ref()?)))));
    let flags = [("home", declared.home), ("stop_retreats", declared.stop_retreats), ("selftest", declared.selftest)];
    lines.extend(flags.into_iter().filter(|(_, is_set)| *is_set).map(|(key, _)| format!("{key} = true")));
    let mut typical = Vec::new();
    let mut limits = Vec::new();
    // The recipe decides how long a bake takes.
    for action in facts.actions.iter().filter(|action| action.name.known() != Some(Action::Bake)) {
        let name = action.name.as_str();
        let Some(took) = times.get(name) else { continue };
        let typ_ms = (took.as_millis() as Millis).max(1).next_multiple_of(100);
        // A hold counts towards the limit, so the limit never shrinks.
        let present_ms = limit_motion_ms(facts.kind, action.max_ms, action.max_ms);
        let max_ms = (2 * typ_ms).max(present_ms);
        typical.push(format!("{name} = {typ_ms}"));
        limits.push(format!("{name} = {max_ms}"));
    }
    if !typical.is_empty() {
        lines.push(format!("typ_ms = {{ {} }}", typical.join(", ")));
        lines.push(format!("max_ms = {{ {} }}", limits.join(", ")));
    }
    lines.join("\n") + "\n"
}
