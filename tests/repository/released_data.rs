//! Keeps the logs, directories and databases that releases have written from being recorded again.

use std::path::Path;

use brigade_host::secret::hex;
use brigade_testkit::repository;
use sha2::{Digest, Sha256};

/// Each released folder in tests/golden, with the start of its digest. Add a line for a new release. Never change a line: no command
/// updates this table, because the tests would then pass after a break.
const PINNED: &[(&str, &str)] = &[
    ("releases/1", "527b8ba897e2263a"),
    ("releases/2", "e66244d9f0aed692"),
    ("releases/3", "5425fdc3acba7a36"),
    ("releases/4", "9e879f329d3acd2d"),
    ("releases/5", "e2c98d9d984bcf8d"),
    ("releases/6", "f372f73632158f5c"),
    ("releases/7", "86c3793cd52f0cd3"),
    ("releases/8", "8565192deca8639e"),
    ("releases/9", "96ae9c51a4dae00c"),
    ("releases/10", "7275b70dbcf74749"),
    ("releases/11", "579b006e01810aca"),
    ("releases/12", "8c07d6ff36363418"),
    ("migrations/1", "3e085fa3aa3dd9b2"),
    ("migrations/2", "eda19b8eac3ec5d4"),
    ("migrations/3", "119dd6ad2606a7f4"),
    ("migrations/4", "dc246bab99c6f28e"),
    ("migrations/5", "6e58dd666a933878"),
    ("migrations/6", "1a6ffaf2f6e6a109"),
    ("migrations/7", "e08dc686061f0c67"),
    ("migrations/8", "9ab7e440835ded0d"),
    ("migrations/9", "0d25eb328cbe49a1"),
    ("migrations/10", "912af9adc04f149d"),
    ("migrations/11", "71d15143b2d3062f"),
    ("migrations/12", "dfa91403116d6268"),
    ("schemas/1", "23c5917a340d4265"),
    ("schemas/2", "32ce4c2a12b36720"),
    ("schemas/3", "99fa82becff2a41b"),
    ("schemas/4", "fcb127e5e8164fe1"),
    ("schemas/5", "5244423a5204fac2"),
    ("schemas/6", "26e0d3dc2b7e988c"),
    ("schemas/7", "2b77adc8189058e4"),
    ("schemas/8", "31d07480f9ad31e2"),
    ("schemas/9", "040658abc8cfce8a"),
    ("schemas/10", "22b5cf2100d8c1b9"),
    ("schemas/11", "0c44ba26b3397b1a"),
    ("schemas/12", "9fda05f764c896ca"),
    ("schemas/14", "6da9b2940cc115a3"),
];

/// Returns a hash of the names and contents of a folder's files.
fn compute_digest(folder: &Path) -> String {
    let mut paths: Vec<_> = folder.read_dir().expect("the folder exists").map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    let mut hash = Sha256::new();
    for path in paths {
        hash.update(path.file_name().unwrap().as_encoded_bytes());
        hash.update(Sha256::digest(std::fs::read(&path).unwrap()));
    }
    hex(&hash.finalize())[..16].to_owned()
}

#[test]
fn files_of_releases_are_unchanged() {
    for (folder, digest) in PINNED {
        let found = compute_digest(&repository().join("tests/golden").join(folder));
        assert_eq!(found, *digest, "tests/golden/{folder} belongs to a release: restore it with Git");
    }
}

#[test]
fn every_recorded_schema_is_pinned() {
    for entry in repository().join("tests/golden/schemas").read_dir().unwrap().map(Result::unwrap) {
        let folder = format!("schemas/{}", entry.file_name().display());
        let line = (&folder, compute_digest(&entry.path()));
        assert!(PINNED.iter().any(|(pinned, _)| *pinned == folder), "add {line:?} to PINNED");
    }
}
