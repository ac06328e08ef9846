//! A line-by-line trace of a simulation run. The trace is recorded only if requested.

use brigade_kitchen::Millis;

#[derive(Default)]
pub struct Trace {
    pub is_on: bool,
    pub now: Millis,
    pub lines: Vec<String>,
}

impl Trace {
    /// Adds a line. The closure is called only if tracing is enabled.
    pub fn note(&mut self, line: impl FnOnce() -> String) {
        self.note_at(self.now, line);
    }

    /// Adds a line with the given time.
    pub fn note_at(&mut self, now: Millis, line: impl FnOnce() -> String) {
        if self.is_on {
            self.lines.push(format!("{:>9.3} {}", now as f64 / 1_000.0, line()));
        }
    }

    /// Returns the last lines.
    pub fn tail(&self, lines: usize) -> String {
        self.lines[self.lines.len().saturating_sub(lines)..].join("\n")
    }
}
