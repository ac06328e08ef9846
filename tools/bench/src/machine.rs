//! Describes the machine and the build, because results from different machines or builds can't be compared.

use serde::Serialize;

/// The machine and build used for a run.
#[derive(Debug, Serialize)]
pub(super) struct Machine {
    version: &'static str,
    /// `release` or `dev`. A dev build is not optimised, and its figures are meaningless.
    build: &'static str,
    /// Number of CPU cores available to this process.
    cores: usize,
    /// Operating system name and version.
    system: String,
    /// One-minute load average before the run. If it is more than a few tenths, other programs have skewed the results.
    load_before: f64,
}

impl Machine {
    /// Describes this machine.
    pub(super) fn here() -> Self {
        let build = if cfg!(debug_assertions) { "dev" } else { "release" };
        let read = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
        Self {
            version: env!("CARGO_PKG_VERSION"),
            build,
            cores: std::thread::available_parallelism().map_or(1, |cores| cores.get()),
            system: format!("Linux {}", read("/proc/sys/kernel/osrelease").trim()),
            load_before: load_in(&read("/proc/loadavg")).unwrap_or_default(),
        }
    }

    /// Prints the description, and a warning for dev builds.
    pub(super) fn print(&self) {
        let Self { version, build, cores, system, load_before } = self;
        println!(
            "brigade {version} ({build} build), {system}, {cores} cores, load {load_before} before the run. Times in ms."
        );
        println!(
            "Clients, brokers and three processes of each system share this machine: compare the ratios, not the times."
        );
        if *build == "dev" {
            println!("This is a dev build, so the figures are meaningless. Use cargo run --release.");
        }
    }
}

/// Returns the one-minute load average, which is the first field in /proc/loadavg.
fn load_in(text: &str) -> Option<f64> {
    text.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn load_average_is_parsed_from_first_field() {
        assert_eq!(load_in("0.52 1.30 2.00 2/345 6789\n"), Some(0.52));
        assert_eq!(load_in(""), None);
    }
}
