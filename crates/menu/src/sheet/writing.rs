//! Writes a menu's table as CSV or xlsx. No cell becomes a formula.

use brigade_types::formula::starts_formula;

pub(super) use crate::xlsx::Cell;

pub(super) fn write_money(amount: Option<i64>, currency: &str) -> Cell {
    amount.map_or("".into(), |amount| Cell::of_money(amount, currency))
}

pub(super) fn write_csv(rows: &[Vec<Cell>]) -> Vec<u8> {
    // Excel needs the byte-order mark to recognise UTF-8.
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer("\u{feff}".as_bytes().to_vec());
    let format = |cell: &Cell| match cell {
        Cell::Text(text) if starts_formula(text) => format!("'{text}"),
        Cell::Decimal(..) => cell.to_string().replace('-', "−"),
        Cell::Text(_) | Cell::Date(_) | Cell::Time(_) => cell.to_string(),
    };
    rows.iter().try_for_each(|row| writer.write_record(row.iter().map(format))).expect("all rows have the same length");
    writer.into_inner().expect("writing to a Vec can't fail")
}

pub(super) fn write_workbook(rows: &[Vec<Cell>]) -> Vec<u8> {
    crate::xlsx::write_workbook([("Menu", rows)])
}
