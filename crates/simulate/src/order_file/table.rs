//! Finds the separator and the header row of a CSV export, and splits the rows below it into cells.

use crate::BadPlan;

use super::blame_line;
use super::columns::{Columns, Layout, Role};
use super::dishes::{clean_name, fold_name};

const SEPARATORS: [u8; 4] = *b",;\t|";
/// Number of rows in which the header is expected. Titles and export details may precede it.
pub(crate) const HEADER_ROWS_MAX: usize = 50;
/// Number of rows from which the form of numbers is taken.
const SAMPLED_ROWS: usize = 200;

pub(crate) struct Table<'a> {
    text: &'a str,
    separator: u8,
    pub header: Row,
    layout: Layout,
}

pub(crate) struct Row {
    /// Number of the line on which the row begins.
    pub line: usize,
    pub cells: Vec<String>,
}

/// Returns the table below the row that looks most like a header.
pub(crate) fn find<'a>(text: &'a str, columns: &Columns) -> Result<Table<'a>, BadPlan> {
    let list_candidates = |separator| {
        let rows = split_rows(text, separator).take(HEADER_ROWS_MAX).filter(|row| !is_comment(text, row));
        rows.map(move |header| Table { text, separator, layout: columns.recognise(&header.cells), header })
    };
    let rank = |table: &Table| {
        let is_usable = columns.find_gap(&table.layout).is_none();
        std::cmp::Reverse((is_usable, table.list_needed().count(), table.header.count_filled()))
    };
    let best = SEPARATORS.into_iter().flat_map(list_candidates).min_by_key(rank);
    let table = best.ok_or_else(|| BadPlan("the file has no orders".to_owned()))?;
    columns.find_gap(&table.layout).map(|gap| table.explain_gap(&gap)).map_or(Ok(table), Err)
}

/// Returns true for a comment in a list of orders, which may well name columns.
fn is_comment(text: &str, row: &Row) -> bool {
    let line = text.lines().nth(row.line - 1).unwrap_or("").trim_start();
    let has_inline_comment = line.starts_with(|c: char| c.is_ascii_digit()) && line.contains('#');
    has_inline_comment || line.starts_with('#') && row.cells[0] != "#"
}

fn split_rows(text: &str, separator: u8) -> impl Iterator<Item = Row> {
    let mut reader = csv::ReaderBuilder::new();
    let reader = reader.delimiter(separator).has_headers(false).flexible(true).from_reader(text.as_bytes());
    let rows = reader.into_records().map(|record| {
        let record = record.expect("text in memory is valid UTF-8, and rows may have any length");
        let start = record.position().expect("a reader sets the position");
        // The position precedes the empty lines that the reader skipped.
        let skipped = text.bytes().skip(start.byte() as usize).take_while(|byte| *byte == b'\n').count();
        Row { line: start.line() as usize + skipped, cells: record.iter().map(trim_cell).collect() }
    });
    rows.filter(|row| row.count_filled() > 0)
}

/// Removes spaces. Also removes quotes, which the CSV reader keeps if a space precedes them.
fn trim_cell(cell: &str) -> String {
    let cell = cell.trim();
    cell.strip_prefix('"').and_then(|cell| cell.strip_suffix('"')).unwrap_or(cell).to_owned()
}

impl Row {
    fn count_filled(&self) -> usize {
        self.cells.iter().filter(|cell| !cell.is_empty()).count()
    }
}

