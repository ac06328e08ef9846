//! Gives a dish or a topping the allergens that its rows declare, in lists and in marks.

use brigade_api::Message;
use brigade_api::menu::Fields;
use brigade_types::allergens::Statement;

use super::columns::{Column, Kind};
use super::import::Import;
use super::marks::Mark;
use super::records::Record;
use crate::document::Shared;
use crate::statements::{read_statement, write_statement};
use crate::values::{ALLERGENS, declares_none, read_allergens, weaken_statement};

impl Import {
    /// The allergens of all sizes count for the whole dish. An allergen for which the table has no column stays as it is.
    ///
    /// `entry` must still have its old name and category.
    pub(super) fn apply_allergens(&mut self, rows: &[&Record], kind: Kind, entry: &mut Fields) {
        let present = read_statement(entry);
        let mut statement = present.clone();
        statement.unknown.clear();
        statement.allergens.retain(|tag| !is_asked(rows[0], tag.as_str()));
        statement.details.retain(|tag| !is_asked(rows[0], tag.as_str()));
        statement.is_unconfirmed = present.is_unconfirmed && !states_all(rows[0]);
        let mut filled = Vec::new();
        for (n, record) in rows.iter().enumerate() {
            for (at, column) in record.list_columns().filter(|(_, column)| column.is_about_allergens()) {
                match read_cell(record, (at, column), kind, n == 0, self.query.free_from) {
                    Ok(declared) => filled.extend(declared),
                    Err(message) => self.attempt(|_| Err(record.blame_at(at, message).into())),
                }
            }
        }
        for mut declared in filled {
            declared.unknown.clear();
            // Merging would tidy the details, and an export must import without a difference.
            if statement == Statement::default() { statement = declared } else { statement.merge(&declared) }
        }
        let free = self.list_free(rows, &statement, &present);
        let mut statement = statement.with_free_of(&free);
        let doubtful = rows.iter().filter(|record| self.check_labels(record, kind, entry, &statement)).count();
        let has_columns = rows[0].list_columns().any(|(_, column)| column.is_about_allergens());
        if self.query.confirm_allergens {
            // A list of prices says nothing about an earlier doubt.
            statement.is_unconfirmed &= !has_columns;
        } else {
            statement.is_unconfirmed |= doubtful > 0;
        }
        if kind != Kind::Choice(Shared::Sizes) {
            write_statement(entry, &statement);
        }
    }
}

/// Returns true if a row answers for every allergen, so that nothing remains of an unconfirmed list. Empty cells alone are no answer.
fn states_all(record: &Record) -> bool {
    ALLERGENS.iter().all(|(tag, _)| is_asked(record, tag))
        && record.list_cells().any(|(column, _, text)| column.is_about_allergens() && !text.is_empty())
}

/// Returns true if the table says whether a dish has this allergen.
fn is_asked(record: &Record, tag: &str) -> bool {
    record.list_columns().any(|(_, column)| match column {
        Column::Allergens { has_traces } => !has_traces,
        Column::Mark(named) => {
            named.statement.allergens.iter().any(|own| own.as_str() == tag) && !named.is_part && !named.has_traces
        }
        _ => false,
    })
}

/// Returns None if the cell declares no allergen.
fn read_cell(
    record: &Record,
    (at, column): (usize, &Column),
    kind: Kind,
    is_first: bool,
    is_free_from: bool,
) -> Result<Option<Statement>, Message> {
    let (text, marks) = (record.read_at(at), record.marks());
    if kind == Kind::Choice(Shared::Sizes) {
        let says_no = declares_none(text) || matches!(Mark::read(text), Some(Mark::No | Mark::Dash));
        let is_crossed_out = matches!(column, Column::Mark(named) if marks.read(named, text) == Ok(None));
        return if text.is_empty() || says_no || is_crossed_out {
            Ok(None)
        } else {
            Err(Message::new("import.size_allergen"))
        };
    }
    match column {
        Column::Mark(named) if is_free_from && !named.has_traces => marks.read_reversed(named, text),
        Column::Mark(_) if text.is_empty() => {
            let is_open = is_first && marks.expects_answer(at) && record.read_text(&Column::ForDish).is_empty();
            if is_open { Err(Message::new("import.open_mark")) } else { Ok(None) }
        }
        Column::Mark(named) => marks.read(named, text),
        Column::Allergens { has_traces: true } => Ok(Some(weaken_statement(&read_allergens(text)?))),
        _ => read_allergens(text).map(Some),
    }
}
