//! Tells a receiver which problems have begun or ended since its last message. Kitchens and the backend both use this.
//!
//! The state of a receiver has one line for each problem that it knows: the level, the cause and the subject.

use std::collections::BTreeSet;

use brigade_protocol::health::KitchenProblem;
use brigade_types::webhook::AlertLog;

use super::alerts::{Alert, Outbox, UPKEEP};
use super::problems::{ProblemList, Severity, find_text, identify_problem};

/// Maximum number of sentences about new problems, and about ended ones.
const NEWS_MAX: usize = 12;
/// Maximum number of sentences about problems that the receiver knows already.
const REMINDERS_MAX: usize = 3;
/// A question can name many dishes, but a message must fit into a log entry.
const SENTENCE_CHARS_MAX: usize = 300;

impl Outbox {
    /// Has a message sent if the receiver's knowledge differs from the list. A topic that begins with `UPKEEP` covers the problems of
    /// upkeep, and any other topic the rest. `source` names the kitchen. For `stored`, see `inform`.
    pub fn report_problems(&self, id: &str, topic: &str, source: &str, list: &ProblemList, stored: &AlertLog) {
        let told = self.find_told(id, topic, stored).unwrap_or_default();
        match write_news(topic, source, list, &told) {
            Some(alert) => self.inform(id, alert, stored),
            None => self.withdraw(id, topic),
        }
    }
}

/// Returns None if it is too early to say anything.
fn write_news(topic: &str, source: &str, list: &ProblemList, told: &str) -> Option<Alert> {
    let is_upkeep = topic.starts_with(UPKEEP);
    let is_covered = |problem: &&KitchenProblem| (Severity::parse(&problem.level) == Severity::Upkeep) == is_upkeep;
    let told: BTreeSet<String> = told.lines().map(str::to_owned).collect();
    let present: BTreeSet<String> = list.present.iter().filter(is_covered).map(identify_problem).collect();
    let (known, new): (Vec<_>, Vec<_>) =
        list.lasting.iter().filter(is_covered).partition(|problem| told.contains(&identify_problem(problem)));
    let may_last = |code: &&String| {
        let (_, cause, _) = split_code(code);
        !list.is_settled || present.contains(*code) || list.hidden.iter().any(|it| cause.starts_with(it))
    };
    let mut state: BTreeSet<String> = told.iter().filter(may_last).cloned().collect();
    state.extend(known.iter().chain(&new).map(|problem| identify_problem(problem)));
    if (!list.is_settled && new.is_empty()) || (state.is_empty() && !present.is_empty()) {
        return None;
    }
    let describe_end = |code: &String| {
        let (_, cause, subject) = split_code(code);
        Some(find_text("ended", cause, subject)?.to_english())
    };
    let parts = [
        join_sentences(new.iter().map(|problem| problem.summary.text.clone()), NEWS_MAX),
        join_sentences(new.iter().map(|problem| problem.cure.text.clone()), NEWS_MAX),
        join_sentences(told.difference(&state).filter_map(describe_end), NEWS_MAX),
        join_sentences(known.iter().map(|it| it.summary.text.clone()), REMINDERS_MAX)
            .map(|all| format!("Still: {all}")),
    ];
    let (kind, closing) = match state.iter().map(|code| split_code(code).0).min() {
        None if is_upkeep => {
            ("kitchen.upkeep_ok", Some("No problem with backups, disks, alerts or an upgrade remains."))
        }
        None => ("kitchen.ok", Some("All well.")),
        Some(_) if is_upkeep => ("kitchen.upkeep", None),
        Some(Severity::Alarm) => ("kitchen.alarm", None),
        Some(Severity::Warning | Severity::Upkeep) => ("kitchen.warning", None),
    };
    let text = Vec::from_iter(parts.iter().flatten().map(String::as_str).chain(closing)).join(" ");
    let alert = Alert::new(kind, source, &text).reporting(topic, &Vec::from_iter(state).join("\n"));
    (!text.is_empty()).then_some(alert)
}

/// Returns the level, the cause and the subject. A state from release 0.5.0 has no known cause.
fn split_code(code: &str) -> (Severity, &str, &str) {
    let mut parts = code.splitn(3, ' ');
    let [level, cause, subject] = [(); 3].map(|()| parts.next().unwrap_or_default());
    (Severity::parse(level), cause, subject)
}

