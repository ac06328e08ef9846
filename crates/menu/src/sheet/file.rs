//! Reads the cells of a CSV or xlsx file, within limits that keep a damaged or hostile file from using much memory or time.

use std::collections::BTreeMap;
use std::io::{self, Cursor, Read};

use calamine::{DataRef, Reader, SheetType, SheetVisible, Xlsx};

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_types::text::is_control;

use super::columns::{HEADER_ROWS_MAX, rate_header};
use crate::FILE_BYTES_MAX;
use brigade_types::formula::unescape_cell;

const ROWS_MAX: usize = 100_000;
const COLUMNS_MAX: usize = 200;
const CELLS_MAX: usize = 1_000_000;
const CELL_BYTES_MAX: usize = 8_192;
/// Maximum size of an unpacked workbook, and of the text in all cells.
const UNPACKED_BYTES_MAX: u64 = 48 << 20;

/// A worksheet, or a CSV file. It has only the rows and cells that are filled.
#[derive(Default)]
pub(super) struct Sheet {
    pub name: Option<String>,
    /// The cells of each row by column. Rows count from 1, and columns from 0.
    pub rows: BTreeMap<usize, Row>,
}

pub(super) type Row = BTreeMap<usize, String>;

/// The cells that have been read from all sheets.
#[derive(Default)]
struct Budget {
    rows: usize,
    cells: usize,
    bytes: u64,
}

/// Returns true if the bytes begin like a workbook of any kind, and not like text.
pub fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xD0\xCF\x11\xE0")
}

/// Returns the visible sheets, and a warning if the encoding had to be assumed.
pub(super) fn read_sheets(bytes: &[u8]) -> Result<(Vec<Sheet>, Option<MenuFinding>), Box<MenuFinding>> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(refuse(Message::new("import.file_too_large").with("max", FILE_BYTES_MAX >> 20)));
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
    Ok((vec![read_csv(&text)?], is_assumed.then(|| Message::new("warning.encoding").into())))
}

fn refuse(message: Message) -> Box<MenuFinding> {
    Box::new(message.into())
}

fn refuse_workbook<E>(_: E) -> Box<MenuFinding> {
    refuse(Message::new("import.unreadable"))
}

impl Sheet {
    fn add_cell(
        &mut self,
        budget: &mut Budget,
        (row, column): (usize, usize),
        text: &str,
    ) -> Result<(), Box<MenuFinding>> {
        budget.bytes += text.len() as u64;
        let cleaned = clean_cell(text);
        budget.cells += usize::from(!cleaned.is_empty());
        budget.rows += usize::from(!cleaned.is_empty() && !self.rows.contains_key(&row));
        if budget.rows > ROWS_MAX || budget.cells > CELLS_MAX || budget.bytes > UNPACKED_BYTES_MAX {
            return Err(refuse(Message::new("import.too_many_rows").with("rows", ROWS_MAX).with("cells", CELLS_MAX)));
        }
        if cleaned.is_empty() {
            return Ok(());
        }
        if column >= COLUMNS_MAX || text.len() > CELL_BYTES_MAX {
            let message =
                Message::new("import.row_too_large").with("columns", COLUMNS_MAX).with("bytes", CELL_BYTES_MAX);
            return Err(Box::new(MenuFinding { sheet: self.name.clone(), row: Some(row), ..message.into() }));
        }
        self.rows.entry(row).or_default().insert(column, cleaned);
        Ok(())
    }
}

/// Removes invisible characters and spare spaces. Line breaks stay, because they may separate the entries of a list.
pub(super) fn clean_cell(text: &str) -> String {
    let clean_line =
        |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ").replace(is_control, "").trim().to_owned();
    text.lines().map(clean_line).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}

fn read_csv(text: &str) -> Result<Sheet, Box<MenuFinding>> {
    let rate = |separator: &u8| {
        let rows = split_rows(text, *separator).take(HEADER_ROWS_MAX);
        rows.map(|(_, cells)| rate_header(cells.iter().take(COLUMNS_MAX).map(unquote_cell))).max()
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
        cells
            .iter()
            .enumerate()
            .try_for_each(|(column, cell)| sheet.add_cell(&mut budget, (row, column), unquote_cell(cell)))?;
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

fn read_workbook(bytes: &[u8]) -> Result<Vec<Sheet>, Box<MenuFinding>> {
    check_unpacked_size(bytes)?;
    let mut workbook = Xlsx::new(Cursor::new(bytes)).map_err(refuse_workbook)?;
    let shown = workbook
        .sheets_metadata()
        .iter()
        .filter(|sheet| sheet.visible == SheetVisible::Visible && sheet.typ == SheetType::WorkSheet);
    let names: Vec<String> = shown.map(|sheet| sheet.name.clone()).collect();
    // Many sheets could refer to the same large part.
    if names.len() > 50 {
        return Err(refuse_workbook(()));
    }
    let (mut sheets, mut budget) = (Vec::new(), Budget::default());
    for name in names {
        let mut sheet = Sheet { name: Some(format!("{:.40}", clean_cell(&name))), ..Sheet::default() };
        let mut cells = workbook.worksheet_cells_reader(&name).map_err(refuse_workbook)?;
        while let Some(cell) = cells.next_cell().map_err(refuse_workbook)? {
            let (row, column) = cell.get_position();
            sheet.add_cell(&mut budget, (row as usize + 1, column as usize), &format_cell(cell.get_value()))?;
        }
        sheets.push(sheet);
    }
    Ok(sheets)
}

/// Unpacks the archive once without keeping it, because the sizes that it declares may be false. This also checks its checksums.
fn check_unpacked_size(bytes: &[u8]) -> Result<(), Box<MenuFinding>> {
    let (mut archive, mut left) =
        (zip::ZipArchive::new(Cursor::new(bytes)).map_err(refuse_workbook)?, UNPACKED_BYTES_MAX);
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(refuse_workbook)?;
        let size = io::copy(&mut part.take(left + 1), &mut io::sink()).map_err(refuse_workbook)?;
        let too_large = || refuse(Message::new("import.unpacked_too_large").with("max", UNPACKED_BYTES_MAX >> 20));
        left = left.checked_sub(size).ok_or_else(too_large)?;
    }
    Ok(())
}

fn format_cell(value: &DataRef<'_>) -> String {
    match value {
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => text.clone(),
        DataRef::SharedString(text) => (*text).to_owned(),
        DataRef::Int(number) => number.to_string(),
        // The result of a formula is often off in its last binary digit.
        DataRef::Float(number) => ((number * 1e6).round() / 1e6).to_string(),
        DataRef::Bool(is_true) => if *is_true { "yes" } else { "no" }.to_owned(),
        DataRef::DateTime(time) if time.is_duration() || time.as_f64() < 1.0 => {
            let seconds = (time.as_f64() * 86_400.0).round() as u64;
            format!("{}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
        }
        DataRef::DateTime(time) => {
            let (year, month, day, ..) = time.to_ymd_hms_milli();
            format!("{year}-{month:02}-{day:02}")
        }
        DataRef::Error(error) => error.to_string(),
        DataRef::Empty => String::new(),
    }
}
