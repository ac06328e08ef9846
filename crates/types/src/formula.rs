//! Keeps a spreadsheet from running the text in a CSV cell as a formula. Food-safety records depend on the result, so it must not change.

/// Puts an apostrophe before a text that would start a formula. A negative number stays a number.
pub fn escape_cell(text: &str) -> String {
    if starts_formula(text) && !is_negative_number(text) { format!("'{text}") } else { text.to_owned() }
}

/// Undoes `escape_cell`.
pub fn unescape_cell(cell: &str) -> &str {
    cell.strip_prefix('\'').filter(|rest| starts_formula(rest)).unwrap_or(cell)
}

/// Returns true if a text needs an apostrophe. A text that looks escaped needs one too, so that it is read back unchanged.
pub fn starts_formula(text: &str) -> bool {
    text.trim_start_matches('\'').starts_with(['=', '+', '-', '@'])
}

fn is_negative_number(text: &str) -> bool {
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    text.strip_prefix('-').is_some_and(|number| number.splitn(2, '.').all(is_digits))
}