/// Omits repetitions, and counts the sentences that don't fit. Returns None if there are none.
fn join_sentences(all: impl Iterator<Item = String>, count_max: usize) -> Option<String> {
    let mut seen = BTreeSet::new();
    let different = all.filter(|text| !text.is_empty() && seen.insert(text.clone()));
    let mut sentences: Vec<String> = different.map(|text| format!("{text:.SENTENCE_CHARS_MAX$}")).collect();
    if sentences.len() > count_max {
        let more = sentences.split_off(count_max).len();
        sentences.push(format!("And {more} more."));
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use brigade_api::Message;

    use super::super::Problems;
    use super::super::alerts::ALERTS;
    use super::*;

    /// A problem's level, cause and subject, and the seconds in which it is present.
    type Fault = (&'static str, Range<u64>);

    /// Follows ten minutes. Returns the second, the type and the text of each message.
    fn list_messages(told: &str, faults: &[Fault], hidden_s: Range<u64>) -> Vec<(u64, String, String)> {
        let (mut problems, mut told) = (Problems::default(), told.to_owned());
        let describe = |(code, _): &Fault| {
            let (severity, cause, subject) = split_code(code);
            let mut problem = severity.describe_problem(cause, subject, Message::new(&format!("[{cause}{subject}]")));
            problem.cure.text.clear();
            problem
        };
        let send = |second: u64| {
            let present = faults.iter().filter(|(_, span)| span.contains(&second)).map(describe).collect();
            let hidden: &[&str] = if hidden_s.contains(&second) { &["device"] } else { &[] };
            let list = problems.follow(present, hidden, second * 1_000);
            let Alert(notice) = write_news(ALERTS, "k", &list, &told).filter(|alert| alert.0.reference != told)?;
            told = notice.reference;
            Some((second, notice.status, notice.reason?))
        };
        (0..600).filter_map(send).collect()
    }

    #[track_caller]
    fn assert_messages(found: &[(u64, String, String)], expected: &[(u64, &str, &str)]) {
        let found: Vec<_> = found.iter().map(|(at, kind, text)| (*at, &kind["kitchen.".len()..], &**text)).collect();
        assert_eq!(found, expected);
    }

    #[test]
    fn start_and_end_of_problem_are_sent_whatever_else_is_wrong() {
        let faults = [("alarm hold ", 100..500), ("warning node 3", 200..300), ("upkeep upkeep.copy_old ", 0..600)];
        let expected = [
            (115, "alarm", "[hold]"),
            (230, "alarm", "[node3] Still: [hold]"),
            (329, "alarm", "Control computer 3 is no longer missing. Still: [hold]"),
            (529, "ok", "The hold has ended. All well."),
        ];
        assert_messages(&list_messages("", &faults, 0..0), &expected);
    }

    #[test]
    fn problems_that_begin_or_end_together_share_a_message() {
        let faults = [("alarm cannot_cook ", 100..200), ("warning device oven1", 102..205)];
        let expected = [
            (115, "alarm", "[cannot_cook] [deviceoven1]"),
            (229, "ok", "Nothing keeps the kitchen from cooking any more. oven1 is no longer missing. All well."),
        ];
        assert_messages(&list_messages("", &faults, 0..0), &expected);
    }

    #[test]
    fn problem_that_cannot_be_seen_does_not_end() {
        let faults = [("warning device oven1", 100..200)];
        let seconds = |messages: Vec<(u64, _, _)>| Vec::from_iter(messages.into_iter().map(|message| message.0));
        assert_eq!(seconds(list_messages("", &faults, 200..400)), [130, 429]);
        assert_eq!(seconds(list_messages("warning device oven1", &[], 0..400)), [400]);
    }

    #[test]
    fn node_that_has_just_started_reports_an_alarm_but_no_end() {
        let expected =
            [(17, "alarm", "[control]"), (40, "alarm", "Control computer 2 is no longer missing. Still: [control]")];
        assert_messages(&list_messages("warning node 2", &[("alarm control ", 2..600)], 0..0), &expected);
        assert_messages(&list_messages("warning node 2", &[("warning node 2", 20..600)], 0..0), &[]);
    }

    #[test]
    fn colour_that_release_0_5_has_sent_is_replaced() {
        assert_messages(&list_messages("kitchen.alarm", &[], 0..0), &[(40, "ok", "All well.")]);
    }

    #[test]
    fn all_well_waits_while_another_problem_may_be_about_to_last() {
        let faults = [("warning node 3", 100..200), ("warning late ", 225..235)];
        let expected = [(130, "warning", "[node3]"), (235, "ok", "Control computer 3 is no longer missing. All well.")];
        assert_messages(&list_messages("", &faults, 0..0), &expected);
    }
}
