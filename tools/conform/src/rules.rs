//! Extracts the device rules from docs/devices/protocol.md, so that reports quote the exact text.
//!
//! A rule begins with its ID in backticks (`R4.2`). It ends before the next ID or at the end of its paragraph.

/// The protocol specification, embedded at compile time.
const PROTOCOL: &str = include_str!("../../../docs/devices/protocol.md");

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rule {
    /// ID, such as `R4.2`.
    pub id: String,
    /// Anchor of the rule's section in docs/devices/protocol.md.
    pub section: String,
    /// Text of the rule.
    pub says: String,
}

/// Returns all rules in document order.
pub fn rules() -> Vec<Rule> {
    let mut rules: Vec<Rule> = Vec::new();
    let (mut section, mut is_open, mut is_code) = (String::new(), false, false);
    for line in PROTOCOL.lines() {
        is_code ^= line.starts_with("```");
        if let Some(heading) = line.trim_start_matches('#').strip_prefix(' ').filter(|_| line.starts_with('#')) {
            section = anchor(heading);
        }
        let is_new_item =
            line.starts_with("- ") || line.trim_start().split_once(". ").is_some_and(|(n, _)| is_number(n));
        let is_other = line.starts_with(['#', '|']) && id_in(line).is_none();
        if line.trim().is_empty() || is_other || is_code || is_new_item {
            is_open = false;
        }
        if !is_code {
            read_line(line, &section, &mut is_open, &mut rules);
        }
    }
    for rule in &mut rules {
        rule.says = rule.says.replace("**", "").split_whitespace().collect::<Vec<_>>().join(" ");
    }
    rules
}

/// Adds a line of text to the current rule, and starts a new rule at each rule ID.
fn read_line(line: &str, section: &str, is_open: &mut bool, rules: &mut Vec<Rule>) {
    let mut rest = line;
    while let Some((before, id, after)) = id_in(rest) {
        continue_rule(before, *is_open, rules);
        rules.push(Rule { id: id.to_owned(), section: section.to_owned(), says: String::new() });
        (*is_open, rest) = (true, after);
    }
    continue_rule(rest, *is_open, rules);
}

fn continue_rule(text: &str, is_open: bool, rules: &mut [Rule]) {
    if let Some(rule) = rules.last_mut().filter(|_| is_open) {
        rule.says.push(' ');
        rule.says.push_str(text);
    }
}

/// Finds the first rule ID in a line. Returns the text before the ID, the ID, and the text after it. An ID only matches if it is followed
/// by a space. This excludes the example ID in the specification's introduction.
fn id_in(line: &str) -> Option<(&str, &str, &str)> {
    line.match_indices('`').find_map(|(at, _)| {
        let (id, after) = line[at + 1..].split_once('`')?;
        (is_id(id) && after.starts_with(' ')).then_some((&line[..at], id, after))
    })
}

fn is_id(text: &str) -> bool {
    let number = text.strip_prefix(['C', 'T', 'M', 'R', 'H', 'O', 'G']);
    number.is_some_and(|n| n.split('.').all(is_number))
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit())
}

/// Converts a heading to its link anchor.
fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(id: &str) -> Rule {
        rules().into_iter().find(|rule| rule.id == id).unwrap_or_else(|| panic!("there is no rule {id}"))
    }

    #[test]
    fn rule_text_ends_before_the_next_id() {
        assert_eq!(rule("R2.7").says, "The order of instruction IDs has no meaning.");
        let sent =
            "A lease expires `l_ms` after you sent the corresponding heartbeat, as measured by your monotonic clock.";
        assert_eq!(rule("R4.2").says, sent);
        assert_eq!(rule("R10.1").says, "`ALWAYS`: stop safely, and report CANCELLED once the machine has stopped.");
        assert_eq!(
            rule("M5").says,
            "Facts must include all required fields, with values within the limits in this table."
        );
        assert_eq!(rule("R4.2").section, "device-requirements");
        assert_eq!(rule("G2").says, "After a reboot, a robot reports an object in its gripper as `null`.");
    }

    #[test]
    fn every_rule_has_unique_id_and_text() {
        let rules = rules();
        for (n, rule) in rules.iter().enumerate() {
            assert!(rule.says.len() > 8 && rule.says.ends_with(['.', ')']), "{rule:?}");
            assert!(rules[..n].iter().all(|other| other.id != rule.id), "{} is listed twice", rule.id);
        }
        assert!(rules.len() > 70, "{}", rules.len());
    }
}
