//! Checks that the source keeps version numbers and stored texts in their places.

use std::path::{Path, PathBuf};

/// Returns the lines of code under `path`, each with its file.
fn read_code(path: &Path) -> Vec<(PathBuf, String)> {
    if let Ok(entries) = path.read_dir() {
        return entries.flat_map(|entry| read_code(&entry.expect("the directory is readable").path())).collect();
    }
    let text = std::fs::read_to_string(path).expect("the source is readable");
    text.lines().filter(|line| !line.trim().starts_with("//")).map(|line| (path.to_owned(), line.to_owned())).collect()
}

/// Returns the files that contain one of the patterns.
fn find_files(patterns: &[&str]) -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let found = read_code(&root).into_iter().filter(|(_, line)| patterns.iter().any(|pattern| line.contains(pattern)));
    let mut files: Vec<_> = found.map(|(file, _)| file.strip_prefix(&root).expect("it is in src").to_owned()).collect();
    files.dedup();
    files
}

#[test]
fn only_predicates_compare_rules_versions() {
    let comparisons =
        ["self >= $since", "rules() <", "rules() >", ">= Rules", "< Rules", ">= crate::Rules", "< crate::Rules"];
    let mut files = find_files(&comparisons);
    files.retain(|file| !file.starts_with("migrate"));
    assert_eq!(files, [Path::new("rules.rs")], "add a predicate to rules.rs");
}

#[test]
fn only_denial_builds_refusals_with_sentences() {
    let names = ["Invalid", "OrderState", "NothingToRemake", "DeviceState", "HeldByOther"];
    let patterns = names.map(|name| [format!("Refusal::{name} {{"), format!("Self::{name} {{")]).concat();
    let patterns: Vec<&str> = patterns.iter().map(String::as_str).collect();
    assert_eq!(find_files(&patterns), [Path::new("message/denial.rs")], "return a `Denial` instead");
}
