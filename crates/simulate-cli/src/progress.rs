//! Shows progress on standard error: a bar on a terminal, and otherwise a line of text every few seconds.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

/// Interval between progress lines, in seconds. Commands that finish sooner print nothing.
const INTERVAL_S: u64 = 5;

pub(crate) struct Progress {
    bar: ProgressBar,
    begun: Instant,
    /// Time at which the last progress line was printed, as the number of `INTERVAL_S` intervals since the start.
    printed: AtomicU64,
}

impl Progress {
    pub(crate) fn start() -> Self {
        let style = ProgressStyle::with_template("{bar:30} {msg}: {pos} of {len} pizzas, {elapsed}");
        let bar = ProgressBar::new(0).with_style(style.expect("the template is valid"));
        Self { bar: bar.with_finish(ProgressFinish::AndClear), begun: Instant::now(), printed: AtomicU64::new(0) }
    }

    /// Resets the progress bar, and sets its label for the next batch of runs.
    pub(crate) fn begin(&self, what: String) {
        self.bar.set_position(0);
        self.bar.set_message(what);
    }

    /// Shows the progress of the current runs. Always returns `Continue`, so the runs are never cancelled.
    pub(crate) fn show(&self, packed: u64, total: u64) -> ControlFlow<()> {
        self.bar.set_length(total);
        self.bar.set_position(packed);
        if self.bar.is_hidden() && self.is_line_due(self.begun.elapsed()) {
            eprintln!("Simulating {}: {packed} of {total} pizzas", self.bar.message());
        }
        ControlFlow::Continue(())
    }

    fn is_line_due(&self, elapsed: Duration) -> bool {
        let interval = elapsed.as_secs() / INTERVAL_S;
        self.printed.fetch_max(interval, Relaxed) < interval
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_line_is_printed_once_per_interval_but_not_at_start() {
        let progress = Progress::start();
        let due = [0, 4, 5, 6, 9, 21, 22].map(|seconds| progress.is_line_due(Duration::from_secs(seconds)));
        assert_eq!(due, [false, false, true, false, false, true, false]);
    }
}
