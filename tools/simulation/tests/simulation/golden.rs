//! Writes the logs of some runs to `tests/golden/releases`. This is done whenever a release introduces a new rules version. See
//! docs/develop/rules-versions.md.

use std::fs::File;
use std::io::Write;
use std::path::Path;

use brigade_kitchen::state::rows;
use brigade_kitchen::{Command, Entry, Rules};
use flate2::Compression;
use flate2::write::GzEncoder;

use crate::run::log_of;

/// Number of logs to write, enough to cover every kind of failure.
const RUNS: usize = 5;

/// True if the run ends with the newest rules version.
fn ends_with_newest_rules(log: &[Entry]) -> bool {
    let is_raise = |e: &Entry| matches!(e.command, Command::RaiseRules { to } if to == Rules::NEWEST);
    log.iter().any(is_raise)
}

#[test]
#[ignore = "not a test: writes the golden logs of a new release: see docs/develop/rules-versions.md"]
fn write_golden_logs_for_this_release() {
    let directory =
        Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../tests/golden/releases/{}", Rules::NEWEST));
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    let runs = (11..).map(|seed| (seed, log_of(seed))).filter(|(_, log)| ends_with_newest_rules(log)).take(RUNS);
    for (seed, log) in runs {
        let path = directory.join(format!("log-{seed}.gz"));
        assert!(!path.exists(), "{} already exists, and a release's logs must never change", path.display());
        let mut file = GzEncoder::new(File::create(&path).expect("the file can be created"), Compression::best());
        for entry in log {
            let bytes = rows::encode(&entry);
            file.write_all(&(bytes.len() as u32).to_le_bytes()).expect("the file can be written");
            file.write_all(&bytes).expect("the file can be written");
        }
        file.finish().expect("the file can be written");
    }
}
