//! Tests operational scenarios at a site, using real processes.

#[path = "../support/process.rs"]
mod process;

mod clusters;
mod cold_oven;
mod device_session;
mod names_and_days;
mod retirement;

use process::{Kitchen, Process, brigade, run, wait_for};

impl Kitchen {
    /// Runs `brigade ctl` and returns its output. Panics if it fails.
    fn ctl(&self, words: &[&str]) -> String {
        let ended = run(brigade(&[&["ctl", "--api", &self.api()], words].concat()));
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        ended.stdout
    }

    /// Starts a device named `x1`. `keys` contains extra settings to add to the device's line file.
    fn start_device(&self, kind: &str, keys: &str) -> Process {
        self.start_device_with(kind, keys, "")
    }

    /// Like `start_device`, but also adds `device_keys` to the device's own table.
    fn start_device_with(&self, kind: &str, keys: &str, device_keys: &str) -> Process {
        let (path, broker) = (self.dir.path().join("x1.toml"), &self.node.broker);
        let text = format!(
            "kitchen = 'k1'\nbrokers = ['{broker}']\n{keys}\n[[device]]\nid = 'x1'\nkind = '{kind}'\n{device_keys}"
        );
        std::fs::write(&path, text).unwrap();
        Process::start(brigade(&["device", "--line", &path.to_string_lossy()]), &path.with_extension("log"))
    }

    #[track_caller]
    fn wait_for_field(&self, path: &str, field: &str, value: &str) {
        wait_for(&format!("{field} of {path} to be {value}"), || (self.get(path).body[field] == value).then_some(()));
    }

    /// Adds top-level keys to the configuration, and restarts the node.
    fn restart_with(&mut self, keys: &str) {
        self.node.more = format!("{keys}\n{}", self.node.more);
        self.node.write("node.toml");
        self.restart();
    }
}
