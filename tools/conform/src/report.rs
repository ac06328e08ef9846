//! The conformance report: one finding per rule, rendered as text or JSON.

use std::fmt::Write;

use serde::Serialize;

use super::rules::Rule;

/// Result of checking one rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "verdict", rename_all = "snake_case")]
pub enum Verdict {
    /// The device follows the rule.
    Passed,
    /// The device breaks the rule.
    Failed {
        /// Expected behaviour.
        expected: String,
        /// Actual behaviour.
        came: String,
        /// Messages sent and received during the check, in chronological order.
        trace: Vec<String>,
    },
    /// The rule was not tested.
    Skipped { reason: String },
    /// The rule can't be checked externally.
    NotCheckable { reason: String },
}

/// One rule and its result.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    /// ID of the rule.
    pub rule: String,
    /// Link to the rule's section in the protocol specification.
    pub section: String,
    /// Text of the rule.
    pub says: String,
    #[serde(flatten)]
    pub verdict: Verdict,
    /// Duration of the check.
    pub took_ms: u64,
}

impl Finding {
    pub fn new(rule: &Rule, verdict: Verdict, took_ms: u64) -> Self {
        let Rule { id, section, says } = rule.clone();
        Self { rule: id, section: format!("docs/devices/protocol.md#{section}"), says, verdict, took_ms }
    }

    /// True if the rule can't be checked externally.
    pub fn is_not_checkable(&self) -> bool {
        matches!(self.verdict, Verdict::NotCheckable { .. })
    }

    /// Formats the rule and its result as text. Failures also include the expected and actual behaviour, and the trace.
    pub fn lines(&self) -> String {
        let word = match &self.verdict {
            Verdict::Passed => "passed",
            Verdict::Failed { .. } => "FAILED",
            Verdict::Skipped { .. } => "skipped",
            Verdict::NotCheckable { .. } => "-",
        };
        let mut text = format!("{:<6} {word:<7} {}\n", self.rule, self.says);
        match &self.verdict {
            Verdict::Passed => {}
            Verdict::Skipped { reason } | Verdict::NotCheckable { reason } => indent(&mut text, "why", reason),
            Verdict::Failed { expected, came, trace } => {
                indent(&mut text, "see", &self.section);
                indent(&mut text, "expected", expected);
                indent(&mut text, "observed", came);
                trace.iter().for_each(|line| indent(&mut text, "", line));
            }
        }
        text
    }
}

fn indent(text: &mut String, name: &str, value: &str) {
    let _ = writeln!(text, "{:14} {name:<9} {value}", "");
}

/// All findings about one device.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub device: String,
    pub kind: String,
    /// Manufacturer and model.
    pub model: Option<String>,
    /// Firmware version.
    pub firmware: String,
    /// One finding for each selected rule.
    pub findings: Vec<Finding>,
    /// Duration of the whole run.
    pub took_ms: u64,
}

impl Report {
    /// Returns the IDs of the rules that the device breaks.
    pub fn failed(&self) -> Vec<&str> {
        let is_failed = |finding: &&Finding| matches!(finding.verdict, Verdict::Failed { .. });
        self.findings.iter().filter(is_failed).map(|finding| finding.rule.as_str()).collect()
    }

    /// Returns the IDs of the rules that were not tested.
    pub fn skipped(&self) -> Vec<&str> {
        let is_skipped = |finding: &&Finding| matches!(finding.verdict, Verdict::Skipped { .. });
        self.findings.iter().filter(is_skipped).map(|finding| finding.rule.as_str()).collect()
    }

    /// Returns the number of rules that the device follows.
    pub fn passed(&self) -> usize {
        self.findings.iter().filter(|finding| finding.verdict == Verdict::Passed).count()
    }

    /// Returns a human-readable summary.
    pub fn summary(&self) -> String {
        let (failed, skipped) = (self.failed(), self.skipped());
        let conforms = match (failed.is_empty(), skipped.is_empty()) {
            (false, _) => format!("does not conform: {}", failed.join(" ")),
            (true, false) => "follows all rules that were tested".to_owned(),
            (true, true) => "conforms".to_owned(),
        };
        let not_checkable = self.findings.len() - self.passed() - failed.len() - skipped.len();
        format!(
            "{}: {} passed, {} failed, {} skipped, {not_checkable} not checkable from outside, in {}.{} s\n{} {conforms}\n",
            self.device,
            self.passed(),
            failed.len(),
            skipped.len(),
            self.took_ms / 1_000,
            self.took_ms / 100 % 10,
            self.device
        )
    }
}
