"""Runs the scripts that call Cargo in a project with one small crate."""

import os

from project import ProjectTest

LIBRARY = """
pub fn double(n: u32) -> u32 {
    n * 2
}

#[test]
fn sound() {
    assert_eq!(double(3), 6);
}

#[test]
fn blind() {
    assert_eq!(double(0), 0);
}

#[test]
fn broken() {
    assert_eq!(double(3), 7);
}
"""
DEFECT = """
[{0}]
test = "unit {0}"
edits = [{{ file = "crates/small/src/lib.rs", find = "n * 2", replace = "n * 3" }}]
"""


class CargoScriptsTest(ProjectTest):
    def setUp(self):
        self.environment = {k: v for k, v in os.environ.items() if k not in ("CARGO_TARGET_DIR", "SHARD", "SHARDS")}
        self.create_project("mutants", "defect_switches.py", "require-tests", "check-image-files")
        self.write("Cargo.toml", '[workspace]\nmembers = ["crates/small"]\nresolver = "3"\n')
        self.write("crates/small/Cargo.toml", '[package]\nname = "brigade"\nedition = "2024"\n')
        self.write("crates/small/src/lib.rs", LIBRARY)
        self.write(".cargo/config.toml", '[alias]\nheavy = "test --workspace"\n')
        self.write("tests/mutants.toml", "".join(map(DEFECT.format, ["sound", "blind", "broken"])))
        for program in ("light", "system", "repository"):
            self.write(f"tests/{program}/main.rs", "")

    def test_defect_is_caught_only_by_test_that_passes_without_it(self):
        self.assertIn("Not caught: broken, blind\n", self.run_command("scripts/mutants", 1))
        self.assertEqual((self.root / "crates/small/src/lib.rs").read_text(), LIBRARY)

    def test_shards_divide_the_defects(self):
        self.assertIn("Not caught: blind\n", self.run_command("env SHARDS=2 SHARD=0 scripts/mutants", 1))
        self.assertIn("Not caught: broken\n", self.run_command("env SHARDS=2 SHARD=1 scripts/mutants", 1))

    def test_filter_that_matches_no_test_fails(self):
        self.assertIn("sound: test", self.run_command("scripts/require-tests cargo test --lib -- sound"))
        self.assertIn("No test matches", self.run_command("scripts/require-tests cargo test --lib -- renamed", 1))
        self.run_command("scripts/require-tests cargo test --lib -- broken", 101)

    def test_image_check_needs_every_embedded_file(self):
        program = 'fn main() { print!("{}", include_str!("../../../tests/light/main.rs")) }'
        self.write("crates/small/src/main.rs", program)
        self.run_command("cargo generate-lockfile")
        self.run_command("git add --all")
        self.write(".dockerignore", "*\n!Cargo.*\n!crates\n")
        self.assertIn("light/main.rs", self.run_command("scripts/check-image-files", 1))
        self.write(".dockerignore", "*\n!Cargo.*\n!crates\n!tests/light/main.rs\n")
        self.run_command("scripts/check-image-files")
        self.write(".dockerignore", "*\n!Cargo.*\n!crates\n!tests\ntests/light\n")
        self.assertIn("only lines that start with !", self.run_command("scripts/check-image-files", 1))