impl Table<'_> {
    /// Returns the rows below the header. Omits repeated headers, which remain when exports are joined.
    pub(crate) fn list_rows(&self) -> impl Iterator<Item = Row> {
        split_rows(self.text, self.separator)
            .filter(|row| row.line > self.header.line && row.cells != self.header.cells)
    }

    fn list_needed(&self) -> impl Iterator<Item = (&Role, &usize)> {
        self.layout.iter().filter(|(role, _)| !role.is_money())
    }

    pub(crate) fn has_column(&self, role: Role) -> bool {
        self.layout.contains_key(&role)
    }

    /// Returns a cell, or an empty string if the row or the table lacks it.
    pub(crate) fn read_cell<'r>(&self, row: &'r Row, role: Role) -> &'r str {
        self.layout.get(&role).and_then(|column| row.cells.get(*column)).map_or("", String::as_str)
    }

    pub(crate) fn read_receipt_type<'r>(&self, row: &'r Row) -> &'r str {
        let column = self.header.cells.iter().position(|name| name.eq_ignore_ascii_case("receipt type"));
        column.and_then(|column| row.cells.get(column)).map_or("", String::as_str)
    }

    /// Returns the decimal mark of the prices in the first rows, if they agree. Loyverse writes each quantity with three decimals.
    pub(crate) fn find_decimal_mark(&self) -> Option<char> {
        let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let rows: Vec<Row> = self.list_rows().take(SAMPLED_ROWS).collect();
        let is_used = |mark: &char| {
            let has_decimals = |cell: &str, count| {
                cell.trim_matches(['-', '$', '€', '£', ' '])
                    .split_once(*mark)
                    .is_some_and(|(whole, part)| is_digits(whole) && is_digits(part) && part.len() == count)
            };
            let cells = rows.iter().flat_map(|row| row.cells.iter().enumerate());
            // A time such as 18.30 says nothing about numbers.
            let mut others = cells.filter(|(column, _)| !self.list_needed().any(|(_, used)| used == column));
            others.any(|(_, cell)| has_decimals(cell, 2))
                || rows.iter().all(|row| {
                    !self.read_receipt_type(row).is_empty() && has_decimals(self.read_cell(row, Role::Quantity), 3)
                })
        };
        let mut used = ['.', ','].into_iter().filter(is_used);
        used.next().filter(|_| used.next().is_none())
    }

    /// Rejects a row whose cells may have shifted, or which swallowed the rows after it.
    pub(crate) fn check_row(&self, row: &Row) -> Result<(), String> {
        let (width, separator) = (self.header.cells.len(), char::from(self.separator));
        let is_row = |line: &str| line.matches(separator).count() + 1 >= width;
        if row.cells.iter().any(|cell| cell.lines().skip(1).any(is_row)) {
            return Err("a quote is not closed, so the next rows are part of one cell: close or remove it".to_owned());
        }
        if row.cells.iter().skip(width).any(|cell| !cell.is_empty()) {
            return Err(format!(
                "the row has more cells than the header: put quotes around cells that contain {separator:?}"
            ));
        }
        Ok(())
    }

    /// Rejects a header in which a column that is needed has a namesake.
    pub(crate) fn check_header(&self) -> Result<(), BadPlan> {
        let names = &self.header.cells;
        let is_repeated = |name: &&String| names.iter().filter(|other| fold_name(other) == fold_name(name)).count() > 1;
        let repeated = self.list_needed().map(|(_, column)| &names[*column]).find(is_repeated);
        let explain = |name| blame_line(self.header.line)(format!("two columns are named {name:?}: rename one"));
        repeated.map(explain).map_or(Ok(()), Err)
    }

    /// Returns a sentence that names the column for each role, in the form of `--columns`.
    pub(crate) fn describe_columns(&self) -> String {
        let describe = |(role, n): (&Role, &usize)| format!("{}={}", role.as_str(), clean_name(&self.header.cells[*n]));
        format!("Columns: {}.", self.list_needed().map(describe).collect::<Vec<_>>().join(", "))
    }

    fn explain_gap(&self, gap: &str) -> BadPlan {
        let quote = |cell: &String| format!("{:?}", cell.chars().take(40).collect::<String>());
        let cells: Vec<String> = self.header.cells.iter().take(40).map(quote).collect();
        let advice = if self.layout.is_empty() { "The file needs a header row; name its columns" } else { "Name it" };
        BadPlan(format!(
            "{gap}. Line {} has {}. {advice} as in --columns date=Day,time=Clock,dish=Article",
            self.header.line,
            cells.join(", ")
        ))
    }
}
