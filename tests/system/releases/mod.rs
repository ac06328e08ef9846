//! Tests that the current program opens the data of every release, and computes the same state as the previous one.
//!
//! The files of each release are in `tests/golden/releases/N/` and `migrations/N/`, where N is the release's rules version. docs/develop/rules-versions.md
//! describes them. They are never changed.

mod coverage;
mod directory;
mod log;
mod migration;

use brigade_testkit::process;
use std::path::{Path, PathBuf};

/// Returns the directory of each release, oldest first.
fn releases() -> Vec<PathBuf> {
    let all = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/releases");
    let mut found: Vec<(u32, PathBuf)> = std::fs::read_dir(all)
        .expect("the golden files exist")
        .filter_map(|entry| {
            let path = entry.ok()?.path();
            Some((path.file_name()?.to_str()?.parse().ok()?, path))
        })
        .collect();
    found.sort();
    found.into_iter().map(|(_, path)| path).collect()
}

/// Returns the folder with the files that show how a release's data is taken over.
fn find_migrations(release: &Path) -> PathBuf {
    release.with_file_name("../migrations").join(release.file_name().expect("a release has a number"))
}

#[test]
fn every_rules_version_has_golden_files() {
    let newest = brigade_kitchen::Rules::NEWEST.0;
    let numbers: Vec<String> =
        releases().iter().filter_map(|path| Some(path.file_name()?.to_str()?.to_owned())).collect();
    assert_eq!(numbers, (1..=newest).map(|n| n.to_string()).collect::<Vec<_>>());
}
