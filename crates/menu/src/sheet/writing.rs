//! Writes a table as CSV or xlsx. No cell becomes a formula.

use rust_xlsxwriter::{Format, Workbook, XlsxError};

use brigade_types::dish::count_minor_digits;
use brigade_types::formula::starts_formula;

use crate::values::format_money;

pub(super) enum Cell {
    Text(String),
    /// An amount as text, and its number of decimal places.
    Money(String, u32),
}

impl From<&str> for Cell {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl Cell {
    pub fn of_money(amount: Option<i64>, currency: &str) -> Self {
        amount.map_or("".into(), |amount| Self::Money(format_money(amount, currency), count_minor_digits(currency)))
    }

    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Text(text) if text.is_empty())
    }
}

pub(super) fn write_csv(rows: &[Vec<Cell>]) -> Vec<u8> {
    // Excel needs the byte-order mark to recognise UTF-8.
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer("\u{feff}".as_bytes().to_vec());
    let format = |cell: &Cell| match cell {
        Cell::Text(text) if starts_formula(text) => format!("'{text}"),
        Cell::Text(text) => text.clone(),
        Cell::Money(amount, _) => amount.replace('-', "−"),
    };
    rows.iter().try_for_each(|row| writer.write_record(row.iter().map(format))).expect("all rows have the same length");
    writer.into_inner().expect("writing to a Vec can't fail")
}

pub(super) fn write_workbook(rows: &[Vec<Cell>]) -> Vec<u8> {
    fill_workbook(rows).expect("a menu is within the limits of a worksheet")
}

fn fill_workbook(rows: &[Vec<Cell>]) -> Result<Vec<u8>, XlsxError> {
    let mut workbook = Workbook::new();
    let sheet = workbook
        .add_worksheet()
        .set_name("Menu")?
        .set_freeze_panes(1, 1)?
        .set_row_format(0, &Format::new().set_bold())?;
    for (cells, row) in rows.iter().zip(0..) {
        for (cell, column) in cells.iter().zip(0..).filter(|(cell, _)| !cell.is_empty()) {
            match cell {
                Cell::Text(text) => sheet.write_string(row, column, text)?,
                Cell::Money(amount, digits) => {
                    let format = Format::new().set_num_format(format!("{:.1$}", 0.0, *digits as usize));
                    sheet.write_number_with_format(
                        row,
                        column,
                        amount.parse::<f64>().expect("it was formatted as a number"),
                        &format,
                    )?
                }
            };
        }
    }
    sheet.set_autofit_max_width(300).autofit();
    workbook.save_to_buffer()
}
