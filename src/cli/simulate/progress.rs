//! Shows progress on standard error: a bar on a terminal, and otherwise a line of text every few seconds.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

/// Time between two lines of text, in seconds. Shorter commands print nothing.
const INTERVAL_S: u64 = 5;

pub struct Progress {
    bar: ProgressBar,
    begun: Instant,
    /// Number of the last interval in which a line was printed.
    printed: AtomicU64,
}

impl Progress {
    pub fn start() -> Self {
        let style = ProgressStyle::with_template("{bar:30} {msg}: {pos} of {len} pizzas, {elapsed}");
        let bar = ProgressBar::new(0).with_style(style.expect("the template is valid"));
        Self { bar: bar.with_finish(ProgressFinish::AndClear), begun: Instant::now(), printed: AtomicU64::new(0) }
    }

    /// Names the runs that follow.
    pub fn begin(&self, what: String) {
        self.bar.set_position(0);
        self.bar.set_message(what);
    }

    /// Shows the progress of the current runs. Never cancels them.
    pub fn show(&self, packed: u64, total: u64) -> ControlFlow<()> {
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
    fn line_is_due_once_per_interval_but_not_at_start() {
        let progress = Progress::start();
        let due = [0, 4, 5, 6, 9, 21, 22].map(|seconds| progress.is_line_due(Duration::from_secs(seconds)));
        assert_eq!(due, [false, false, true, false, false, true, false]);
    }
}
