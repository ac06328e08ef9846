//! The `brigade-check-history` command.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Parser;
use serde::Serialize;

use brigade_check_history::{History, Judgement, Need, judge};

/// Exit code if a required event did not occur.
const INCONCLUSIVE: u8 = 3;

/// Check the recorded history of a test run for violated invariants
#[derive(Parser)]
#[command(version, max_term_width = 100)]
struct Args {
    /// History file (JSON lines)
    file: PathBuf,
    /// Require that these events occurred during the run: kill, stale-command, snapshot, failover, pause, cut, broker-kill, broker-wipe,
    /// unknown-outcome, power-cut, backend-fails
    #[arg(long, value_name = "EVENTS", value_delimiter = ',')]
    needs: Vec<Need>,
    /// Print JSON instead of text
    #[arg(long)]
    json: bool,
}

/// Result of all checks.
#[derive(Serialize)]
struct Verdict {
    facts: usize,
    judgements: Vec<Judgement>,
    /// Events in `--needs` that did not occur.
    missing: Vec<String>,
}

/// Checks a history. Exits with 0 if all invariants hold, 1 if there is a violation or an error, and 3 if an event in `--needs` did not
/// occur.
fn main() -> ExitCode {
    let args = Args::parse();
    let (verdict, text) = match check(&args) {
        Ok(reached) => reached,
        Err(error) => {
            eprintln!("brigade-check-history: {error:#}");
            return ExitCode::FAILURE;
        }
    };
    match args.json {
        true => println!("{}", serde_json::to_string(&verdict).expect("a verdict can be serialized as JSON")),
        false => verdict.print(&text),
    }
    match (verdict.judgements.iter().any(|j| j.violation.is_some()), verdict.missing.is_empty()) {
        (true, _) => ExitCode::FAILURE,
        (false, false) => ExitCode::from(INCONCLUSIVE),
        (false, true) => ExitCode::SUCCESS,
    }
}

fn check(args: &Args) -> Result<(Verdict, String)> {
    let text =
        std::fs::read_to_string(&args.file).with_context(|| format!("can't read history {}", args.file.display()))?;
    let history = History::read(&text)?;
    let missing = args.needs.iter().filter(|need| !need.is_met(&history)).map(ToString::to_string).collect();
    Ok((Verdict { facts: history.all().count(), judgements: judge(&history), missing }, text))
}

impl Verdict {
    fn print(&self, text: &str) {
        for Judgement { invariant, says, violation } in &self.judgements {
            match violation {
                None => println!("OK      {invariant}: {says}"),
                Some(violation) => {
                    println!("BROKEN  {invariant}: {}", violation.why);
                    let shown = violation.lines.iter().filter_map(|n| Some((n, text.lines().nth(n - 1)?)));
                    shown.for_each(|(n, line)| println!("        {n}: {line}"));
                }
            }
        }
        println!("{} facts", self.facts);
        if !self.missing.is_empty() {
            println!("This run proves nothing, because these events did not occur: {}", self.missing.join(", "));
        }
    }
}
