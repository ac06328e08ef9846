//! Finds a guest's answers to questions such as "Allergies". The platforms' orders have no field of their own for them.
//!
//! An answer stays in the note, in a form that makes the kitchen ask its staff to read it at once.

use brigade_types::allergens::words::{is_denial, speaks_of_allergy};
use brigade_types::item::NOTE_CHARS_MAX;

use super::line::{Line, Modifier};
use super::{Group, Mapping};

/// Length of the longest question, in bytes. It bounds the work for each modifier.
const QUESTION_BYTES_MAX: usize = 800;

impl Mapping {
    pub(super) fn asks_for_allergies(&self, name: &str) -> bool {
        match self.groups.get(name.trim()) {
            Some(group) => *group == Group::Allergy,
            None => name.len() <= QUESTION_BYTES_MAX && speaks_of_allergy(name),
        }
    }

    /// Returns all that a line says about an allergy.
    pub(super) fn list_answers(&self, line: &Line) -> Vec<String> {
        let read = |modifier: &Modifier| {
            let answer = format!("{:.NOTE_CHARS_MAX$}", modifier.name.as_ref().unwrap_or(&modifier.key));
            match modifier.groups.iter().rfind(|name| self.asks_for_allergies(name)) {
                Some(question) => write_answer(question.trim(), &answer),
                None => match answer.split_once(':') {
                    Some((question, answer)) if self.asks_for_allergies(question) => {
                        write_answer(question.trim(), answer.trim())
                    }
                    Some(_) => self.mark_answers(&answer),
                    None => String::new(),
                },
            }
        };
        let note = line.note.iter().map(|note| self.mark_answers(&format!("{note:.NOTE_CHARS_MAX$}")));
        let answers = line.modifiers.iter().filter(|modifier| modifier.quantity > 0.0).map(read);
        note.chain(answers).filter(|text| speaks_of_allergy(text)).collect()
    }

    /// Marks the answers in a note whose question only the configuration knows, such as "Diet: nuts". Lines of a note that speaks of
    /// an allergy stay apart, because the order would turn their breaks into spaces.
    pub(super) fn mark_answers(&self, note: &str) -> String {
        let mark = |part: &str| match part.split_once(':') {
            Some((label, answer)) if self.groups.get(label.trim()) == Some(&Group::Allergy) => {
                write_answer(label.trim(), answer.trim())
            }
            _ => part.trim().to_owned(),
        };
        let parts = note.split([';', '|', '\n']).map(mark).filter(|part| !part.is_empty());
        Some(Vec::from_iter(parts).join("; "))
            .filter(|marked| speaks_of_allergy(marked))
            .unwrap_or_else(|| note.to_owned())
    }
}

/// Returns the note for a question and its answer. It is empty if the answer means "no allergy".
pub(super) fn write_answer(question: &str, answer: &str) -> String {
    if is_denial(answer) {
        String::new()
    } else if speaks_of_allergy(question) {
        format!("{question}: {answer}")
    } else {
        format!("Allergies: {question}: {answer}")
    }
}
