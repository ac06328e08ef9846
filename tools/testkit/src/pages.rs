//! Finds the documentation pages.

use std::path::{Path, PathBuf};

/// Returns the path and text of every Markdown page in the documentation.
pub fn pages() -> Vec<(PathBuf, String)> {
    let root = crate::repository();
    let mut pages: Vec<PathBuf> = ["README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", "cluster/README.md"]
        .iter()
        .map(|page| root.join(page))
        .collect();
    for directory in ["docs", "examples", "clients"] {
        collect(&root.join(directory), &mut pages);
    }
    pages.into_iter().map(|page| (page.clone(), std::fs::read_to_string(page).expect("the page is readable"))).collect()
}

fn collect(directory: &Path, pages: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(directory).expect("the directory is readable") {
        let path = entry.expect("the directory is readable").path();
        if path.is_dir() {
            collect(&path, pages);
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
}
