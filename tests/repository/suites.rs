//! Tests that no suite is forgotten. A file in a test program's folder that its `main.rs` does not declare would never run.

use std::fs;

use brigade_testkit::repository;

#[test]
fn every_suite_belongs_to_its_program() {
    for program in ["light", "system", "repository"] {
        let folder = repository().join("tests").join(program);
        let root = fs::read_to_string(folder.join("main.rs")).unwrap();
        for path in
            folder.read_dir().unwrap().map(|entry| entry.unwrap().path()).filter(|path| !path.ends_with("main.rs"))
        {
            let declaration = format!("mod {};", path.file_stem().unwrap().to_str().unwrap());
            assert!(root.lines().any(|line| line == declaration), "add `{declaration}` to tests/{program}/main.rs");
        }
    }
}
