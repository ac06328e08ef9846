//! The cells of a sheet as a person sees them. An empty cell is absent, and a cell that can't be read is present as `Unread`, so no reader
//! can take one for the other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_types::text::is_control;

const ROWS_MAX: usize = 100_000;
pub(super) const COLUMNS_MAX: usize = 200;
const CELLS_MAX: usize = 1_000_000;
const CELL_BYTES_MAX: usize = 8_192;
/// Maximum size of an unpacked workbook, and of the text in all cells.
pub(super) const UNPACKED_BYTES_MAX: u64 = 48 << 20;
/// The errors of Excel, LibreOffice and Google Sheets, in English and German. A CSV file has them as text.
const ERRORS: &str =
    "#N/A #REF! #VALUE! #DIV/0! #NAME? #NUM! #NULL! #SPILL! #CALC! #ERROR! #NV #BEZUG! #WERT! #ZAHL! #ÜBERLAUF! #KALK!";

/// A worksheet, or a CSV file. It has only the rows and cells that are filled.
#[derive(Default)]
pub(super) struct Sheet {
    pub name: Option<String>,
    /// Its place among the sheets, from 0.
    pub number: usize,
    /// The texts that are in no cell, such as comments, each with its row if it has one.
    pub remarks: Vec<(Option<usize>, String)>,
    /// True if it is a CSV file whose rows all have the same number of cells, so that none of them has shifted.
    pub is_even: bool,
    /// The cells of each row by column. Rows count from 1, and columns from 0.
    pub rows: BTreeMap<usize, Row>,
    /// Number of columns, up to the last one that is filled in its own right.
    pub width: usize,
    pub hidden_rows: BTreeSet<usize>,
    pub hidden_columns: BTreeSet<usize>,
}

pub(super) type Row = BTreeMap<usize, Cell>;

#[derive(Clone, Debug)]
pub(super) struct Cell {
    pub content: Result<Shown, Unread>,
    /// True if the cell is merged with the one on its left.
    pub joins_left: bool,
    /// True if the cell is merged with the one above.
    pub joins_above: bool,
}

/// The content of a cell that could be read.
#[derive(Clone, Debug, Default)]
pub(super) struct Shown {
    pub text: String,
    /// True if a workbook stores it as a number, so that its point can't group thousands.
    pub is_number: bool,
    /// The currency in its number format. See `find_symbol`.
    pub symbol: Option<&'static str>,
    /// Its number format, if that shows words or signs.
    pub wording: Option<Arc<str>>,
}

/// The reason why a cell's content is unknown.
#[derive(Clone, Debug)]
pub(super) enum Unread {
    /// A formula without a stored result.
    NoResult,
    /// An error such as `#N/A`.
    Error(String),
}

/// The cells that have been read from all sheets.
#[derive(Default)]
pub(super) struct Budget {
    rows: usize,
    cells: usize,
    bytes: u64,
}

impl Cell {
    pub(crate) fn of(content: Result<Shown, Unread>) -> Self {
        Self { content, joins_left: false, joins_above: false }
    }

    pub(crate) fn of_text(text: &str) -> Self {
        let word = text.trim();
        let is_numbered =
            word.strip_prefix("Err:").or(word.strip_prefix("Fehler:")).is_some_and(|n| n.parse::<u16>().is_ok());
        let is_too_narrow = word.len() > 2 && word.bytes().all(|byte| byte == b'#');
        Self::of(match is_numbered || is_too_narrow || ERRORS.split(' ').any(|error| error == word) {
            true => Err(Unread::Error(word.to_owned())),
            false => Ok(Shown { text: text.to_owned(), ..Shown::default() }),
        })
    }

    /// Returns the text, or the error in its place.
    pub(crate) fn show(&self) -> &str {
        match &self.content {
            Ok(Shown { text, .. }) | Err(Unread::Error(text)) => text,
            Err(Unread::NoResult) => "=…",
        }
    }

