//! Decides which allergens the rows of a dish or a topping make it free of. A missing column or an empty list never does.

use brigade_types::allergens::{Law, Statement};
use brigade_types::dish::Allergens;

use super::columns::Column;
use super::import::Import;
use super::records::Record;
use crate::statements::has_same_list;
use crate::values::{Scope, read_list};

/// The answers in the rows of one dish or topping.
struct Answers {
    /// The allergens that each row covers.
    covered: Allergens,
    /// The allergens that a cell calls unknown.
    doubted: Allergens,
    /// True if a row has columns for lists, and all of them are empty.
    lacks_list: bool,
}

impl Import {
    /// Returns the law that a written list covers. Until the owner names one, these are the allergens that both laws name.
    pub(super) fn find_list_law(&self) -> Law {
        self.law.unwrap_or(Law::Us)
    }

    /// Returns the allergens that an entry is free of. `listed` has its new list, and `present` its stored statement.
    pub(super) fn list_free(&mut self, rows: &[&Record], listed: &Statement, present: &Statement) -> Allergens {
        let mut answers = Answers { covered: Law::Eu.list_allergens(), doubted: Allergens::new(), lacks_list: false };
        rows.iter().for_each(|record| self.add_answers(record, &mut answers));
        // A group such as legumes leaves its members unknown, whichever column names it.
        let possible = listed.clone().with_law(Law::Eu).list_free();
        let is_same = has_same_list(listed, present) && listed.is_unconfirmed == present.is_unconfirmed;
        let kept = match rows.iter().any(|record| has_list(record)) {
            // A list that is only repeated says nothing new about the allergens beyond its law.
            true if is_same && !answers.lacks_list && !self.changes_law => present.list_free(),
            true => Allergens::new(),
            false if is_same => present.list_free(),
            false => &present.list_free() & &possible,
        };
        &(&kept | &(&answers.covered & &possible)) - &answers.doubted
    }

    fn add_answers(&mut self, record: &Record, answers: &mut Answers) {
        // A row without any mark may not have been filled in yet.
        let is_filled = record.list_cells().any(|(column, _, text)| column.is_about_allergens() && !text.is_empty());
        let mut covered = Allergens::new();
        let mut is_written = false;
        for (at, column) in record.list_columns().filter(|_| is_filled) {
            let text = record.read_at(at);
            let is_open = text.is_empty() && record.marks().expects_answer(at);
            match column {
                Column::Mark(named) if !named.is_part && !named.has_traces && !is_open => {
                    covered.extend(named.statement.allergens.iter().cloned());
                }
                Column::Allergens { has_traces } => {
                    // `apply_allergens` has reported a faulty cell.
                    let Ok((list, scope)) = read_list(text, self.find_list_law()) else { continue };
                    if !has_traces {
                        covered.extend(list.list_free());
                        is_written |= scope != Scope::Empty;
                        self.findings.reading.needs_law |= scope == Scope::Law && self.law.is_none();
                    }
                    answers.doubted.extend(list.unknown.into_iter().filter(|_| scope == Scope::Own));
                }
                _ => {}
            }
        }
        answers.covered.retain(|tag| covered.contains(tag));
        answers.lacks_list |= has_list(record) && !is_written;
    }
}

fn has_list(record: &Record) -> bool {
    record.find_cell(&Column::Allergens { has_traces: false }).is_some()
}
