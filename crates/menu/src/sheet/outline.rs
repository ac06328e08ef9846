//! Shows the first rows and the headings of a file, so that a person can say how to read it. Checks that their answers fit the file.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_api::menu_reading::{Reading, SheetRow};

use super::columns::Column;
use super::grid::{Cell, Row, Sheet, list_texts};
use super::header::{HEADER_ROWS_MAX, is_value};
use super::headings::Assignments;
use super::ledger::shorten;
use super::records::Record;
use super::table::{Table, Vocabulary};

/// Number of rows that are shown from the headings on.
const SHOWN_ROWS: usize = 6;
/// A file may repeat a table with other headings any number of times.
const HEADINGS_MAX: usize = 400;

/// Describes the file in `reading`. Returns an error if it has no dishes, or lacks something that a person has named.
pub(super) fn outline_file(
    sheets: &[Sheet],
    records: &[Record],
    words: &Vocabulary<'_>,
    reading: &mut Reading,
) -> Option<MenuFinding> {
    let tables: Vec<&Table> =
        records.chunk_by(|a, b| Arc::ptr_eq(&a.table, &b.table)).map(|group| &*group[0].table).collect();
    if let Some(first) = tables.first() {
        describe_tables(&sheets[first.sheet_number], &tables, reading);
        return check_answers(&tables, words.assigned, reading).map(Into::into);
    }
    let empty = Sheet::default();
    let sheet =
        sheets.iter().min_by_key(|sheet| Reverse(sheet.rows.values().map(Row::len).sum::<usize>())).unwrap_or(&empty);
    let row = words.assigned.heading_row.unwrap_or_else(|| guess_heading_row(sheet));
    let table = Table::read(sheet, row, &[], words);
    describe_tables(sheet, &[&table], reading);
    let message = match row {
        1.. if !sheet.rows.contains_key(&row) => Message::new("import.no_such_row"),
        1.. if table.find_column(&Column::Name).is_none() || table.kind.is_some() => {
            Message::new("import.no_headings").with("names", reading.headings.join(", "))
        }
        _ => return Some(Message::new("import.no_dishes").with("headings", reading.headings.join("\n")).into()),
    };
    Some(MenuFinding {
        sheet: sheet.name.clone(),
        row: Some(row),
        ..message.with("headings", reading.headings.join("\n")).into()
    })
}

/// Returns the widest row that has no number and no mark, or 0.
fn guess_heading_row(sheet: &Sheet) -> usize {
    let wordy = sheet.rows.iter().take(HEADER_ROWS_MAX).filter(|(_, cells)| !list_texts(cells).any(is_value));
    wordy.min_by_key(|(_, cells)| Reverse(list_texts(cells).count())).map_or(0, |(row, _)| *row)
}

fn describe_tables(sheet: &Sheet, tables: &[&Table], reading: &mut Reading) {
    reading.heading_row = tables[0].row;
    let count = sheet.rows.range(..reading.heading_row).take(HEADER_ROWS_MAX).count() + SHOWN_ROWS;
    for (row, cells) in sheet.rows.iter().take(count) {
        let mut shown = SheetRow::default();
        shown.row = *row;
        shown.cells = (0..sheet.width)
            .map(|at| shorten(cells.get(&at).filter(|cell| !cell.joins_left).map_or("", Cell::show), 40))
            .collect();
        reading.first_rows.push(shown);
    }
    let filled: BTreeSet<&usize> =
        sheet.rows.range(reading.heading_row..).flat_map(|(_, cells)| cells.keys()).collect();
    for (at, heading) in tables.iter().flat_map(|table| &table.headings) {
        reading.has_marks |= matches!(heading.column, Some(Column::Mark(_)));
        if (!heading.is_unheaded || filled.contains(at))
            && reading.headings.len() < HEADINGS_MAX
            && !reading.headings.contains(&heading.text)
        {
            reading.headings.push(heading.text.clone());
            let is_unknown = heading.column.is_none() && heading.role.is_none() && !heading.is_assigned;
            reading.unknown_headings.extend(is_unknown.then(|| heading.text.clone()));
        }
    }
    let locations: BTreeSet<&String> =
        tables.iter().flat_map(|table| &table.till).flat_map(|till| till.locations.keys()).collect();
    reading.locations = locations.into_iter().take(HEADINGS_MAX).cloned().collect();
}

fn check_answers(tables: &[&Table], assigned: &Assignments, reading: &Reading) -> Option<Message> {
    let known: BTreeSet<String> =
        tables.iter().flat_map(|table| table.headings.values()).map(|heading| heading.text.to_lowercase()).collect();
    if let Some(unused) = assigned.list_headings().find(|heading| !known.contains(*heading)) {
        return Some(Message::new("import.no_such_column").with("name", format!("{unused:.100}")));
    }
    if let Some(wanted) = assigned
        .location
        .as_ref()
        .filter(|wanted| !reading.locations.iter().any(|name| name.to_lowercase() == **wanted))
    {
        let names = if reading.locations.is_empty() { "–".to_owned() } else { reading.locations.join(", ") };
        return Some(
            Message::new("import.no_such_location").with("name", format!("{wanted:.100}")).with("names", names),
        );
    }
    (assigned.is_free_from && !reading.has_marks).then(|| Message::new("import.no_marks"))
}
