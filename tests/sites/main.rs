//! Tests events in the life of a real site, with real processes.

#[path = "../support/process.rs"]
mod process;

mod names_and_days;

use process::{Kitchen, brigade, run};

impl Kitchen {
    /// Runs `brigade ctl` and returns its output. Panics if it fails.
    fn ctl(&self, words: &[&str]) -> String {
        let ended = run(brigade(&[&["ctl", "--api", &self.api()], words].concat()));
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        ended.stdout
    }

    /// Adds top-level keys to the configuration, and restarts the node.
    fn restart_with(&mut self, keys: &str) {
        self.node.more = format!("{keys}\n{}", self.node.more);
        self.node.write("node.toml");
        self.restart();
    }
}
