//! Tests the documentation: every link must point to an existing page and heading, and the summary must list every page. `make docs` builds
//! the website.

use std::path::Path;

use brigade::cli::Cli;
use brigade_testkit::pages;
use clap::CommandFactory;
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
fn links_point_to_existing_pages_and_headings() {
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

/// Splits each inline code span and each line of a code block into words.
fn examples(text: &str) -> Vec<Vec<&str>> {
    let mut code = Vec::new();
    for (n, part) in text.split("```").enumerate() {
        let is_fenced = n % 2 == 1;
        code.extend(part.lines().filter(|line| is_fenced || line.starts_with("    ")));
        code.extend(part.split('`').skip(1).step_by(2));
    }
    let is_argument = |word: &&str| !word.starts_with(['#', '|', '&', '>']);
    code.into_iter().map(|line| line.split_whitespace().take_while(is_argument).collect()).collect()
}

/// Returns the first word that is not a subcommand or option of `command`. Values and placeholders are skipped.
fn unknown_argument<'a>(command: &clap::Command, words: &[&'a str]) -> Option<&'a str> {
    let (word, rest) = words.split_first()?;
    if let Some(name) = word.strip_prefix("--") {
        let Some(option) = command.get_arguments().find(|arg| arg.get_long() == Some(name)) else { return Some(word) };
        return unknown_argument(command, rest.get(usize::from(option.get_action().takes_values())..)?);
    }
    match command.find_subcommand(word) {
        Some(subcommand) => unknown_argument(subcommand, rest),
        None if command.has_subcommands() && word.starts_with(char::is_lowercase) => Some(word),
        None => unknown_argument(command, rest),
    }
}

/// Returns the first unknown make target, subcommand or option in an example.
fn unknown_word<'a>(cli: &clap::Command, words: &[&'a str]) -> Option<&'a str> {
    match words {
        ["make", target, ..] => (!include_str!("../../Makefile").contains(&format!("\n{target}:"))).then_some(target),
        ["brigade", rest @ ..] | ["cargo", "run", "--", rest @ ..] => unknown_argument(cli, rest),
        ["ctl", ..] => unknown_argument(cli, words),
        _ => None,
    }
}

#[test]
fn documented_commands_and_options_exist() {
    let mut cli = Cli::command();
    cli.build();
    let unknown_in = |text: &str| -> Vec<String> {
        examples(text).iter().filter_map(|words| unknown_word(&cli, words)).map(str::to_owned).collect()
    };
    assert_eq!(unknown_in("`make tea`, `ctl orders eat`, `brigade demo --hot`"), ["tea", "eat", "--hot"]);
    let unknown = pages().into_iter().map(|(page, text)| (page, unknown_in(&text)));
    assert_eq!(unknown.filter(|(_, words)| !words.is_empty()).collect::<Vec<_>>(), []);
}
