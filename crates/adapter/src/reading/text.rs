//! Interprets output that is not a JSON object. Any spelling of "fail" is a verdict, but "pass" is one only if nothing else can be meant.

use brigade_protocol::Verdict;

const FAILURE_WORDS: [&str; 10] =
    ["fail", "failed", "failure", "error", "fault", "bad", "reject", "rejected", "nok", "ng"];

/// Removes byte-order marks, colour codes and surrounding whitespace.
pub(super) fn clean(output: &str) -> String {
    let mut parts = output.split("\x1b[");
    let start = parts.next().unwrap_or_default();
    let plain = parts.map(|part| part.split_once(|c: char| c.is_ascii_alphabetic()).map_or("", |(_, rest)| rest));
    let text: String = [start].into_iter().chain(plain).collect();
    text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}').to_owned()
}

/// Reads a line such as `FAIL`, `"pass"`, `Verdict: PASS 0.93` or `FAIL burnt crust`.
pub(super) fn read_verdict(line: &str) -> Option<Verdict> {
    let line = line.to_lowercase();
    let words = line.split(|c: char| c.is_whitespace() || "\"':=,;!()[]".contains(c));
    let words: Vec<&str> = words.map(|word| word.trim_end_matches('.')).filter(|word| !word.is_empty()).collect();
    let has_label = matches!(words.first(), Some(&("verdict" | "result")));
    let (word, rest) = words[usize::from(has_label)..].split_first()?;
    let is_alone = rest.iter().all(|word| is_score(word));
    match *word {
        "fail" => Some(Verdict::Fail),
        "failed" if is_alone || has_label => Some(Verdict::Fail),
        "pass" | "passed" if is_alone => Some(Verdict::Pass),
        "unsure" if is_alone => Some(Verdict::Unsure),
        _ => None,
    }
}

/// A score must contain `.` or `%`, because text such as `pass 2` is more likely a log line.
fn is_score(word: &str) -> bool {
    word.contains(['.', '%']) && word.trim_end_matches('%').parse::<f64>().is_ok()
}

pub(crate) fn mentions_failure(text: &str) -> bool {
    text.to_lowercase().split(|c: char| !c.is_alphanumeric()).any(|word| FAILURE_WORDS.contains(&word))
}

pub(super) fn is_acknowledgement(body: &str) -> bool {
    ["", "ok", "done", "success", "true"].contains(&body.trim_matches(['"', '.', '!']).to_lowercase().as_str())
}

/// Returns the words that are followed by `:` or `=`.
pub(super) fn list_keys(text: &str) -> impl Iterator<Item = &str> {
    let is_in_word = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-');
    text.rsplit([':', '=']).skip(1).filter_map(move |before| before.rsplit(|c| !is_in_word(c)).find(|w| !w.is_empty()))
}

pub(super) fn count_open_braces(text: &str) -> i64 {
    let count = |part: &str| part.matches('{').count() as i64 - part.matches('}').count() as i64;
    split_at_strings(text).into_iter().step_by(2).map(count).sum()
}

/// Replaces the numbers that JSON lacks with null. Python and C print them for a broken sensor.
pub(super) fn replace_non_finite(json: &str) -> String {
    let numbers = ["-Infinity", "Infinity", "NaN", "-nan", "nan", "-inf", "inf"];
    let replace = |part: &str| numbers.iter().fold(part.to_owned(), |part, number| part.replace(number, "null"));
    let parts = split_at_strings(json).into_iter().enumerate();
    parts.map(|(n, part)| if n % 2 == 0 { replace(part) } else { part.to_owned() }).collect::<Vec<_>>().join("\"")
}

/// Splits at each double quote that is not escaped. Every second part is the content of a string.
fn split_at_strings(text: &str) -> Vec<&str> {
    let mut is_escaped = false;
    let is_quote = |c: char| {
        let was_escaped = is_escaped;
        is_escaped = c == '\\' && !was_escaped;
        c == '"' && !was_escaped
    };
    text.split(is_quote).collect()
}
