//! Follows a list of problems over time, and decides which of them have lasted long enough for a message. This module does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::Message;
use brigade_host::clock::wall_ms;
use brigade_protocol::health::{KitchenProblem, PROBLEMS_MAX};
use brigade_types::text::escape_controls;

use super::Damper;

/// How long an alarm must last before anyone is told, in milliseconds. A failover takes less.
const ALARM_MS: u64 = 15_000;
/// The same for any other problem. A node's restart takes less.
const WARNING_MS: u64 = 30_000;
/// A problem joins the message about another if it has lasted this long, or would be over within this time.
const COMPANY_MS: u64 = 10_000;
/// Time after the first observation from which a problem's absence counts.
const SETTLED_MS: u64 = 40_000;
const SUBJECT_CHARS_MAX: usize = 60;

/// How much a problem matters, from most to least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[non_exhaustive]
#[strum(serialize_all = "lowercase")]
pub enum Severity {
    Alarm,
    Warning,
    /// The problem does not affect the cooking yet.
    Upkeep,
}

impl Severity {
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// An unknown word, from a later release, counts as a warning.
    pub fn parse(word: &str) -> Self {
        [Self::Alarm, Self::Upkeep].into_iter().find(|known| known.as_str() == word).unwrap_or(Self::Warning)
    }

    /// Returns a problem that begins now, with the usual cure for its cause.
    pub fn describe_problem(self, cause: &str, subject: &str, summary: Message) -> KitchenProblem {
        let mut problem = KitchenProblem::default();
        problem.cause = cause.to_owned();
        problem.subject = format!("{subject:.SUBJECT_CHARS_MAX$}");
        problem.level = self.as_str().to_owned();
        problem.since = brigade_api::rfc3339(wall_ms());
        problem.summary = summary.into();
        problem.cure = find_text("cure", cause, &problem.subject).map(Into::into).unwrap_or_default();
        problem
    }
}

/// Returns a problem that does not affect the cooking yet. The summary's key is its cause, and its node or webhook is its subject.
pub fn describe_upkeep(summary: Message) -> KitchenProblem {
    let subject = ["node", "webhook", "broker"].into_iter().find_map(|name| summary.values.get(name)).cloned();
    Severity::Upkeep.describe_problem(&summary.key.clone(), &subject.unwrap_or_default(), summary)
}

/// Returns the text of this kind for a cause such as `question.refill`, or else for its family, `question`.
pub(super) fn find_text(kind: &str, cause: &str, subject: &str) -> Option<Message> {
    let family = cause.split('.').next().unwrap_or_default();
    let messages = [cause, family].map(|name| Message::new(&format!("{kind}.{name}")).with("subject", subject));
    messages.into_iter().find(|message| message.to_english() != message.key)
}

/// Returns one line with the level, the cause and the subject.
pub(super) fn identify_problem(problem: &KitchenProblem) -> String {
    escape_controls(&format!("{} {} {}", Severity::parse(&problem.level).as_str(), problem.cause, problem.subject))
}

/// Follows problems, each with a damper of its own.
#[derive(Default)]
#[non_exhaustive]
pub struct Problems {
    known: BTreeMap<String, Known>,
    began_at: Option<u64>,
}

#[derive(Default)]
struct Known {
    problem: KitchenProblem,
    damper: Damper,
    is_present: bool,
}

/// The problems at one moment, most urgent first.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ProblemList {
    pub present: Vec<KitchenProblem>,
    /// Those that have lasted, and have not yet stayed away for long enough.
    pub lasting: Vec<KitchenProblem>,
    /// False at first, because a problem may not have been seen yet.
    pub is_settled: bool,
    pub(super) hidden: &'static [&'static str],
}

impl ProblemList {
    /// Takes the lasting problems from a kitchen's report.
    pub fn of_report(problems: &[KitchenProblem]) -> Self {
        Self { lasting: problems.iter().take(PROBLEMS_MAX).cloned().collect(), is_settled: true, ..Self::default() }
    }
}

impl Problems {
    /// Records the present problems. A cause that begins with one of `hidden` can't be seen now, so its problems don't end.
    pub fn follow(
        &mut self,
        present: Vec<KitchenProblem>,
        hidden: &'static [&'static str],
        now_ms: u64,
    ) -> ProblemList {
        self.note_present(present, hidden);
        let (mut has_begun, mut has_ended) = (false, false);
        for Known { problem, damper, is_present } in self.known.values_mut() {
            let patience_ms = if Severity::parse(&problem.level) == Severity::Alarm { ALARM_MS } else { WARNING_MS };
            let was_raised = damper.is_raised();
            let is_raised = damper.observe(*is_present, patience_ms, now_ms);
            has_begun |= is_raised && !was_raised;
            has_ended |= was_raised && !is_raised;
        }
        for Known { damper, is_present, .. } in self.known.values_mut() {
            if has_begun && *is_present {
                damper.observe(true, COMPANY_MS, now_ms);
            } else if has_ended && !*is_present {
                damper.end_if_calm(now_ms + COMPANY_MS);
            }
        }
        self.known.retain(|_, known| !known.damper.is_forgotten(now_ms));
        ProblemList {
            present: self.list(|known| known.is_present),
            lasting: self.list(|known| known.damper.is_raised()),
            is_settled: now_ms >= *self.began_at.get_or_insert(now_ms) + SETTLED_MS,
            hidden,
        }
    }

    fn note_present(&mut self, present: Vec<KitchenProblem>, hidden: &[&str]) {
        let codes: BTreeSet<String> = present.iter().map(identify_problem).collect();
        for mut problem in present {
            let known = self.known.entry(identify_problem(&problem)).or_default();
            if known.is_present || known.damper.is_raised() {
                problem.since = std::mem::take(&mut known.problem.since);
            }
            known.problem = problem;
            known.is_present = true;
        }
        for (code, known) in &mut self.known {
            known.is_present &= codes.contains(code) || hidden.iter().any(|it| known.problem.cause.starts_with(it));
        }
    }

    fn list(&self, is_wanted: impl Fn(&Known) -> bool) -> Vec<KitchenProblem> {
        let mut wanted: Vec<_> = self.known.values().filter(|known| is_wanted(known)).map(|it| &it.problem).collect();
        wanted.sort_by_key(|problem| (Severity::parse(&problem.level), &problem.since));
        wanted.into_iter().take(PROBLEMS_MAX).cloned().collect()
    }
}
