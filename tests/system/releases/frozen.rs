//! Holds the program to the frozen surface of every release, and keeps the frozen files from being recorded again.

use std::path::Path;
use std::process::Command;

use brigade_net::secret::hex;
use brigade_testkit::repository;
use sha2::{Digest, Sha256};

/// Each released folder in tests/golden, with the start of its digest. Add a line for a new release. Never change a line: no command
/// updates this table, because the tests would then pass after a break.
const FROZEN: &[(&str, &str)] = &[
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
    ("surface/0.1.0", "3369967e17868643"),
    ("surface/0.2.0", "e98299f0d8deec68"),
    ("surface/0.3.0", "a21b4a2d20018bd1"),
    ("surface/0.4.0", "495fd2a7b1c6f5c8"),
    ("surface/0.5.0", "0c8ebd1c0b302ff7"),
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
    for (folder, digest) in FROZEN {
        let found = compute_digest(&repository().join("tests/golden").join(folder));
        assert_eq!(found, *digest, "tests/golden/{folder} belongs to a release: restore it with Git");
    }
}

#[test]
fn every_recorded_surface_and_schema_is_frozen() {
    for kind in ["surface", "schemas"] {
        for entry in repository().join("tests/golden").join(kind).read_dir().unwrap().map(Result::unwrap) {
            let folder = format!("{kind}/{}", entry.file_name().display());
            let line = (&folder, compute_digest(&entry.path()));
            assert!(FROZEN.iter().any(|(frozen, _)| *frozen == folder), "add {line:?} to FROZEN");
        }
    }
}

#[test]
fn program_keeps_surface_of_every_release() {
    // `brigade bench`, `check-history` and `conform` run programs of other packages.
    let program = Path::new(env!("CARGO_BIN_EXE_brigade"));
    assert!(
        program.with_file_name("brigade-conform").exists(),
        "run `cargo test --workspace --test system releases::`"
    );
    let mut check = Command::new("python3");
    check.arg("-B").arg(repository().join("tests/python/surface/run.py")).arg("check").arg(program);
    let ended = check.output().expect("Python can be started");
    let output = [ended.stdout, ended.stderr].concat();
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&output));
}
