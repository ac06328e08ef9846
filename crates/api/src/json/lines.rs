//! Finds the line of a field in the text that a user wrote.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

/// Adds the line in `document` to a message that begins with the path of a field. A line in another copy of the document is removed.
pub fn add_line(message: &str, document: &[u8]) -> String {
    let message = remove_line(message);
    let path = message.trim_start_matches("setting ").split(' ').next().unwrap_or_default().trim_end_matches(':');
    match find_line(super::skip_mark(document), path) {
        Some(line) => format!("{message} (line {line})"),
        None => message.to_owned(),
    }
}

fn remove_line(message: &str) -> &str {
    let parts = message.strip_suffix(')').and_then(|rest| rest.rsplit_once(" (line "));
    parts.filter(|(_, line)| line.parse::<usize>().is_ok()).map_or(message, |(rest, _)| rest)
}

fn find_line(document: &[u8], path: &str) -> Option<usize> {
    let value = find_value(serde_json::from_slice(document).ok()?, path)?;
    // The value borrows its text from the document.
    let offset = value.get().as_ptr().addr() - document.as_ptr().addr();
    Some(1 + document[..offset].iter().filter(|byte| **byte == b'\n').count())
}

fn find_value<'a>(value: &'a RawValue, path: &str) -> Option<&'a RawValue> {
    if path.is_empty() {
        return Some(value);
    }
    if let Some((index, rest)) = path.strip_prefix('[').and_then(|path| path.split_once(']')) {
        let all: Vec<&RawValue> = serde_json::from_str(value.get()).ok()?;
        return find_value(all.get(index.parse::<usize>().ok()?)?, rest);
    }
    // A key may contain dots, so the path can't simply be split.
    let fields: BTreeMap<String, &RawValue> = serde_json::from_str(value.get()).ok()?;
    fields.iter().find_map(|(key, inner)| {
        let rest = path.strip_prefix('.').unwrap_or(path).strip_prefix(key)?;
        (rest.is_empty() || rest.starts_with(['.', '['])).then(|| find_value(inner, rest))?
    })
}
