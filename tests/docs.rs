//! Tests the documentation: every link must lead to an existing page and heading, and the summary must list every page. `make docs` builds the
//! website.

#[path = "support/pages.rs"]
mod pages;

use std::path::Path;

use pages::pages;

/// Returns the targets of all links in a page, except those in code blocks.
fn links(text: &str) -> impl Iterator<Item = &str> {
    let is_code = |line: &&str| line.starts_with("    ");
    let prose = text.lines().filter(move |line| !is_code(line));
    prose.flat_map(|line| line.split("](").skip(1).filter_map(|rest| rest.split(')').next()))
}

/// Returns the anchor that GitHub and mdBook generate for a heading.
fn anchor(heading: &str) -> String {
    let text = heading.trim_start_matches('#').trim().to_lowercase();
    let kept = text.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

#[test]
fn links_lead_to_existing_pages_and_headings() {
    let mut broken = Vec::new();
    for (page, text) in pages() {
        for link in links(&text).filter(|link| !link.contains("://") && !link.starts_with("mailto:")) {
            let (path, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = if path.is_empty() {
                page.clone()
            } else {
                page.parent().expect("a page has a parent directory").join(path)
            };
            let is_there = target.exists() && (heading.is_empty() || has_heading(&target, heading));
            if !is_there {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

fn has_heading(page: &Path, wanted: &str) -> bool {
    let text = std::fs::read_to_string(page).unwrap_or_default();
    text.lines().any(|line| line.starts_with('#') && anchor(line) == wanted)
}

#[test]
fn summary_lists_every_page() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs");
    let summary = std::fs::read_to_string(docs.join("SUMMARY.md")).expect("the summary is readable");
    for (page, _) in pages() {
        let Ok(path) = page.strip_prefix(&docs) else { continue };
        let path = path.to_string_lossy();
        assert!(
            path == "SUMMARY.md" || summary.contains(&format!("]({path})")),
            "docs/SUMMARY.md does not list {path}"
        );
    }
}
