//! Writes tables as an xlsx workbook, for menus, reports and the inspector. Each cell has a type, so no text becomes a formula.

use jiff::civil::{Date, DateTime};
use rust_xlsxwriter::{ExcelDateTime, Format, FormatAlign, Workbook, Worksheet, XlsxError};

use brigade_types::dish::count_minor_digits;

pub const MEDIA_TYPE: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";
/// The longest text that a cell can hold, in characters.
const TEXT_MAX: usize = 32_767;
/// The widest column, in pixels.
const WIDTH_MAX: u32 = 420;

#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Cell {
    Text(String),
    /// A number of units, tenths, hundredths and so on, and its number of decimal places.
    Decimal(i128, u32),
    Date(Date),
    /// A local time.
    Time(DateTime),
}

impl Cell {
    pub fn of_money(amount: impl Into<i128>, currency: &str) -> Self {
        Self::Decimal(amount.into(), count_minor_digits(currency))
    }

    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Text(text) if text.is_empty())
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

/// Writes one sheet for each name and table. The first row of a table has its headings.
///
/// # Panics
///
/// If a name is not valid for a sheet, or if a table has more than a million rows.
pub fn write_workbook<'a>(sheets: impl IntoIterator<Item = (&'a str, &'a [Vec<Cell>])>) -> Vec<u8> {
    let mut workbook = Workbook::new();
    let filled =
        sheets.into_iter().try_for_each(|(name, rows)| fill_sheet(workbook.add_worksheet().set_name(name)?, rows));
    filled.and_then(|()| workbook.save_to_buffer()).expect("the tables are within the limits of a workbook")
}

fn fill_sheet(sheet: &mut Worksheet, rows: &[Vec<Cell>]) -> Result<(), XlsxError> {
    sheet.set_freeze_panes(1, 1)?.set_row_format(0, &Format::new().set_bold())?;
    sheet.set_landscape().set_print_fit_to_pages(1, 0).set_repeat_rows(0, 0)?;
    for (cells, row) in rows.iter().zip(0..) {
        for (cell, column) in cells.iter().zip(0..).filter(|(cell, _)| !cell.is_empty()) {
            write_cell(sheet, (row, column), cell)?;
        }
    }
    sheet.set_autofit_max_width(WIDTH_MAX).autofit();
    // The library fits a column to a date without its time.
    let times = rows.get(1).into_iter().flatten().zip(0..).filter(|(cell, _)| matches!(cell, Cell::Time(_)));
    times.into_iter().try_for_each(|(_, column)| sheet.set_column_width(column, 30).map(drop))
}

fn write_cell(sheet: &mut Worksheet, (row, column): (u32, u16), cell: &Cell) -> Result<(), XlsxError> {
    let (time, pattern) = match cell {
        Cell::Text(text) => {
            return sheet.write_string(row, column, text.chars().take(TEXT_MAX).collect::<String>()).map(drop);
        }
        Cell::Decimal(number, digits) => {
            let format = Format::new().set_num_format(format!("{:.1$}", 0.0, *digits as usize));
            let number = *number as f64 / 10_f64.powi(*digits as i32);
            return sheet.write_number_with_format(row, column, number, &format).map(drop);
        }
        Cell::Date(date) => (DateTime::from(*date), "yyyy-mm-dd"),
        Cell::Time(time) => (*time, "yyyy-mm-dd hh:mm:ss"),
    };
    let date = ExcelDateTime::from_ymd(time.year().unsigned_abs(), time.month() as u8, time.day() as u8)?;
    let time = date.and_hms(time.hour() as u16, time.minute() as u8, time.second())?;
    let format = Format::new().set_num_format(pattern).set_align(FormatAlign::Left);
    sheet.write_datetime_with_format(row, column, &time, &format).map(drop)
}

/// Writes a cell as a CSV file needs it.
impl std::fmt::Display for Cell {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Text(text) => f.write_str(text),
            Self::Decimal(number, digits) => f.write_str(&brigade_types::prices::format_decimal(*number, *digits)),
            Self::Date(date) => date.fmt(f),
            Self::Time(time) => time.strftime("%Y-%m-%dT%H:%M").fmt(f),
        }
    }
}
