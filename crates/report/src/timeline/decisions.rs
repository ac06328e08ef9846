//! The questions that staff were asked about an order, and their answers.

use std::ops::Range;

use brigade_api::Message;
use brigade_kitchen::journal::Note;
use brigade_kitchen::{Decision, Incident, PizzaId, Question};

use super::entry::Entry;
use super::{Context, Subject};

/// A question, and the time for which it was open.
pub(super) struct Asked<'a> {
    incident: &'a Incident,
    decision: Option<&'a Decision>,
    pub span: Range<u64>,
}

pub(super) fn list_questions<'a>(subject: &'a Subject, context: &'a Context) -> Vec<Asked<'a>> {
    let ask = |incident: &'a Incident, decision, until| Asked { incident, decision, span: incident.raised_wall..until };
    let answered = context.notes.iter().filter_map(|(wall, note)| match note {
        Note::Answered { incident, decision } if incident.question.concerns(&subject.order) => {
            Some(ask(incident, decision.as_ref(), wall))
        }
        _ => None,
    });
    answered.chain(subject.open_incidents.iter().map(|incident| ask(incident, None, context.span.end))).collect()
}

impl Asked<'_> {
    /// Returns true if the pizza had to wait for the answer.
    pub(crate) fn holds_up(&self, pizza: PizzaId) -> bool {
        self.incident.question.find_concern().1.is_none_or(|own| own == pizza)
    }

    pub(crate) fn describe(&self, shows_guest: bool) -> Entry {
        let (question, answer) = (name_question(&self.incident.question), self.incident.answer.as_ref());
        let result = match (self.decision, answer) {
            (Some(decision), _) => format!("decision.{}", name_decision(decision)),
            (None, Some(_)) => "timeline.closed_itself".to_owned(),
            (None, None) => "timeline.unanswered".to_owned(),
        };
        let signed = answer.filter(|answer| !answer.actor.is_empty());
        Entry::during("decision", self.span.clone(), Message::new(&format!("timeline.question.{question}")))
            .ending(Some(Message::new(&result)))
            .quoting(signed.map(|answer| match answer.reason.as_str() {
                reason if shows_guest && !reason.is_empty() => format!("{}: {reason}", answer.actor),
                _ => answer.actor.clone(),
            }))
    }
}

fn name_question(question: &Question) -> &'static str {
    match question {
        Question::WhereIsPizza { .. } | Question::SlotDisputed { .. } => "where",
        Question::JudgePizza { .. } | Question::BakeUnconfirmed { .. } => "judge",
        Question::PizzaTakenOut { .. } => "taken_out",
        Question::ItemFails { .. } => "item_fails",
        Question::OrderOverdue { .. } => "overdue",
        Question::HoldingLimit { .. } => "holding_limit",
        Question::AllergyConflict { .. } | Question::AllergyUnread { .. } | Question::AllergenServed { .. } => {
            "allergy_conflict"
        }
        Question::RemoveFromCounter { .. } | Question::RemoveFromOven { .. } => "remove",
        _ => "other",
    }
}

fn name_decision(decision: &Decision) -> &'static str {
    match decision {
        Decision::PizzaGone => "pizza_gone",
        Decision::OnDevice { .. } => "on_device",
        Decision::LaneClear => "lane_clear",
        Decision::Good => "good",
        Decision::Bad => "bad",
        Decision::Retry => "retry",
        Decision::GiveUp => "give_up",
        Decision::Resolved => "resolved",
        Decision::TakeOver => "take_over",
        Decision::HandOut => "hand_out",
        Decision::Remake => "remake",
        Decision::WriteOff => "write_off",
        Decision::Cleaned => "cleaned",
        Decision::Keep => "keep",
        Decision::Remove => "remove",
    }
}
