//! Tests that no suite is forgotten. Cargo builds only the three test programs, so a suite that none of them declares would never run.

use std::fs;

use brigade_testkit::repository;

const PROGRAMS: [&str; 3] = ["light", "system", "repository"];

#[test]
fn every_suite_belongs_to_one_program() {
    let tests = repository().join("tests");
    let roots = PROGRAMS.map(|program| fs::read_to_string(tests.join(program).with_extension("rs")).unwrap()).concat();
    for path in tests.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
        let name = path.file_stem().unwrap().to_str().unwrap();
        let is_file_suite = path.extension().is_some_and(|extension| extension == "rs") && !PROGRAMS.contains(&name);
        if is_file_suite || path.join("mod.rs").exists() || path.join("main.rs").exists() {
            let declaration = format!("mod {name};");
            let count = roots.lines().filter(|line| *line == declaration).count();
            assert_eq!(count, 1, "add `{declaration}` to one of the programs in tests/: {PROGRAMS:?}");
        }
    }
}
