//! Reads the cells of a CSV or xlsx file, within limits that keep a damaged or hostile file from using much memory or time.

use std::cmp::Reverse;

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_types::formula::unescape_cell;

use super::grid::{Budget, COLUMNS_MAX, Cell, Sheet};
use super::headings::{Assignments, HEADER_ROWS_MAX, find_header};
use super::workbook::{read_workbook, refuse_workbook};
use crate::FILE_BYTES_MAX;

/// Returns true if the bytes begin like a workbook of any kind, and not like text.
pub fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xD0\xCF\x11\xE0")
}

/// Returns the visible sheets, and a warning if the encoding had to be assumed.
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
        let rows: Vec<_> = split_rows(text, *separator).take(HEADER_ROWS_MAX).collect();
        let texts = rows.iter().map(|(row, cells)| (*row, cells.iter().take(COLUMNS_MAX).map(unquote_cell).collect()));
        find_header(texts, assigned).map(|header| (header.is_certain, Reverse(header.row), header.columns))
    };
    // Of equally good separators, the last one is chosen.
    let separator = b"|\t;,".iter().copied().max_by_key(rate).expect("there are separators");
    let (mut sheet, mut budget) = (Sheet::default(), Budget::default());
    for (row, cells) in split_rows(text, separator) {
        if cells.iter().any(|cell| {
            cell.lines().skip(1).any(|line| line.matches(char::from(separator)).count() + 1 >= cells.len().max(3))
        }) {
            return Err(Box::new(MenuFinding { row: Some(row), ..Message::new("import.open_quote").into() }));
        }
        cells.iter().enumerate().try_for_each(|(column, cell)| {
            sheet.add_cell(&mut budget, (row, column), Cell::of_text(unquote_cell(cell)))
        })?;
    }
    Ok(sheet)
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