    /// Returns None if the cell is unread.
    pub(crate) fn text(&self) -> Option<&str> {
        self.content.as_ref().ok().map(|shown| shown.text.as_str())
    }
}

impl Unread {
    pub(crate) fn describe(&self, row: usize, column: usize) -> Message {
        let message = match self {
            Self::NoResult => Message::new("import.no_result"),
            Self::Error(text) => Message::new("import.error_cell").with("text", format!("{text:.40}")),
        };
        message.with("cell", format!("{}{row}", name_column(column)))
    }
}

impl Budget {
    /// Counts work that adds no cell.
    pub(crate) fn spend(&mut self, cells: usize) -> Result<(), Box<MenuFinding>> {
        self.cells += cells;
        if self.rows > ROWS_MAX || self.cells > CELLS_MAX || self.bytes > UNPACKED_BYTES_MAX {
            return Err(Box::new(
                Message::new("import.too_many_rows").with("rows", ROWS_MAX).with("cells", CELLS_MAX).into(),
            ));
        }
        Ok(())
    }
}

impl Sheet {
    pub(crate) fn add_cell(
        &mut self,
        budget: &mut Budget,
        (row, column): (usize, usize),
        mut cell: Cell,
    ) -> Result<(), Box<MenuFinding>> {
        let bytes = cell.text().map_or(0, str::len);
        cell.content.iter_mut().for_each(|shown| shown.text = clean_cell(&shown.text));
        let is_filled = cell.text() != Some("");
        budget.bytes += bytes as u64;
        budget.rows += usize::from(is_filled && !self.rows.contains_key(&row));
        budget.spend(usize::from(is_filled))?;
        if !is_filled {
            return Ok(());
        }
        if column >= COLUMNS_MAX || bytes > CELL_BYTES_MAX {
            let message =
                Message::new("import.row_too_large").with("columns", COLUMNS_MAX).with("bytes", CELL_BYTES_MAX);
            return Err(Box::new(MenuFinding { sheet: self.name.clone(), row: Some(row), ..message.into() }));
        }
        self.width = self.width.max(if cell.joins_left { 0 } else { column + 1 });
        self.rows.entry(row).or_default().insert(column, cell);
        Ok(())
    }

    /// Gives the content of a merged range to each of its cells. Rows that are otherwise empty stay so.
    pub(crate) fn merge(
        &mut self,
        budget: &mut Budget,
        (top, left): (usize, usize),
        (bottom, right): (usize, usize),
    ) -> Result<(), Box<MenuFinding>> {
        let Some(first) = self.rows.get(&top).and_then(|cells| cells.get(&left)).cloned() else { return Ok(()) };
        let rows: Vec<usize> = self.rows.range(top..=bottom.max(top)).map(|(row, _)| *row).collect();
        budget.spend(rows.len())?;
        for (row, column) in
            rows.into_iter().flat_map(|row| (left..=right.min(COLUMNS_MAX - 1)).map(move |at| (row, at)))
        {
            let copy = Cell { joins_left: column > left, joins_above: row > top, ..first.clone() };
            self.add_cell(budget, (row, column), copy)?;
        }
        Ok(())
    }
}

/// Returns the texts of a row, each merged one once.
pub(super) fn list_texts(cells: &Row) -> impl Iterator<Item = &str> {
    cells.values().filter(|cell| !cell.joins_left).filter_map(Cell::text)
}

/// Returns the letters of a column, such as `C`.
pub(super) fn name_column(column: usize) -> String {
    rust_xlsxwriter::utility::column_number_to_name(column as u16)
}

/// Removes invisible characters and spare spaces. Line breaks stay, because they may separate the entries of a list.
pub(super) fn clean_cell(text: &str) -> String {
    let clean_line =
        |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ").replace(is_control, "").trim().to_owned();
    text.lines().map(clean_line).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}
