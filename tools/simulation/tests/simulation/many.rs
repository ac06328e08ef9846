//! Runs many seeds on all cores, with a progress bar, and reports failures.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use indicatif::{ProgressBar, ProgressStyle};

use crate::run::Outcome;
use crate::seen::Seen;

/// Default number of seeds.
const SEEDS: u64 = 100;
/// This many seeds also reach the rarest events.
const THOROUGH_SEEDS: u64 = 300;

/// Number of trace lines shown for a failed run.
const TAIL: usize = 250;

/// Seeds to run.
pub struct Plan {
    pub from: u64,
    pub count: u64,
    /// Print the trace. Set only for a single seed.
    pub is_shown: bool,
    /// Stop at the first failure.
    pub stops_early: bool,
}

impl Plan {
    /// Reads the plan from the environment. `SEED` runs a single seed and prints its trace. Otherwise, `SEEDS` is the number of seeds, and
    /// `FROM` the first one.
    pub fn from_environment() -> Self {
        let number = |name: &str| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
        match number("SEED") {
            Some(seed) => Self { from: seed, count: 1, is_shown: true, stops_early: false },
            None => {
                let (from, count) = (number("FROM").unwrap_or(0), number("SEEDS").unwrap_or(SEEDS));
                Self { from, count, is_shown: false, stops_early: std::env::var_os("STOP_EARLY").is_some() }
            }
        }
    }

    /// True if the plan has enough seeds to expect the common events. The default plan always has.
    pub fn is_sweep(&self) -> bool {
        self.count >= SEEDS
    }

    /// True if the plan has enough seeds to expect the rare events too.
    pub fn is_thorough(&self) -> bool {
        self.count >= THOROUGH_SEEDS
    }
}

/// Runs the seeds, and returns the events that occurred. If any seeds fail, runs the first of them again to print its trace, then panics.
pub fn run_many(plan: &Plan, run: &(dyn Fn(u64, bool) -> Outcome + Sync)) -> Seen {
    let (began, next) = (Instant::now(), AtomicU64::new(plan.from));
    let (all, failed) = (Mutex::new((Seen::default(), 0)), Mutex::new(Vec::new()));
    let bar = bar(plan.count);
    let until = plan.from + plan.count;
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(plan.count as usize);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    let enough = plan.stops_early
                        && !failed.lock().expect("no thread panics while holding this lock").is_empty();
                    if seed >= until || enough {
                        return;
                    }
                    let outcome = run(seed, plan.is_shown);
                    let mut all = all.lock().expect("no run panics while holding this lock");
                    all.0.add(&outcome.seen);
                    all.1 += outcome.virtual_ms;
                    bar.inc(1);
                    if plan.is_shown {
                        println!("{}", outcome.trace.lines.join("\n"));
                    }
                    if outcome.failure.is_some() {
                        failed.lock().expect("no run panics while holding this lock").push(outcome);
                    }
                }
            });
        }
    });
    bar.finish_and_clear();
    let (seen, virtual_ms) = all.into_inner().expect("no run panicked");
    let hours = virtual_ms as f64 / 3_600_000.0;
    let spent = began.elapsed().as_secs_f64();
    println!(
        "{} seeds, {hours:.0} kitchen-hours in {spent:.0} s: {:.2} kitchen-hours per second per core",
        plan.count,
        hours / spent / threads as f64
    );
    if std::env::var_os("SEEN").is_some() {
        seen.0.iter().for_each(|(what, times)| println!("{times:>9}  {what}"));
    }
    report_failures(failed.into_inner().expect("no run panicked"), run);
    seen
}

fn report_failures(mut failed: Vec<Outcome>, run: &dyn Fn(u64, bool) -> Outcome) {
    failed.sort_by_key(|outcome| outcome.seed);
    for outcome in &failed {
        println!("seed {} failed: {}", outcome.seed, outcome.failure.as_deref().unwrap_or_default());
    }
    let Some(first) = failed.first() else { return };
    let again = run(first.seed, true);
    panic!(
        "{}\n\n{} of the seeds failed; seed {}: {}\nreplay: SEED={} make long-simulate, or long-layouts",
        again.trace.tail(TAIL),
        failed.len(),
        first.seed,
        first.failure.as_deref().unwrap_or_default(),
        first.seed
    );
}

fn bar(count: u64) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:40} {pos} of {len} seeds, {elapsed}, {eta} left");
    ProgressBar::new(count).with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
}
