//! Reads the cells of a CSV or xlsx file, within limits that keep a damaged or hostile file from using much memory or time.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_types::formula::unescape_cell;

use super::grid::{Budget, COLUMNS_MAX, Cell, Sheet};
use super::header::{HEADER_ROWS_MAX, find_header};
use super::headings::Assignments;
use super::workbook::{read_workbook, refuse_workbook};
use crate::FILE_BYTES_MAX;

/// Returns true if the bytes begin like a workbook of any kind, and not like text.
pub fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xD0\xCF\x11\xE0")
}

/// Returns the sheets, and a warning if the encoding had to be assumed.
pub(super) fn read_sheets(
    bytes: &[u8],
    assigned: &Assignments,
) -> Result<(Vec<Sheet>, Option<MenuFinding>), Box<MenuFinding>> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(Box::new(Message::new("import.file_too_large").with("max", FILE_BYTES_MAX >> 20).into()));
    }
    if is_workbook(bytes) {
        // calamine may panic on a damaged file.
        let sheets = std::panic::catch_unwind(|| read_workbook(bytes)).unwrap_or_else(|_| Err(refuse_workbook(())))?;
        return Ok((sheets, None));
    }
    let (text, is_assumed) = brigade_types::encoding::decode(bytes);
    if text.contains('\0') {
        return Err(refuse_workbook(()));
    }
    Ok((vec![read_csv(&text, assigned)?], is_assumed.then(|| Message::new("warning.encoding").into())))
}

fn read_csv(text: &str, assigned: &Assignments) -> Result<Sheet, Box<MenuFinding>> {
    // A later row can look like headings if it is split at the wrong separator, so the earliest headings decide.
    let rate = |separator: &u8| {
        let rows: Vec<_> = split_rows(&close_up_quotes(text, *separator), *separator).take(HEADER_ROWS_MAX).collect();
        let texts = rows.iter().map(|(row, cells)| (*row, cells.iter().take(COLUMNS_MAX).map(unquote_cell).collect()));
        let header = find_header(texts, assigned).filter(|header| header.width > 1);
        // Without known headings, the separator that splits most rows decides.
        let split = rows.iter().filter(|(_, cells)| cells.len() > 1).count();
        (
            header.map(|header| (header.is_certain, Reverse(header.row), header.columns)),
            (split > 1).then(|| (split, rows.iter().map(|(_, cells)| cells.len()).sum::<usize>())),
        )
    };
    // Of equally good separators, the last one is chosen.
    let separator = b"|\t;,".iter().copied().max_by_key(rate).expect("there are separators");
    let (mut sheet, mut budget) = (Sheet::default(), Budget::default());
    let mut lengths = BTreeSet::new();
    // Excel takes a first line such as `sep=;` as an instruction.
    let has_hint = text.lines().next().is_some_and(|line| line.len() == 5 && line.starts_with("sep="));
    for (row, cells) in split_rows(&close_up_quotes(text, separator), separator).skip(has_hint.into()) {
        lengths.insert(cells.len());
        if cells.iter().any(|cell| {
            cell.lines().skip(1).any(|line| line.matches(char::from(separator)).count() + 1 >= cells.len().max(3))
        }) {
            return Err(Box::new(MenuFinding { row: Some(row), ..Message::new("import.open_quote").into() }));
        }
        cells.iter().enumerate().try_for_each(|(column, cell)| {
            sheet.add_cell(&mut budget, (row, column), Cell::of_text(unquote_cell(cell)))
        })?;
    }
    sheet.is_even = lengths.len() == 1;
    Ok(sheet)
}

/// Removes the spaces before a cell's opening quote. The CSV reader would otherwise split the cell at a separator inside it.
fn close_up_quotes(text: &str, separator: u8) -> String {
    let ends = [char::from(separator), '\n'];
    let mut tidy = String::with_capacity(text.len());
    let mut rest = text;
    while !rest.is_empty() {
        let cell = rest.trim_start_matches(' ');
        let quoted = measure_quoted(cell)
            .filter(|length| cell[*length..].trim_start_matches(' ').chars().next().is_none_or(|c| ends.contains(&c)));
        rest = if quoted.is_some() { cell } else { rest };
        let start = quoted.unwrap_or(0);
        let end = rest[start..].find(ends).map_or(rest.len(), |at| start + at + 1);
        tidy.push_str(&rest[..end]);
        rest = &rest[end..];
    }
    tidy
}

/// Returns the length of the quoted text with which `text` begins. Two quotes in it stand for one.
fn measure_quoted(text: &str) -> Option<usize> {
    let mut length = 0;
    while let Some(inner) = text[length..].strip_prefix('"') {
        length += inner.find('"')? + 2;
    }
    (length > 0).then_some(length)
}

/// Returns each record with the number of its row in a spreadsheet. Empty lines count as rows, and line breaks inside a cell do not.
fn split_rows(text: &str, separator: u8) -> impl Iterator<Item = (usize, csv::StringRecord)> {
    let reader =
        csv::ReaderBuilder::new().delimiter(separator).has_headers(false).flexible(true).from_reader(text.as_bytes());
    reader.into_records().scan(0, |row, record| {
        let record = record.expect("text in memory is valid UTF-8, and rows may have any length");
        let start = record.position().expect("a reader sets the position").byte() as usize;
        *row += 1 + text.as_bytes()[start..].iter().take_while(|byte| **byte == b'\n').count();
        Some((*row, record))
    })
}

/// Removes the quotes that the CSV reader keeps if a space precedes them, and the apostrophe that an export puts before a formula.
fn unquote_cell(cell: &str) -> &str {
    let quoted = cell.strip_prefix(' ').and_then(|cell| cell.trim().strip_prefix('"')?.strip_suffix('"'));
    let cell = quoted.unwrap_or(cell);
    unescape_cell(cell)
}
