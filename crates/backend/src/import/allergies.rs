//! Reads a guest's allergy from their answer to a question such as "Allergies". The platforms' orders have no field of their own for it.
//!
//! The answer always stays in the note as well, so a word that is not understood here still reaches the staff.

use brigade_types::allergens::Allergy;
use brigade_types::dish::Allergens;
use brigade_types::item::NOTE_CHARS_MAX;

use super::line::Line;
use super::{Group, Mapping};

/// Parts of the words that mark such a question.
const ASKING: [&str; 3] = ["allerg", "intoleran", "unverträglich"];
const DENYING: [&str; 6] = ["", "no", "none", "false", "nein", "keine"];
/// Length of the longest question, in bytes. It bounds the work for each modifier.
const QUESTION_BYTES_MAX: usize = 800;

impl Mapping {
    pub(super) fn asks_for_allergies(&self, name: &str) -> bool {
        match self.groups.get(name.trim()) {
            Some(group) => *group == Group::Allergy,
            None => name.len() <= QUESTION_BYTES_MAX && ASKING.iter().any(|part| name.to_lowercase().contains(part)),
        }
    }

    pub(super) fn read_line_allergens(&self, line: &Line) -> Allergens {
        let mut found = self.read_note_allergens(line.note.as_deref().unwrap_or_default());
        for modifier in line.modifiers.iter().filter(|modifier| modifier.quantity > 0.0) {
            let answer = modifier.name.as_ref().unwrap_or(&modifier.key);
            found.extend(match modifier.groups.iter().rfind(|name| self.asks_for_allergies(name)) {
                Some(question) => read_answer(question, answer),
                None => self.read_note_allergens(answer),
            });
        }
        found
    }

    /// Reads the answers in a text such as "Crust: thin; Allergies: nuts; milk".
    pub(super) fn read_note_allergens(&self, note: &str) -> Allergens {
        let mut found = Allergens::new();
        let mut is_answer = false;
        for part in note.split([';', '|', '\n']) {
            if let Some((label, answer)) = part.split_once(':') {
                is_answer = self.asks_for_allergies(label);
                found.extend(is_answer.then(|| read_answer(label, answer)).into_iter().flatten());
            } else if is_answer {
                found.extend(list_named(part));
            }
        }
        found
    }
}

/// In "Nut allergy: yes", the question names the allergen.
fn read_answer(question: &str, answer: &str) -> Allergens {
    let named = list_named(answer);
    if named.is_empty() && !is_denial(answer) { list_named(question) } else { named }
}

fn is_denial(answer: &str) -> bool {
    DENYING.contains(&answer.trim().trim_end_matches(['.', '!']).to_lowercase().as_str())
}

/// Returns false for a value such as "Onions", with which the guest may want to remove a topping.
pub(super) fn is_understood(question: &str, answer: &str) -> bool {
    is_denial(answer) || !read_answer(question, answer).is_empty()
}

/// Every mention counts. An allergen too many only asks a person to decide.
fn list_named(text: &str) -> Allergens {
    // An order with a longer note is refused.
    let text = format!("{text:.NOTE_CHARS_MAX$}").to_lowercase();
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    let words = Vec::from_iter(words.map(|word| word.trim_end_matches("allergie").trim_end_matches("intoleranz")));
    let pairs = words.windows(2).flat_map(|pair| [pair.join(" "), pair.concat()]);
    let names = words.iter().map(|word| (*word).to_owned()).chain(pairs);
    names.filter_map(|name| Allergy::parse_name(&name).ok()).flatten().collect()
}
