//! Gives a dish or a topping the allergens that its rows declare, in lists and in marks.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use brigade_api::Message;
use brigade_api::menu::Fields;

use super::columns::{Column, Kind};
use super::import::Import;
use super::marks::Mark;
use super::records::Record;
use crate::document::Shared;
use crate::values::{Declared, declares_none, parse_allergens};

impl Import {
    /// The allergens of all sizes count for the whole dish. An allergen for which the table has no column stays as it is.
    pub(super) fn apply_allergens(&mut self, rows: &[&Record], kind: Kind, entry: &mut Fields) {
        let present = entry.get("allergens").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
        let present: BTreeSet<String> = present.map(str::to_owned).collect();
        let mut tags: BTreeSet<String> = present.iter().filter(|tag| !is_asked(rows[0], tag)).cloned().collect();
        for (n, record) in rows.iter().enumerate() {
            for (at, column) in record.list_columns().filter(|(_, column)| column.is_about_allergens()) {
                match read_cell(record, (at, column), kind, n == 0) {
                    Ok(Some(declared)) => {
                        if declared.has_traces && !declared.tags.is_subset(&present) {
                            self.doubt(Message::new("warning.traces"), &rows[0].read_text(&Column::Name));
                        }
                        tags.extend(declared.tags);
                    }
                    Ok(None) => {}
                    Err(message) => self.attempt(|_| Err(record.blame_at(at, message).into())),
                }
            }
        }
        entry.remove("allergens");
        entry.extend((!tags.is_empty()).then(|| ("allergens".to_owned(), json!(tags))));
    }
}

/// Returns true if the table says whether a dish has this allergen.
fn is_asked(record: &Record, tag: &str) -> bool {
    record.list_columns().any(|(_, column)| match column {
        Column::Allergens { has_traces } => !has_traces,
        Column::Mark(named) => named.tags.contains(tag) && !named.is_part && !named.has_traces,
        _ => false,
    })
}

/// Returns None if the cell declares no allergen.
fn read_cell(
    record: &Record,
    (at, column): (usize, &Column),
    kind: Kind,
    is_first: bool,
) -> Result<Option<Declared>, Message> {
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
        Column::Mark(_) if text.is_empty() => {
            let is_open = is_first && marks.expects_answer(at) && record.read_text(&Column::ForDish).is_empty();
            if is_open { Err(Message::new("import.open_mark")) } else { Ok(None) }
        }
        Column::Mark(named) => marks.read(named, text),
        _ if text.is_empty() || declares_none(text) => Ok(None),
        _ => {
            let refuse = |part: String| Message::new("import.bad_allergen").with("text", format!("{part:.60}"));
            let declared = parse_allergens(text).map_err(refuse)?;
            let has_traces = declared.has_traces || *column == Column::Allergens { has_traces: true };
            Ok(Some(Declared { has_traces, ..declared }))
        }
    }
}
